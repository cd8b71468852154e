package io.millrace.node.job.erase;

import io.millrace.common.erasure.Verdict;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.TierErasure;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/** Erases keys from one object of tiered storage. One use, on one thread; it blocks. */
final class ObjectEraser {
    private final ShardRewriter rewriter;
    private final TierErasure tier;
    private final boolean isDryRun;
    private final BiFunction<Long, StoredRecord, Verdict> verdicts;
    private long erased;
    private long aggregates;
    private long searchedBytes;

    /** What was found in the object. */
    record Result(long erasedRecords, long keptAggregates, long searchedBytes) {}

    ObjectEraser(
            ShardRewriter rewriter,
            TierErasure tier,
            boolean isDryRun,
            BiFunction<Long, StoredRecord, Verdict> verdicts) {
        this.rewriter = rewriter;
        this.tier = tier;
        this.isDryRun = isDryRun;
        this.verdicts = verdicts;
    }

    /**
     * Removes the matching records below the end of a range, including expired and hidden ones.
     *
     * @param range the offsets whose visible records are counted
     */
    Result erase(GroupReplica replica, ShardView shard, ObjectRow object, OffsetRange range) {
        // After a restore, the replicas may have records that the lost cluster has erased from the object.
        long local = shard.offsets().local();
        long countedBelow = local < object.getToOffset() && tier.isMissing(object) ? local : object.getToOffset();
        countLocal(replica, shard, Math.max(range.from(), countedBelow), Math.min(range.to(), object.getToOffset()));
        var editor = editor(replica, shard, range, countedBelow);
        if (isDryRun) {
            tier.search(replica, object, block -> {
                var unused = editor.apply(block);
            });
        } else {
            tier.rewrite(replica, object, editor);
        }
        return new Result(erased, aggregates, searchedBytes);
    }

    private void countLocal(GroupReplica replica, ShardView shard, long from, long to) {
        for (long at = from; at < to; ) {
            var counter = editor(replica, shard, new OffsetRange(at, to), to);
            List<StoredBlock> blocks = ShardRewriter.localBlocks(replica, shard.uid(), at);
            for (StoredBlock block : blocks) {
                var unused = counter.apply(block);
            }
            at = blocks.isEmpty() ? to : blocks.get(blocks.size() - 1).endOffset();
        }
    }

    private Function<StoredBlock, Optional<List<StoredBlock>>> editor(
            GroupReplica replica, ShardView shard, OffsetRange range, long countedBelow) {
        return block -> {
            ErasureFilter filter = new ErasureFilter(
                    (offset, record) -> offset < range.to() ? verdicts.apply(offset, record) : Verdict.KEEP);
            Optional<List<StoredBlock>> edited = rewriter.without(shard.uid(), block, filter);
            Predicate<Long> counts = offset -> offset >= range.from() && offset < countedBelow;
            long removed = filter.erased().stream().filter(counts).count();
            long kept = filter.mixed().stream().filter(counts).count();
            if (removed + kept > 0 && !TierErasure.isHidden(replica, shard.uid(), block)) {
                erased += removed;
                aggregates += kept;
            }
            searchedBytes += block.rawSize();
            return edited;
        };
    }
}
