package io.millrace.node.peer;

import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.internal.v1.ShardMeasure;

/**
 * Where a shard ends for readers.
 *
 * @param nextOffset the stable offset
 * @param sealed whether that is final, so that readers continue with the children
 */
public record Tip(long nextOffset, boolean sealed) {

    /** The end as a replica shows it. */
    public static Tip of(ShardView shard) {
        return new Tip(shard.offsets().stable(), shard.isComplete());
    }

    /** Returns the end that a replica has reported. */
    public static Tip of(ShardMeasure shard) {
        long stable = shard.hasStableOffset() ? shard.getStableOffset() : shard.getNextOffset();
        return new Tip(stable, shard.getSealed() && stable == shard.getNextOffset());
    }

    /** True when a reader that goes on at the offset has everything, of the shard and of those that continue it. */
    public boolean isCaughtUp(long offset) {
        return !sealed && offset >= nextOffset;
    }
}
