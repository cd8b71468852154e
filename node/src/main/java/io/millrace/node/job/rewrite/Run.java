package io.millrace.node.job.rewrite;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/** Consecutive blocks of one generation of a shard, with the records that remain of them. It fits one log entry. */
public final class Run {

    private final long shardUid;
    private final long generation;
    private final List<SelectedBlock> blocks;

    Run(long shardUid, long generation, List<SelectedBlock> blocks) {
        this.shardUid = shardUid;
        this.generation = generation;
        this.blocks = List.copyOf(blocks);
    }

    /** Returns the offset after the last block. */
    public long end() {
        return blocks.get(blocks.size() - 1).stored().endOffset();
    }

    public long storedBytes() {
        return blocks.stream().mapToLong(block -> block.stored().bytes().length).sum();
    }

    /** Returns the uncompressed size of the blocks, which determines the work of reading them. */
    public long rawBytes() {
        return blocks.stream().mapToLong(block -> block.stored().rawSize()).sum();
    }

    /** Returns the number of records that the filter has removed. */
    public long removed() {
        return blocks.stream().mapToLong(SelectedBlock::removed).sum();
    }

    /** Returns whether a rewrite would remove records, or join gaps that earlier runs have left. */
    public boolean shrinks() {
        for (int i = 0; i < blocks.size(); i++) {
            if (blocks.get(i).shrinks() || (i > 0 && joins(blocks.get(i - 1), blocks.get(i)))) {
                return true;
            }
        }
        return false;
    }

    private static boolean joins(SelectedBlock first, SelectedBlock second) {
        return first.stored().header().isGap()
                && second.stored().header().isGap()
                && !first.hidden()
                && !second.hidden()
                && second.stored().endOffset() - first.from() <= RunEncoder.MAX_SPAN;
    }

    /** Returns the part from the first block that loses records to the last, or empty if none does. */
    public Optional<Run> affected() {
        int[] numbers = IntStream.range(0, blocks.size())
                .filter(i -> blocks.get(i).shrinks())
                .toArray();
        return numbers.length == 0
                ? Optional.empty()
                : Optional.of(
                        new Run(shardUid, generation, blocks.subList(numbers[0], numbers[numbers.length - 1] + 1)));
    }

    long shardUid() {
        return shardUid;
    }

    long generation() {
        return generation;
    }

    List<SelectedBlock> blocks() {
        return blocks;
    }
}
