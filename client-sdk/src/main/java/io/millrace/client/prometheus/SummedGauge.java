package io.millrace.client.prometheus;

import io.millrace.client.internal.metrics.SummedSeries;
import io.millrace.client.metrics.ClientMetric;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;

/** Exposes a {@link SummedSeries} to {@code simpleclient}. This class is thread-safe. */
final class SummedGauge extends Collector implements Collector.Describable {

    private final ClientMetric metric;
    private final SummedSeries series;

    SummedGauge(ClientMetric metric) {
        this.metric = metric;
        this.series = new SummedSeries(metric);
    }

    SummedSeries series() {
        return series;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        GaugeMetricFamily family = family();
        series.sums().forEach(family::addMetric);
        return List.of(family);
    }

    @Override
    public List<MetricFamilySamples> describe() {
        return List.of(family());
    }

    private GaugeMetricFamily family() {
        return new GaugeMetricFamily(metric.metricName(), metric.help(), metric.labels());
    }
}
