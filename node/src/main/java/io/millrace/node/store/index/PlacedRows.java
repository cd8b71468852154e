package io.millrace.node.store.index;

import com.google.common.collect.Range;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.error.MillraceException;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.log.RawBlock;
import io.millrace.proto.storage.v1.ShardRow;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the blocks that lie in a range of log entries. The index is sorted by offset, not by entry, but within a shard the log indexes of
 * the {@link Place places} rise with their offsets. So a binary search finds the last block of a file, and a walk backward finds the others.
 */
public final class PlacedRows {

    private static final Logger LOG = LoggerFactory.getLogger(PlacedRows.class);

    private PlacedRows() {}

    /** Returns the headers of the live blocks that a shard has in a file, in order. It stops when they add up to the part. */
    public static List<RawBlock> live(RocksDatabase db, EntryFiles.Kept file, FileContents.Part part, long floor) {
        List<RawBlock> blocks = new ArrayList<>();
        try (ShardRows cursor = ShardRows.lenient(db, part.shardUid())) {
            long before = part.endOffset() - 1;
            for (long bytes = 0; bytes != part.bytes(); ) {
                RawBlock block = db.places()
                        .before(cursor, part.shardUid(), before, floor)
                        .orElse(null);
                if (block == null || indexOf(block) < file.first()) {
                    break;
                }
                // A shard that was dropped and opened again has other blocks at these offsets.
                if (indexOf(block) <= file.last() && isLive(cursor, block, floor)) {
                    blocks.add(block);
                    bytes += block.length();
                }
                before = block.baseOffset() - 1;
            }
        }
        Collections.reverse(blocks);
        return blocks;
    }

    /** Returns the offset after the last block of a shard that lies in an entry up to {@code last}, or 0 if there is none. */
    static long endIn(RocksDatabase db, long shardUid, long last) throws RocksDBException {
        byte[] row = db.rocks().get(db.state(), db.verified(), Keys.shard(shardUid));
        // The history of a shard that has moved here is stored whole, and the search must not walk through it.
        long floor = row == null ? 0 : parse(row).getReplacedBelow();
        try (ShardRows cursor = ShardRows.lenient(db, shardUid)) {
            return lastUpTo(db.places(), cursor, shardUid, last, floor)
                    .map(PlacedRows::endOf)
                    .orElse(0L);
        }
    }

    /**
     * Returns those ranges of log indexes in which any shard has a live block. It reads only the rows of shards and blocks, so that it
     * does not share a mistake with {@link FileContents} or with the state in memory. It leaves two cases to that summary, because
     * one shard must not hold up all files: blocks below a long row of whole ones, and shards whose rows cannot be read.
     */
    static Set<Range<Long>> withLiveBlocks(RocksDatabase db, Collection<Range<Long>> entries) throws RocksDBException {
        List<Range<Long>> newestFirst = entries.stream()
                .sorted(Comparator.comparing(Range<Long>::upperEndpoint).reversed())
                .toList();
        Set<Range<Long>> used = new HashSet<>();
        StateRows.visitShards(db, (uid, bytes) -> {
            ShardRow row = parse(bytes);
            long floor = Math.max(Math.max(row.getFirstOffset(), row.getLocalOffset()), row.getReplacedBelow());
            if (floor < row.getNextOffset() || row.equals(ShardRow.getDefaultInstance())) {
                addUsed(db, uid, floor, newestFirst, used);
            }
        });
        return used;
    }

    private static void addUsed(
            RocksDatabase db, long shardUid, long floor, List<Range<Long>> newestFirst, Set<Range<Long>> used) {
        try (ShardRows cursor = ShardRows.lenient(db, shardUid)) {
            // The last live block up to one range is also the last one up to each later range that reaches it.
            long found = Long.MAX_VALUE;
            for (Range<Long> range : newestFirst) {
                if (found > range.upperEndpoint()) {
                    found = lastUpTo(db.nearPlaces(), cursor, shardUid, range.upperEndpoint(), floor)
                            .filter(block -> isLive(cursor, block, floor))
                            .map(PlacedRows::indexOf)
                            .orElse(-1L);
                }
                if (range.contains(found)) {
                    used.add(range);
                }
            }
        } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
            LOG.warn("The rows of shard {} cannot be checked before a file is deleted: {}", shardUid, e.getMessage());
        }
    }

    private static Optional<RawBlock> lastUpTo(
            PlaceSearch places, ShardRows cursor, long shardUid, long index, long floor) {
        Optional<RawBlock> found = Optional.empty();
        long low = floor;
        long high = places.before(cursor, shardUid, Long.MAX_VALUE, floor)
                        .map(RawBlock::baseOffset)
                        .orElse(-1L)
                + 1;
        if (high > 0 && high <= low) {
            // Only the block that reaches across the floor is left.
            high = low + 1;
        }
        // Mostly the file is one of the newest, so the search moves away from the end in growing steps.
        long top = high;
        long middle = high - 1;
        while (low < high) {
            Optional<RawBlock> block = places.before(cursor, shardUid, middle, floor);
            if (block.isEmpty()) {
                low = middle + 1;
            } else if (indexOf(block.get()) <= index) {
                found = block;
                low = Math.max(middle + 1, endOf(block.get()));
            } else {
                high = block.get().baseOffset();
            }
            // Each search that finds nothing passes all deleted rows, so the next one tries to rule out the rest.
            middle = block.isEmpty() ? high - 1 : high - Math.min((high - low + 1) / 2, 1 + top - high);
        }
        return found;
    }

    /** A block that begins below the floor is dead if it ends there, or if a replacement has begun within it. */
    private static boolean isLive(ShardRows cursor, RawBlock block, long floor) {
        return block.baseOffset() >= floor || (endOf(block) > floor && !cursor.isReplaced(block, floor));
    }

    private static long indexOf(RawBlock block) {
        return Objects.requireNonNull(block.place()).index();
    }

    private static long endOf(RawBlock block) {
        return block.baseOffset() + block.header().span();
    }

    /** An unreadable row has no floor, so all blocks of its shard count as live. */
    private static ShardRow parse(byte[] row) {
        try {
            return ShardRow.parseFrom(row);
        } catch (InvalidProtocolBufferException unreadable) {
            return ShardRow.getDefaultInstance();
        }
    }
}
