package io.millrace.node.store.reclaim;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.index.Keys;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.index.ShardRows;
import io.millrace.node.store.index.StoreOptions;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.log.RawBlock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * Deletes the keys of trimmed blocks, and compacts them away, after which RocksDB deletes blob files without live blocks. The oldest
 * keys of many shards are spread over the whole index. So trims accumulate until a compaction frees about as much as it rewrites, or
 * until an hour has passed. Only the reclaiming thread uses it.
 */
final class IndexTrimmer {

    private static final Duration MAX_DELAY = Duration.ofHours(1);

    /** With more ranges than this, one compaction across all of them is cheaper than one for each. */
    private static final int MAX_RANGES = 32;

    /** About what the compaction of a short range rewrites: a table, and the ten below it. */
    private static final long RANGE_COST = 11 * StoreOptions.TABLE_BYTES;

    private final RocksDatabase db;
    private final SpaceBudget space;
    private final TimeSource time;
    private final long negligibleBytes;

    /** By shard, the offset below which all keys are deleted. */
    private final Map<Long, Long> deletedBelow = new HashMap<>();

    /** By shard in the order of the keys, the offset up to which a compaction is due now, and due eventually. */
    private final NavigableMap<Long, Long> due = new TreeMap<>(Long::compareUnsigned);

    private final Map<Long, Long> deferred = new HashMap<>();
    private long deferredBytes;
    private long deferredSinceNanos;

    /** @param negligibleBytes a compaction that rewrites less than this is not deferred */
    IndexTrimmer(RocksDatabase db, SpaceBudget space, TimeSource time, long negligibleBytes) {
        this.db = db;
        this.space = space;
        this.time = time;
        this.negligibleBytes = negligibleBytes;
    }

    /** Notes that the log has deleted or replaced blocks anywhere in a shard. */
    void changed(long shardUid) {
        due.put(shardUid, Long.MAX_VALUE);
    }

    /** Notes that a shard has no blocks left. */
    void dropped(long shardUid) {
        db.forgetPlaces(shardUid, Long.MAX_VALUE);
        deletedBelow.remove(shardUid);
        changed(shardUid);
    }

    /**
     * The keys of a shard that are to be deleted.
     *
     * @param to the offset below which keys are deleted
     * @param end the offset at which their records end
     * @param bytes about how much their compaction would free
     */
    record Trim(long shardUid, long from, long to, long end, long bytes) {}

    /** Finds the blocks that end at an offset or before it. {@code Long.MAX_VALUE} stands for a dropped shard. */
    Optional<Trim> find(long shardUid, long firstOffset) {
        if (firstOffset == Long.MAX_VALUE) {
            dropped(shardUid);
            return Optional.empty();
        }
        db.forgetPlaces(shardUid, firstOffset);
        try (ShardRows cursor = ShardRows.lenient(db, shardUid)) {
            RawBlock oldest =
                    cursor.seekFrom(deletedBelow.getOrDefault(shardUid, 0L)).orElse(null);
            if (oldest == null || oldest.baseOffset() >= firstOffset) {
                return Optional.empty();
            }
            RawBlock newest = cursor.seekBefore(firstOffset - 1).orElse(oldest);
            boolean dead = firstOffset - newest.baseOffset() >= span(newest) || cursor.isReplaced(newest, firstOffset);
            // A repair may yet store a packed block that begins between this one and the first offset.
            long boundary = newest.baseOffset() + (dead ? 1 : 0);
            long end = dead ? firstOffset : boundary;
            long bytes = (long)
                    ((double) (end - oldest.baseOffset()) * Math.max(bytesPerOffset(oldest), bytesPerOffset(newest)));
            return boundary > oldest.baseOffset()
                    ? Optional.of(new Trim(shardUid, oldest.baseOffset(), boundary, end, bytes))
                    : Optional.empty();
        }
    }

    /**
     * Deletes keys with one write. After each write of a range deletion, the next iterator sorts all such deletions in memory again, so
     * finding and deleting shard by shard would take quadratic time. The caller has held the apply lock since it found them.
     */
    void delete(List<Trim> trims) throws RocksDBException {
        if (trims.isEmpty()) {
            return;
        }
        try (WriteBatch batch = new WriteBatch()) {
            for (Trim trim : trims) {
                batch.deleteRange(
                        db.records(), Keys.block(trim.shardUid, trim.from), Keys.block(trim.shardUid, trim.to));
            }
            db.rocks().write(db.write(), batch);
        }
        for (Trim trim : trims) {
            deletedBelow.put(trim.shardUid, trim.to);
            deleted(trim.shardUid, trim.end, trim.bytes);
        }
    }

    /** Notes that keys below an offset were deleted, and about how many bytes their compaction would free. */
    void deleted(long shardUid, long belowOffset, long bytes) {
        if (deferred.isEmpty()) {
            deferredSinceNanos = time.monotonicNanos();
        }
        deferred.merge(shardUid, belowOffset, Math::max);
        deferredBytes += bytes;
    }

    /** A block with a corrupt header may reach anywhere. */
    private static long span(RawBlock block) {
        try {
            return block.header().span();
        } catch (MillraceException corrupt) {
            return Long.MAX_VALUE;
        }
    }

    private static double bytesPerOffset(RawBlock block) {
        return (block.place() == null ? block.length() : Place.SIZE) / (double) span(block);
    }

    /** Does the compactions that are due. */
    void compact() throws RocksDBException, SpaceBudget.NoSpaceException {
        if (cost(deferred.size()) <= Math.max(negligibleBytes, deferredBytes)
                || time.monotonicNanos() - deferredSinceNanos >= MAX_DELAY.toNanos()) {
            deferred.forEach((shardUid, offset) -> due.merge(shardUid, offset, Math::max));
            deferred.clear();
            deferredBytes = 0;
        }
        try (CompactRangeOptions options = new CompactRangeOptions().setExclusiveManualCompaction(false)) {
            while (!due.isEmpty()) {
                boolean together = (due.size() > MAX_RANGES || db.indexBytes() <= negligibleBytes)
                        && cost(due.size()) <= space.available(SpaceBudget.Priority.ESSENTIAL);
                Map.Entry<Long, Long> last = together ? due.lastEntry() : due.firstEntry();
                try (SpaceBudget.Reservation reserved = space.reservation()) {
                    reserved.add(cost(together ? due.size() : 1), SpaceBudget.Priority.ESSENTIAL);
                    db.rocks()
                            .compactRange(
                                    db.records(),
                                    Keys.block(due.firstKey(), 0),
                                    Keys.block(last.getKey(), last.getValue()),
                                    options);
                }
                due.headMap(last.getKey(), true).clear();
            }
        }
    }

    boolean hasWork() {
        return !due.isEmpty() || !deferred.isEmpty();
    }

    private long cost(int ranges) throws RocksDBException {
        return ranges > MAX_RANGES ? db.indexBytes() : Math.min(db.indexBytes(), ranges * RANGE_COST);
    }
}
