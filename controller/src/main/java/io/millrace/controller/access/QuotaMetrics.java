package io.millrace.controller.access;

import io.millrace.common.metadata.UserQuotas;
import io.millrace.controller.command.Creators;
import io.millrace.controller.coordination.GroupQuotas;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.proto.api.v1.Quota;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The gauges of the streams and groups of users who have a quota for them. Thread-safe. */
public final class QuotaMetrics extends Collector {

    private final MetadataStateMachine machine;
    private final BooleanSupplier leads;

    public QuotaMetrics(MetadataStateMachine machine, BooleanSupplier leads) {
        this.machine = machine;
        this.leads = leads;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        GaugeMetricFamily streams = new GaugeMetricFamily(
                "millrace_quota_streams", "Streams that count toward a user's quota.", List.of("user"));
        GaugeMetricFamily groups = new GaugeMetricFamily(
                "millrace_quota_groups", "Groups and lease tables that count toward a user's quota.", List.of("user"));
        UserQuotas quotas = machine.image().access().quotas();
        if (leads.getAsBoolean() && !quotas.isEmpty()) {
            add(streams, Creators.ofVisibleStreams(machine.image()), quotas, Quota::getMaxStreams);
            add(groups, GroupQuotas.creators(machine.coordination()), quotas, Quota::getMaxGroups);
        }
        return List.of(streams, groups);
    }

    private static void add(
            GaugeMetricFamily gauge, Stream<String> creators, UserQuotas quotas, ToLongFunction<Quota> limit) {
        Map<String, Long> highest = new TreeMap<>();
        creators.filter(creator -> quotas.max(creator, limit) != Long.MAX_VALUE)
                .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()))
                .forEach((creator, count) -> highest.merge(quotas.label(creator, limit), count, Math::max));
        highest.forEach((user, count) -> gauge.addMetric(List.of(user), count));
    }
}
