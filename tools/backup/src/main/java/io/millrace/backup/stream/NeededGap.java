package io.millrace.backup.stream;

import io.millrace.backup.stream.TargetStream.State;
import io.millrace.mirror.PartitionEnds;
import io.millrace.proto.api.v1.LayoutShard;
import java.util.Map;

/** Measures how far a stream has grown beyond a backup, so that a restore need not skip more offsets than that. Pure. */
final class NeededGap {

    private NeededGap() {}

    /**
     * Returns the shortest gap after which no offset of a shard or partition names a record of the later stream. It is at least 1,
     * because only a stream with a gap also skips the numbers of later shards.
     */
    static long between(State restored, State later) {
        long gap = 1;
        for (LayoutShard shard : restored.layout().getShardsList()) {
            gap = Math.max(gap, end(later, shard) - end(restored, shard));
        }
        Map<Integer, Long> ends = partitionEnds(restored);
        long newPartitionOffset = restored.layout().getLineage().getNewPartitionOffset();
        for (Map.Entry<Integer, Long> end : partitionEnds(later).entrySet()) {
            gap = Math.max(gap, end.getValue() - ends.getOrDefault(end.getKey(), newPartitionOffset));
        }
        return gap;
    }

    /** Returns whether the later stream still tells where the open shards of the backup have ended, unless it never had them. */
    static boolean isKnown(State restored, State later) {
        return later.layout().getOwner().isEmpty()
                && restored.layout().getShardsList().stream()
                        .allMatch(shard -> shard.getClosed()
                                || shard.getNumber() >= later.layout().getNextShardNumber()
                                || later.shards().containsKey(shard.getNumber()));
    }

    private static Map<Integer, Long> partitionEnds(State state) {
        return PartitionEnds.of(state.layout(), shard -> state.of(shard).getEndOffset());
    }

    private static long end(State state, LayoutShard shard) {
        return state.of(shard.getNumber()).getEndOffset();
    }
}
