package io.millrace.controller.group.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.ShardStanding;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.LeaseMove;
import io.millrace.proto.storage.v1.MoveLeasesCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Each assignment takes the next epoch (INV-7); a child is leased only when its parents were read (INV-3). What the holder has
 * processed when it gives a lease back is stored in the same step, so that a hand-over is one.
 */
public final class MoveLeasesHandler {

    private MoveLeasesHandler() {}

    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, long nowMillis, MoveLeasesCommand command) {
        Optional<ConsumerGroup> group = state.group(command.getGroup());
        if (group.isEmpty()) {
            return GroupRefusals.groupNotFound(command.getGroup());
        }
        Map<Long, ShardStanding> readable = newLeases(group.get(), image, command);
        long epoch = state.nextEpoch();
        List<CoordinationRecord> records = new ArrayList<>();
        for (LeaseMove move : command.getMovesList()) {
            String owner = LeaseMoves.owner(command, move);
            Optional<LeasePosition> last =
                    move.hasReturned() ? Optional.of(CoordinationCodec.decode(move.getReturned())) : Optional.empty();
            Optional<Lease> lease = seen(group.get(), readable, move);
            if (lease.isEmpty()) {
                continue;
            }
            Lease returned = ReleaseLeasesHandler.at(lease.get(), image, last, nowMillis);
            boolean free = owner.isEmpty() || returned.isFinished();
            records.add(CoordinationCodec.encode(
                    command.getGroup(), free ? returned.released() : returned.assigned(owner, epoch++)));
        }
        if (epoch > state.nextEpoch()) {
            records.add(CoordinationRecord.newBuilder().setNextEpoch(epoch).build());
        }
        return CoordinationOutcome.done(records);
    }

    /** Standings are looked at only when there are new leases among the moves. */
    private static Map<Long, ShardStanding> newLeases(
            ConsumerGroup group, MetadataImage image, MoveLeasesCommand command) {
        Map<Long, ShardStanding> readable = new HashMap<>();
        if (command.getMovesList().stream().anyMatch(move -> move.getSeenEpoch() == 0)) {
            ShardStandings.of(group, image).stream()
                    .filter(ShardStanding::isReadable)
                    .forEach(standing -> readable.put(standing.shard().uid(), standing));
        }
        return readable;
    }

    /** The lease if it still is as the leader saw it. */
    private static Optional<Lease> seen(ConsumerGroup group, Map<Long, ShardStanding> readable, LeaseMove move) {
        Optional<Lease> lease = group.lease(move.getShardUid());
        if (lease.isPresent()) {
            return lease.filter(it -> it.epoch() == move.getSeenEpoch() && !it.isFinished());
        }
        ShardStanding standing = readable.get(move.getShardUid());
        if (move.getSeenEpoch() != 0 || standing == null || move.getWorker() == 0) {
            return Optional.empty();
        }
        return Optional.of(new Lease(
                move.getShardUid(),
                standing.stream().uid(),
                standing.shard().id(),
                Lease.NOBODY,
                0,
                standing.start(),
                0));
    }
}
