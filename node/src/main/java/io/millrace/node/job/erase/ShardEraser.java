package io.millrace.node.job.erase;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.removal.Removal;
import io.millrace.node.job.rewrite.Merging;
import io.millrace.node.job.rewrite.RecordFilter;
import io.millrace.node.job.rewrite.Run;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.TierErasure;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.internal.v1.ErasureState;
import io.millrace.proto.storage.v1.ObjectRow;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Does the steps that search a stream's shards and replace the blocks that contain a key. It blocks, and runs on one thread. */
final class ShardEraser {

    private static final Logger LOG = LoggerFactory.getLogger(ShardEraser.class);

    private final ShardRewriter rewriter;
    private final TierErasure tier;
    private final Counter erased;

    /**
     * What a step has done.
     *
     * @param state where the search of the shard continues; its offset is at the shard's end if nothing is left
     */
    record Step(ErasureState state, long erasedRecords, long keptAggregates, long searchedBytes) {}

    ShardEraser(ShardRewriter rewriter, TierErasure tier, CollectorRegistry registry) {
        this.tier = tier;
        this.rewriter = rewriter;
        erased = Counter.build(
                        "millrace_erased_records_total",
                        "Records that erasures have removed from the shards that this node leads.")
                .register(registry);
    }

    /** Searches about a number of bytes of a shard, on its leader. */
    Step step(
            GroupReplica replica,
            StreamInfo stream,
            ShardInfo shard,
            EraseKeysRequest request,
            ErasureState state,
            long maxBytes) {
        ErasedKeys keys = new ErasedKeys(request.getKeysList());
        long end = state.hasShardEnd() ? state.getShardEnd() : end(replica, shard);
        long at = state.getOffset();
        long removed = 0;
        long aggregates = 0;
        long searched = 0;
        // Records that an open transaction holds back cannot be rewritten yet, and must not be passed over.
        long stable = Math.min(end, view(replica, shard).offsets().stable());
        while (at < stable && searched < maxBytes) {
            ShardView view = view(replica, shard);
            if (!request.getDryRun()
                    && replica.holds()
                            .obstacle(Removal.REPLACE_BLOCKS, view.move())
                            .isPresent()) {
                break;
            }
            long from = view.offsets().startOfRead(at);
            Optional<ObjectRow> object = replica.tier().objectAt(shard.uid(), from);
            if (object.isPresent()) {
                ObjectEraser.Result result = new ObjectEraser(rewriter, tier, request, keys)
                        .erase(replica, view, object.get(), new OffsetRange(Math.min(from, end), end));
                at = Math.min(end, object.get().getToOffset());
                removed += result.erasedRecords();
                aggregates += result.keptAggregates();
                searched += result.searchedBytes();
                continue;
            }
            Set<Long> kept = new HashSet<>();
            RecordFilter filter = (offset, record) -> {
                ErasedKeys.Match match = keys.match(record);
                if (match == ErasedKeys.Match.AGGREGATE && !request.getWithAggregates()) {
                    kept.add(offset);
                    return false;
                }
                return match != ErasedKeys.Match.NONE;
            };
            Optional<Run> run = rewriter.select(replica, shard.uid(), new OffsetRange(at, stable), filter);
            if (run.isEmpty()) {
                at = stable;
                break;
            }
            searched += run.get().rawBytes();
            Optional<Run> affected =
                    request.getDryRun() ? Optional.empty() : run.get().affected();
            if (affected.isEmpty()
                    || rewriter.replace(replica, stream, affected.get(), filter, Merging.NONE)
                            .isPresent()) {
                at = run.get().end();
                removed += run.get().removed();
                aggregates += kept.size();
            }
        }
        if (removed > 0 && !request.getDryRun()) {
            erased.inc((double) removed);
            LOG.info("Stream {}, {}: erased {} records", stream.name(), shard.id(), removed);
        }
        return new Step(
                state.toBuilder()
                        .setShardNumber(shard.id().number())
                        .setOffset(at)
                        .setShardEnd(end)
                        .build(),
                removed,
                aggregates,
                searched);
    }

    /** A deposed leader could miss records that were acknowledged before the erasure began. */
    private static long end(GroupReplica replica, ShardInfo shard) {
        replica.log().readBarrier().join();
        return view(replica, shard).offsets().end();
    }

    private static ShardView view(GroupReplica replica, ShardInfo shard) {
        return replica.shard(shard.uid())
                .filter(view -> !view.move().isMoving())
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        shard.id() + " is moving, or is not open at its leader yet; try again."));
    }
}
