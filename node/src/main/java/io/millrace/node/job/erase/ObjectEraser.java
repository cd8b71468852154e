package io.millrace.node.job.erase;

import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.TierErasure;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Erases keys from one object of tiered storage. One use, on one thread; it blocks. */
final class ObjectEraser {
    private final ShardRewriter rewriter;
    private final TierErasure tier;
    private final EraseKeysRequest request;
    private final ErasedKeys keys;
    private long erased;
    private long aggregates;
    private long searchedBytes;

    /** What was found in the object. */
    record Result(long erasedRecords, long keptAggregates, long searchedBytes) {}

    ObjectEraser(ShardRewriter rewriter, TierErasure tier, EraseKeysRequest request, ErasedKeys keys) {
        this.rewriter = rewriter;
        this.tier = tier;
        this.request = request;
        this.keys = keys;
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
        if (request.getDryRun()) {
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
            // The filter sees a record again when the result is verified.
            Set<Long> removed = new HashSet<>();
            Set<Long> kept = new HashSet<>();
            Optional<List<StoredBlock>> edited = rewriter.without(shard.uid(), block, (offset, record) -> {
                ErasedKeys.Match match = offset < range.to() ? keys.match(record) : ErasedKeys.Match.NONE;
                boolean keeps = match == ErasedKeys.Match.AGGREGATE && !request.getWithAggregates();
                if (match != ErasedKeys.Match.NONE && offset >= range.from() && offset < countedBelow) {
                    (keeps ? kept : removed).add(offset);
                }
                return match != ErasedKeys.Match.NONE && !keeps;
            });
            if (!(removed.isEmpty() && kept.isEmpty()) && !TierErasure.isHidden(replica, shard.uid(), block)) {
                erased += removed.size();
                aggregates += kept.size();
            }
            searchedBytes += block.rawSize();
            return edited;
        };
    }
}
