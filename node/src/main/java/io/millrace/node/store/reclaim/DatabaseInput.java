package io.millrace.node.store.reclaim;

import com.google.common.collect.Maps;
import com.google.common.collect.Range;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.index.ShardRows;
import io.millrace.node.store.index.WholeBlocks;
import io.millrace.node.store.log.RawBlock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.rocksdb.RocksDBException;

/** The next whole blocks in the database, up to the size of a pack. RocksDB frees their space when it compacts their keys. */
final class DatabaseInput implements JobInput {

    /** What passing a row counts for, so that a job among many blocks of the log ends too. */
    private static final int ROW_BYTES = 256;

    private final ReclaimContext context;
    private final WholeBlocks waiting;
    private final List<Long> shardUids;
    private long budget;

    DatabaseInput(ReclaimContext context, List<Long> shardUids) {
        this.context = context;
        this.shardUids = shardUids;
        waiting = context.db().wholeBlocks();
        waiting.setBytes(0);
        budget = context.rules().packBytes();
    }

    @Override
    public Map<Long, Long> bytesByShard() {
        return Maps.toMap(shardUids, uid -> 0L);
    }

    @Override
    public SpaceBudget.Priority priority() {
        return SpaceBudget.Priority.SPARE;
    }

    @Override
    public long copy(long shardUid, long fromOffset, PackWriter output) throws IOException, RocksDBException {
        Range<Long> range = budget > 0 ? waiting.take(shardUid).orElse(null) : null;
        long floor = context.shards().garbageBelow(shardUid);
        if (range == null || floor == Long.MAX_VALUE) {
            return DONE;
        }
        long from = range.lowerEndpoint();
        if (from < floor) {
            try (BlockCursor cursor = BlockCursor.lenient(context.db(), shardUid)) {
                from = cursor.seekBefore(floor)
                        .filter(block -> block.isIntact()
                                && block.baseOffset() + block.header().span() > floor)
                        .map(RawBlock::baseOffset)
                        .orElse(floor);
            }
        }
        try (ShardRows rows = ShardRows.lenient(context.db(), shardUid)) {
            RawBlock block = rows.seekFrom(from).orElse(null);
            for (;
                    block != null && block.baseOffset() < range.upperEndpoint();
                    block = rows.seekFrom(block.baseOffset() + 1).orElse(null)) {
                if (budget <= 0 || output.isFull()) {
                    waiting.add(shardUid, Range.closedOpen(block.baseOffset(), range.upperEndpoint()), 0);
                    return block.baseOffset();
                }
                budget -= Math.max(ROW_BYTES, block.bytes().length);
                if (block.place() == null) {
                    output.add(shardUid, block);
                }
            }
        }
        return DONE;
    }

    @Override
    public List<Path> retire() {
        if (budget <= 0) {
            waiting.setBytes(context.rules().packBytes());
        }
        return List.of();
    }
}
