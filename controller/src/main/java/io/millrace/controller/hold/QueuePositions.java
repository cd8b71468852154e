package io.millrace.controller.hold;

import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.internal.v1.HolderPositions;
import io.millrace.proto.internal.v1.QueueStanding;
import io.millrace.proto.internal.v1.ShardHold;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds the records that a queue over a stream holds. Whatever its leader has not reported on is held. Pure. */
final class QueuePositions {

    private QueuePositions() {}

    /** @param standing null if no node has reported one */
    static List<HolderPositions> of(QueueHolders.Holds holds, StreamInfo stream, @Nullable QueueStanding standing) {
        Map<Long, ShardHold> reported = new HashMap<>();
        if (standing != null) {
            standing.getShardsList().forEach(hold -> reported.put(hold.getShardUid(), hold));
        }
        return holds.inForce(standing == null || standing.getHasDeadLetters()).stream()
                .map(holder -> {
                    HolderPositions.Builder positions = HolderPositions.newBuilder()
                            .setHolder(holder)
                            .setThroughQueue(true)
                            .setPresumed(reported.isEmpty());
                    stream.allShards()
                            .forEach(shard -> positions.addShards(reported.getOrDefault(
                                    shard.uid(),
                                    ShardHold.newBuilder()
                                            .setShardUid(shard.uid())
                                            .build())));
                    return positions.build();
                })
                .toList();
    }
}
