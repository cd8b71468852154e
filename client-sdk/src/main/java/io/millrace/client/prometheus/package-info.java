/**
 * Reports client metrics to Prometheus. {@link io.millrace.client.prometheus.PrometheusRegistryMetrics} requires
 * {@code io.prometheus:prometheus-metrics-core}, and {@link io.millrace.client.prometheus.PrometheusMetrics} requires
 * {@code io.prometheus:simpleclient}. Both are optional dependencies.
 */
@NullMarked
package io.millrace.client.prometheus;

import org.jspecify.annotations.NullMarked;
