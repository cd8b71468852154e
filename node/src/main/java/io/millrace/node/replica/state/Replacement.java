package io.millrace.node.replica.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.ReplaceBlocks;
import java.util.ArrayList;
import java.util.List;

/**
 * Blocks that take the place of those in a range of a shard.
 *
 * @param generation the generation in which the old blocks were read
 * @param blocks consecutive blocks, in the form in which they are stored. The first begins where an old block begins or
 *     at the local offset, and the last ends where an old block ends. Their arrival times must keep the shard's order.
 */
public record Replacement(long shardUid, long generation, List<StoredBlock> blocks) {

    public Replacement {
        blocks = List.copyOf(blocks);
        if (blocks.isEmpty()) {
            throw new IllegalArgumentException("A replacement needs at least one block.");
        }
        for (int i = 1; i < blocks.size(); i++) {
            if (blocks.get(i).baseOffset() != blocks.get(i - 1).endOffset()) {
                throw new IllegalArgumentException(
                        "The block at offset " + blocks.get(i).baseOffset() + " does not follow the one that ends at "
                                + blocks.get(i - 1).endOffset() + ".");
            }
        }
    }

    /**
     * Decodes a command.
     *
     * @throws MillraceException CORRUPT if a block fails its checksums, and VALIDATION if the blocks do not cover the range
     */
    static Replacement of(ReplaceBlocks command) {
        List<StoredBlock> blocks = new ArrayList<>(command.getBlocksCount());
        long end = command.getFromOffset();
        for (ByteString bytes : command.getBlocksList()) {
            StoredBlock block = StoredBlock.verified(end, bytes.toByteArray());
            blocks.add(block);
            end = block.endOffset();
        }
        if (blocks.isEmpty() || end != command.getToOffset()) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "The new blocks end at offset " + end + ", but the range ends at " + command.getToOffset() + ".");
        }
        return new Replacement(command.getShardUid(), command.getGeneration(), blocks);
    }

    public OffsetRange range() {
        return new OffsetRange(
                blocks.get(0).baseOffset(), blocks.get(blocks.size() - 1).endOffset());
    }

    /**
     * Returns the command. Its result is {@link GroupResult.Refused} if the shard
     * is at another generation or the range has been trimmed.
     */
    public GroupCommand command() {
        ReplaceBlocks.Builder command = ReplaceBlocks.newBuilder()
                .setShardUid(shardUid)
                .setGeneration(generation)
                .setFromOffset(range().from())
                .setToOffset(range().to());
        blocks.forEach(block -> command.addBlocks(UnsafeByteOperations.unsafeWrap(block.bytes())));
        return GroupCommand.newBuilder().setReplaceBlocks(command).build();
    }
}
