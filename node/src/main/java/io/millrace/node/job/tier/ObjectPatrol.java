package io.millrace.node.job.tier;

import com.google.protobuf.ByteString;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.TieredBlocks;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.ObjectRow;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Reads the index of each evicted object from time to time, so that a loss shows while a backup or an old version still has the
 * object, and not only when a reader needs it. That finds missing, archived, truncated and exchanged objects. Thread-safe, with one
 * caller for each group.
 */
final class ObjectPatrol {
    /** The pause between two passes over a group. */
    static final Duration PERIOD = Duration.ofHours(6);

    private static final Duration FIRST_PAUSE = Duration.ofMinutes(1);
    private static final int ROWS_PER_STEP = 16;

    private final Bucket bucket;
    private final CorruptObjects corrupt;
    private final TimeSource time;
    private final Position start;

    /** A position outlives the leadership, so that frequent elections do not keep a pass from ending. */
    private final Map<GroupId, Position> positions = new ConcurrentHashMap<>();

    private record Position(ByteString continuation, long dueNanos) {}

    ObjectPatrol(Bucket bucket, CorruptObjects corrupt, TimeSource time) {
        this.bucket = bucket;
        this.corrupt = corrupt;
        this.time = time;
        start = new Position(ByteString.EMPTY, time.monotonicNanos() + FIRST_PAUSE.toNanos());
    }

    boolean isDue(GroupId group) {
        return time.monotonicNanos() - positions.getOrDefault(group, start).dueNanos() >= 0;
    }

    /** Checks the next few objects of a group. Blocks. */
    void step(GroupReplica replica) {
        TierRows.Listing page = replica.tier()
                .page(positions.getOrDefault(replica.group(), start).continuation(), ROWS_PER_STEP);
        for (ObjectRow object : page.objects()) {
            try {
                if (isOnlyCopy(replica, object)) {
                    bucket.index(object);
                }
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.CORRUPT) {
                    throw e;
                }
                if (isOnlyCopy(replica, object)) {
                    corrupt.found(replica.group(), object, String.valueOf(e.getMessage()));
                }
            }
        }
        long pause = page.continuation().isEmpty() ? PERIOD.toNanos() : 0;
        positions.put(replica.group(), new Position(page.continuation(), time.monotonicNanos() + pause));
    }

    private static boolean isOnlyCopy(GroupReplica replica, ObjectRow object) {
        return !TieredBlocks.isWhollySkipped(object)
                && replica.tier().current(object).filter(object::equals).isPresent()
                && replica.shard(object.getShardUid())
                        .filter(shard -> !shard.move().isLeaving())
                        .filter(shard -> TierRows.isNeeded(shard.offsets(), object))
                        .isPresent();
    }
}
