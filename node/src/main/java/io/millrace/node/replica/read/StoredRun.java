package io.millrace.node.replica.read;

import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Consecutive blocks of one shard as they are stored, with what is needed to decide which of them readers may see.
 *
 * @param blocks the blocks in order; they may be encrypted
 * @param generation the generation of the shard to which all the blocks belong
 * @param hidden the hidden ranges that overlap the blocks, in order
 * @param firstOffset the records below this offset have expired, even if the first block still holds them
 * @param stableOffset readers must not get the blocks from this offset on
 */
public record StoredRun(
        List<StoredBlock> blocks, long generation, List<OffsetRange> hidden, long firstOffset, long stableOffset) {

    /** Returns the first block, if there is one. */
    public Optional<StoredBlock> first() {
        return blocks.stream().findFirst();
    }

    /** Returns the same blocks for a reader that also gets those of open and aborted transactions. */
    public StoredRun uncommitted() {
        return new StoredRun(
                blocks,
                generation,
                List.of(),
                firstOffset,
                blocks.isEmpty()
                        ? stableOffset
                        : Math.max(stableOffset, blocks.get(blocks.size() - 1).endOffset()));
    }

    /** Returns the hidden range that a block is in, if any. */
    public Optional<OffsetRange> hiding(StoredBlock block) {
        int at = Collections.binarySearch(
                hidden, new OffsetRange(0, block.endOffset()), Comparator.comparingLong(OffsetRange::to));
        int next = at >= 0 ? at : -at - 1;
        return next < hidden.size() && hidden.get(next).contains(block.endOffset() - 1)
                ? Optional.of(hidden.get(next))
                : Optional.empty();
    }
}
