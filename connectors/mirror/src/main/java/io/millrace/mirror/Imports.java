package io.millrace.mirror;

import com.google.protobuf.ByteString;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.record.AggregateBlocks;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.StoredRecord;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.ImportState;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/** The client of ImportService. Thread-safe; calls block, and fail as those of {@link ClusterCalls} do. */
public final class Imports {
    private final ClusterCalls calls;

    public Imports(ClusterCalls calls) {
        this.calls = calls;
    }

    /**
     * Imports blocks, and returns the offset at which the shard ends afterward. That is not the end of the request if another
     * copy has imported other blocks, in which case the caller continues from the returned offset. An earlier attempt of the
     * same request counts as success.
     */
    public long append(ImportBlocksRequest request) {
        return calls.call(ImportServiceGrpc.getImportBlocksMethod(), request).getEndOffset();
    }

    /**
     * Returns the states of all shards of any stream, by number.
     *
     * @param streamUid the UID that the stream must have, or 0
     */
    public SortedMap<Integer, ImportState> describe(String stream, long streamUid) {
        return describe(
                DescribeImportsRequest.newBuilder().setStreamName(stream).setStreamUid(streamUid));
    }

    /** The same for a deleted stream that is still kept. */
    public SortedMap<Integer, ImportState> describeDeleted(String stream, long streamUid) {
        return describe(DescribeImportsRequest.newBuilder()
                .setStreamName(stream)
                .setStreamUid(streamUid)
                .setDeleted(true));
    }

    private SortedMap<Integer, ImportState> describe(DescribeImportsRequest.Builder request) {
        SortedMap<Integer, ImportState> states = new TreeMap<>();
        calls.call(ImportServiceGrpc.getDescribeImportsMethod(), request.build())
                .getShardsList()
                .forEach(state -> states.put(state.getShardNumber(), state));
        return states;
    }

    /** Returns the records at some offsets of a plain block as a block of their own, without compression. */
    public static ByteString part(byte[] block, int skip, int take) {
        BlockHeader header = BlockHeader.read(ByteBuffer.wrap(block));
        List<StoredRecord> records = new ArrayList<>();
        Block.read(block).forEach(records::add);
        records.removeIf(record -> record.index() < skip || record.index() - skip >= take);
        if (!header.isBatch()) {
            return ByteString.copyFrom(BatchBlocks.dense(records, header.arrivalMillis()));
        }
        BatchBuilder batch = new BatchBuilder(
                header.rawLength(), BatchBlocks.batchOf(ByteBuffer.wrap(block)).hasLogAppendTime());
        records.forEach(record -> batch.add(record.index() - skip, Objects.requireNonNull(record.original())));
        return ByteString.copyFrom(
                AggregateBlocks.hasAggregates(header, block)
                        ? AggregateBlocks.of(batch, BatchCompression.NONE, header.arrivalMillis())
                        : BatchBlocks.of(batch, BatchCompression.NONE, header.arrivalMillis()));
    }
}
