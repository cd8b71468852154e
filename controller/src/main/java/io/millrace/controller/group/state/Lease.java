package io.millrace.controller.group.state;

import io.millrace.common.id.ShardId;
import java.util.Optional;

/**
 * A group's lease on a shard. It begins with its first assignment, or as finished when the shard ended before the group's start.
 *
 * @param shardUid unique number of the shard
 * @param streamUid unique number of its stream
 * @param shard number of the shard in its stream
 * @param owner worker that holds it; empty = nobody
 * @param epoch fencing token of the latest assignment, 0 = never assigned
 * @param position how far the group is
 * @param positionMillis when that was stored by a worker, milliseconds since the epoch; 0 = never
 * @param prepared what a holder was about to deliver from there on; stays when the lease moves
 */
public record Lease(
        long shardUid,
        long streamUid,
        ShardId shard,
        String owner,
        long epoch,
        LeasePosition position,
        long positionMillis,
        Optional<Prepared> prepared) {

    /** Owner of a lease that nobody holds. */
    public static final String NOBODY = "";

    /** With nothing prepared. */
    public Lease(
            long shardUid,
            long streamUid,
            ShardId shard,
            String owner,
            long epoch,
            LeasePosition position,
            long positionMillis) {
        this(shardUid, streamUid, shard, owner, epoch, position, positionMillis, Optional.empty());
    }

    /** True when a worker holds it. */
    public boolean isHeld() {
        return !owner.isEmpty();
    }

    /** True when a worker holds it under this very epoch. */
    public boolean isHeldAt(long token) {
        return isHeld() && epoch == token;
    }

    /** True when there is nothing left to read. */
    public boolean isFinished() {
        return position instanceof LeasePosition.ShardEnd;
    }

    /** True when the group has begun to read the shard; false for one that ended before the group's start. */
    public boolean wasRead() {
        return epoch > 0;
    }

    public Lease assigned(String worker, long nextEpoch) {
        return new Lease(shardUid, streamUid, shard, worker, nextEpoch, position, positionMillis, prepared);
    }

    public Lease released() {
        return new Lease(shardUid, streamUid, shard, NOBODY, epoch, position, positionMillis, prepared);
    }

    /** With a range that its holder is about to deliver; one that it has got past already is nothing new. */
    public Lease preparing(Prepared next) {
        return next.isBehindBy(position)
                ? this
                : new Lease(shardUid, streamUid, shard, owner, epoch, position, positionMillis, Optional.of(next));
    }

    /** Moved on; nobody holds a lease that is finished. */
    public Lease at(LeasePosition next, long nowMillis) {
        String holder = next instanceof LeasePosition.ShardEnd ? NOBODY : owner;
        Optional<Prepared> left = prepared.filter(range -> !range.isBehindBy(next));
        return new Lease(shardUid, streamUid, shard, holder, epoch, next, nowMillis, left);
    }
}
