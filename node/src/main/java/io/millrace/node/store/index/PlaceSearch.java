package io.millrace.node.store.index;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.millrace.node.store.log.RawBlock;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Searches a shard backward for blocks that lie in log files. RocksDB reads every whole block that a cursor passes, and a shard may
 * have gigabytes of them in a row. A whole block never turns into a place again, so the search remembers such rows and passes each
 * only once. Thread-safe; belongs to one open database.
 */
final class PlaceSearch {

    /** By shard, the offsets at which no placed block begins. Guarded by this. */
    private final Map<Long, RangeSet<Long>> whole = new HashMap<>();

    private final long maxPassed;

    private PlaceSearch(long maxPassed) {
        this.maxPassed = maxPassed;
    }

    static PlaceSearch exact() {
        return new PlaceSearch(Long.MAX_VALUE);
    }

    /** Returns a search that takes a number of whole blocks in a row for the end of a shard's places, and never looks below them again. */
    static PlaceSearch givingUpAfter(int wholeBlocks) {
        return new PlaceSearch(wholeBlocks);
    }

    /** Returns the last placed block that begins at an offset or before it. Blocks that end at the floor or below may be left out. */
    Optional<RawBlock> before(ShardRows cursor, long shardUid, long offset, long floor) {
        long passed = -1;
        long count = 0;
        for (long at = skip(shardUid, offset); at >= floor; ) {
            Optional<RawBlock> block = cursor.seekBefore(at);
            if (block.isEmpty() || block.get().place() != null) {
                return block;
            }
            long base = block.get().baseOffset();
            passed = Math.max(passed, base);
            remember(shardUid, ++count < maxPassed ? base : 0, passed);
            at = skip(shardUid, base);
        }
        return Optional.empty();
    }

    /** Forgets what lies below an offset, or the whole shard for {@code Long.MAX_VALUE}. */
    synchronized void forget(long shardUid, long belowOffset) {
        RangeSet<Long> ranges = belowOffset == Long.MAX_VALUE ? whole.remove(shardUid) : whole.get(shardUid);
        if (ranges != null) {
            ranges.remove(Range.lessThan(belowOffset));
        }
    }

    private synchronized void remember(long shardUid, long first, long last) {
        whole.computeIfAbsent(shardUid, uid -> TreeRangeSet.create()).add(Range.closedOpen(first, last + 1));
    }

    private synchronized long skip(long shardUid, long offset) {
        RangeSet<Long> ranges = whole.get(shardUid);
        Range<Long> known = ranges == null ? null : ranges.rangeContaining(offset);
        return known == null ? offset : known.lowerEndpoint() - 1;
    }
}
