package io.millrace.node.job.clean;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.metadata.PlacementRules;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicInfo;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The lineage of a stream, as far as it crosses partitions. Shards are named by their numbers, which rise from parent to child. Each
 * query visits each shard once, although a barrier makes every old shard an ancestor of every new one. Pure.
 */
final class Ancestry {

    /** Stands for more than one partition, or for none. */
    private static final int SEVERAL = -1;

    private final List<ShardInfo> oldestFirst;
    private final Map<Integer, Integer> partitions = new HashMap<>();

    Ancestry(StreamInfo stream) {
        oldestFirst = stream.allShards().stream()
                .sorted(Comparator.comparingInt(Ancestry::number))
                .toList();
        for (PartitionInfo partition : Partitions.all(stream)) {
            partition.links().forEach(link -> partitions.put(link.shard().number(), partition.number()));
        }
    }

    /**
     * Returns whether a record supersedes those of its key in the ancestors of its shard. It does not where Kafka producers choose
     * partitions in their own way, because the same key may then mean something else in each. Unchecked producers count as such, which
     * includes those of a topic from before placements until it grows. A changelog of Kafka Streams is also known by its name, because a
     * store can have one key of its own among many that follow the hash. {@link HashEvidence} decides whether few keys prove anything.
     */
    static boolean ordersKeys(ClusterInfo cluster, StreamInfo stream) {
        TopicInfo topic = stream.topic();
        PlacementInfo placement = topic.placement();
        if (!cluster.allows(FeatureLevels.SWEEPS) || placement.candidates().isEmpty() || topic.isPlacementUnchecked()) {
            return false;
        }
        boolean checked = placement.routed() || !placement.candidates().equals(PlacementInfo.ANY);
        boolean follows =
                PlacementRules.keysFollow(stream) || !placement.formerCounts().isEmpty();
        boolean changelog = !placement.routed() && stream.name().endsWith("-changelog");
        return !topic.isFixed() || (checked && follows && !changelog);
    }

    /** Returns the shards that have one of the given descendants in another partition, oldest first. */
    List<ShardInfo> ancestorsOf(Set<Integer> descendants) {
        Map<Integer, Integer> below = new HashMap<>();
        for (int i = oldestFirst.size() - 1; i >= 0; i--) {
            ShardInfo shard = oldestFirst.get(i);
            for (ShardId parent : shard.parents()) {
                inherit(below, number(shard), parent.number(), descendants);
            }
        }
        return crossing(below);
    }

    /** Returns the shards that have one of the given ancestors in another partition. */
    Set<Integer> descendantsOf(Set<Integer> ancestors) {
        Map<Integer, Integer> above = new HashMap<>();
        for (ShardInfo shard : oldestFirst) {
            for (ShardId parent : shard.parents()) {
                inherit(above, parent.number(), number(shard), ancestors);
            }
        }
        Set<Integer> numbers = new HashSet<>();
        crossing(above).forEach(shard -> numbers.add(number(shard)));
        return numbers;
    }

    /** Returns the descendants of a shard in any partition. */
    BitSet allDescendantsOf(int ancestor) {
        BitSet found = new BitSet();
        for (ShardInfo shard : oldestFirst) {
            for (ShardId parent : shard.parents()) {
                if (parent.number() == ancestor || found.get(parent.number())) {
                    found.set(number(shard));
                }
            }
        }
        return found;
    }

    /** Passes on the partition of the sources that reach one shard, itself included, to the next. */
    private void inherit(Map<Integer, Integer> reached, int from, int to, Set<Integer> sources) {
        Integer earlier = reached.get(from);
        if (earlier != null) {
            reached.merge(to, earlier, Ancestry::combine);
        }
        if (sources.contains(from)) {
            reached.merge(to, partitions.getOrDefault(from, SEVERAL), Ancestry::combine);
        }
    }

    private static int combine(int one, int other) {
        return one == other ? one : SEVERAL;
    }

    private List<ShardInfo> crossing(Map<Integer, Integer> reached) {
        List<ShardInfo> shards = new ArrayList<>();
        for (ShardInfo shard : oldestFirst) {
            Integer from = reached.get(number(shard));
            if (from != null && (from == SEVERAL || !from.equals(partitions.get(number(shard))))) {
                shards.add(shard);
            }
        }
        return shards;
    }

    private static int number(ShardInfo shard) {
        return shard.id().number();
    }
}
