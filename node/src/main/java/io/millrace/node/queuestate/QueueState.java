package io.millrace.node.queuestate;

import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DEAD;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DEAD_HIDDEN;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_DELAYED;
import static io.millrace.proto.storage.v1.MessageState.MESSAGE_HIDDEN;

import io.millrace.common.error.ErrorCode;
import io.millrace.node.queuestate.MessageTable.Message;
import io.millrace.node.queuestate.StepResult.Outcome;
import io.millrace.proto.storage.v1.AdmitStep;
import io.millrace.proto.storage.v1.AdmittedRun;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.Arrival;
import io.millrace.proto.storage.v1.HashSecretRow;
import io.millrace.proto.storage.v1.MemoRow;
import io.millrace.proto.storage.v1.MessageRow;
import io.millrace.proto.storage.v1.MessageState;
import io.millrace.proto.storage.v1.MoveTaskRow;
import io.millrace.proto.storage.v1.MovedRow;
import io.millrace.proto.storage.v1.PurgeStep;
import io.millrace.proto.storage.v1.QueueRow;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.RecordPlace;
import io.millrace.proto.storage.v1.SendStep;
import io.millrace.proto.storage.v1.SettleStep;
import io.millrace.proto.storage.v1.Settlement;
import io.millrace.proto.storage.v1.SweepStep;
import io.millrace.proto.storage.v1.TakeStep;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * One queue, and the effects of steps on it. Time changes nothing by itself: a delay or a timeout that has ended takes effect
 * in the next take or sweep. The constants here are rules of the log, so changing one needs a new feature level.
 */
final class QueueState {

    /** The most messages that a step handles for one reason besides those it was asked for. It keeps entries short. */
    static final int STEP_BUDGET = 2000;

    /** One receive hides a message for at most this long. */
    static final long MAX_HIDDEN_MILLIS = 12 * 3_600_000L;

    /** A timeout that ends further ahead than this was set by a clock that was wrong. */
    static final long IMPLAUSIBLE_MILLIS = MAX_HIDDEN_MILLIS + 60_000;

    /** The states that a message leaves when a time has come. */
    static final List<MessageState> TIMED = List.of(MESSAGE_HIDDEN, MESSAGE_DELAYED, MESSAGE_DEAD_HIDDEN);

    private static final long ATTEMPT_MILLIS = 300_000;

    private final RowBuffer rows;
    private final QueueKeys keys;
    private final QueueRow.Builder counters;
    private final MessageTable messages;
    private final MessageFlow flow;
    private final Memos memos;
    private final Cursors cursors;
    private final TransferredMessages moved;
    private final RedriveTasks tasks;
    private final QueueView view;

    QueueState(RowBuffer rows, long uid, QueueRow stored) {
        this.rows = rows;
        keys = new QueueKeys(uid);
        counters = stored.toBuilder();
        messages = new MessageTable(rows, keys, counters);
        flow = new MessageFlow(rows, keys, messages);
        memos = new Memos(rows, keys, counters);
        cursors = new Cursors(rows, keys);
        moved = new TransferredMessages(rows, keys);
        tasks = new RedriveTasks(counters);
        view = new QueueView(messages, flow, memos, moved, cursors, counters);
    }

    QueueView view() {
        return view;
    }

    /** Precedes a step of an entry, which stores what this has changed. */
    void noteTime(Append entry) {
        memos.noteTime(entry.getArrivalMillis(), entry.getJumpMillis(), entry.getJumpedToMillis());
    }

    /**
     * Applies any step except a send or a drop.
     *
     * @param probationMillis how far the time has recently jumped ahead
     * @param marks whether the queue remembers its last restored dead letter, and its moves beyond its retention
     */
    StepResult apply(QueueStep step, long now, long probationMillis, boolean marks) {
        return flushed(
                switch (step.getStepCase()) {
                    case ADMIT -> admit(step.getAdmit());
                    case TAKE -> take(step.getTake(), now);
                    case SETTLE -> settle(step.getSettle(), now, marks);
                    case RESTORE -> restore(step.getRestore(), marks);
                    case PURGE -> purge(step.getPurge());
                    case SWEEP -> sweep(step.getSweep(), now, now - probationMillis, marks);
                    case TASK ->
                        step.getTask().getState() == MoveTaskRow.State.RUNNING
                                ? tasks.start(step.getTask(), messages.live(), now)
                                : tasks.end(step.getTask());
                    case HASH_SECRET -> store(step.getHashSecret());
                    case SEND, DROP, STEP_NOT_SET ->
                        new StepResult.Refused(ErrorCode.UNSUPPORTED, "unknown queue operation");
                });
    }

    /** Adds the records of a stored block. The record of a duplicate gets no message, and is trimmed with its neighbors. */
    StepResult send(SendStep step, QueueStates.SentBlock block, long now, boolean marks) {
        memos.deleteExpired(now, 2 * step.getMessagesCount());
        if (step.getKeyedIds()) {
            counters.setKeyedIdsUntilMillis(
                    Math.max(counters.getKeyedIdsUntilMillis(), memos.timeAt(now) + step.getDeduplicationMillis()));
        }
        List<StepResult.Sent.Entry> entries = new ArrayList<>();
        long offset = block.firstOffset();
        for (Arrival arrival : step.getMessagesList()) {
            Optional<MemoRow> first = memos.find(arrival.getDeduplication(), now)
                    .or(() -> memos.find(arrival.getFormerDeduplication(), now));
            if (first.isPresent()) {
                MemoRow memo = first.get();
                entries.add(new StepResult.Sent.Entry(
                        memo.getSequences(0), memo.getOffset(), memo.getArrivalMillis(), true));
            } else {
                long delayedUntil = arrival.getDelayMillis() == 0 ? 0 : now + arrival.getDelayMillis();
                long sequence =
                        flow.add(row(arrival, block.shardUid(), offset, block.arrivalMillis()), delayedUntil).sequence;
                entries.add(new StepResult.Sent.Entry(sequence, offset, block.arrivalMillis(), false));
                // Only a dead letter that moves here has been received before.
                markDeadLetter(sequence, marks && arrival.getReceiveCount() > 0);
                if (!arrival.getDeduplication().isEmpty()) {
                    memos.put(
                            arrival.getDeduplication(),
                            MemoRow.newBuilder()
                                    .setExpiresMillis(memos.timeAt(now) + step.getDeduplicationMillis())
                                    .addSequences(sequence)
                                    .setOffset(offset)
                                    .setArrivalMillis(block.arrivalMillis())
                                    .build());
                }
            }
            offset++;
        }
        return flushed(new StepResult.Sent(entries));
    }

    void drop() {
        rows.deletePrefix(keys.all());
        rows.delete(keys.counters());
    }

    /** Forgets the records at and after the given ends of shards. Shards that are not given have no records. */
    void cutTo(Map<Long, Long> shardEnds) {
        undoMoves(shardEnds);
        cursors.all()
                .forEach((shard, offset) -> cursors.set(shard, Math.min(offset, shardEnds.getOrDefault(shard, 0L))));
        List<StoredMessage> page = messages.page(0, STEP_BUDGET);
        while (!page.isEmpty()) {
            for (StoredMessage message : page) {
                if (message.row().getOffset()
                        >= shardEnds.getOrDefault(message.row().getShardUid(), 0L)) {
                    flow.delete(messages.get(message.sequence()));
                }
            }
            page = messages.page(page.get(page.size() - 1).sequence() + 1, STEP_BUDGET);
        }
        flush();
    }

    /** Returns the messages whose records in their destinations are cut off. */
    private void undoMoves(Map<Long, Long> shardEnds) {
        Deque<StoredMessage> lost = new ArrayDeque<>();
        List<TransferredMessages.Moved> page = moved.page(0, STEP_BUDGET);
        while (!page.isEmpty()) {
            for (TransferredMessages.Moved each : page) {
                RecordPlace place = each.row().getMovedTo();
                if (place.getOffset() >= shardEnds.getOrDefault(place.getShardUid(), 0L)) {
                    moved.delete(each.sequence());
                    lost.addFirst(each.message());
                }
            }
            page = moved.page(page.get(page.size() - 1).sequence() + 1, STEP_BUDGET);
        }
        lost.forEach(flow::addAgain);
        flush();
    }

    private StepResult store(HashSecretRow secret) {
        if (!counters.hasHashSecret()
                || (secret.getRenewed()
                        && secret.getGeneration() > counters.getHashSecret().getGeneration())) {
            counters.setHashSecret(secret);
        }
        return new StepResult.Done(0);
    }

    void skipSequences(long first) {
        counters.setNextSequence(Math.max(counters.getNextSequence(), first));
        flush();
    }

    private StepResult admit(AdmitStep step) {
        long added = 0;
        for (AdmittedRun run : step.getRunsList()) {
            long cursor = cursors.of(run.getShardUid());
            long offset = run.getFirstOffset();
            for (Arrival arrival : run.getMessagesList()) {
                if (offset >= cursor) {
                    flow.add(row(arrival, run.getShardUid(), offset, arrival.getArrivalMillis()), 0);
                    added++;
                }
                offset++;
            }
            cursors.advance(run.getShardUid(), offset);
        }
        return new StepResult.Done(added);
    }

    private MessageRow.Builder row(Arrival arrival, long shardUid, long offset, long arrivalMillis) {
        boolean joinsFormer = arrival.getFormerGroup() != 0
                && flow.hasGroup(arrival.getFormerGroup())
                && !flow.hasGroup(arrival.getGroup());
        return MessageRow.newBuilder()
                .setShardUid(shardUid)
                .setOffset(offset)
                .setArrivalMillis(arrivalMillis)
                .setSize(arrival.getSize())
                .setGroup(joinsFormer ? arrival.getFormerGroup() : arrival.getGroup())
                .setReceiveCount(arrival.getReceiveCount());
    }

    private StepResult take(TakeStep step, long now) {
        if (!step.getTaskId().isEmpty() && !tasks.isRunning(step.getTaskId())) {
            return new StepResult.Taken(List.of(), 0, false);
        }
        releaseDue(now);
        Optional<StepResult> repeated = memos.find(step.getAttempt(), now).flatMap(memo -> repeat(memo, step, now));
        if (repeated.isPresent()) {
            return repeated.get();
        }
        long room =
                step.getMaxInFlight() - messages.count(step.getDeadLetters() ? MESSAGE_DEAD_HIDDEN : MESSAGE_HIDDEN);
        if (room <= 0) {
            return QueueView.overLimit(step.getMaxInFlight());
        }
        StepResult.Taken taken =
                new Taking(messages, flow, step, now, (int) Math.min(room, step.getMaxMessages())).run();
        if (!taken.messages().isEmpty()) {
            tasks.edit(step.getTaskId(), task -> task.setBusyUntilMillis(now + step.getHideMillis()));
            if (!step.getAttempt().isEmpty()) {
                MemoRow.Builder memo = MemoRow.newBuilder().setExpiresMillis(memos.timeAt(now) + ATTEMPT_MILLIS);
                taken.messages()
                        .forEach(it -> memo.addSequences(it.sequence())
                                .addReceipts(it.row().getReceipt()));
                memos.deleteExpired(now, 2);
                memos.put(step.getAttempt(), memo.build());
            }
        }
        return taken;
    }

    /** Returns the messages of an earlier attempt, if all of them are still hidden as it left them. */
    private Optional<StepResult> repeat(MemoRow memo, TakeStep step, long now) {
        List<Message> same = new ArrayList<>();
        for (int i = 0; i < memo.getSequencesCount(); i++) {
            Message message = messages.find(memo.getSequences(i));
            if (message == null
                    || !isHidden(message, now)
                    || message.row.getReceipt() != memo.getReceipts(i)
                    || message.row.getChanged()) {
                return Optional.empty();
            }
            same.add(message);
        }
        same.forEach(message -> flow.hide(message, now + step.getHideMillis()));
        return Optional.of(
                new StepResult.Taken(same.stream().map(Message::snapshot).toList(), 0, true));
    }

    private StepResult settle(SettleStep step, long now, boolean marks) {
        List<Outcome> outcomes = new ArrayList<>(step.getSettlementsCount());
        for (Settlement settlement : step.getSettlementsList()) {
            outcomes.add(settle(settlement, now, marks));
        }
        long done = outcomes.stream().filter(Outcome.DONE::equals).count();
        tasks.edit(
                step.getTaskId(), task -> task.setMoved(task.getMoved() + done).setBusyUntilMillis(0));
        return new StepResult.Settled(outcomes);
    }

    private Outcome settle(Settlement settlement, long now, boolean marks) {
        Message message = messages.find(settlement.getSequence());
        if (message == null || !isValid(settlement, message, now)) {
            return Outcome.STALE;
        }
        return switch (settlement.getAction()) {
            case DELETE -> {
                if (settlement.hasMovedTo()) {
                    moved.add(
                            message.sequence,
                            MovedRow.newBuilder()
                                    .setMessage(message.row.build())
                                    .setMovedTo(settlement.getMovedTo())
                                    .setMovedMillis(now)
                                    .build());
                }
                flow.delete(message);
                yield Outcome.DONE;
            }
            case HIDE -> hide(message, settlement.getHideMillis(), now);
            case EXTEND -> extend(message, settlement.getHideMillis(), now);
            case RELEASE -> release(message, settlement.getHideMillis(), now);
            case RESTORE -> {
                if (!MessageTable.isDead(message.state())) {
                    yield Outcome.STALE;
                }
                flow.restore(message);
                markDeadLetter(message.sequence, marks);
                yield Outcome.DONE;
            }
            case UNRECOGNIZED -> Outcome.STALE;
        };
    }

    /** A message that may be on its way to another queue would appear there after its deletion. */
    private boolean isValid(Settlement settlement, Message message, long now) {
        if (settlement.getAction() == Settlement.Action.DELETE && settlement.getReceipt() == QueueStates.ANY_RECEIPT) {
            return !MessageTable.isDead(message.state()) && !tasks.mayHoldMessages(now);
        }
        return message.row.getReceipt() == settlement.getReceipt();
    }

    private Outcome hide(Message message, long millis, long now) {
        return isHidden(message, now) ? setTimeout(message, millis, now) : Outcome.STALE;
    }

    /** Once the timeout of a message in a group has ended, another receiver may hold an earlier message of that group. */
    private Outcome extend(Message message, long millis, long now) {
        return message.row.getGroup() == 0 ? setTimeout(message, millis, now) : hide(message, millis, now);
    }

    /** The receipt becomes stale, so a repeated release takes back one receive only. */
    private Outcome release(Message message, long millis, long now) {
        message.row.setReceiveCount(Math.max(0, message.row.getReceiveCount() - 1));
        if (message.row.getReceiveCount() == 0) {
            message.row.clearFirstReceiveMillis();
        }
        message.row.setReceipt(Math.max(now, message.row.getReceipt() + 1));
        extend(message, millis, now);
        return Outcome.DONE;
    }

    private Outcome setTimeout(Message message, long millis, long now) {
        // Timeouts are given in whole seconds, so the time since the receive counts in whole seconds too.
        if (now + millis - message.row.getReceipt() >= MAX_HIDDEN_MILLIS + 1000) {
            return Outcome.TOO_LONG;
        }
        message.row.setChanged(true);
        if (millis == 0) {
            flow.release(message);
        } else {
            flow.hide(message, now + millis);
        }
        return Outcome.DONE;
    }

    private static boolean isHidden(Message message, long now) {
        return (message.state() == MESSAGE_HIDDEN || message.state() == MESSAGE_DEAD_HIDDEN)
                && message.row.getRank() > now;
    }

    private StepResult restore(int limit, boolean marks) {
        List<Long> dead = new ArrayList<>(messages.first(MESSAGE_DEAD_HIDDEN, Long.MAX_VALUE, limit));
        dead.addAll(messages.first(MESSAGE_DEAD, Long.MAX_VALUE, limit - dead.size()));
        dead.stream().sorted().map(messages::get).forEach(flow::restore);
        dead.forEach(sequence -> markDeadLetter(sequence, marks));
        return new StepResult.Done(dead.size());
    }

    private void markDeadLetter(long sequence, boolean marks) {
        if (marks) {
            counters.setLastDeadLetter(Math.max(counters.getLastDeadLetter(), sequence));
        }
    }

    private StepResult purge(PurgeStep step) {
        long deleted = messages.live() + messages.count(MESSAGE_DEAD) + messages.count(MESSAGE_DEAD_HIDDEN);
        rows.deletePrefix(keys.purged());
        messages.cleared();
        if (step.getMemos()) {
            memos.clear();
        }
        step.getShardEndsMap().forEach(cursors::advance);
        return new StepResult.Done(deleted);
    }

    private StepResult sweep(SweepStep step, long now, long expiryMillis, boolean keepsMoves) {
        List<StoredMessage> expired = messages.oldest(STEP_BUDGET).stream()
                .takeWhile(message -> message.row().getArrivalMillis() < step.getExpiredBeforeMillis())
                .toList();
        expired.forEach(message -> flow.delete(messages.get(message.sequence())));
        releaseDue(now);
        for (MessageState state : TIMED) {
            messages.from(state, now + IMPLAUSIBLE_MILLIS, STEP_BUDGET).forEach(it -> flow.release(messages.get(it)));
        }
        memos.deleteExpired(now, STEP_BUDGET);
        moved.expired(expiryMillis, keepsMoves ? 0 : step.getExpiredBeforeMillis(), STEP_BUDGET)
                .forEach(it -> moved.delete(it.sequence()));
        step.getGoneShardUidsList().forEach(cursors::delete);
        return new StepResult.Done(expired.size());
    }

    private void releaseDue(long now) {
        for (MessageState state : TIMED) {
            messages.first(state, now, STEP_BUDGET).forEach(sequence -> flow.release(messages.get(sequence)));
        }
    }

    private StepResult flushed(StepResult result) {
        flush();
        return result;
    }

    private void flush() {
        messages.flush();
        flow.flush();
        rows.put(keys.counters(), counters.build().toByteArray());
    }
}
