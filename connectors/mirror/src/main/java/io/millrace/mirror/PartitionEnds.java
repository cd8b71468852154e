package io.millrace.mirror;

import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntToLongFunction;

/** Finds where the Kafka partitions of a stream end. Pure. */
public final class PartitionEnds {

    private PartitionEnds() {}

    /**
     * Returns the Kafka offset at which each partition ends, by its number.
     *
     * @param shardEnds returns the end offset of the shard with a number
     */
    public static Map<Integer, Long> of(StreamLayout layout, IntToLongFunction shardEnds) {
        Map<Integer, Long> ends = new HashMap<>(layout.getIdlePartitionsMap());
        for (LayoutShard shard : layout.getShardsList()) {
            if (shard.hasPartition()) {
                ends.merge(
                        shard.getPartition(),
                        shard.getBaseOffset() + shardEnds.applyAsLong(shard.getNumber()),
                        Math::max);
            }
        }
        return ends;
    }
}
