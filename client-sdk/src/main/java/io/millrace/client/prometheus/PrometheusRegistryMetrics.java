package io.millrace.client.prometheus;

import io.millrace.client.internal.metrics.SummedSeries;
import io.millrace.client.metrics.ClientMetric;
import io.millrace.client.metrics.ClientMetrics;
import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Summary;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.DoubleSupplier;

/**
 * Reports the metrics of a client to a registry of the Prometheus Java client 1.x,
 * {@code io.prometheus:prometheus-metrics-core}. Metrics are exported as counters, gauges, and summaries with the
 * quantiles 0.5, 0.9, 0.99 and 0.999 over the last minute.
 *
 * <p>One instance can serve any number of clients in a process, but two instances cannot share a registry. This class
 * is thread-safe.
 */
public final class PrometheusRegistryMetrics implements ClientMetrics {

    private static final Duration WINDOW = Duration.ofMinutes(1);

    private final PrometheusRegistry registry;
    private final Map<ClientMetric, io.prometheus.metrics.core.metrics.Counter> counters = new ConcurrentHashMap<>();
    private final Map<ClientMetric, Summary> summaries = new ConcurrentHashMap<>();
    private final Map<ClientMetric, SummedSeries> gauges = new ConcurrentHashMap<>();

    /**
     * Creates an instance that reports to the given registry.
     *
     * @param registry the registry in which each metric is registered on first use
     */
    public PrometheusRegistryMetrics(PrometheusRegistry registry) {
        this.registry = registry;
    }

    @Override
    public Counter counter(ClientMetric metric, String... labelValues) {
        CounterDataPoint series =
                counters.computeIfAbsent(metric, this::registerCounter).labelValues(labelValues);
        return series::inc;
    }

    @Override
    public Distribution distribution(ClientMetric metric, String... labelValues) {
        DistributionDataPoint series =
                summaries.computeIfAbsent(metric, this::registerSummary).labelValues(labelValues);
        return series::observe;
    }

    @Override
    public Registration gauge(ClientMetric metric, DoubleSupplier value, String... labelValues) {
        return gauges.computeIfAbsent(metric, this::registerGauge).add(value, labelValues);
    }

    private io.prometheus.metrics.core.metrics.Counter registerCounter(ClientMetric metric) {
        return io.prometheus.metrics.core.metrics.Counter.builder()
                .name(metric.metricName())
                .help(metric.help())
                .labelNames(labels(metric))
                .register(registry);
    }

    private Summary registerSummary(ClientMetric metric) {
        return Summary.builder()
                .name(metric.metricName())
                .help(metric.help())
                .labelNames(labels(metric))
                .quantile(0.5, 0.01)
                .quantile(0.9, 0.01)
                .quantile(0.99, 0.001)
                .quantile(0.999, 0.0001)
                .maxAgeSeconds(WINDOW.toSeconds())
                .register(registry);
    }

    private SummedSeries registerGauge(ClientMetric metric) {
        SummedSeries series = new SummedSeries(metric);
        GaugeWithCallback.builder()
                .name(metric.metricName())
                .help(metric.help())
                .labelNames(labels(metric))
                .callback(gauge ->
                        series.sums().forEach((values, sum) -> gauge.call(sum, values.toArray(String[]::new))))
                .register(registry);
        return series;
    }

    private static String[] labels(ClientMetric metric) {
        return metric.labels().toArray(String[]::new);
    }
}
