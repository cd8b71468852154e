package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClockReading;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.env.ClusterClock;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.TimeKeeper;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.group.command.Commands;
import io.millrace.controller.group.command.GroupStartTimes;
import io.millrace.controller.group.command.Groups;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes report; the clocks of each machine are right but for what a test adds. */
class TimeKeeperTest {

    private static final long DAY = Duration.ofDays(1).toMillis();

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final NodeLiveness liveness = new NodeLiveness(env.time(), Duration.ofSeconds(5), () -> 0.85);
    private final ClusterClock clock = new ClusterClock(env.time());
    private final Groups groups = new Groups();
    private final World world = groups.world;
    private final TimeKeeper keeper = keeper(world::image);

    @Test
    void nothingIsKnownBeforeAMajorityHasReported() {
        report("n1", 400 * DAY);
        assertThat(keeper.look()).isEqualTo(ClusterTime.UNKNOWN);
        report("n2", 0);
        assertThat(keeper.look()).as("they do not agree").isEqualTo(ClusterTime.UNKNOWN);
        report("n3", 0);
        assertThat(keeper.look()).isEqualTo(ClusterTime.of(env.time().wallMillis()));
    }

    @Test
    void clocksThatDoNotAgreeAreWaitedForFiveSeconds() {
        for (int second = 0; second < 5; second++) {
            report("n1", 400 * DAY);
            report("n2", 60_000);
            assertThat(keeper.look()).isEqualTo(ClusterTime.UNKNOWN);
            env.runFor(Duration.ofSeconds(1));
        }
        report("n1", 400 * DAY);
        report("n2", 60_000);
        assertThat(keeper.look().millis()).isEqualTo(env.time().wallMillis() + 60_000);
    }

    @Test
    void aNewLeaderGoesOnWithTheTimeOfTheNodes() {
        clock.set(ClusterTime.of(5 * DAY));
        ClusterTime told = new ClusterTime(
                env.time().wallMillis() - DAY,
                new ClusterTime.Doubt(env.time().wallMillis() - DAY - 60_000, DAY),
                ClusterTime.Followed.NONE);
        List.of("n1", "n2", "n3").forEach(node -> report(node, 0, told));
        assertThat(keeper.look()).isEqualTo(told);
    }

    @Test
    void theTimeIsWrittenDownNowAndThenAndWhenAClockWasFollowed() {
        clock.set(ClusterTime.of(env.time().wallMillis()));
        ClusterTime first = keeper.due().orElseThrow();
        world.accept(MetadataCommands.keepTime(first));
        assertThat(keeper.due()).isEmpty();
        env.runFor(Duration.ofMinutes(5));
        assertThat(keeper.due()).isPresent();
        world.accept(MetadataCommands.keepTime(keeper.due().orElseThrow()));
        ClusterTime followed = new ClusterTime(
                env.time().wallMillis(),
                ClusterTime.Doubt.NONE,
                new ClusterTime.Followed(DAY, env.time().wallMillis() + DAY));
        clock.set(followed);
        assertThat(keeper.due()).contains(followed);
        assertThat(keeper(() -> MetadataImage.EMPTY).due())
                .as("there is no cluster yet")
                .isEmpty();
    }

    @Test
    void aJumpOutlivesARestart() {
        long now = env.time().wallMillis();
        clock.set(new ClusterTime(now, ClusterTime.Doubt.NONE, new ClusterTime.Followed(DAY, now + DAY, DAY)));
        world.accept(MetadataCommands.keepTime(keeper.due().orElseThrow()));

        clock.set(ClusterTime.UNKNOWN);
        List.of("n1", "n2", "n3").forEach(node -> report(node, 0));

        assertThat(keeper.look().lastJump().byMillis()).isEqualTo(DAY);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aRestartWithCorrectedClocksResumesNoEarlierThanAStart(boolean ofGroup) {
        world.wait(Duration.ofDays(400));
        world.deliver("left-by-a-jump");
        world.wait(Duration.ofDays(-400)).accept(MetadataCommands.keepTime(ClusterTime.of(world.nowMillis())));
        world.wait(Duration.ofMinutes(4));
        if (ofGroup) {
            groups.reading(Commands.latest("s"));
        } else {
            world.deliver("recent");
        }

        long behind = world.nowMillis() - DAY - env.time().wallMillis();
        List.of("n1", "n2", "n3").forEach(node -> report(node, behind));

        assertThat(keeper.look().millis()).isEqualTo(world.nowMillis());
    }

    private TimeKeeper keeper(Supplier<MetadataImage> image) {
        return new TimeKeeper(
                clock,
                liveness,
                image,
                () -> GroupStartTimes.withDefinitions(groups.state(), world.image()),
                PlacementSettings.DEFAULT);
    }

    private void report(String node, long aheadMillis) {
        report(node, aheadMillis, ClusterTime.UNKNOWN);
    }

    private void report(String node, long aheadMillis, ClusterTime cluster) {
        ClockReading reading = new ClockReading(env.time().wallMillis() + aheadMillis, cluster);
        liveness.heard(new NodeReport(
                new NodeId(node),
                1,
                List.of(),
                0,
                0,
                1,
                0,
                FeatureLevels.KNOWN,
                NodeReport.Intent.GOES_ON,
                Optional.of(reading)));
    }
}
