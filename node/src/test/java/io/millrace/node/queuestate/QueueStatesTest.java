package io.millrace.node.queuestate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import io.millrace.common.clock.JumpAhead;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.Arrival;
import io.millrace.proto.storage.v1.PurgeStep;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.Settlement;
import io.millrace.proto.storage.v1.SweepStep;
import io.millrace.proto.storage.v1.TakeStep;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The rules that {@link QueueModelTest} does not cover. */
class QueueStatesTest {

    private static final long QUEUE = 7;
    private static final long SHARD = 3;
    private static final int HOUR = 3_600_000;

    private final MemoryRows rows = new MemoryRows();
    private final QueueStates queues = new QueueStates(rows);
    private long now = 100L * HOUR;

    @Test
    void aRepeatedAttemptGetsTheSameMessagesUntilOneOfThemChanges() {
        admit(0, 4, 0);
        TakeStep.Builder attempt = take(2).setAttempt(ByteString.copyFromUtf8("attempt"));
        List<StoredMessage> first = taken(attempt);
        now += 900;
        assertThat(taken(attempt))
                .extracting(
                        StoredMessage::sequence,
                        it -> it.row().getReceipt(),
                        it -> it.row().getReceiveCount())
                .containsExactly(
                        tuple(1L, first.get(0).row().getReceipt(), 1),
                        tuple(2L, first.get(1).row().getReceipt(), 1));
        now += 900;
        assertThat(queues.view(QUEUE).counts(now).inFlight())
                .as("the timeout has restarted")
                .isEqualTo(2);

        assertThat(hide(first.get(0), 5000)).isEqualTo(StepResult.Outcome.DONE);
        assertThat(offsets(attempt)).containsExactly(2L, 3L);
    }

    @Test
    void theDeduplicationWindowLeavesOutJumpsOfTheTime() {
        Append.Builder entry = Append.newBuilder();
        assertThat(isDuplicate(entry, 0)).isFalse();

        entry.setJumpMillis(50L * HOUR).setJumpedToMillis(now + 50L * HOUR);
        assertThat(isDuplicate(entry, 50L * HOUR + 1000)).isTrue();
        assertThat(isDuplicate(entry, 298_000)).isTrue();
        assertThat(isDuplicate(entry, 1000)).isFalse();

        assertThat(queues.view(QUEUE).isAheadOf(now - 70L * HOUR)).isTrue();
        assertThat(isDuplicate(entry.clear(), -70L * HOUR)).isTrue();
        assertThat(queues.view(QUEUE).isAheadOf(now)).isFalse();
        assertThat(queues.view(QUEUE).needsSweep(now + 300_000, now + 300_000, 0, true))
                .isTrue();
        assertThat(isDuplicate(entry, 299_000)).isTrue();
        assertThat(isDuplicate(entry, 1000)).isFalse();
    }

    @Test
    void keyedIdsAreRememberedBetweenAJumpAndTheNextStep() {
        assertThat(isDuplicate(Append.newBuilder(), 0)).isFalse();
        JumpAhead jump = new JumpAhead(HOUR, now + HOUR);

        assertThat(queues.view(QUEUE).remembersKeyedIds(now + HOUR + 299_000, jump))
                .isTrue();
        assertThat(queues.view(QUEUE).remembersKeyedIds(now + HOUR + 300_000, jump))
                .isFalse();
    }

    private boolean isDuplicate(Append.Builder entry, long laterMillis) {
        now += laterMillis;
        QueueStep.Builder step = QueueStep.newBuilder().setQueueUid(QUEUE);
        step.getSendBuilder()
                .setKeyedIds(true)
                .setDeduplicationMillis(300_000)
                .addMessagesBuilder()
                .setDeduplication(ByteString.copyFromUtf8("same"));
        StepResult result = queues.apply(
                step.build(),
                entry.setArrivalMillis(now).build(),
                FeatureLevels.TIME_JUMPS,
                block -> new QueueStates.SentBlock(SHARD, now, now));
        queues.drainTo(rows);
        return ((StepResult.Sent) result).entries().get(0).duplicate();
    }

    @Test
    void aRestoredDeadLetterIsKeptFromTheLevelThatHoldsQueues() {
        admit(0, 2, 0);
        assertThat(offsets(take(2))).hasSize(2);
        now += 1000;
        assertThat(offsets(take(2).setMaxReceiveCount(1))).isEmpty();
        assertThat(queues.view(QUEUE).keepsDeadLetters()).isTrue();

        assertThat(keepsAfterRestoring(FeatureLevels.HELD_QUEUES - 1)).isFalse();
        assertThat(offsets(take(2))).hasSize(2);
        now += 1000;
        assertThat(offsets(take(2).setMaxReceiveCount(1))).isEmpty();
        assertThat(keepsAfterRestoring(FeatureLevels.HELD_QUEUES)).isTrue();

        apply(QueueStep.newBuilder().setPurge(PurgeStep.getDefaultInstance()));
        admit(2, 1, 0);
        assertThat(queues.view(QUEUE).keepsDeadLetters()).isFalse();
    }

    private boolean keepsAfterRestoring(int featureLevel) {
        QueueStep step = QueueStep.newBuilder().setQueueUid(QUEUE).setRestore(2).build();
        assertThat(queues.apply(step, Append.newBuilder().setArrivalMillis(now).build(), featureLevel, block -> null))
                .isEqualTo(new StepResult.Done(2));
        queues.drainTo(rows);
        return queues.view(QUEUE).keepsDeadLetters();
    }

    @Test
    void oneReceiveHidesAMessageForTwelveHoursAtMost() {
        admit(0, 1, 0);
        StoredMessage message = taken(take(1).setHideMillis(2 * HOUR)).get(0);
        now += HOUR;
        assertThat(hide(message, 11 * HOUR + 1000)).isEqualTo(StepResult.Outcome.TOO_LONG);
        assertThat(hide(message, 11 * HOUR)).isEqualTo(StepResult.Outcome.DONE);
    }

    @Test
    void recordsThatTwoLeadersAdmitBecomeMessagesOnce() {
        admit(0, 3, 0);
        admit(1, 4, 0);
        admit(0, 2, 0);
        assertThat(offsets(take(10))).containsExactly(0L, 1L, 2L, 3L, 4L);
    }

    @Test
    void aTakeStopsAtItsSizeAndDeletesExpiredMessages() {
        admit(0, 2, 0);
        now += HOUR;
        admit(2, 5, 0);
        assertThat(offsets(take(10).setMaxBytes(250).setExpiredBeforeMillis(now)))
                .containsExactly(2L, 3L, 4L);
        assertThat(queues.view(QUEUE).counts(now)).isEqualTo(new QueueView.Counts(2, 3, 0, 0, 0));
    }

    @Test
    void aRetriedMessageDoesNotUseUpTheReceivesOfItsSuccessors() {
        admit(0, 3, 1);
        TakeStep.Builder take = take(10).setHideMillis(0).setRetryAlone(true).setMaxReceiveCount(3);
        assertThat(List.of(offsets(take), offsets(take), offsets(take), offsets(take)))
                .containsExactly(List.of(0L, 1L, 2L), List.of(0L), List.of(0L), List.of(1L));
    }

    @Test
    void aTimeoutFromAClockThatWasAheadIsSwept() {
        now += 50L * HOUR;
        admit(0, 2, 0);
        assertThat(offsets(take(1))).containsExactly(0L);
        now -= 50L * HOUR;
        assertThat(queues.view(QUEUE).needsSweep(now, now, 0, true)).isTrue();
        apply(QueueStep.newBuilder().setSweep(SweepStep.getDefaultInstance()));
        assertThat(queues.view(QUEUE).needsSweep(now, now, 0, true)).isFalse();
        assertThat(offsets(take(10))).containsExactly(0L, 1L);
    }

    @Test
    void aRestoredQueueForgetsTheRecordsThatItsBackupLacks() {
        admit(0, 5, 1);
        queues.cutTo(Map.of(SHARD, 2L));
        queues.drainTo(rows);
        admit(2, 1, 1);
        assertThat(offsets(take(10))).containsExactly(0L, 1L, 2L);
    }

    @Test
    void aDeadLetterWhoseMoveIsUndoneKeepsItsGroupAgain() {
        admit(0, 1, 1);
        TakeStep.Builder take = take(1).setHideMillis(0).setMaxReceiveCount(1).setKeepGroups(true);
        assertThat(List.of(offsets(take), offsets(take))).containsExactly(List.of(0L), List.of());
        StoredMessage dead = taken(take(1).setDeadLetters(true)).get(0);
        QueueStep.Builder move = QueueStep.newBuilder();
        move.getSettleBuilder()
                .addSettlementsBuilder()
                .setSequence(dead.sequence())
                .setReceipt(dead.row().getReceipt())
                .getMovedToBuilder()
                .setShardUid(SHARD + 1);
        apply(move);
        assertThat(queues.view(QUEUE).hasGroup(1)).isFalse();

        queues.cutTo(Map.of(SHARD, 1L));
        queues.drainTo(rows);
        assertThat(queues.view(QUEUE).hasGroup(1)).isTrue();
    }

    @Test
    void aDroppedQueueLeavesNoRow() {
        admit(0, 5, 1);
        taken(take(1).setAttempt(ByteString.copyFromUtf8("attempt")));
        apply(QueueStep.newBuilder().setDrop(true));
        assertThat(rows.size()).isZero();
        assertThat(queues.uids()).isEmpty();
    }

    private void admit(long from, int count, long group) {
        Arrival arrival = Arrival.newBuilder()
                .setGroup(group)
                .setSize(100)
                .setArrivalMillis(now)
                .build();
        QueueStep.Builder step = QueueStep.newBuilder();
        step.getAdmitBuilder()
                .addRunsBuilder()
                .setShardUid(SHARD)
                .setFirstOffset(from)
                .addAllMessages(Collections.nCopies(count, arrival));
        apply(step);
    }

    private static TakeStep.Builder take(int count) {
        return TakeStep.newBuilder()
                .setMaxMessages(count)
                .setMaxBytes(10_000)
                .setHideMillis(1000)
                .setMaxInFlight(100);
    }

    private List<StoredMessage> taken(TakeStep.Builder take) {
        return ((StepResult.Taken) apply(QueueStep.newBuilder().setTake(take))).messages();
    }

    private List<Long> offsets(TakeStep.Builder take) {
        return taken(take).stream().map(message -> message.row().getOffset()).toList();
    }

    private StepResult.Outcome hide(StoredMessage message, int millis) {
        QueueStep.Builder step = QueueStep.newBuilder();
        step.getSettleBuilder()
                .addSettlementsBuilder()
                .setSequence(message.sequence())
                .setReceipt(message.row().getReceipt())
                .setAction(Settlement.Action.HIDE)
                .setHideMillis(millis);
        return ((StepResult.Settled) apply(step)).outcomes().get(0);
    }

    private StepResult apply(QueueStep.Builder step) {
        StepResult result = queues.apply(step.setQueueUid(QUEUE).build(), now, block -> null);
        queues.drainTo(rows);
        return result;
    }
}
