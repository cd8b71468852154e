package io.millrace.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.limits.Pressure;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import org.junit.jupiter.api.Test;

class PressureMetricsTest {

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final Pressures pressures = new Pressures(env.time());
    private final CollectorRegistry registry = new CollectorRegistry();

    @Test
    void theWarningFollowsTheLastRejectionAndTheCountStays() {
        registry.register(new PressureMetrics(pressures));
        assertThat(pressures.warnings()).isEmpty();
        assertThat(count()).isZero();

        pressures.note(Pressure.TRANSFER_MEMORY);
        env.skip(Pressures.MEMORY.minusSeconds(1));
        pressures.note(Pressure.TRANSFER_MEMORY);
        env.skip(Pressures.MEMORY.minusSeconds(1));
        assertThat(pressures.warnings()).containsExactly(Pressure.TRANSFER_MEMORY.sentences());

        env.skip(Pressures.MEMORY);
        assertThat(pressures.warnings()).isEmpty();
        assertThat(count()).isEqualTo(2);
    }

    private Double count() {
        return registry.getSampleValue(
                "millrace_pressure_total", new String[] {"resource"}, new String[] {"transfer-memory"});
    }
}
