package io.millrace.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryProgress;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.Stall;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StallReportsTest {

    private static final Delivery ACTIVE = Delivery.newBuilder()
            .setName("d")
            .setId("id")
            .setStatus(DeliveryStatus.DELIVERY_ACTIVE)
            .setSpec(DeliverySpec.newBuilder().setStreamName("s"))
            .build();

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final CollectorRegistry registry = new CollectorRegistry();
    private final List<DeliveryProgress> reports = new ArrayList<>();
    private final StallReports stalls = new StallReports(
            report -> reports.add(report.getProgress()), new DeliveryMetrics(registry), environment.time());
    private final Stall stall =
            new Stall(Stall.Cause.DESTINATION, environment.time().wallMillis(), "the store\nis away");

    private void run(int seconds, Delivery delivery, Optional<Stall> now) {
        for (int i = 0; i < seconds; i++) {
            environment.runFor(Duration.ofSeconds(1));
            stalls.update(List.of(delivery), name -> now);
        }
    }

    private Optional<Double> gauge() {
        return Optional.ofNullable(registry.getSampleValue(
                "millrace_delivery_stalled_seconds",
                new String[] {"delivery", "stream", "cause"},
                new String[] {"d", "s", "destination"}));
    }

    @Test
    void aShortFailureIsNotReported() {
        run(4, ACTIVE, Optional.of(stall));
        run(1, ACTIVE, Optional.empty());
        assertThat(reports).isEmpty();
    }

    @Test
    void aStallIsRepeatedWhileItLastsAndWithdrawnWhenItEnds() {
        run(30, ACTIVE, Optional.of(stall));
        assertThat(gauge()).contains(30.0);
        assertThat(reports)
                .hasSize(3)
                .containsOnly(DeliveryProgress.newBuilder()
                        .setStalledSinceMillis(stall.sinceMillis())
                        .setReason("the store is away")
                        .build());

        run(30, ACTIVE, Optional.empty());
        assertThat(gauge()).isEmpty();
        assertThat(reports).hasSize(4).endsWith(DeliveryProgress.getDefaultInstance());
    }

    @Test
    void aPausedDeliveryIsNotStalled() {
        run(30, ACTIVE, Optional.of(stall));
        run(1, ACTIVE.toBuilder().setStatus(DeliveryStatus.DELIVERY_PAUSED).build(), Optional.of(stall));
        assertThat(gauge()).isEmpty();
    }
}
