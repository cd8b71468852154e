package io.millrace.mirror.cluster;

import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/** Compares the histories of two copies of a stream. Pure. */
final class Histories {
    private static final Comparator<Lineage> AGE =
            Comparator.comparingLong(Lineage::getNewPartitionOffset).thenComparingLong(Lineage::getPromotions);

    private Histories() {}

    static boolean areRelated(StreamLayout one, StreamLayout other) {
        return one.getLineage().getOrigin().equals(other.getLineage().getOrigin());
    }

    /** Returns whether a copy has been through a promotion that the other one has missed. */
    static boolean isNewer(StreamLayout one, StreamLayout other) {
        return AGE.compare(one.getLineage(), other.getLineage()) > 0;
    }

    /** Returns whether a copy has only shards and records that its source, which is not older, has as well. */
    static boolean canFollow(StreamState copy, StreamLayout source) {
        Lineage own = copy.layout().getLineage();
        Lineage other = source.getLineage();
        if (own.getPromotions() >= other.getPromotions()) {
            return own.equals(other);
        }
        if (own.getNewPartitionOffset() == other.getNewPartitionOffset()) {
            return true;
        }
        Map<Integer, Long> shared = sharedEnds(copy, source);
        return copy.open().stream()
                .allMatch(shard -> copy.state(shard).getEndOffset() <= shared.getOrDefault(shard, -1L));
    }

    /**
     * Returns, by shard, the offset below which a promoted source is known to have the records of an older copy. Shards that are
     * left out share nothing, so a doubt saves too many records instead of too few.
     */
    static Map<Integer, Long> sharedEnds(StreamState copy, StreamLayout source) {
        Lineage own = copy.layout().getLineage();
        Lineage other = source.getLineage();
        if (other.getPromotions() != own.getPromotions() + 1
                || other.getNewPartitionOffset() != own.getNewPartitionOffset() + other.getGap()) {
            return Map.of();
        }
        Map<Integer, LayoutShard> known = new HashMap<>(copy.shards());
        source.getShardsList().forEach(shard -> known.put(shard.getNumber(), shard));
        Map<Integer, Long> shared = new HashMap<>(other.getPromotedAtMap());
        Deque<Integer> children = new ArrayDeque<>(shared.keySet());
        while (!children.isEmpty()) {
            // A copy opens a shard only after it has all records of the parents.
            for (int parent : known.getOrDefault(children.remove(), LayoutShard.getDefaultInstance())
                    .getParentsList()) {
                if (shared.putIfAbsent(parent, Long.MAX_VALUE) == null) {
                    children.add(parent);
                }
            }
        }
        return shared;
    }

    /** Returns the gap for a forced promotion. It also covers the gaps of the other cluster that the copy has not reached. */
    static long gap(StreamState copy, long uncopied) {
        Lineage lineage = copy.layout().getLineage();
        long earlier = lineage.getNewPartitionOffset();
        if (!copy.layout().getSuccessor().isEmpty()) {
            // The successor may have been promoted by force.
            return 2 * uncopied + earlier;
        }
        boolean behind = copy.partitionEnds().values().stream().anyMatch(end -> end < earlier)
                || lineage.getPromotedAtMap().entrySet().stream()
                        .anyMatch(at -> copy.has(at.getKey())
                                && copy.state(at.getKey()).getEndOffset() < at.getValue() + lineage.getGap());
        return behind ? uncopied + earlier : uncopied;
    }
}
