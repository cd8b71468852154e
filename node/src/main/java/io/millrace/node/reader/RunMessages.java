package io.millrace.node.reader;

import com.google.protobuf.UnsafeByteOperations;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.internal.v1.FetchBlocksResponse;

/** Converts between stored blocks and the message in which servers exchange them. */
public final class RunMessages {

    private RunMessages() {}

    /** Wraps the blocks without copying them. */
    static FetchBlocksResponse message(StoredRun run) {
        FetchBlocksResponse.Builder response = FetchBlocksResponse.newBuilder()
                .setGeneration(run.generation())
                .setFirstOffset(run.firstOffset())
                .setStableOffset(run.stableOffset());
        run.blocks()
                .forEach(block -> response.addBlocksBuilder()
                        .setBaseOffset(block.baseOffset())
                        .setBlock(UnsafeByteOperations.unsafeWrap(block.bytes())));
        run.hidden()
                .forEach(range ->
                        response.addHiddenBuilder().setFromOffset(range.from()).setToOffset(range.to()));
        return response.build();
    }

    /**
     * Returns the blocks that a peer sent.
     *
     * @throws io.millrace.common.error.MillraceException CORRUPT if a checksum does not match
     */
    public static StoredRun run(FetchBlocksResponse response) {
        return new StoredRun(
                response.getBlocksList().stream()
                        .map(block -> StoredBlock.verified(
                                block.getBaseOffset(), block.getBlock().toByteArray()))
                        .toList(),
                response.getGeneration(),
                response.getHiddenList().stream()
                        .map(range -> new OffsetRange(range.getFromOffset(), range.getToOffset()))
                        .toList(),
                response.getFirstOffset(),
                response.hasStableOffset() ? response.getStableOffset() : Long.MAX_VALUE);
    }
}
