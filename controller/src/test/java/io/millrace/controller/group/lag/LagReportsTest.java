package io.millrace.controller.group.lag;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.ShardId;
import io.millrace.controller.command.World;
import io.millrace.controller.group.session.GroupView;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.LeasePosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.pcollections.TreePMap;

class LagReportsTest {

    private final World world = World.withGroups().stream("s", 3);
    private final Map<Long, ShardMeter.Measure> tips = new HashMap<>();
    private GroupView.State state = GroupView.State.STABLE;
    private String stream = "s";
    private long nanos;
    private final LagReports reports = new LagReports(
            world::image,
            (group, positions, answer) -> {
                Map<Long, ShardMeter.Measure> known = new HashMap<>(tips);
                known.keySet().retainAll(positions.keySet());
                answer.accept(known);
            },
            number -> Optional.of("billing-1").filter(id -> number == 7),
            Runnable::run,
            () -> nanos,
            () -> 1_000_000);

    private long uid(int number) {
        return world.stream("s").shard(new ShardId(number)).orElseThrow().uid();
    }

    private GroupView view() {
        ConsumerGroup group = ConsumerGroup.empty("g", 1)
                .with(GroupSettings.DEFAULT, TreePMap.singleton(stream, LeasePosition.TRIM_HORIZON));
        List<GroupView.LeaseView> leases = new ArrayList<>();
        for (int number = 0; number < 3; number++) {
            leases.add(new GroupView.LeaseView(
                    "s",
                    new ShardId(number),
                    uid(number),
                    "ann",
                    1,
                    number == 2 ? LeasePosition.SHARD_END : LeasePosition.TRIM_HORIZON,
                    number == 0 ? 990_000 : 0,
                    Optional.empty()));
        }
        return new GroupView(group, state, 2, 0, 0, List.of(), leases);
    }

    private GroupLag measure() {
        List<GroupLag> answers = new ArrayList<>();
        reports.measure(view(), answers::add);
        assertThat(answers).hasSize(1);
        return answers.get(0);
    }

    @Test
    void aShardNamesTheTransactionThatBlocksIt() {
        tips.put(uid(0), new ShardMeter.Measure(10, 30, 0, 997_000, 100, 7));
        tips.put(uid(1), new ShardMeter.Measure(10, 30, 997_000, 100));
        assertThat(measure().shards())
                .extracting(GroupLag.ShardLag::blockingTransaction)
                .containsExactly(Optional.of("billing-1"), Optional.empty());
    }

    @Test
    void recordsBytesAndAgeComeFromTheShardsTips() {
        tips.put(uid(0), new ShardMeter.Measure(10, 30, 997_000, 100));
        tips.put(uid(1), new ShardMeter.Measure(5, 5, 0, 0));
        GroupLag lag = measure();
        assertThat(lag.shards())
                .containsExactly(
                        new GroupLag.ShardLag(
                                "s", "shardId-000000000000", "ann", 20, 2000, 3000, OptionalLong.of(10_000), true),
                        new GroupLag.ShardLag("s", "shardId-000000000001", "ann", 0, 0, 0, OptionalLong.empty(), true));
        assertThat(lag.records()).isEqualTo(20);
        assertThat(lag.bytes()).isEqualTo(2000);
        assertThat(lag.maxMillis()).isEqualTo(3000);
        assertThat(lag.maxCheckpointAgeMillis()).isEqualTo(10_000);
        assertThat(lag.drainMillis()).as("no pace yet").isEmpty();
        assertThat(lag.problems()).isEmpty();
    }

    @Test
    void whatNobodyCouldTellIsSaid() {
        tips.put(uid(0), new ShardMeter.Measure(0, 0, 0, 0));
        GroupLag lag = measure();
        assertThat(lag.shards().get(1).known()).isFalse();
        assertThat(lag.problems())
                .containsExactly("no server that knows the end of shardId-000000000001 of s has responded");
        assertThat(lag.drainMillis()).as("it may not have caught up").isEmpty();
    }

    /** Such a record has no time; it is not as old as the epoch. */
    @Test
    void aRecordThatCannotBeReadHasNoAge() {
        tips.put(uid(0), new ShardMeter.Measure(10, 30, 0, 0));
        tips.put(uid(1), new ShardMeter.Measure(5, 5, 0, 0));
        assertThat(measure().records()).isEqualTo(20);
        assertThat(measure().maxMillis()).isZero();
    }

    @Test
    void theTimeToDrainFollowsFromTwoMeasures() {
        tips.put(uid(0), new ShardMeter.Measure(0, 1000, 1, 10));
        tips.put(uid(1), new ShardMeter.Measure(0, 0, 0, 0));
        measure();
        nanos += Duration.ofSeconds(10).toNanos();
        tips.put(uid(0), new ShardMeter.Measure(600, 1100, 1, 10));
        GroupLag lag = measure();
        assertThat(lag.recordsPerSecond()).isEqualTo(60);
        assertThat(lag.incomingPerSecond()).isEqualTo(10);
        assertThat(lag.drainMillis()).hasValue(10_000);
        nanos += Duration.ofSeconds(10).toNanos();
        tips.put(uid(0), new ShardMeter.Measure(600, 9100, 1, 10));
        assertThat(measure().drainMillis()).as("it falls behind").isEmpty();
    }

    private GroupLag tenSecondsLaterAt(long offset) {
        nanos += Duration.ofSeconds(10).toNanos();
        tips.put(uid(0), new ShardMeter.Measure(offset, 10_000, 1, 10));
        tips.put(uid(1), new ShardMeter.Measure(0, 0, 0, 0));
        return measure();
    }

    @Test
    void aResetIsNoProgressBeforeOrAfterTheWorkersStart() {
        state = GroupView.State.STOPPED;
        tenSecondsLaterAt(0);
        tenSecondsLaterAt(0);

        GroupLag reset = tenSecondsLaterAt(5000);
        assertThat(reset.recordsPerSecond()).isZero();
        assertThat(reset.drainMillis()).isEmpty();

        state = GroupView.State.STABLE;
        assertThat(tenSecondsLaterAt(5000).recordsPerSecond()).isZero();
        assertThat(tenSecondsLaterAt(5100).recordsPerSecond()).isEqualTo(10);
    }

    @Test
    void consumersThatCommitWithoutBeingMembersHaveARate() {
        state = GroupView.State.STOPPED;
        tenSecondsLaterAt(0);
        tenSecondsLaterAt(100);

        assertThat(tenSecondsLaterAt(200).recordsPerSecond()).isEqualTo(10);
    }

    @Test
    void aStreamThatDoesNotExistIsAProblem() {
        stream = "gone";

        assertThat(tenSecondsLaterAt(0).problems()).containsExactly("the group reads gone, which does not exist");
    }

    @Test
    void aShardThatAppearsDoesNotCountItsPastAsProgress() {
        tips.put(uid(0), new ShardMeter.Measure(0, 1000, 1, 10));
        measure();
        nanos += Duration.ofSeconds(10).toNanos();
        tips.put(uid(0), new ShardMeter.Measure(600, 1100, 1, 10));
        measure();
        nanos += Duration.ofSeconds(10).toNanos();
        tips.put(uid(1), new ShardMeter.Measure(1_000_000, 1_000_000, 0, 0));

        assertThat(measure().recordsPerSecond()).isEqualTo(60);
    }
}
