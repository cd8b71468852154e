package io.millrace.flink.source;

import io.millrace.client.ShardEvent;
import java.util.List;

/** A reader's mutable state of one split. */
final class ShardProgress {
    /** Allows for the difference between the clocks of a shard's leader and of its successor. */
    private static final long CLOCK_MARGIN_MILLIS = 250;

    final ShardSplit assigned;
    long offset;
    long watermark;
    boolean ended;
    List<String> children;
    /** Whether the offset is provisional, which ends with the first event or checkpoint. */
    boolean isProvisional;

    /** Whether the enumerator may learn of the end. */
    boolean isEndConfirmed;
    /** The first checkpoint that contains the end. */
    long endCheckpoint = Long.MAX_VALUE;

    long activeNanos;
    /** Whether the shard has had no records for the idle timeout, as of {@link #heardNanos}. */
    boolean isQuiet;

    long heardNanos;

    ShardProgress(ShardSplit split, long nowNanos) {
        assigned = split;
        offset = split.offset();
        watermark = split.watermark();
        ended = split.ended();
        children = split.children();
        isProvisional = split.isProvisional();
        isEndConfirmed = ended;
        activeNanos = nowNanos;
    }

    /** Moves past an event, whose records have been emitted. */
    void advance(ShardEvent event) {
        offset = event.nextOffset();
        isProvisional = false;
        if (!event.records().isEmpty()) {
            watermark = Math.max(watermark, event.records().get(0).arrivalMillis() - 1);
        } else if (event.completeBeforeMillis() > 0) {
            watermark = Math.max(watermark, event.completeBeforeMillis() - CLOCK_MARGIN_MILLIS);
        }
    }

    ShardSplit snapshot() {
        return new ShardSplit(
                assigned.streamUid(), assigned.shardId(), offset, watermark, ended, children, assigned.start());
    }

    ShardSplit report() {
        return new ShardSplit(assigned.streamUid(), assigned.shardId(), offset, watermark, isEndConfirmed, children);
    }
}
