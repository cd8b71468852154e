package io.millrace.client.micrometer;

import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import io.micrometer.core.instrument.Tags;
import io.millrace.client.metrics.ClientMetric;
import io.millrace.client.metrics.ClientMetrics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;

/**
 * Reports the metrics of a client to a Micrometer registry, such as the one that Spring Boot provides. Names are
 * separated by dots, as in {@code millrace.producer.records}, which a Prometheus registry exports as
 * {@code millrace_producer_records_total}. Distributions publish the percentiles 0.5, 0.9, 0.99 and 0.999. This class
 * is thread-safe.
 */
public final class MicrometerMetrics implements ClientMetrics {

    private static final double[] PERCENTILES = {0.5, 0.9, 0.99, 0.999};

    private final MeterRegistry registry;
    /** The sums by metric and label values. Guarded by its own monitor. */
    private final Map<List<Object>, Sum> sums = new HashMap<>();

    /** The sum behind a gauge. A gauge can be registered only once, so clients and workers share it. */
    private static final class Sum {

        private final List<DoubleSupplier> parts = new CopyOnWriteArrayList<>();

        double value() {
            return parts.stream().mapToDouble(DoubleSupplier::getAsDouble).sum();
        }
    }

    /**
     * Creates an instance that reports to the given registry.
     *
     * @param registry the registry in which each metric is registered on first use
     */
    public MicrometerMetrics(MeterRegistry registry) {
        this.registry = registry;
    }

    @Override
    public Counter counter(ClientMetric metric, String... labelValues) {
        return io.micrometer.core.instrument.Counter.builder(name(metric))
                .description(metric.help())
                .tags(tags(metric, labelValues))
                .register(registry)::increment;
    }

    @Override
    public Distribution distribution(ClientMetric metric, String... labelValues) {
        return DistributionSummary.builder(name(metric))
                .description(metric.help())
                .tags(tags(metric, labelValues))
                .publishPercentiles(PERCENTILES)
                .register(registry)::record;
    }

    @Override
    public Registration gauge(ClientMetric metric, DoubleSupplier value, String... labelValues) {
        Tags tags = tags(metric, labelValues);
        List<Object> key = List.of(metric, tags);
        DoubleSupplier part = () -> value.getAsDouble();
        Meter gauge;
        synchronized (sums) {
            Sum sum = sums.computeIfAbsent(key, none -> new Sum());
            sum.parts.add(part);
            gauge = Gauge.builder(name(metric), sum, Sum::value)
                    .description(metric.help())
                    .tags(tags)
                    .register(registry);
        }
        return () -> remove(key, part, gauge);
    }

    private void remove(List<Object> key, DoubleSupplier part, Meter gauge) {
        synchronized (sums) {
            Sum sum = sums.get(key);
            if (sum != null && sum.parts.remove(part) && sum.parts.isEmpty()) {
                sums.remove(key);
                registry.remove(gauge);
            }
        }
    }

    private static String name(ClientMetric metric) {
        return metric.metricName().replace('_', '.');
    }

    private static Tags tags(ClientMetric metric, String... values) {
        if (values.length != metric.labels().size()) {
            throw new IllegalArgumentException(
                    metric + " has the labels " + metric.labels() + ", not " + values.length);
        }
        return Tags.of(IntStream.range(0, values.length)
                .mapToObj(i -> Tag.of(metric.labels().get(i), values[i]))
                .toList());
    }
}
