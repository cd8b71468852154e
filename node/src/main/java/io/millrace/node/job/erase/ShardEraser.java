package io.millrace.node.job.erase;

import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.Verdict;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.StoredRecord;
import io.millrace.common.removal.Removal;
import io.millrace.node.job.rewrite.Merging;
import io.millrace.node.job.rewrite.Run;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.TierErasure;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.storage.v1.ObjectRow;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.util.Optional;
import java.util.function.BiFunction;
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
     * @param offset where the search continues
     */
    record Step(long offset, long erasedRecords, long keptAggregates, long searchedBytes) {}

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
            ErasedRecords records,
            boolean isDryRun,
            OffsetRange range,
            long maxBytes) {
        BiFunction<Long, StoredRecord, Verdict> verdicts = (offset, record) ->
                offset < range.to() ? records.judge(shard.id().number(), offset, record) : Verdict.KEEP;
        long end = range.to();
        long at = range.from();
        long removed = 0;
        long aggregates = 0;
        long searched = 0;
        // Records that an open transaction holds back cannot be rewritten yet, and must not be passed over.
        long stable = Math.min(end, view(replica, shard).offsets().stable());
        while (at < stable && searched < maxBytes) {
            ShardView view = view(replica, shard);
            if (!isDryRun
                    && replica.holds()
                            .obstacle(Removal.REPLACE_BLOCKS, view.move())
                            .isPresent()) {
                break;
            }
            long from = view.offsets().startOfRead(at);
            Optional<ObjectRow> object = replica.tier().objectAt(shard.uid(), from);
            if (object.isPresent()) {
                ObjectEraser.Result result = new ObjectEraser(rewriter, tier, isDryRun, verdicts)
                        .erase(replica, view, object.get(), new OffsetRange(Math.min(from, end), end));
                at = Math.min(end, object.get().getToOffset());
                removed += result.erasedRecords();
                aggregates += result.keptAggregates();
                searched += result.searchedBytes();
                continue;
            }
            ErasureFilter filter = new ErasureFilter(verdicts);
            Optional<Run> run = rewriter.select(replica, shard.uid(), new OffsetRange(at, stable), filter);
            if (run.isEmpty()) {
                at = stable;
                break;
            }
            searched += run.get().rawBytes();
            Optional<Run> affected = isDryRun ? Optional.empty() : run.get().affected();
            if (affected.isEmpty()
                    || rewriter.replace(replica, stream, affected.get(), filter, Merging.NONE)
                            .isPresent()) {
                at = run.get().end();
                removed += run.get().removed();
                aggregates += filter.mixed().size();
            }
        }
        if (removed > 0 && !isDryRun) {
            erased.inc((double) removed);
            LOG.info("Stream {}, {}: erased {} records", stream.name(), shard.id(), removed);
        }
        return new Step(at, removed, aggregates, searched);
    }

    /** A deposed leader could miss records that were acknowledged before the erasure began. */
    static long end(GroupReplica replica, ShardInfo shard) {
        replica.log().readBarrier().join();
        return view(replica, shard).offsets().end();
    }

    static long first(GroupReplica replica, ShardInfo shard) {
        return view(replica, shard).offsets().first();
    }

    private static ShardView view(GroupReplica replica, ShardInfo shard) {
        return replica.shard(shard.uid())
                .filter(view -> !view.move().isMoving())
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        shard.id() + " is moving, or is not open at its leader yet; try again."));
    }
}
