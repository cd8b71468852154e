package io.millrace.server.identity;

import io.prometheus.client.Collector;
import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;

/** The metric of the {@link IdentityWatch}. */
public final class IdentityMetrics extends Collector {

    private final IdentityWatch watch;

    public IdentityMetrics(IdentityWatch watch) {
        this.watch = watch;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        return List.of(new GaugeMetricFamily(
                "millrace_server_cluster_in_doubt",
                "1 while a controller belongs to another cluster, or this server is empty and waits for them to agree.",
                watch.problem().isPresent() ? 1 : 0));
    }
}
