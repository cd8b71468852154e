package io.millrace.node.sharestate;

import io.millrace.node.shard.OffsetRange;
import io.millrace.node.sharestate.UnfinishedRanges.Range;
import io.millrace.node.sharestate.UnfinishedRanges.RecordLock;
import io.millrace.proto.storage.v1.ShareDiscards;
import io.millrace.proto.storage.v1.ShareRange;
import io.millrace.proto.storage.v1.ShareRange.State;
import io.millrace.proto.storage.v1.ShareRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * The progress of one share group in one partition.
 *
 * <p>No record from the <em>next offset</em> on has been delivered. Every record below it is <em>finished</em>, except for a
 * limited number, which are kept as ranges. Such a record is free, is delayed after a failure, is locked for a consumer, or waits
 * for its dead letter. The size of the state thus depends neither on the backlog nor on how far one slow record has fallen behind.
 *
 * <p>The window does not know which offsets have records. Its owner reads from the {@link #wantedOffset}, and {@link #lock} then
 * takes only what was read. Offsets that turn out to have no record are finished.
 *
 * <p>A {@link #row} has no locks or delays. A window that is loaded from it delivers those records at once, without counting an attempt.
 * Times are the milliseconds of a monotonic clock. One thread.
 */
public final class ShareWindow {
    private final UnfinishedRanges unfinished = new UnfinishedRanges();
    private final ShareDiscards.Builder discards;
    private ShareRules rules;
    private long next;
    private long revision;

    /** No lock or delay ends before this time. */
    private long firstTimeout = Long.MAX_VALUE;

    /**
     * The result of a read.
     *
     * @param covered offsets that have no other records than those of the batches
     * @param batches for each batch in order, the ranges that have a record at every offset
     */
    public record Read(OffsetRange covered, List<List<OffsetRange>> batches) {}

    /** Consecutive records that were locked. */
    public record Locked(OffsetRange offsets, int deliveryCount) {}

    /** Consecutive records that wait for their dead letters, because they were rejected or have reached the delivery limit. */
    public record Discarded(OffsetRange offsets, int deliveryCount, boolean rejected) {}

    public ShareWindow(ShareRow row, ShareRules rules) {
        this.rules = rules;
        next = row.getNextOffset();
        discards = row.getDiscards().toBuilder();
        long end = 0;
        for (ShareRange range : row.getUnfinishedList()) {
            long from = end + range.getDistance();
            end = from + range.getLength();
            unfinished.put(new Range(from, end, range.getAttempts(), range.getLength(), range.getState(), null));
        }
    }

    /** Returns the fields of a row that describe the progress. */
    public ShareRow.Builder row() {
        ShareRow.Builder row = ShareRow.newBuilder().setNextOffset(next).setDiscards(discards);
        ShareRange.Builder last = null;
        long end = 0;
        for (Range range : unfinished.all()) {
            if (last == null
                    || range.from() > end
                    || range.attempts() != last.getAttempts()
                    || range.state() != last.getState()) {
                last = row.addUnfinishedBuilder()
                        .setDistance(range.from() - end)
                        .setAttempts(range.attempts())
                        .setState(range.state());
            }
            last.setLength(last.getLength() + (int) range.length());
            end = range.to();
        }
        return row;
    }

    public void setRules(ShareRules other) {
        rules = other;
    }

    /** Returns a number that grows with each change that should be stored. */
    public long revision() {
        return revision;
    }

    /** Returns the offset below which all records are finished. */
    public long startOffset() {
        return unfinished.all().isEmpty()
                ? next
                : unfinished.all().iterator().next().from();
    }

    public long nextOffset() {
        return next;
    }

    /** Returns the number of records below the next offset that are not finished. */
    public long unfinishedRecords() {
        return unfinished.records();
    }

    public long lockedRecords() {
        return unfinished.all().stream()
                .filter(range -> range.lock() != null)
                .mapToLong(Range::length)
                .sum();
    }

    /** Returns the first offset that could be locked, or {@link Long#MAX_VALUE} if the limit allows none. */
    public long wantedOffset() {
        for (Range range : unfinished.all()) {
            if (range.isFree()) {
                return range.from();
            }
        }
        return unfinished.records() < rules.maxUnfinished() ? next : Long.MAX_VALUE;
    }

    /** Returns whether records that are retried without end leave no room for new ones. */
    public boolean isStalled() {
        return rules.isUnlimited()
                && unfinished.records() >= rules.maxUnfinished()
                && unfinished.all().stream()
                        .allMatch(range -> range.attempts() > 0 && range.state() == State.AVAILABLE);
    }

    /** Passes the offsets that the partition no longer has. A consumer that holds such a record can still acknowledge it. */
    public void trim(long firstRetained) {
        discards.setExpiredOffsets(discards.getExpiredOffsets() + pass(0, firstRetained));
    }

    /** Locks as many of the records that were read as are free and allowed, and returns them in order. */
    public List<Locked> lock(Read read, Claim claim, long now) {
        List<Locked> locked = new ArrayList<>();
        RecordLock lock = newLock(claim.holder(), now);
        long reached = read.covered().from();
        for (List<OffsetRange> batch : read.batches()) {
            boolean wanted = !claim.isFull();
            for (OffsetRange run : batch) {
                pass(reached, run.from());
                reached = run.to();
                if (wanted) {
                    lock(run, claim, lock, locked);
                }
            }
        }
        pass(reached, read.covered().to());
        // Neighbors from different batches become one range.
        for (Locked whole : locked) {
            OffsetRange offsets = whole.offsets();
            unfinished.put(new Range(
                    offsets.from(), offsets.to(), whole.deliveryCount() - 1, offsets.length(), State.AVAILABLE, lock));
        }
        return locked;
    }

    private void lock(OffsetRange run, Claim claim, RecordLock lock, List<Locked> locked) {
        List<Range> candidates = new ArrayList<>(unfinished.within(run.from(), run.to()));
        long room = rules.maxUnfinished() - unfinished.records();
        if (run.contains(next) && room > 0) {
            candidates.add(new Range(next, Math.min(run.to(), next + room), 0, 0, State.AVAILABLE, null));
        }
        for (Range range : candidates) {
            boolean alone = rules.isolates(range.attempts());
            long count = Math.min(
                    Math.min(range.length(), claim.room()),
                    alone ? rules.isolatedRecords(range.attempts(), range.together()) : Long.MAX_VALUE);
            if (range.isFree() && count > 0 && (!alone || claim.isEmpty())) {
                Range taken = range.cut(range.from(), range.from() + count);
                unfinished.put(taken.lockedBy(lock));
                next = Math.max(next, taken.to());
                claim.add(count, alone);
                append(locked, taken);
            }
        }
    }

    private static void append(List<Locked> locked, Range range) {
        long from = range.from();
        int last = locked.size() - 1;
        if (last >= 0
                && locked.get(last).offsets().to() == from
                && locked.get(last).deliveryCount() == range.attempts() + 1) {
            from = locked.remove(last).offsets().from();
        }
        locked.add(new Locked(new OffsetRange(from, range.to()), range.attempts() + 1));
    }

    /** Finishes offsets that have no records, unless an undelivered record precedes them, and returns how many that were. */
    private long pass(long from, long to) {
        long passed = 0;
        for (Range range : unfinished.within(from, to)) {
            if (range.awaitsDelivery()) {
                unfinished.remove(range.from(), range.to());
                passed += range.length();
            }
        }
        if (from <= next && next < to) {
            passed += to - next;
            next = to;
        }
        if (passed > 0) {
            revision++;
        }
        return passed;
    }

    /**
     * Applies all acknowledgments or none. As in Kafka, those below the start offset are ignored.
     *
     * @param acknowledgments without overlaps
     * @return an offset that the session does not hold, or empty if they were applied
     */
    public OptionalLong acknowledge(String session, List<Acknowledgment> acknowledgments, long now) {
        expire(now);
        for (Acknowledgment acknowledgment : acknowledgments) {
            OptionalLong foreign = firstNotHeld(session, acknowledgment.offsets());
            if (foreign.isPresent()) {
                return foreign;
            }
        }
        for (Acknowledgment acknowledgment : acknowledgments) {
            for (Range range : unfinished.within(
                    acknowledgment.offsets().from(), acknowledgment.offsets().to())) {
                switch (acknowledgment.type()) {
                    case ACCEPT -> finish(range);
                    case RELEASE -> fail(range, now);
                    case REJECT -> {
                        discards.setRejectedRecords(discards.getRejectedRecords() + range.length());
                        discard(range.failed(State.REJECTED));
                    }
                    case RENEW ->
                        unfinished.put(range.lockedBy(
                                newLock(Objects.requireNonNull(range.lock()).holder(), now)));
                }
            }
        }
        return OptionalLong.empty();
    }

    private OptionalLong firstNotHeld(String session, OffsetRange offsets) {
        long reached = Math.max(offsets.from(), startOffset());
        for (Range range : unfinished.within(reached, offsets.to())) {
            RecordLock lock = range.lock();
            if (range.from() > reached
                    || lock == null
                    || !lock.holder().session().equals(session)) {
                break;
            }
            reached = range.to();
        }
        return reached < offsets.to() ? OptionalLong.of(reached) : OptionalLong.empty();
    }

    /**
     * Ends the locks of some holders.
     *
     * @param failed whether their deliveries count as attempts
     */
    public void unlock(Predicate<Holder> holders, boolean failed, long now) {
        for (Range range : List.copyOf(unfinished.all())) {
            RecordLock lock = range.lock();
            if (lock != null && holders.test(lock.holder())) {
                if (failed) {
                    fail(range, now);
                } else {
                    unfinished.put(range.lockedBy(null));
                }
            }
        }
    }

    /** Ends the locks and delays whose time is over. */
    public void expire(long now) {
        if (now < firstTimeout) {
            return;
        }
        firstTimeout = Long.MAX_VALUE;
        for (Range range : List.copyOf(unfinished.all())) {
            RecordLock lock = range.lock();
            if (lock != null && lock.untilMillis() <= now) {
                fail(range, now);
            } else if (lock != null) {
                firstTimeout = Math.min(firstTimeout, lock.untilMillis());
            } else if (range.isDelayed() && range.dueMillis() <= now) {
                unfinished.put(range.freed());
            } else if (range.isDelayed()) {
                firstTimeout = Math.min(firstTimeout, range.dueMillis());
            }
        }
    }

    /** Returns the records that wait for their dead letters, in order. */
    public List<Discarded> discarded() {
        return unfinished.all().stream()
                .filter(range -> range.state() != State.AVAILABLE)
                .map(range -> new Discarded(
                        new OffsetRange(range.from(), range.to()), range.attempts(), range.state() == State.REJECTED))
                .toList();
    }

    /**
     * Finishes discarded records whose dead letters are written, or are no longer wanted. If the delivery limit has gone with the
     * dead-letter topic, exhausted records are delivered again instead.
     */
    public void finishDiscarded(OffsetRange offsets) {
        for (Range range : unfinished.within(offsets.from(), offsets.to())) {
            if (range.state() == State.EXHAUSTED && rules.isUnlimited() && !rules.deadLetters()) {
                discards.setExhaustedRecords(discards.getExhaustedRecords() - range.length());
                unfinished.put(range.freed());
                revision++;
            } else if (range.state() != State.AVAILABLE) {
                finish(range);
            }
        }
    }

    private RecordLock newLock(Holder holder, long now) {
        long until = now + rules.lockMillis();
        firstTimeout = Math.min(firstTimeout, until);
        return new RecordLock(holder, until);
    }

    private void fail(Range range, long now) {
        if (range.attempts() + 1 < rules.deliveryLimit()) {
            Range failed = range.failed(State.AVAILABLE);
            long delay = rules.delayMillis(failed.attempts());
            if (delay > 0) {
                failed = failed.delayedUntil(now + delay);
                firstTimeout = Math.min(firstTimeout, failed.dueMillis());
            }
            unfinished.put(failed);
            revision++;
        } else {
            discards.setExhaustedRecords(discards.getExhaustedRecords() + range.length());
            discard(range.failed(State.EXHAUSTED));
        }
    }

    private void discard(Range range) {
        if (rules.deadLetters()) {
            unfinished.put(range);
            revision++;
        } else {
            finish(range);
        }
    }

    private void finish(Range range) {
        unfinished.remove(range.from(), range.to());
        revision++;
    }
}
