package io.millrace.node.sharestate;

import io.millrace.proto.storage.v1.ShareRange.State;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Ranges of records that do not overlap, and that are split wherever a part of one changes. One thread. */
final class UnfinishedRanges {
    /** Kafka's delivery count has 16 bits, and includes the running delivery. */
    private static final int MAX_ATTEMPTS = Short.MAX_VALUE - 1;

    private static final long NOT_DELAYED = Long.MIN_VALUE;

    private final NavigableMap<Long, Range> byStart = new TreeMap<>();
    private long records;

    /** A consumer's right to acknowledge records until a time. */
    record RecordLock(Holder holder, long untilMillis) {}

    /**
     * Consecutive records that are in the same state.
     *
     * @param attempts the deliveries that have failed, which do not include a running one
     * @param together how many consecutive records were delivered at once the last time
     * @param lock null unless a consumer holds the records
     * @param dueMillis the end of the delay before the next delivery
     */
    record Range(
            long from,
            long to,
            int attempts,
            long together,
            State state,
            @Nullable RecordLock lock,
            long dueMillis) {
        Range(long from, long to, int attempts, long together, State state, @Nullable RecordLock lock) {
            this(from, to, attempts, together, state, lock, NOT_DELAYED);
        }

        long length() {
            return to - from;
        }

        /** Returns whether the records are to be delivered, now or after a delay. */
        boolean awaitsDelivery() {
            return lock == null && state == State.AVAILABLE;
        }

        boolean isDelayed() {
            return dueMillis != NOT_DELAYED;
        }

        boolean isFree() {
            return awaitsDelivery() && !isDelayed();
        }

        Range freed() {
            return delayedUntil(NOT_DELAYED);
        }

        Range delayedUntil(long millis) {
            return new Range(from, to, attempts, together, State.AVAILABLE, null, millis);
        }

        Range cut(long start, long end) {
            return new Range(Math.max(from, start), Math.min(to, end), attempts, together, state, lock, dueMillis);
        }

        Range lockedBy(@Nullable RecordLock other) {
            return new Range(from, to, attempts, together, state, other);
        }

        Range failed(State next) {
            return new Range(from, to, Math.min(attempts + 1, MAX_ATTEMPTS), together, next, null);
        }
    }

    long records() {
        return records;
    }

    /** Returns a view of the ranges in order. */
    Collection<Range> all() {
        return byStart.values();
    }

    /** Returns a copy of the parts that lie between two offsets, in order. */
    List<Range> within(long from, long to) {
        return overlapping(from, to).stream().map(range -> range.cut(from, to)).toList();
    }

    /** Adds a range in place of whatever was at its offsets. */
    void put(Range range) {
        remove(range.from(), range.to());
        insert(range);
    }

    void remove(long from, long to) {
        for (Range range : overlapping(from, to)) {
            byStart.remove(range.from());
            records -= range.length();
            insert(range.cut(range.from(), from));
            insert(range.cut(to, range.to()));
        }
    }

    private void insert(Range range) {
        if (range.length() > 0) {
            byStart.put(range.from(), range);
            records += range.length();
        }
    }

    private List<Range> overlapping(long from, long to) {
        if (from >= to) {
            return List.of();
        }
        Map.Entry<Long, Range> before = byStart.lowerEntry(from);
        return List.copyOf(byStart.subMap(before != null && before.getValue().to() > from ? before.getKey() : from, to)
                .values());
    }
}
