package io.millrace.console.records;

import io.millrace.client.ReadRecord;
import io.millrace.console.records.ShardReader.Part;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/** Goes through the records of one shard, forward or backward, some at a time. Not thread-safe. */
final class ShardCursor {

    private static final int MAX_RECORDS = 4096;
    private static final int GROWTH = 4;

    private final SearchedShard shard;
    private final Direction direction;
    /** Going forward, the offset that the shard is known to have reached. Going backward, the oldest offset that is wanted. */
    private final long bound;

    private final Deque<ReadRecord> loaded = new ArrayDeque<>();
    /** Offset of the next record; going backward, of the one after it. */
    private long position;

    private int size;
    private boolean atEnd;

    /** @param size records to load at first; later it takes more at a time */
    ShardCursor(SearchedShard shard, Direction direction, long position, long bound, int size) {
        this.shard = shard;
        this.direction = direction;
        this.position = position;
        this.bound = bound;
        this.size = Math.min(MAX_RECORDS, size);
        atEnd = direction == Direction.BACKWARD && position <= bound;
    }

    /** The one with the next record first. */
    static Comparator<ShardCursor> inOrder(Direction direction) {
        Comparator<ShardCursor> byTime = Comparator.<ShardCursor>comparingLong(
                        cursor -> cursor.head().arrivalMillis())
                .thenComparing(cursor -> cursor.head().sequenceNumber());
        return direction == Direction.FORWARD ? byTime : byTime.reversed();
    }

    int shardNumber() {
        return shard.number();
    }

    long position() {
        return position;
    }

    boolean hasNext() {
        return !loaded.isEmpty();
    }

    /** Whether there may be records to load. */
    boolean mayHaveMore() {
        return !atEnd;
    }

    ReadRecord next() {
        ReadRecord next = loaded.removeFirst();
        long offset = next.sequenceNumber().offset();
        position = direction == Direction.FORWARD ? offset + 1 : offset;
        return next;
    }

    /** What to load next. */
    Part wanted() {
        long from = direction == Direction.FORWARD ? position : Math.max(bound, position - size);
        int count = direction == Direction.FORWARD ? size : (int) (position - from);
        return new Part(shard, from, count);
    }

    /** Returns whether a page for {@link #wanted} comes from a replica that lacks records which are known to exist. */
    boolean isBehind(ShardReader.Page page) {
        return page.records().isEmpty()
                && page.nextOffset() <= wanted().fromOffset()
                && (direction == Direction.BACKWARD || position < bound);
    }

    /** Takes in what {@link #wanted} has brought. */
    void load(ShardReader.Page page) {
        List<ReadRecord> records = page.records();
        if (direction == Direction.FORWARD) {
            loaded.addAll(records);
            atEnd = records.isEmpty() && page.nextOffset() <= position;
            if (records.isEmpty()) {
                position = Math.max(position, page.nextOffset());
            }
            size = Math.min(MAX_RECORDS, size * GROWTH);
            return;
        }
        long oldest = wanted().fromOffset();
        if (page.nextOffset() > oldest && page.nextOffset() < position) {
            // They are so large that only the older ones came: ask for fewer.
            size = Math.max(1, records.size() / 2);
            return;
        }

        for (ReadRecord record : records) {
            if (record.sequenceNumber().offset() < position) {
                loaded.addFirst(record);
            }
        }
        // Older ones have expired, or are not wanted.
        atEnd = page.fromOffset() > oldest || page.fromOffset() <= bound;
        if (loaded.isEmpty() && !atEnd) {
            position = page.fromOffset();
        }
        size = Math.min(MAX_RECORDS, size * GROWTH);
    }

    private ReadRecord head() {
        return loaded.getFirst();
    }
}
