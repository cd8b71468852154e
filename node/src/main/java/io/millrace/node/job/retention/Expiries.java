package io.millrace.node.job.retention;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.reader.ShardPositions;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;

/**
 * When the oldest block of each shard expires, so that most shards need no look at the disk in most runs. One thread.
 */
final class Expiries {

    private final Map<Long, Oldest> oldest = new HashMap<>();
    private final ShardPositions positions;

    Expiries(ShardPositions positions) {
        this.positions = positions;
    }

    /** False when it is known that nothing has expired. */
    boolean mayHave(ShardView shard, long retentionMillis, long nowMillis) {
        Oldest known = oldest.get(shard.uid());
        return known == null
                || known.offset != shard.offsets().first()
                // Times fall only when they were corrected.
                || known.lastArrivalMillis > shard.lastArrivalMillis()
                || known.arrivalMillis + retentionMillis <= nowMillis;
    }

    /** Notes when the shard's oldest block, which has not expired, arrived. */
    void remember(GroupReplica replica, ShardView shard) {
        try {
            positions
                    .arrivedBy(replica, shard.uid(), shard.offsets().first())
                    .join()
                    .ifPresent(arrival -> oldest.put(
                            shard.uid(),
                            new Oldest(
                                    shard.streamUid(), shard.offsets().first(), arrival, shard.lastArrivalMillis())));
        } catch (CompletionException unreadable) {
            // Readers see to its repair; until then each run looks again.
            oldest.remove(shard.uid());
        }
    }

    /** Forgets shards of streams that are gone. */
    void retain(MetadataImage image) {
        oldest.values().removeIf(known -> image.stream(known.streamUid).isEmpty());
    }

    private record Oldest(long streamUid, long offset, long arrivalMillis, long lastArrivalMillis) {}
}
