package io.millrace.controller.transaction.live;

import static io.millrace.controller.transaction.live.TransactionRig.GROUP;
import static io.millrace.controller.transaction.live.TransactionRig.ID;
import static io.millrace.controller.transaction.live.TransactionRig.TIMEOUT_MILLIS;
import static io.millrace.controller.transaction.live.TransactionRig.add;
import static io.millrace.controller.transaction.live.TransactionRig.by;
import static io.millrace.controller.transaction.live.TransactionRig.end;
import static io.millrace.controller.transaction.live.TransactionRig.init;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.transaction.state.TransactionLimits;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.storage.v1.RequestPosition;
import io.millrace.proto.storage.v1.TransactionState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TransactionCoordinatorTest {
    private final TransactionRig rig = new TransactionRig();
    private final TransactionState producer = rig.accept(init(ID));

    private long begin(TransactionState by) {
        return rig.accept(add(by, rig.replicaGroup)).getNumber();
    }

    @Test
    void offsetsTakeEffectWithTheCommitAndNotWithAnAbort() {
        long first = begin(producer);
        rig.accept(rig.offset(producer, 0, 7));
        assertThat(rig.committedOffset(0)).isZero();
        assertThat(rig.state.transactions().unstablePartitions(GROUP)).hasSize(1);
        rig.accept(end(producer, true, false));

        long second = begin(producer);
        rig.accept(rig.offset(producer, 0, 9));
        rig.accept(end(producer, false, false));

        assertThat(rig.ended).isEqualTo(Map.of(first, true, second, false));
        assertThat(rig.committedOffset(0)).isEqualTo(7);
        assertThat(rig.state.transactions().unstablePartitions(GROUP)).isEmpty();
        assertThat(rig.state.transactions().offsetBytes()).isZero();
    }

    @Test
    void aTransactionTimesOutAlthoughTheTimeHasGoneBack() {
        long number = begin(producer);
        rig.turnTimeBack(Duration.ofDays(1));
        rig.pass(Duration.ofMillis(TIMEOUT_MILLIS));
        assertThat(rig.ended).isEmpty();
        rig.pass(Duration.ofMillis(1));
        assertThat(rig.ended).isEqualTo(Map.of(number, false));
    }

    @Test
    void aJumpAheadNeitherShortensNorSuspendsTheTimeout() {
        long before = begin(producer);
        rig.pass(Duration.ofMillis(TIMEOUT_MILLIS / 2));
        rig.turnTimeAhead(Duration.ofDays(400));
        rig.failOver(true);
        rig.pass(Duration.ofMillis(TIMEOUT_MILLIS / 2));
        assertThat(rig.ended).isEmpty();
        rig.pass(Duration.ofMillis(1));
        assertThat(rig.ended).isEqualTo(Map.of(before, false));

        long after = begin(rig.accept(init(TransactionRig.ID)));
        rig.pass(Duration.ZERO);
        rig.pass(Duration.ofMillis(TIMEOUT_MILLIS + 1));
        assertThat(rig.ended).containsEntry(after, false);
    }

    @Test
    void anIdOutlivesAJumpAheadByADay() {
        rig.turnTimeAhead(Duration.ofDays(400));
        rig.pass(Duration.ofHours(23));
        assertThat(rig.state.transactions().byId()).hasSize(1);
        rig.pass(Duration.ofHours(1));
        assertThat(rig.state.transactions().byId()).isEmpty();
    }

    @Test
    void aLateEndFromBeforeTheTimeWentBackDoesNotEndTheNextTransaction() {
        long first = begin(producer);
        RequestPosition before = connection();
        rig.turnTimeBack(Duration.ofDays(1));
        RequestPosition after = connection();
        rig.accept(end(producer, true, false).setPosition(after));
        rig.accept(add(producer, rig.replicaGroup).setPosition(after));

        assertThat(rig.errorOf(end(producer, true, false).setPosition(before))).isEqualTo(GroupError.STALE_CONNECTION);
        assertThat(rig.ended).isEqualTo(Map.of(first, true));
    }

    @Test
    void aProducerThatReconnectsAfterTheTimeHasGoneBackGetsANewEpoch() {
        rig.setLevel(FeatureLevels.TIME_JUMPS - 1);
        RequestPosition before = connection();
        long aborted =
                rig.accept(add(producer, rig.replicaGroup).setPosition(before)).getNumber();
        rig.turnTimeBack(Duration.ofDays(1));
        RequestPosition after = connection();
        assertThat(rig.errorOf(end(producer, true, false).setPosition(after))).isEqualTo(GroupError.STALE_CONNECTION);
        rig.accept(end(producer, false, false).setPosition(before));
        assertThat(rig.errorOf(add(producer, rig.replicaGroup).setPosition(after)))
                .as("in an old entry")
                .isEqualTo(GroupError.STALE_CONNECTION);

        rig.setLevel(FeatureLevels.FLOOR);

        rig.accept(end(producer, false, false).setPosition(after));
        assertThat(rig.errorOf(add(producer, rig.replicaGroup).setPosition(after)))
                .isEqualTo(GroupError.PRODUCER_FENCED);
        TransactionState next = rig.accept(by(producer).setInit(TIMEOUT_MILLIS));
        rig.accept(add(next, rig.replicaGroup).setPosition(after));

        assertThat(rig.errorOf(end(producer, true, false).setPosition(before))).isEqualTo(GroupError.PRODUCER_FENCED);
        assertThat(rig.ended).isEqualTo(Map.of(aborted, false));
    }

    private RequestPosition connection() {
        return RequestPosition.newBuilder()
                .setConnectionMicros(rig.world.nowMillis() * 1000)
                .build();
    }

    @Test
    void aTransactionCostsTwoEntries() {
        int before = rig.appliedEntries;
        for (int i = 0; i < 3; i++) {
            assertThat(begin(producer)).isEqualTo(begin(producer));
            rig.accept(end(producer, true, false));
        }
        assertThat(rig.appliedEntries - before).isEqualTo(6);
    }

    @Test
    void aNewProducerFencesTheOldOneAndAbortsItsTransaction() {
        long number = begin(producer);
        assertThat(rig.accept(init(ID)).getEpoch()).isEqualTo(1);

        assertThat(rig.ended).isEqualTo(Map.of(number, false));
        assertThat(rig.errorOf(end(producer, true, true))).isEqualTo(GroupError.PRODUCER_FENCED);
        assertThat(rig.errorOf(end(producer, false, true))).isEqualTo(GroupError.PRODUCER_FENCED);
        assertThat(rig.errorOf(by(producer).setInit(1))).isEqualTo(GroupError.PRODUCER_FENCED);
    }

    @Test
    void aTimeoutAbortsAndTheProducerCanGoOnAfterItsOwnAbort() {
        long number = begin(producer);
        rig.pass(Duration.ofMillis(TIMEOUT_MILLIS));
        assertThat(rig.ended).isEmpty();
        rig.pass(Duration.ofMillis(1));

        assertThat(rig.ended).isEqualTo(Map.of(number, false));
        assertThat(rig.errorOf(end(producer, true, true))).isEqualTo(GroupError.PRODUCER_FENCED);
        assertThat(begin(rig.accept(end(producer, false, true)))).isGreaterThan(number);
    }

    @Test
    void aCommitWithTheLastEpochCanBeRepeated() {
        TransactionState last =
                producer.toBuilder().setEpoch(TransactionLimits.MAX_EPOCH).build();
        rig.state = rig.state.with(rig.state.transactions().with(last));
        begin(last);

        TransactionState next = rig.accept(end(last, true, true));
        rig.failOver(false);

        assertThat(next.getEpoch()).isZero();
        assertThat(next.getProducerId()).isGreaterThan(last.getProducerId());
        assertThat(rig.accept(end(last, true, true)).getProducerId()).isEqualTo(next.getProducerId());
        assertThat(rig.errorOf(end(last, false, true))).isEqualTo(GroupError.INVALID_TXN_STATE);
    }

    @Test
    void aCommitWaitsForItsGroupsAndANewLeaderFinishesIt() {
        long number = begin(producer);
        rig.groupsDown = true;
        CompletableFuture<GroupError> commit = TransactionRig.errorOf(
                rig.coordinator.submit(end(producer, true, false).build()));
        rig.settle();
        assertThat(commit).isNotDone();
        rig.pass(Duration.ofMillis(2L * TIMEOUT_MILLIS));
        assertThat(commit).isCompletedWithValue(GroupError.CONCURRENT_TRANSACTIONS);

        rig.groupsDown = false;
        rig.failOver(false);
        rig.settle();
        rig.pass(Duration.ofMillis(TransactionCoordinator.COMPLETION_DELAY_MILLIS));

        assertThat(rig.ended).isEqualTo(Map.of(number, true));
        assertThat(rig.state.transactions().unfinished()).isEmpty();
    }

    @Test
    void aReportAbortsOnlyWhatTheCoordinatorDoesNotKnow() {
        long open = begin(producer);
        var unused = rig.coordinator.reported(rig.replicaGroup, List.of(open, 999L));
        rig.settle();
        assertThat(rig.ended).isEqualTo(Map.of(999L, false));
    }

    @Test
    void aRestoreFencesEveryEpochAndDropsPendingOffsets() {
        long open = begin(producer);
        rig.accept(rig.offset(producer, 0, 7));
        rig.state = rig.state.with(rig.state.transactions().restored()).withEpochsFrom(1_000_000);
        rig.failOver(false);

        assertThat(rig.state.transactions().unstablePartitions(GROUP)).isEmpty();
        for (int epoch : List.of(0, 1, TransactionLimits.RESTORED_EPOCH)) {
            assertThat(rig.errorOf(add(producer.toBuilder().setEpoch(epoch).build(), rig.replicaGroup)))
                    .isEqualTo(GroupError.PRODUCER_FENCED);
        }
        TransactionState next = rig.accept(init(ID));
        assertThat(rig.ended).isEqualTo(Map.of(open, false));
        assertThat(next.getProducerId()).isNotEqualTo(producer.getProducerId());
        assertThat(begin(next)).isGreaterThanOrEqualTo(1_000_000);
    }

    @Test
    void anUnusedIdExpires() {
        rig.pass(TransactionLimits.ID_RETENTION.minusHours(1));
        assertThat(rig.state.transactions().byId()).hasSize(1);
        rig.pass(Duration.ofHours(1));
        assertThat(rig.errorOf(add(producer, rig.replicaGroup))).isEqualTo(GroupError.INVALID_PRODUCER_ID_MAPPING);
    }

    @Test
    void evictionTakesTheOldestOfTheLargestFamily() {
        Transactions all = rig.state.transactions();
        for (int i = 0; i < 205_000; i++) {
            all = all.with(producer.toBuilder()
                    .setTransactionalId("flink-0-" + i)
                    .setUpdatedMillis(producer.getUpdatedMillis() + 1 + i)
                    .build());
        }
        rig.state = rig.state.with(all);
        rig.pass(Duration.ofMinutes(5));

        Transactions kept = rig.state.transactions();
        assertThat(kept.byId().size()).isEqualTo(TransactionLimits.KEPT_IDS);
        assertThat(kept.find(ID)).isPresent();
        assertThat(kept.find("flink-0-5000")).isEmpty();
        assertThat(kept.find("flink-0-5001")).isPresent();
    }
}
