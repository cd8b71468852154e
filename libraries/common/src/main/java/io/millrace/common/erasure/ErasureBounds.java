package io.millrace.common.erasure;

import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureOrBuilder;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Says which offsets an erasure covers. Records that are written later lie beyond them, and so survive it. Pure. */
public final class ErasureBounds {
    /** Covers every record of every shard. */
    public static final Erasure ALL =
            Erasure.newBuilder().setNextShardNumber(Integer.MAX_VALUE).build();

    private ErasureBounds() {}

    /** Returns the first offset of a shard that is not covered; {@code Long.MAX_VALUE} if the whole shard is. */
    public static long end(ErasureOrBuilder erasure, int shardNumber) {
        if (shardNumber >= erasure.getNextShardNumber()) {
            return 0;
        }
        int index = Collections.binarySearch(erasure.getOpenShardsList(), shardNumber);
        return index < 0 ? Long.MAX_VALUE : erasure.getEnds(index);
    }

    /** Returns an erasure that covers every record of its keys. */
    public static Erasure unbounded(Erasure erasure) {
        return erasure.toBuilder().clearOpenShards().clearEnds().mergeFrom(ALL).build();
    }

    /**
     * Returns an erasure for another stream that has the records of its own, with their offsets. All of those are older than the
     * erasure, unless a promotion lies between it and its arrival. The offsets mean nothing in another stream of its name.
     *
     * @param lineages the origins of the lineages whose records that stream has, as far as they are known
     */
    public static Erasure forCopy(Erasure erasure, long copyUid, Set<String> lineages) {
        boolean isBounded =
                erasure.getBeforePromotion() && (lineages.isEmpty() || lineages.contains(erasure.getOrigin()));
        return (isBounded ? erasure : unbounded(erasure))
                .toBuilder().setStreamUid(copyUid).build();
    }

    /**
     * Returns an erasure that covers no record which a stream will get from now on. A restored or promoted stream needs that, because
     * it may lack offsets and shards that the erasure covers.
     *
     * @param openShardEnds the end of each of the stream's open shards, by number
     */
    public static Erasure within(Erasure erasure, int nextShardNumber, Map<Integer, Long> openShardEnds) {
        int next = Math.min(nextShardNumber, erasure.getNextShardNumber());
        SortedMap<Integer, Long> ends = new TreeMap<>(openShardEnds);
        for (int i = 0; i < erasure.getOpenShardsCount(); i++) {
            ends.merge(erasure.getOpenShards(i), erasure.getEnds(i), Math::min);
        }
        return erasure.toBuilder()
                .setNextShardNumber(next)
                .clearOpenShards()
                .addAllOpenShards(ends.headMap(next).keySet())
                .clearEnds()
                .addAllEnds(ends.headMap(next).values())
                .build();
    }
}
