package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.controller.command.World;
import io.millrace.controller.liveness.HeardUsage;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class HighFillTest {

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final World world = World.withGroups();
    private double slowAt = 0.85;
    private final NodeLiveness liveness = new NodeLiveness(env.time(), Duration.ofSeconds(5), () -> slowAt);

    @Test
    void placementFollowsAReloadedThreshold() {
        assertThat(isShortOfSpace(74)).isFalse();
        assertThat(isShortOfSpace(76)).isTrue();
        slowAt = 0.6;
        assertThat(isShortOfSpace(51)).isTrue();
        slowAt = 0.95;
        assertThat(isShortOfSpace(84)).isFalse();
    }

    private boolean isShortOfSpace(int percent) {
        world.image()
                .nodes()
                .keySet()
                .forEach(node -> liveness.heard(new NodeReport(
                        node,
                        1,
                        List.of(),
                        percent,
                        100 - percent,
                        1,
                        percent / 100.0,
                        FeatureLevels.KNOWN,
                        NodeReport.Intent.GOES_ON,
                        Optional.empty())));
        return world.image().groups().values().stream()
                .allMatch(
                        HeardUsage.of(world.image(), liveness.view(), env.time().monotonicNanos())::isShortOfSpace);
    }
}
