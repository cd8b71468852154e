package io.millrace.controller.coordination.job;

import io.millrace.controller.cluster.command.LimitUsage;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;
import java.util.function.Supplier;

/** The gauges of all cluster-wide limits. Thread-safe. */
final class LimitMetrics extends Collector {

    private static final List<String> LABELS = List.of("limit");

    private final Supplier<List<LimitUsage>> usage;

    /** @param usage is empty unless this controller leads, because only the leader's settings apply */
    LimitMetrics(Supplier<List<LimitUsage>> usage) {
        this.usage = usage;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        GaugeMetricFamily used = new GaugeMetricFamily(
                "millrace_limit_used",
                "How much of a cluster-wide limit is in use, as seen by the leading controller.",
                LABELS);
        GaugeMetricFamily max = new GaugeMetricFamily(
                "millrace_limit_max", "The value of a cluster-wide limit, beyond which requests are rejected.", LABELS);
        for (LimitUsage limit : usage.get()) {
            used.addMetric(List.of(limit.limit()), limit.used());
            max.addMetric(List.of(limit.limit()), limit.max());
        }
        return List.of(used, max);
    }
}
