package io.millrace.controller.cluster.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeepTimeTest {

    private static final Duration AHEAD = Duration.ofDays(400);

    private final World world = World.withGroups();

    @Test
    void whatAClockThatWasAheadHasStampedIsOfNow() {
        world.stream("right", 1);
        world.wait(AHEAD).stream("s", 2);
        world.accept(MetadataCommands.updateShardCount("s", 1));
        world.finishReshard("s");
        world.wait(AHEAD.negated());
        keep(ClusterTime.of(world.nowMillis()));
        long now = world.nowMillis();
        assertThat(world.image().cluster().time()).isEqualTo(ClusterTime.of(now));
        assertThat(world.stream("s").createdMillis()).isEqualTo(now);
        assertThat(world.stream("s").capacity().shardCountUpdates()).isEqualTo(List.of(now));
        assertThat(world.shard("s", 0).closedMillis()).isEqualTo(now);
        assertThat(world.shard("s", 2).createdMillis()).isEqualTo(now);
        assertThat(world.shard("s", 2).isOpen()).isTrue();
        world.wait(World.DAY);
        List<Long> closed =
                List.of(world.shard("s", 0).uid(), world.shard("s", 1).uid());
        world.accept(MetadataCommands.forgetShards(closed));
        assertThat(world.stream("s").allShards().stream().map(ShardInfo::isOpen))
                .as("it does not take 400 days")
                .containsExactly(true);
    }

    @Test
    void rightTimesStay() {
        world.stream("s", 2).wait(Duration.ofHours(1));
        var before = world.stream("s");
        keep(ClusterTime.of(world.nowMillis()));
        assertThat(world.stream("s")).isEqualTo(before);
    }

    /** The clocks may be wrong now, and may have been right before. */
    @Test
    void nothingIsCorrectedByATimeThatWentBackLately() {
        world.stream("s", 2);
        var before = world.stream("s");
        long now = world.nowMillis() - AHEAD.toMillis();
        keep(new ClusterTime(
                now, ClusterTime.Doubt.NONE, new ClusterTime.Followed(-AHEAD.toMillis(), now + World.DAY.toMillis())));
        assertThat(world.stream("s")).isEqualTo(before);
    }

    /** Records are stamped between the step and its entry, which comes an hour later here. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDeliveryStartsNoLaterThanTheStepBack(boolean cancelsAStep) {
        world.stream("s", 1);
        long right = world.nowMillis();
        world.deliver("older");
        world.wait(Duration.ofHours(1));
        long step = world.nowMillis();
        world.wait(AHEAD);
        keep(cancelsAStep ? followed(AHEAD, world.nowMillis()) : ClusterTime.of(world.nowMillis()));
        world.deliver("ahead");
        world.wait(AHEAD.negated()).wait(Duration.ofHours(1));

        keep(cancelsAStep ? ClusterTime.of(world.nowMillis()) : followed(AHEAD.negated(), step));

        assertThat(Deliveries.in(world.image()))
                .map(Delivery::getCreatedMillis)
                .containsExactly(step - ClockRule.TOLERANCE.toMillis(), right);
    }

    @Test
    void anOldEntryLeavesTheStartOfADeliveryAhead() {
        World old = World.withGroups(FeatureLevels.CORRECTED_STARTS - 1).stream("s", 1);
        old.wait(AHEAD).deliver("ahead");
        long ahead = old.nowMillis();
        long step = old.wait(AHEAD.negated()).nowMillis();
        MetadataImage before = old.image();
        MetadataEntry stepBack = MetadataCommands.keepTime(followed(AHEAD.negated(), step));

        old.accept(stepBack);
        assertThat(Deliveries.in(old.image())).map(Delivery::getCreatedMillis).containsExactly(ahead);

        world.resume(before).accept(MetadataCommands.raiseLevel(FeatureLevels.CORRECTED_STARTS));
        world.accept(stepBack);
        assertThat(Deliveries.in(world.image()))
                .map(Delivery::getCreatedMillis)
                .containsExactly(step - ClockRule.TOLERANCE.toMillis());
    }

    private ClusterTime followed(Duration by, long atMillis) {
        return new ClusterTime(
                world.nowMillis(),
                ClusterTime.Doubt.NONE,
                new ClusterTime.Followed(by.toMillis(), atMillis + ClockRule.PROBATION.toMillis()));
    }

    private void keep(ClusterTime time) {
        world.accept(MetadataCommands.keepTime(time));
    }
}
