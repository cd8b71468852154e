package io.millrace.controller.mirror;

import io.millrace.proto.api.v1.MirrorStatus;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;
import java.util.function.Supplier;

/** The metrics of mirrors. Only the leading controller reports them. Thread-safe. */
public final class MirrorMetrics extends Collector {
    private final Supplier<List<MirrorStatus>> streams;

    public MirrorMetrics(Supplier<List<MirrorStatus>> streams) {
        this.streams = streams;
    }

    @Override
    public List<Collector.MetricFamilySamples> collect() {
        List<String> labels = List.of("mirror", "stream");
        GaugeMetricFamily lag = new GaugeMetricFamily(
                "millrace_mirror_lag_seconds", "The time by which a mirror stream is behind its source.", labels);
        GaugeMetricFamily stalled = new GaugeMetricFamily(
                "millrace_mirror_stalled",
                "1 if the copier of a stream reports a problem or has been silent for a minute, and otherwise 0.",
                labels);
        for (MirrorStatus status : streams.get()) {
            List<String> values = List.of(status.getMirrorName(), status.getStreamName());
            if (status.hasLagMillis()) {
                lag.addMetric(values, (double) status.getLagMillis() / 1000);
            }
            stalled.addMetric(values, status.getProblem().isEmpty() ? 0 : 1);
        }
        return List.of(lag, stalled);
    }
}
