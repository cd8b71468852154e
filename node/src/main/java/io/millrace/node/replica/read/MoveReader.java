package io.millrace.node.replica.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.index.MoveRows;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.internal.v1.ReadFrozenRequest;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ShardBackfill;
import java.util.List;
import java.util.function.LongFunction;

/** Reads what moves of shards need from a replica's disk, on the calling thread. Thread-safe. */
public final class MoveReader {
    /** Limits the blocks, or the hidden ranges, of one part. */
    private static final int MAX_ITEMS = 4096;

    private final BlockReader reader;
    private final LongFunction<BlockReader.Source> sources;
    private final MoveRows rows;
    private final TierRows tier;

    public MoveReader(BlockReader reader, LongFunction<BlockReader.Source> sources, Rows rows) {
        this.reader = reader;
        this.sources = sources;
        this.rows = new MoveRows(rows);
        tier = new TierRows(rows);
    }

    /** Returns whether this group has finished its part in a move of a shard. */
    public boolean hasEnded(long shardUid, long moveId) {
        return rows.lastEnded(shardUid) >= moveId;
    }

    /**
     * Returns what the target of a frozen shard needs next: the end of its open transactions, then its blocks from the newest on,
     * then the hidden ranges and transactions of its tiered records, and at last the rows of its objects. Those are final only once the shard is settled.
     */
    public ShardBackfill nextPart(long uid, ReadFrozenRequest.Backfill wanted) {
        BlockReader.Source source = sources.apply(uid);
        ShardView shard = source.view();
        ShardOffsets offsets = shard.offsets();
        long below = wanted.getBelowOffset();
        ShardBackfill.Builder part = ShardBackfill.newBuilder()
                .setShardUid(uid)
                .setStableOffset(offsets.stable())
                .setBelowOffset(below);
        if (offsets.stable() < offsets.end() || wanted.getMaxBytes() == 0) {
            return part.build();
        }
        long floor = Math.max(wanted.getFirstOffset(), offsets.local());
        if (below > floor) {
            long from = reader.startOfLast(source, new OffsetRange(floor, below), MAX_ITEMS, wanted.getMaxBytes());
            reader.scanStored(source, Math.max(from, floor), below, Integer.MAX_VALUE)
                    .forEach(block -> part.addBlocks(UnsafeByteOperations.unsafeWrap(block.bytes())));
            ShardBackfill blocks = withRows(part, rows.ofBlocks(uid, new OffsetRange(from, below)));
            if (sources.apply(uid).view().offsets().local() > Math.max(from, floor)) {
                throw new MillraceException(ErrorCode.UNAVAILABLE, "The blocks were evicted while they were read.");
            }
            return blocks;
        }
        if (shard.move().allowsTiering()) {
            return part.setUnsettled(true).build();
        }
        long copied = Math.max(wanted.getFirstOffset(), wanted.getHiddenCopiedTo());
        List<Rows.Row> hidden =
                copied < below ? rows.ofTieredBlocks(uid, new OffsetRange(copied, below), MAX_ITEMS) : List.of();
        if (!hidden.isEmpty()) {
            return withRows(part.setHiddenTo(MoveRows.endOf(hidden.get(hidden.size() - 1))), hidden);
        }
        List<ObjectRow> objects = tier.storedAfter(uid, wanted.getObjectsCopiedTo(), MoveState.OBJECTS_PER_PART + 1);
        boolean last = objects.size() <= MoveState.OBJECTS_PER_PART;
        return part.setLast(last)
                .addAllObjects(last ? objects : objects.subList(0, MoveState.OBJECTS_PER_PART))
                .build();
    }

    private static ShardBackfill withRows(ShardBackfill.Builder part, List<Rows.Row> rows) {
        rows.forEach(row -> part.addRowsBuilder()
                .setKey(ByteString.copyFrom(row.key()))
                .setValue(ByteString.copyFrom(row.value())));
        return part.build();
    }
}
