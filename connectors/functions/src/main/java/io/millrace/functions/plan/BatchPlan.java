package io.millrace.functions.plan;

import com.google.protobuf.ByteString;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.proto.storage.v1.LaneLayout;
import io.millrace.proto.storage.v1.OpenWindow;
import io.millrace.proto.storage.v1.RecordCounts;
import io.millrace.proto.storage.v1.ShardProgress;
import io.millrace.workers.Stall;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which records of one shard go into which call, and what happens after a failure. Records and results come in,
 * and steps and snapshots go out. A plan that is restored from a snapshot and given the records after the checkpoint
 * continues with the same counts, attempts and window. It is deterministic and not thread-safe.
 */
public final class BatchPlan {

    /** Stands for the offsets of a record that may be one of an aggregate's, whose number is known only after the last. */
    public static final int UNPACKED = 0;

    /** How long a window that has ended, or a retry, waits for records that are still on their way. */
    private static final long GRACE_MILLIS = 2000;

    /** A step that takes longer counts as stalled. */
    private static final long SLOW_STEP_MILLIS = 60_000;

    /**
     * The state of a plan at one moment.
     *
     * @param finished all records before this bound are finished
     */
    public record Snapshot(long revision, ShardProgress progress, Position finished) {}

    private final BatchRules rules;
    private final List<BatchLane> lanes = new ArrayList<>();
    private final Lanes division;
    private final FinishedRecords earlier;
    private final RecordCounts.Builder counts;

    /** The records before this bound are counted as read. */
    private Position read;

    /** The records before this bound were given to this plan. It is behind {@link #read} while records are replayed. */
    private Position taken = Position.START;

    /** The offsets before the last record that have expired, unless more records of its aggregate follow and account for them. */
    private long unexplained;

    private boolean replaying = true;
    private long lastTakenMillis;
    private long lastArrivalMillis;
    private long bytes;
    private long maxBytes = Long.MAX_VALUE;
    private long overdueMillis = Long.MIN_VALUE;
    private boolean caughtUp;
    private boolean ended;
    private @Nullable Window window;
    private int finalAttempts;
    private long revision;
    private long storedRevision;

    /** Creates a plan from the stored progress, which is empty for a new shard. */
    public BatchPlan(BatchRules rules, ShardProgress stored, long nowMillis) {
        this.rules = rules;
        boolean spreads = rules.spreadsKeyless() && rules.lanes() > 1;
        division = new Lanes(rules.lanes(), spreads, spreads && rules.ordersEmptyKeys());
        earlier = new FinishedRecords(stored);
        counts = stored.getCounts().toBuilder();
        read = Position.of(stored.getRead());
        lastTakenMillis = nowMillis;
        LaneLayout last = stored.getLayoutsCount() == 0
                ? LaneLayout.getDefaultInstance()
                : stored.getLayouts(stored.getLayoutsCount() - 1);
        for (int i = 0; i < rules.lanes(); i++) {
            lanes.add(new BatchLane());
            if (Lanes.of(last).equals(division)) {
                lanes.get(i).restore(last.getLanes(i));
            }
        }
        if (stored.hasWindow()) {
            OpenWindow open = stored.getWindow();
            window = new Window(
                    open.getStartMillis(), open.getEndMillis(), open.getState().toStringUtf8());
            finalAttempts = open.getFinalAttempts();
        }
    }

    /** Sets how many bytes of JSON the plan should hold. */
    public void limit(long limit) {
        maxBytes = limit;
    }

    /** Lets the records that arrived before a time skip the batch window. */
    public void overdue(long beforeMillis) {
        overdueMillis = beforeMillis;
    }

    public boolean isFull() {
        return bytes >= maxBytes;
    }

    /** Notes whether the reader has reached the end of the shard, so that windows can close on time. */
    public void caughtUp(boolean atEnd) {
        caughtUp = atEnd;
    }

    /**
     * Adds the next record of the shard.
     *
     * @param offsets how many offsets up to its own belong to it, or {@link #UNPACKED}
     * @param key null if the record has none
     * @param record null if it matched no filter
     */
    public void take(
            Position position,
            int offsets,
            @Nullable String key,
            long arrivalMillis,
            @Nullable EventRecord record,
            long nowMillis) {
        if (!position.isBefore(read)) {
            endReplay();
            long missing = counts.getRead() == 0 ? 0 : Math.max(0, position.offset() - read.offset() - 1);
            if (position.offset() == read.offset()) {
                unexplained = Math.max(0, unexplained - 1);
            } else {
                countTrimmed();
                // The offsets that a restore skips never had records.
                unexplained = missing < RestoreInfo.MIN_SKIPPED_OFFSETS ? missing : 0;
            }
            if (offsets != UNPACKED) {
                unexplained = Math.max(0, unexplained - (offsets - 1));
                countTrimmed();
            }
            counts.setRead(counts.getRead() + 1);
            read = position.next();
        }
        taken = position.next();
        lastTakenMillis = nowMillis;
        lastArrivalMillis = arrivalMillis;
        revision++;
        if (!earlier.contains(position, key)) {
            int index = division.of(position, key);
            BatchLane lane = lanes.get(index);
            if (record != null) {
                if (lane.entries.isEmpty() && lane.attempts() > 0 && !position.equals(earlier.bound(index, division))) {
                    // The record with which the failed batch began has left the stream, and may have caused the
                    // failure.
                    lane.forgetAttempts();
                }
                lane.entries.add(new BatchLane.Entry(position, record, nowMillis));
                lane.bytes += record.json().length;
                bytes += record.json().length;
            } else if (lane.entries.isEmpty()) {
                counts.setFiltered(counts.getFiltered() + 1);
            } else {
                lane.entries.getLast().filteredAfter++;
            }
        }
        if (!taken.isBefore(read)) {
            endReplay();
        }
    }

    private void countTrimmed() {
        counts.setRead(counts.getRead() + unexplained).setExpired(counts.getExpired() + unexplained);
        unexplained = 0;
    }

    /** Records that were unfinished in the snapshot and did not come again have left the stream. */
    private void endReplay() {
        if (replaying) {
            replaying = false;
            long held = lanes.stream()
                    .flatMap(lane -> lane.entries.stream())
                    .mapToLong(entry -> 1 + entry.filteredAfter)
                    .sum();
            counts.setExpired(
                    counts.getRead() - counts.getFiltered() - counts.getDelivered() - counts.getGivenUp() - held);
        }
    }

    /** Notes that the shard is closed and all its records were given. */
    public void end() {
        endReplay();
        countTrimmed();
        ended = true;
        revision++;
    }

    /** Returns whether no record and no window is left. */
    public boolean isEmpty() {
        return window == null && lanes.stream().allMatch(lane -> lane.entries.isEmpty());
    }

    /** Returns whether a step is in progress. */
    public boolean isBusy() {
        return lanes.stream().anyMatch(lane -> lane.busySinceMillis >= 0);
    }

    /**
     * Returns the steps that start now. Each must be passed to {@link #completed} when it ends.
     *
     * @param expiryMillis the time by which records expire, which lags for a day after the clocks have jumped ahead
     */
    public List<Step> start(long nowMillis, long expiryMillis) {
        List<Step> steps = new ArrayList<>(lanes.size());
        for (int i = 0; i < lanes.size(); i++) {
            BatchLane lane = lanes.get(i);
            if (lane.busySinceMillis < 0 && !lane.isPaused(nowMillis) && storedRevision >= lane.awaitedRevision) {
                Step step = next(i, nowMillis, expiryMillis);
                if (step != null) {
                    lane.busySinceMillis = nowMillis;
                    steps.add(step);
                }
            }
        }
        return steps;
    }

    private @Nullable Step next(int index, long nowMillis, long expiryMillis) {
        BatchLane lane = lanes.get(index);
        Window open = window;
        if (open != null && (index != 0 || mustClose(open, nowMillis))) {
            // Other lanes exist beside a window only after an update, and wait until it is closed.
            Step.Kind kind = rules.isExhausted(finalAttempts) ? Step.Kind.GIVE_UP : Step.Kind.CALL;
            return index != 0
                    ? null
                    : new Step(
                            kind,
                            0,
                            Position.START,
                            List.of(),
                            finalAttempts,
                            Optional.of(open),
                            lane.failure,
                            lane.failureStatus,
                            counts.getDelivered());
        }
        BatchLane.Entry first = lane.entries.peek();
        if (first == null) {
            return null;
        }
        lane.forgetRetries(first.position);
        long oldest = rules.maxAgeMillis() == 0 ? Long.MIN_VALUE : expiryMillis - rules.maxAgeMillis();
        if (first.record.arrivalMillis() < oldest) {
            return step(
                    Step.Kind.EXPIRE,
                    index,
                    lane.head(rules.batchSize(), entry -> entry.record.arrivalMillis() < oldest),
                    null);
        }
        BatchLane.Retry retry = lane.retries.peek();
        boolean moreMayCome = !ended && !isFull();
        if (retry != null && taken.isBefore(retry.end()) && moreMayCome && !isIdle(nowMillis)) {
            // The rest of the batch is still to be read, unless it has been erased.
            return null;
        }
        if (retry != null && retry.attempts() > 0 && isDivided(lane, retry)) {
            lane.forgetAttempts();
        }
        Window current = open != null || rules.tumblingMillis() == 0
                ? open
                : Window.containing(first.record.arrivalMillis(), rules.tumblingMillis());
        Predicate<BatchLane.Entry> belongs = entry -> (retry == null || entry.position.isBefore(retry.end()))
                && (current == null || current.contains(entry.record.arrivalMillis()));
        boolean canGrow = lane.entries.size() < rules.batchSize()
                && lane.bytes < EventRecord.MAX_BATCH_BYTES
                && belongs.test(lane.entries.getLast());
        if (retry == null
                && moreMayCome
                && canGrow
                && rules.batchWindowMillis() > 0
                && first.record.arrivalMillis() >= overdueMillis
                && Math.abs(nowMillis - first.takenMillis) < rules.batchWindowMillis()) {
            return null;
        }
        List<EventRecord> records = lane.head(rules.batchSize(), belongs);
        return rules.isExhausted(lane.attempts())
                ? step(Step.Kind.GIVE_UP, index, records, null)
                : step(Step.Kind.CALL, index, records, current);
    }

    /** After an update, a batch that has failed as a whole may be called in parts, none of which has failed yet. */
    private boolean isDivided(BatchLane lane, BatchLane.Retry retry) {
        return rules.bisect()
                ? !retry.end().equals(lane.entries.element().position.next())
                : lane.hasMoreThan(rules.batchSize(), retry.end());
    }

    /** Returns whether the reader is at the end of the shard, and has had no record for a while or since the time went back. */
    private boolean isIdle(long nowMillis) {
        return caughtUp && Math.abs(nowMillis - lastTakenMillis) >= GRACE_MILLIS;
    }

    private Step step(Step.Kind kind, int index, List<EventRecord> records, @Nullable Window of) {
        BatchLane lane = lanes.get(index);
        boolean hasFailed = lane.attempts() > 0;
        return new Step(
                kind,
                index,
                lane.entries.element().position,
                records,
                lane.attempts(),
                Optional.ofNullable(of),
                hasFailed ? lane.failure : "",
                hasFailed ? lane.failureStatus : 0,
                counts.getDelivered());
    }

    private boolean mustClose(Window open, long nowMillis) {
        if (finalAttempts > 0 || open.endMillis() - open.startMillis() != rules.tumblingMillis() || open.isTooLarge()) {
            return true;
        }
        BatchLane.Entry first = lanes.get(0).entries.peek();
        if (first != null) {
            return !open.contains(first.record.arrivalMillis());
        }
        boolean isOver = nowMillis >= open.endMillis() + GRACE_MILLIS || nowMillis < open.startMillis() - GRACE_MILLIS;
        // A filtered record that arrived after the window shows, like any other, that the window is complete.
        return ended || lastArrivalMillis >= open.endMillis() || (isOver && isIdle(nowMillis));
    }

    /** Applies the result of a step. */
    public void completed(Step step, StepResult result, long nowMillis) {
        BatchLane lane = lanes.get(step.lane());
        lane.busySinceMillis = -1;
        revision++;
        if (result.kind() == StepResult.Kind.DONE) {
            finish(step, step.records().size(), result);
            return;
        }
        int accepted = result.failed().isEmpty() ? 0 : result.failed().first();
        if (accepted > 0) {
            finish(step, accepted, result);
        }
        if (result.kind() == StepResult.Kind.DEFERRED) {
            // The failure destination must still learn why the handler failed.
            lane.obstacle = step.kind() == Step.Kind.CALL ? "" : result.reason();
            lane.failed(
                    step.attempts() > 0 && step.kind() != Step.Kind.CALL
                            ? StepResult.failed(step.failureStatus(), step.failure())
                            : result,
                    nowMillis);
            lane.backOff(nowMillis);
            return;
        }
        lane.failed(result, nowMillis);
        int left = step.records().size() - accepted;
        // The earlier attempts belong to a record that has now been accepted.
        int attempts = accepted > 0 ? 0 : step.attempts();
        if (rules.bisect() && step.records().size() > 1) {
            lane.retry(left, attempts);
            if (accepted == 0) {
                lane.retry(left / 2, attempts);
            }
            return;
        }
        if (left == 0) {
            finalAttempts++;
        } else {
            lane.retry(left, attempts + 1);
        }
        lane.awaitedRevision = revision;
        if (!rules.isExhausted(attempts + 1)) {
            lane.backOff(nowMillis);
        }
    }

    private void finish(Step step, int records, StepResult result) {
        BatchLane lane = lanes.get(step.lane());
        lane.progressed();
        for (int i = 0; i < records; i++) {
            BatchLane.Entry entry = lane.entries.remove();
            lane.bytes -= entry.record.json().length;
            bytes -= entry.record.json().length;
            counts.setFiltered(counts.getFiltered() + entry.filteredAfter);
        }
        switch (step.kind()) {
            case CALL -> counts.setDelivered(counts.getDelivered() + records);
            case GIVE_UP -> counts.setGivenUp(counts.getGivenUp() + records);
            case EXPIRE -> counts.setExpired(counts.getExpired() + records);
        }
        step.window().ifPresent(of -> {
            window = records == 0
                    ? null
                    : new Window(
                            of.startMillis(), of.endMillis(), result.state().orElse(of.state()));
            finalAttempts = 0;
        });
        lane.forgetRetries(finished(step.lane()));
        if (rules.tumblingMillis() > 0 && (step.kind() != Step.Kind.CALL || records == 0)) {
            // The next call may return a state that is too large to store, and a hand-over would then repeat this
            // outcome.
            lane.awaitedRevision = revision;
        }
    }

    private Position finished(int lane) {
        BatchLane.Entry first = lanes.get(lane).entries.peek();
        return earlier.bound(lane, division).max(first == null ? taken : first.position);
    }

    /** Returns whether something has changed since the last stored snapshot. */
    public boolean hasChanged() {
        return revision > storedRevision;
    }

    /** Returns whether a retry waits for a snapshot, so that its failed attempt still counts after a crash. */
    public boolean awaitsSnapshot() {
        return lanes.stream().anyMatch(lane -> lane.awaitedRevision > storedRevision);
    }

    /** Returns the current state. It cannot be stored while the window's state is too large. */
    public Snapshot snapshot() {
        Position all = IntStream.range(0, lanes.size())
                .mapToObj(this::finished)
                .min(Comparator.naturalOrder())
                .orElseThrow();
        LaneLayout.Builder layout = division.layout();
        for (int i = 0; i < lanes.size(); i++) {
            layout.addLanes(lanes.get(i).stored(finished(i)));
        }
        ShardProgress.Builder progress = ShardProgress.newBuilder()
                .setCounts(counts)
                .setRead(read.stored())
                .addAllLayouts(earlier.others(division, all))
                .addLayouts(layout);
        Window open = window;
        if (open != null) {
            progress.setWindow(OpenWindow.newBuilder()
                    .setStartMillis(open.startMillis())
                    .setEndMillis(open.endMillis())
                    .setState(ByteString.copyFromUtf8(open.state()))
                    .setFinalAttempts(finalAttempts));
        }
        return new Snapshot(revision, progress.build(), all);
    }

    /** Notes that a snapshot is stored. */
    public void stored(Snapshot snapshot) {
        storedRevision = Math.max(storedRevision, snapshot.revision());
    }

    /** Returns the arrival time of the oldest unfinished record. */
    public OptionalLong oldestArrival() {
        return lanes.stream()
                .filter(lane -> !lane.entries.isEmpty())
                .mapToLong(lane -> lane.entries.element().record.arrivalMillis())
                .min();
    }

    /** Returns the stall that has lasted longest. */
    public Optional<Stall> stall(long nowMillis) {
        List<Stall> all = new ArrayList<>();
        for (BatchLane lane : lanes) {
            if (lane.failingSinceMillis > 0 && (window != null || !lane.entries.isEmpty())) {
                int attempts = Math.max(lane.attempts(), finalAttempts);
                String reason = lane.obstacle.isEmpty() ? lane.failure : lane.obstacle;
                String record = lane.entries.isEmpty() ? "" : "at " + lane.describeBatch(rules.batchSize()) + ", ";
                all.add(new Stall(
                        Stall.Cause.DESTINATION,
                        lane.failingSinceMillis,
                        record
                                + (attempts == 0
                                        ? ""
                                        : "after " + attempts + (attempts == 1 ? " attempt, " : " attempts, "))
                                + reason));
            } else if (lane.busySinceMillis >= 0 && nowMillis - lane.busySinceMillis >= SLOW_STEP_MILLIS) {
                all.add(new Stall(Stall.Cause.DESTINATION, lane.busySinceMillis, "a call has not returned yet"));
            }
        }
        return all.stream().min(Comparator.comparingLong(Stall::sinceMillis));
    }
}
