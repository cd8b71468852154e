package io.millrace.controller.group.session;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.group.assign.Assignor;
import io.millrace.controller.group.assign.Plan;
import io.millrace.controller.group.assign.Readable;
import io.millrace.controller.group.command.LeaseMoves;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.ShardStanding;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.proto.storage.v1.LeaseMove;
import io.millrace.proto.storage.v1.MoveLeasesCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * What to do about a group's leases now.
 *
 * @param moves assignments, and leases taken from workers that are gone
 * @param revocations leases to ask back
 */
record LeasePlan(MoveLeasesCommand moves, List<Lease> revocations) {

    /** Looks at everything a group could read. */
    static LeasePlan of(ConsumerGroup group, MetadataImage image, LiveGroup live, long nowNanos) {
        Map<Long, ShardStanding> standings = new HashMap<>();
        List<Readable> shards = new ArrayList<>();
        for (ShardStanding standing : ShardStandings.of(group, image)) {
            standings.put(standing.shard().uid(), standing);
            if (standing.isReadable()) {
                shards.add(readable(standing, live, nowNanos));
            }
        }
        Plan plan = Assignor.plan(live.candidates(), shards, live.moves(nowNanos));
        Set<Long> assigned = new HashSet<>();
        LeaseMoves moves = new LeaseMoves(group.name());
        for (Plan.Assignment assignment : plan.assignments()) {
            ShardStanding standing =
                    Objects.requireNonNull(standings.get(assignment.shard().shardUid()));
            assigned.add(standing.shard().uid());
            LeaseMove.Builder move = LeaseMove.newBuilder()
                    .setShardUid(standing.shard().uid())
                    .setStreamUid(standing.stream().uid())
                    .setShard(standing.shard().id().number())
                    .setSeenEpoch(standing.epoch());
            standing.lease().flatMap(live::returned).ifPresent(move::setReturned);
            moves.add(move, assignment.worker());
        }
        List<Lease> revocations = new ArrayList<>();
        plan.revocations().forEach(shard -> group.lease(shard.shardUid()).ifPresent(revocations::add));
        for (Lease lease : group.leases().values()) {
            boolean moving = assigned.contains(lease.shardUid())
                    || live.moving(lease.shardUid()).isPresent();
            if (!lease.isHeld() || moving) {
                continue;
            }
            boolean streamGone = image.visibleStream(lease.streamUid()).isEmpty();
            boolean shardGone = !standings.containsKey(lease.shardUid());
            if (streamGone || live.holder(lease, nowNanos).isEmpty()) {
                // Nobody to give it to: free it, so that a stopped group is seen to be stopped.
                LeaseMove.Builder move = LeaseMove.newBuilder()
                        .setShardUid(lease.shardUid())
                        .setStreamUid(lease.streamUid())
                        .setShard(lease.shard().number())
                        .setSeenEpoch(lease.epoch());
                live.returned(lease).ifPresent(move::setReturned);
                moves.add(move, Lease.NOBODY);
            } else if (shardGone && !live.isRevoked(lease.shardUid())) {
                revocations.add(lease);
            }
        }
        return new LeasePlan(moves.build(), revocations);
    }

    private static Readable readable(ShardStanding standing, LiveGroup live, long nowNanos) {
        long uid = standing.shard().uid();
        String stream = standing.stream().name();
        Optional<String> moving = live.moving(uid);
        if (moving.isPresent()) {
            return new Readable(uid, stream, moving.get(), Readable.Standing.ARRIVES);
        }
        String owner =
                standing.lease().map(lease -> live.holder(lease, nowNanos)).orElse(Lease.NOBODY);
        return new Readable(
                uid, stream, owner, live.isRevoked(uid) ? Readable.Standing.LEAVES : Readable.Standing.RESTS);
    }
}
