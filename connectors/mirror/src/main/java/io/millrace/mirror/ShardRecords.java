package io.millrace.mirror;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.StoredRecord;
import io.millrace.proto.api.v1.BlockSlice;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/** Reads the records in a range of a shard's offsets, and decompresses one block at a time. One thread; calls block. */
public final class ShardRecords {
    private static final int PAGE_BYTES = 512 << 10;

    /** A record with its offset in the shard. */
    public record Entry(long offset, long arrivalMillis, StoredRecord stored) {}

    private final ClusterCalls calls;
    private final String stream;
    private final LayoutShard shard;
    private final long to;
    private final Deque<BlockSlice> slices = new ArrayDeque<>();
    private final Deque<Entry> entries = new ArrayDeque<>();
    private String iterator = "";
    private long position;

    /** Creates a reader of the offsets from {@code from} up to but excluding {@code to}, which the shard must have reached. */
    public ShardRecords(ClusterCalls calls, String stream, LayoutShard shard, long from, long to) {
        this.calls = calls;
        this.stream = stream;
        this.shard = shard;
        this.to = to;
        position = from;
    }

    /** Returns the next record without passing it, or null at the end. It may be called again after a failure. */
    public @Nullable Entry peek() {
        while (entries.isEmpty() && (!slices.isEmpty() || position < to)) {
            if (slices.isEmpty()) {
                fetch();
            } else {
                decode(slices.element());
                slices.remove();
            }
        }
        return entries.peek();
    }

    /** Returns the next record, or null at the end. */
    public @Nullable Entry next() {
        return peek() == null ? null : entries.remove();
    }

    /** Passes the whole range without decompressing it, and returns the size of the blocks that end in it. */
    public long measure() {
        long bytes = 0;
        long counted = position;
        while (position < to) {
            fetch();
            for (BlockSlice slice : slices) {
                long end = slice.getBaseOffset()
                        + BlockHeader.read(slice.getBlock().asReadOnlyByteBuffer())
                                .span();
                // A block with many records comes in several pages.
                if (end > counted && end <= to) {
                    bytes += slice.getBlock().size();
                    counted = end;
                }
            }
            slices.clear();
        }
        return bytes;
    }

    private void fetch() {
        ShardId id = new ShardId(shard.getNumber());
        if (iterator.isEmpty()) {
            GetShardIteratorRequest.Builder start =
                    GetShardIteratorRequest.newBuilder().setStreamName(stream).setShardId(id.toString());
            start.getStartBuilder()
                    .setType(StartType.AT_SEQUENCE_NUMBER)
                    .setSequenceNumber(
                            new SequenceNumber(shard.getEpochSeconds(), shard.getNumber(), position).toString());
            iterator = calls.call(StreamServiceGrpc.getGetShardIteratorMethod(), start.build())
                    .getShardIterator();
        }
        GetRecordsResponse page = calls.call(
                StreamServiceGrpc.getGetRecordsMethod(),
                GetRecordsRequest.newBuilder()
                        .setShardIterator(iterator)
                        .setMaxBlockVersion(BlockHeader.SPARSE)
                        .setMaxBytes(PAGE_BYTES)
                        .setWaitMillis(1000)
                        .build());
        if (page.getNextOffset() <= position) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "Offset " + position + " of " + id + " of stream " + stream + " cannot be read yet.");
        }
        page.getBlocksList().stream()
                .filter(slice -> slice.getBaseOffset() < to)
                .forEach(slices::add);
        iterator = page.getNextShardIterator();
        position = page.getNextOffset();
    }

    private void decode(BlockSlice slice) {
        Block block = Block.read(slice.getBlock().toByteArray());
        for (StoredRecord record : block) {
            long offset = slice.getBaseOffset() + record.index();
            if (offset < to
                    && record.index() >= slice.getSkip()
                    && record.index() - slice.getSkip() < slice.getTake()) {
                entries.add(new Entry(offset, block.header().arrivalMillis(), record));
            }
        }
    }
}
