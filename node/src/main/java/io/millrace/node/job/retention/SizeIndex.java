package io.millrace.node.job.retention;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Where the newest bytes of a shard begin. It is built from the headers of the blocks and kept in the leader's memory. What it has
 * not seen yet only makes it keep more. Pure; not thread-safe.
 */
final class SizeIndex {

    /** The limit is exceeded by at most this part of it, or by one block. */
    private static final int PRECISION = 256;

    private final long limit;
    private final Deque<Mark> marks = new ArrayDeque<>();
    private long end;
    private long total;

    /** The start of a block, and the bytes that were counted before it. */
    private record Mark(long offset, long bytesBefore) {}

    /** @param limit the largest size that will be asked about */
    SizeIndex(long limit, long start) {
        this.limit = limit;
        end = start;
    }

    /** Returns the offset after the last block that was added. */
    long end() {
        return end;
    }

    void add(long from, long to, int bytes) {
        if (marks.isEmpty() || total - marks.getLast().bytesBefore() >= limit / PRECISION) {
            marks.add(new Mark(from, total));
        }
        end = to;
        total += bytes;
        // Only the last mark with the whole limit after it is needed.
        Mark first = marks.removeFirst();
        while (!marks.isEmpty() && total - marks.getFirst().bytesBefore() >= limit) {
            first = marks.removeFirst();
        }
        marks.addFirst(first);
    }

    /** Returns the size of the blocks that were added. */
    long bytes() {
        return total;
    }

    /** Returns the last offset from which at least this many bytes remain, or 0 if there are fewer. */
    long keepFrom(long bytes) {
        return bytes <= 0
                ? end
                : marks.stream()
                        .filter(mark -> total - mark.bytesBefore() >= bytes)
                        .mapToLong(Mark::offset)
                        .max()
                        .orElse(0);
    }
}
