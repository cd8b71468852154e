package io.millrace.client.metrics;

import java.util.function.DoubleSupplier;

/**
 * Receives the metrics of a client. An implementation forwards them to a metrics library:
 * {@link io.millrace.client.prometheus.PrometheusRegistryMetrics} to Prometheus, and
 * {@link io.millrace.client.micrometer.MicrometerMetrics} to Micrometer.
 *
 * <p>Methods may be called from any thread and must not block. Callers pass one value for each label of the metric.
 * Values reported through different handles for the same series are summed.
 */
public interface ClientMetrics {

    /** An implementation that discards all metrics. */
    ClientMetrics NONE = new NoMetrics();

    /**
     * Returns a handle for a counter series.
     *
     * @param metric a metric of kind COUNTER
     * @param labelValues one value for each label of the metric, in the order of the labels
     * @return the handle that receives increments
     */
    Counter counter(ClientMetric metric, String... labelValues);

    /**
     * Returns a handle for a distribution series.
     *
     * @param metric a metric of kind DISTRIBUTION
     * @param labelValues one value for each label of the metric, in the order of the labels
     * @return the handle that receives observations
     */
    Distribution distribution(ClientMetric metric, String... labelValues);

    /**
     * Registers a gauge series. Values that are registered for the same series are summed.
     *
     * @param metric a metric of kind GAUGE
     * @param value the supplier that is called, from any thread, when the metric is read; it must not block
     * @param labelValues one value for each label of the metric, in the order of the labels
     * @return a handle that unregisters the gauge when it is closed
     */
    Registration gauge(ClientMetric metric, DoubleSupplier value, String... labelValues);

    /** A value that only increases. */
    interface Counter {

        /**
         * Increments the counter.
         *
         * @param amount the increment, in the unit of the metric; must not be negative
         */
        void add(double amount);
    }

    /** A series of observations of one quantity. */
    interface Distribution {

        /**
         * Records an observation.
         *
         * @param value the observed value, in the unit of the metric
         */
        void observe(double value);
    }

    /** The registration of a gauge. Closing it unregisters the gauge. */
    interface Registration extends AutoCloseable {

        /** Unregisters the gauge. */
        @Override
        void close();
    }
}
