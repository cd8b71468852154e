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
     */
    record Range(
            long from,
            long to,
            int attempts,
            long together,
            State state,
            @Nullable RecordLock lock) {
        long length() {
            return to - from;
        }

        boolean isFree() {
            return lock == null && state == State.AVAILABLE;
        }

        Range cut(long start, long end) {
            return new Range(Math.max(from, start), Math.min(to, end), attempts, together, state, lock);
        }

        Range lockedBy(@Nullable RecordLock other) {
            return new Range(from, to, attempts, together, state, other);
        }

        Range failed(State next) {
            return new Range(from, to, attempts + 1, together, next, null);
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
