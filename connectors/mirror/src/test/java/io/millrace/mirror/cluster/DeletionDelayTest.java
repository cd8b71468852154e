package io.millrace.mirror.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.MirroredSettings;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeletionDelayTest {
    private static final MirroredSettings WEEK = MirroredSettings.newBuilder()
            .setRetentionMillis(Duration.ofDays(7).toMillis())
            .build();
    private static final MirroredSettings STRICT = MirroredSettings.newBuilder()
            .setRetentionMillis(1000)
            .putAllConfigs(Map.of("retention.ms", "7", "retention.bytes", "7", "cleanup.policy", "compact,delete"))
            .build();

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final DeletionDelay delay = new DeletionDelay(
            Duration.ofHours(2), new Mirror.Context(environment.time(), Runnable::run, Runnable::run, notice -> {}));

    @Test
    void stricterLimitsWaitAndLooserOnesDoNot() {
        MirroredSettings held = delay.apply("orders", STRICT, WEEK);
        assertThat(held.getRetentionMillis()).isEqualTo(WEEK.getRetentionMillis());
        assertThat(held.getConfigsMap()).containsEntry("retention.bytes", "-1");
        assertThat(held.getCleaningUnconfirmed()).isTrue();

        environment.runFor(Duration.ofHours(1));
        assertThat(delay.apply("orders", STRICT, held)).isEqualTo(held);
        environment.runFor(Duration.ofHours(1));
        assertThat(delay.apply("orders", STRICT, held)).isEqualTo(STRICT);
        assertThat(delay.apply("orders", WEEK, STRICT)).isEqualTo(WEEK);
        assertThat(delay.apply("orders", STRICT, WEEK))
                .as("the same mistake again")
                .isEqualTo(held);
    }
}
