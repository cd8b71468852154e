package io.millrace.node.queuestate;

import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DEAD;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DEAD_HIDDEN;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DELAYED;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_HIDDEN;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_READY;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_RETRY;

import com.google.protobuf.ByteString;
import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.JumpAhead;
import io.millrace.common.error.ErrorCode;
import io.millrace.proto.storage.v1.HashSecretRow;
import io.millrace.proto.storage.v1.MessageState;
import io.millrace.proto.storage.v1.MoveTaskRow;
import io.millrace.proto.storage.v1.QueueRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Answers questions about a queue between two log entries, without changing its rows. Every answer takes bounded time. */
public final class QueueView {

    /** The most ended timeouts or delays that are counted. Sweeps keep their number far below this. */
    private static final int MAX_COUNTED = 20_000;

    /** A sweep is decided at a later time than the question, and must still find what the question found. */
    private static final long MARGIN_MILLIS = 3_600_000;

    private final MessageTable messages;
    private final MessageFlow flow;
    private final Memos memos;
    private final TransferredMessages moved;
    private final Cursors cursors;
    private final QueueRow.Builder counters;

    QueueView(
            MessageTable messages,
            MessageFlow flow,
            Memos memos,
            TransferredMessages moved,
            Cursors cursors,
            QueueRow.Builder counters) {
        this.messages = messages;
        this.flow = flow;
        this.memos = memos;
        this.moved = moved;
        this.cursors = cursors;
        this.counters = counters;
    }

    /**
     * Estimates how many messages a take would get, counting one for each group. The result is 0 only if a take would get
     * none. If it is positive, a take changes the queue, although it may still get no message.
     *
     * @param enough counting may stop at this number
     */
    public long takeable(boolean deadLetters, long now, int enough) {
        long found = deadLetters
                ? messages.count(MESSAGE_DEAD)
                : messages.count(MESSAGE_READY) + messages.count(MESSAGE_RETRY);
        for (MessageState state : timed(deadLetters)) {
            found += found < enough ? due(state, now, (int) (enough - found)) : 0;
        }
        return found;
    }

    /** Returns whether a take would be rejected because too many messages are in flight. */
    public boolean isFull(boolean deadLetters, long now, int maxInFlight) {
        MessageState state = deadLetters ? MESSAGE_DEAD_HIDDEN : MESSAGE_HIDDEN;
        return messages.count(state) >= maxInFlight && due(state, now, 1) == 0;
    }

    /** Returns the rejection of a take while too many messages are in flight. */
    public static StepResult.Refused overLimit(int maxInFlight) {
        return new StepResult.Refused(
                ErrorCode.LIMIT_EXCEEDED,
                "The queue has " + maxInFlight
                        + " messages in flight, which is the limit. Delete the messages that have been"
                        + " processed, or wait until their visibility timeouts end. No message was lost.");
    }

    /** Returns when the next delay or timeout ends, or {@code horizon} if none ends before it. */
    public long nextDue(boolean deadLetters, long horizon) {
        long next = horizon;
        for (MessageState state : timed(deadLetters)) {
            next = Math.min(next, messages.lowestRank(state, horizon));
        }
        return next;
    }

    /** Returns the number of messages that are neither hidden nor dead letters. */
    public long waiting() {
        return messages.live() - messages.count(MESSAGE_HIDDEN);
    }

    public boolean remembers(ByteString attempt, long now) {
        return memos.find(attempt, now).isPresent();
    }

    /** Returns whether the hash of a remembered deduplication ID may be keyed with the queue's secret. */
    public boolean remembersKeyedIds(long now, JumpAhead jump) {
        long leftOut = memos.leftOut(now, jump.byMillis(), jump.skippedMillis());
        return counters.getKeyedIdsUntilMillis() > memos.timeAt(now) - leftOut;
    }

    /** Returns whether a group has messages, or dead letters that keep it. */
    public boolean hasGroup(long hash) {
        return flow.hasGroup(hash);
    }

    /** Returns the hashes of such groups after one, in unsigned order. No group has the hash 0. */
    public List<Long> groupsAfter(long hash, int limit) {
        return flow.groupsAfter(hash, limit);
    }

    public Optional<HashSecretRow> hashSecret() {
        return counters.hasHashSecret() ? Optional.of(counters.getHashSecret()) : Optional.empty();
    }

    public Counts counts(long now) {
        long inFlight = messages.count(MESSAGE_HIDDEN) - due(MESSAGE_HIDDEN, now, MAX_COUNTED);
        long delayed = messages.count(MESSAGE_DELAYED) - due(MESSAGE_DELAYED, now, MAX_COUNTED);
        long deadDue = due(MESSAGE_DEAD_HIDDEN, now, MAX_COUNTED);
        return new Counts(
                messages.live() - inFlight - delayed,
                inFlight,
                delayed,
                messages.count(MESSAGE_DEAD) + deadDue,
                messages.count(MESSAGE_DEAD_HIDDEN) - deadDue);
    }

    /** Returns the number of dead letters, whether hidden or not. */
    public long deadLetters() {
        return messages.count(MESSAGE_DEAD) + messages.count(MESSAGE_DEAD_HIDDEN);
    }

    /**
     * Returns whether the queue has dead letters, or any message up to the last one that was restored or has moved here. A restored
     * one is as old as before, so it would otherwise expire before a worker gets it.
     */
    public boolean keepsDeadLetters() {
        long last = counters.getLastDeadLetter();
        return deadLetters() > 0
                || (last > 0 && oldest().filter(it -> it.sequence() <= last).isPresent());
    }

    /** Returns messages in any state, in the order of their sequences. */
    public List<StoredMessage> page(long fromSequence, int limit) {
        return messages.page(fromSequence, limit);
    }

    /** Returns whether a dead letter is hidden. */
    public boolean hidesDeadLetters(long now) {
        return !messages.from(MESSAGE_DEAD_HIDDEN, now + 1, 1).isEmpty();
    }

    /** Returns the message that was added first. */
    public Optional<StoredMessage> oldest() {
        return messages.oldest(1).stream().findFirst();
    }

    /** Returns the first message whose record must be kept, which may be one that has moved to another queue. */
    public Optional<StoredMessage> oldestKept() {
        return Stream.concat(oldest().stream(), moved.oldest().map(TransferredMessages.Moved::message).stream())
                .min(Comparator.comparingLong(StoredMessage::sequence));
    }

    /** Returns the first records that must be kept, in the order of their sequences. */
    public List<KeptRecord> kept(long fromSequence, int limit) {
        return Stream.concat(
                        messages.page(fromSequence, limit).stream()
                                .map(it ->
                                        new KeptRecord(it.sequence(), it.row().getOffset(), false)),
                        moved.page(fromSequence, limit).stream()
                                .map(it -> new KeptRecord(
                                        it.sequence(), it.row().getMessage().getOffset(), true)))
                .sorted(Comparator.comparingLong(KeptRecord::sequence))
                .limit(limit)
                .toList();
    }

    /** Returns the number of messages in any state. */
    public long messages() {
        return messages.live() + deadLetters();
    }

    /** Returns the first message that is not a dead letter. After very many dead letters, that can take several calls. */
    public Optional<StoredMessage> oldestLive() {
        return messages.oldestLive(MAX_COUNTED);
    }

    /** Returns true only if all messages before a sequence are gone or are dead letters. */
    public boolean hasNoLiveMessageBefore(long sequence) {
        return oldestLive().map(it -> it.sequence() >= sequence).orElse(messages.live() == 0);
    }

    /** Returns whether the first message that is not a dead letter is in flight or delayed. */
    public boolean hidesOldestLive(long now) {
        return oldestLive()
                .map(StoredMessage::row)
                .filter(row -> timed(false).contains(row.getState()) && row.getRank() > now)
                .isPresent();
    }

    /** Returns a sequence that is above those of all messages so far, and not above any later one. */
    public long nextSequence() {
        return counters.getNextSequence();
    }

    /** Returns the first messages that wait for a receiver, and for each group its following ones. */
    public List<StoredMessage> peek(boolean deadLetters, long now, int limit) {
        List<Long> heads = new ArrayList<>();
        for (MessageState state : timed(deadLetters)) {
            heads.addAll(messages.first(state, now, limit - heads.size()));
        }
        for (MessageState state : deadLetters ? List.of(MESSAGE_DEAD) : List.of(MESSAGE_RETRY, MESSAGE_READY)) {
            heads.addAll(messages.first(state, Long.MAX_VALUE, limit - heads.size()));
        }
        List<StoredMessage> found = new ArrayList<>();
        for (long head : heads) {
            Optional<StoredMessage> next = messages.read(head);
            while (next.isPresent() && found.size() < limit) {
                found.add(next.get());
                next = messages.read(next.get().row().getNext())
                        .filter(message -> message.row().getState() == MessageState.MESSAGE_BLOCKED);
            }
        }
        return found;
    }

    /** Returns whether the time has gone back since the last step. The memos do not age until the next one. */
    public boolean isAheadOf(long now) {
        return counters.getLastStepMillis() - now > ClockRule.TOLERANCE.toMillis();
    }

    /**
     * Returns whether a sweep is worth a log entry.
     *
     * @param expiryMillis the time without its recent jumps ahead
     * @param keepsMoves whether the rows of moved messages outlast the retention
     */
    public boolean needsSweep(long now, long expiryMillis, long expiredBeforeMillis, boolean keepsMoves) {
        for (MessageState state : QueueState.TIMED) {
            if (due(state, now, QueueState.STEP_BUDGET) == QueueState.STEP_BUDGET
                    || !messages.from(state, now + QueueState.IMPLAUSIBLE_MILLIS + MARGIN_MILLIS, 1)
                            .isEmpty()) {
                return true;
            }
        }
        return memos.hasExpired(now)
                || !moved.expired(expiryMillis, keepsMoves ? 0 : expiredBeforeMillis, 1)
                        .isEmpty()
                || oldest().filter(message -> message.row().getArrivalMillis() < expiredBeforeMillis)
                        .isPresent();
    }

    /** Returns, by shard, the offset of the first record that has not become a message. */
    public Map<Long, Long> cursors() {
        return cursors.all();
    }

    /** Returns the last move tasks, newest first. */
    public List<MoveTaskRow> tasks() {
        return List.copyOf(counters.getTasksList());
    }

    private int due(MessageState state, long now, int limit) {
        return messages.first(state, now, limit).size();
    }

    private static List<MessageState> timed(boolean deadLetters) {
        return deadLetters ? List.of(MESSAGE_DEAD_HIDDEN) : List.of(MESSAGE_HIDDEN, MESSAGE_DELAYED);
    }

    /**
     * A record that a queue needs.
     *
     * @param moved whether its message has moved to another queue
     */
    public record KeptRecord(long sequence, long offset, boolean moved) {}

    /** The numbers of messages at one time. */
    public record Counts(long available, long inFlight, long delayed, long deadLetters, long deadLettersInFlight) {}
}
