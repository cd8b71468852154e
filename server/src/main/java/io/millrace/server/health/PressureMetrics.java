package io.millrace.server.health;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.limits.Pressure;
import io.prometheus.client.Collector;
import io.prometheus.client.CounterMetricFamily;
import java.util.List;

/** Exports a server's {@link Pressures}. */
public final class PressureMetrics extends Collector {

    private final Pressures pressures;

    public PressureMetrics(Pressures pressures) {
        this.pressures = pressures;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        CounterMetricFamily family = new CounterMetricFamily(
                "millrace_pressure_total",
                "Requests that were rejected, ended or held back because a resource that clients share was full.",
                List.of("resource"));
        for (Pressure pressure : Pressure.values()) {
            family.addMetric(List.of(pressure.label()), (double) pressures.count(pressure));
        }
        return List.of(family);
    }
}
