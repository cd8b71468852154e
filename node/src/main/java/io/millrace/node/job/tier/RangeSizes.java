package io.millrace.node.job.tier;

import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.OffsetRange;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Measures one growing range of each shard, and reads only the blocks that were added since it last did. Thread-safe. */
final class RangeSizes {

    private final Map<Long, Size> known = new ConcurrentHashMap<>();

    /**
     * A measured range.
     *
     * @param bytes the stored size, which is an estimate for a large range
     * @param stampedMillis the arrival time in the header of its first block
     */
    record Size(OffsetRange range, long generation, long bytes, long stampedMillis) {}

    /** Returns empty if the replica has no block at the start of the range. */
    Optional<Size> of(GroupReplica replica, ShardView shard, OffsetRange range) {
        if (range.length() <= 0) {
            return Optional.empty();
        }
        Optional<Size> size = Optional.ofNullable(known.get(shard.uid()))
                .filter(it -> it.generation == shard.generation()
                        && it.range.from() == range.from()
                        && it.range.to() <= range.to())
                .or(() -> replica.maintenance()
                        .storedBlock(shard.uid(), range.from())
                        .map(first -> new Size(
                                new OffsetRange(range.from(), range.from()),
                                shard.generation(),
                                0,
                                first.header().arrivalMillis())))
                .map(it -> it.range.equals(range) ? it : extended(it, replica, shard.uid(), range));
        size.ifPresent(it -> known.put(shard.uid(), it));
        return size;
    }

    private static Size extended(Size size, GroupReplica replica, long shardUid, OffsetRange range) {
        long more = replica.maintenance().space().storedBytes(shardUid, new OffsetRange(size.range.to(), range.to()));
        return new Size(range, size.generation, size.bytes + more, size.stampedMillis);
    }

    /** Forgets all other shards. */
    void retain(Set<Long> shardUids) {
        known.keySet().retainAll(shardUids);
    }
}
