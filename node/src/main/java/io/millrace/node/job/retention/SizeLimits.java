package io.millrace.node.job.retention;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.RetentionGrace;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.ReplicaSpace;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.ShardOffsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out {@code retention.bytes}, which applies to all shards of a partition together. As in Kafka, a partition keeps at least
 * that many bytes. One thread.
 */
final class SizeLimits {

    private static final Logger LOG = LoggerFactory.getLogger(SizeLimits.class);

    /** Limits the headers that one run reads, so that a new leader does not delay the expiry of other streams. */
    private static final int MAX_BLOCKS_PER_RUN = 1 << 20;

    private static final int PAGE = 4096;

    private Map<Long, Known> known = new HashMap<>();
    private Map<Long, Known> used = new HashMap<>();
    private int budget = MAX_BLOCKS_PER_RUN;

    private record Known(long limit, long generation, boolean partial, SizeIndex index) {}

    /** Returns the offset below which records exceed the limit, for those shards of a stream on this replica that have any. */
    Map<Long, Long> excess(GroupReplica replica, StreamInfo stream, ClusterTime now) {
        long limit = RetentionGrace.bytes(stream, now);
        Map<Long, Long> excess = new HashMap<>();
        for (PartitionInfo partition : limit < 0 ? List.<PartitionInfo>of() : Partitions.all(stream)) {
            long left = limit;
            for (int i = partition.links().size() - 1; i >= 0; i--) {
                Optional<ShardView> shard =
                        stream.shard(partition.links().get(i).shard()).flatMap(info -> replica.shard(info.uid()));
                if (shard.isPresent() && !shard.get().move().isFrozen()) {
                    ShardOffsets offsets = shard.get().offsets();
                    SizeIndex index = index(replica, shard.get(), limit);
                    long keepFrom = Math.min(offsets.stable(), index.keepFrom(left));
                    if (keepFrom > offsets.first()) {
                        excess.put(shard.get().uid(), keepFrom);
                    }
                    // No older shard may keep records once this one has lost some.
                    left = Math.max(keepFrom, offsets.first()) > 0 ? 0 : Math.max(0, left - index.bytes());
                }
            }
        }
        return excess;
    }

    /** Forgets the shards that the run has not looked at. */
    void endRun() {
        known = used;
        used = new HashMap<>();
        budget = MAX_BLOCKS_PER_RUN;
    }

    /** An evicted object counts as one block, with the share of its size that lies after the offset. */
    private static List<ReplicaSpace.BlockSize> sizes(GroupReplica replica, ShardView shard, long from) {
        return Optional.of(from)
                .filter(offset -> offset < shard.offsets().local())
                .flatMap(offset -> replica.tier().objectAt(shard.uid(), offset))
                .map(object -> {
                    double share = (double) (object.getToOffset() - from)
                            / (double) (object.getToOffset() - object.getFromOffset());
                    return List.of(new ReplicaSpace.BlockSize(
                            from, object.getToOffset(), (int) (share * (double) object.getIndexPosition())));
                })
                .orElseGet(() -> replica.maintenance().space().sizes(shard.uid(), from, PAGE));
    }

    private SizeIndex index(GroupReplica replica, ShardView shard, long limit) {
        Known before = known.get(shard.uid());
        // Records that are still in the former group do not count, which only keeps more.
        boolean partial = shard.move().needsSource();
        SizeIndex index = before != null
                        && before.limit() == limit
                        && before.generation() == shard.generation()
                        && before.partial() == partial
                ? before.index()
                : new SizeIndex(
                        limit,
                        partial ? shard.offsets().local() : shard.offsets().first());
        try {
            while (budget > 0
                    && shard.offsets().startOfRead(index.end())
                            < shard.offsets().end()) {
                List<ReplicaSpace.BlockSize> blocks =
                        sizes(replica, shard, shard.offsets().startOfRead(index.end()));
                blocks.forEach(block -> index.add(block.from(), block.to(), block.bytes()));
                budget -= blocks.isEmpty() ? PAGE : blocks.size();
            }
        } catch (MillraceException unreadable) {
            LOG.warn(
                    "{}: shard {} is measured only up to offset {}: {}",
                    replica.group(),
                    shard.number(),
                    index.end(),
                    unreadable.getMessage());
        }
        // Sizes of two generations must not be added up.
        if (replica.shard(shard.uid())
                .filter(now -> now.generation() == shard.generation())
                .isEmpty()) {
            return new SizeIndex(limit, 0);
        }
        used.put(shard.uid(), new Known(limit, shard.generation(), partial, index));
        return index;
    }
}
