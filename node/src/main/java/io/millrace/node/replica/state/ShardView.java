package io.millrace.node.replica.state;

import io.millrace.common.hash.HashKeyRange;
import io.millrace.node.shard.MirrorState;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.shard.ShardSpec;

/**
 * A shard as this replica has applied it. It is immutable, and replaced after each change.
 *
 * @param uid the number that is unique in the cluster
 * @param streamUid the stream to which it belongs
 * @param number its number in the stream
 * @param epochSeconds the second of its creation, which is part of its sequence numbers
 * @param range the hash keys that it owns
 * @param offsets its bounds
 * @param generation the number of times that some of its blocks were replaced
 * @param lastArrivalMillis the arrival time of the last block, or 0 if there was none
 * @param sealed whether it has stopped accepting records
 * @param mirror whether it accepts only imports
 * @param move its part in a move between groups
 * @param deferredTrim the offset of a trim that waits for a backup to end, or 0
 */
public record ShardView(
        long uid,
        long streamUid,
        int number,
        long epochSeconds,
        HashKeyRange range,
        ShardOffsets offsets,
        long generation,
        long lastArrivalMillis,
        boolean sealed,
        MirrorState mirror,
        MoveState move,
        long deferredTrim) {

    /** Creates the view of a shard that was never part of a mirror stream. */
    public ShardView(
            long uid,
            long streamUid,
            int number,
            long epochSeconds,
            HashKeyRange range,
            ShardOffsets offsets,
            long generation,
            long lastArrivalMillis,
            boolean sealed) {
        this(
                uid,
                streamUid,
                number,
                epochSeconds,
                range,
                offsets,
                generation,
                lastArrivalMillis,
                sealed,
                MirrorState.NONE,
                MoveState.NONE,
                0);
    }

    /** Returns the current state of a shard. */
    public static ShardView of(Shard shard) {
        ShardSpec spec = shard.spec();
        Shard.Progress progress = shard.progress();
        return new ShardView(
                spec.uid(),
                spec.streamUid(),
                spec.number(),
                spec.epochSeconds(),
                spec.range(),
                shard.offsets(),
                shard.layout().generation(),
                progress.lastArrivalMillis(),
                progress.sealed(),
                shard.mirror(),
                shard.move(),
                shard.deferredTrim());
    }

    /** Returns whether the shard is closed and all its records are stable, so that a reader can finish it. */
    public boolean isComplete() {
        return sealed && offsets.stable() == offsets.end();
    }

    /** Returns the offset below which blocks on disk are garbage. The local offset of an arriving shard is going to fall. */
    public long garbageBelow() {
        return move.needsSource() ? offsets.first() : offsets.local();
    }
}
