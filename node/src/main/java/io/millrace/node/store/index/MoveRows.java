package io.millrace.node.store.index;

import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.OffsetRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The state rows that moves of shards read and write. As thread-safe as its rows. */
public final class MoveRows {
    private final Rows rows;

    public MoveRows(Rows rows) {
        this.rows = rows;
    }

    /** Returns the ID of the shard's last move that has ended in this group, or 0. The row outlives the shard. */
    public long lastEnded(long shardUid) {
        byte[] row = rows.get(key(shardUid));
        return row == null ? 0 : ByteBuffer.wrap(row).getLong();
    }

    /** Stores what {@link #lastEnded} returns. */
    public static void putEnded(StoreBatch batch, long shardUid, long moveId) {
        batch.putState(
                key(shardUid), ByteBuffer.allocate(Long.BYTES).putLong(moveId).array());
    }

    /** Returns the rows that end with one of the blocks in a range. A block has at most three. */
    public List<Rows.Row> ofBlocks(long shardUid, OffsetRange range) {
        long from = range.from() + 1;
        long to = range.to() + 1;
        List<Rows.Row> found = new ArrayList<>(hidden(shardUid, range, Integer.MAX_VALUE));
        found.addAll(rows.scan(Keys.timeSpan(shardUid, from), Keys.timeSpan(shardUid, to), Integer.MAX_VALUE));
        found.addAll(rows.scan(
                Keys.transactionalBlock(shardUid, from), Keys.transactionalBlock(shardUid, to), Integer.MAX_VALUE));
        return found;
    }

    /**
     * Returns the first rows of tiered blocks in a range, by their ends: the hidden ranges, and the transactions that a restore may have to
     * abort. No row that ends with the last one or earlier is left out.
     */
    public List<Rows.Row> ofTieredBlocks(long shardUid, OffsetRange range, int limit) {
        List<Rows.Row> found = new ArrayList<>(hidden(shardUid, range, limit));
        found.addAll(rows.scan(
                Keys.transactionalBlock(shardUid, range.from() + 1),
                Keys.transactionalBlock(shardUid, range.to() + 1),
                limit));
        found.sort(Comparator.comparingLong(MoveRows::endOf));
        long end = found.size() < limit ? range.to() : endOf(found.get(limit - 1));
        return found.stream().filter(row -> endOf(row) <= end).toList();
    }

    /** Returns the first rows of the hidden ranges that end within a range or at its end. */
    public List<Rows.Row> hidden(long shardUid, OffsetRange range, int limit) {
        return rows.scan(
                Keys.hiddenRange(shardUid, range.from() + 1), Keys.hiddenRange(shardUid, range.to() + 1), limit);
    }

    /** Returns the offset at which the range of such a row ends. */
    public static long endOf(Rows.Row row) {
        return ByteBuffer.wrap(row.key()).getLong(Keys.SHARD_OF_ROW);
    }

    private static byte[] key(long shardUid) {
        return ByteBuffer.allocate(Keys.SHARD_OF_ROW)
                .put(Keys.MOVED)
                .putLong(shardUid)
                .array();
    }
}
