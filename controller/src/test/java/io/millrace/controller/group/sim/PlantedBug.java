package io.millrace.controller.group.sim;

import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamIndex;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.log.command.CoordinationDecider;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.LeaseMove;
import io.millrace.proto.storage.v1.LeaseState;
import io.millrace.proto.storage.v1.MoveLeasesCommand;
import io.millrace.proto.storage.v1.StoreCheckpointsCommand;
import io.millrace.proto.storage.v1.StoredCheckpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Faults of a product that is not this one, each at a port; the checks must find every one of them. */
enum PlantedBug {
    NONE(""),
    /** A takeover keeps the epoch of the one before. */
    EPOCH_NOT_RAISED("INV-7"),
    /** A child is leased though its parents are not read. */
    CHILD_LEASED_EARLY("INV-3"),
    /** A checkpoint that is behind the stored one replaces it. */
    CHECKPOINT_GOES_BACK("INV-8"),
    /** A checkpoint with an older token is stored. */
    STALE_TOKEN_ACCEPTED("INV-7"),
    /** The leases of a dead worker stay its own. */
    DEAD_KEEP_LEASES("un(owned|read).*"),
    /** A new leader gives the holders that it has not heard of no time. */
    DOUBLE_ASSIGNMENT_AFTER_FAILOVER("two act"),
    /** A worker is declared dead in half its time. */
    TAKEOVER_TOO_EARLY("two act"),
    /** A worker that has left counts as alive for ever. */
    LEASE_LEAK_ON_LEAVE("unowned"),
    /** A worker that does not give a lease back keeps it for ever. */
    REVOKE_NEVER_TIMES_OUT("unread"),
    /** The checkpoint that comes with a lease's return is not stored. */
    CHECKPOINT_OF_HAND_OVER_FORGOTTEN("hand-over forgotten"),
    /** A restarted controller has forgotten the groups. */
    SNAPSHOT_WITHOUT_GROUPS("replicas differ");

    private final String found;

    PlantedBug(String found) {
        this.found = found;
    }

    /** What the message of the violation must match from its beginning. */
    String found() {
        return found;
    }

    /** The rules, broken or not. */
    CoordinationDecider decider() {
        return switch (this) {
            case EPOCH_NOT_RAISED -> PlantedBug::withOldEpochs;
            case CHILD_LEASED_EARLY ->
                (state, image, stamp, command) ->
                        CoordinationHandlers.decide(state, withoutParents(image), stamp, command);
            case CHECKPOINT_GOES_BACK ->
                (state, image, stamp, command) ->
                        CoordinationHandlers.decide(withoutPositions(state, command), image, stamp, command);
            case STALE_TOKEN_ACCEPTED ->
                (state, image, stamp, command) ->
                        CoordinationHandlers.decide(state, image, stamp, withNewestTokens(state, command));
            case REVOKE_NEVER_TIMES_OUT ->
                (state, image, stamp, command) -> CoordinationHandlers.decide(state, image, stamp, patient(command));
            default -> CoordinationHandlers::decide;
        };
    }

    private static CoordinationOutcome withOldEpochs(
            CoordinationState state,
            MetadataImage image,
            io.millrace.controller.command.Stamp stamp,
            CoordinationEntry command) {
        CoordinationOutcome outcome = CoordinationHandlers.decide(state, image, stamp, command);
        if (!(outcome instanceof CoordinationOutcome.Accepted accepted) || !command.hasMoveLeases()) {
            return outcome;
        }
        List<CoordinationRecord> records = new ArrayList<>();
        for (CoordinationRecord change : accepted.records()) {
            records.add(change.hasLease() ? withOldEpoch(state, change.getLease()) : change);
        }
        return new CoordinationOutcome.Accepted(records, accepted.answer());
    }

    private static CoordinationRecord withOldEpoch(CoordinationState state, LeaseState lease) {
        LeaseState.Builder old = lease.toBuilder();
        lease(state, lease.getGroup(), lease.getShardUid())
                .filter(Lease::wasRead)
                .ifPresent(it -> old.setEpoch(it.epoch()));
        return CoordinationRecord.newBuilder().setLease(old).build();
    }

    private static Optional<Lease> lease(CoordinationState state, String group, long shardUid) {
        return state.group(group).flatMap(it -> it.lease(shardUid));
    }

    private static CoordinationState withoutPositions(CoordinationState state, CoordinationEntry command) {
        StoreCheckpointsCommand store = command.getStoreCheckpoints();
        List<CoordinationRecord> forgotten = new ArrayList<>();
        for (StoredCheckpoint entry : store.getEntriesList()) {
            String group = store.getGroups(entry.getGroup());
            lease(state, group, entry.getShardUid())
                    .filter(lease -> !lease.isFinished())
                    .map(lease -> lease.at(LeasePosition.TRIM_HORIZON, lease.positionMillis()))
                    .ifPresent(lease -> forgotten.add(CoordinationCodec.encode(group, lease)));
        }
        return state.apply(forgotten);
    }

    private static CoordinationEntry withNewestTokens(CoordinationState state, CoordinationEntry command) {
        if (!command.hasStoreCheckpoints()) {
            return command;
        }
        CoordinationEntry.Builder changed = command.toBuilder();
        StoreCheckpointsCommand.Builder store = changed.getStoreCheckpointsBuilder();
        store.getEntriesBuilderList()
                .forEach(entry -> lease(state, store.getGroups(entry.getGroup()), entry.getShardUid())
                        .ifPresent(lease -> entry.setEpoch(lease.epoch())));
        return changed.build();
    }

    private static CoordinationEntry patient(CoordinationEntry command) {
        if (!command.hasJoinGroup()) {
            return command;
        }
        CoordinationEntry.Builder changed = command.toBuilder();
        changed.getJoinGroupBuilder()
                .getSettingsBuilder()
                .setDrainMillis(Duration.ofDays(1).toMillis());
        return changed.build();
    }

    /** The metadata as the coordinator sees it. */
    MetadataImage seen(MetadataImage image) {
        return this == CHILD_LEASED_EARLY ? withoutParents(image) : image;
    }

    private static MetadataImage withoutParents(MetadataImage image) {
        var streams = image.streams();
        for (StreamInfo stream : image.streams().values()) {
            var shards = stream.shards().edit();
            for (ShardInfo shard : stream.allShards()) {
                shards.put(
                        shard.id().number(),
                        new ShardInfo(
                                shard.uid(),
                                shard.id(),
                                shard.range(),
                                shard.group(),
                                shard.epochSeconds(),
                                List.of(),
                                shard.createdMillis(),
                                shard.closedMillis()));
            }
            streams = streams.plus(
                    stream.name(),
                    new StreamInfo(
                            stream.uid(),
                            stream.name(),
                            stream.status(),
                            stream.retention(),
                            stream.createdMillis(),
                            stream.maxRecordKib(),
                            shards.apply(),
                            stream.openShards(),
                            stream.nextShardNumber(),
                            stream.consumers(),
                            stream.tags(),
                            stream.capacity(),
                            stream.options()));
        }
        return new MetadataImage(
                image.version(),
                image.cluster(),
                streams,
                image.streamNames(),
                image.nodes(),
                image.groups(),
                image.processes(),
                image.accessKeys(),
                image.access(),
                image.account(),
                image.definitions(),
                image.balance(),
                image.erasures(),
                StreamIndex.of(streams.values()));
    }

    /** What the coordinator puts in the log. */
    CoordinationEntry proposed(CoordinationState state, CoordinationEntry command) {
        if (!command.hasMoveLeases()) {
            return command;
        }
        CoordinationEntry.Builder changed = command.toBuilder();
        MoveLeasesCommand.Builder moves = changed.getMoveLeasesBuilder();
        if (this == CHECKPOINT_OF_HAND_OVER_FORGOTTEN) {
            moves.getMovesBuilderList().forEach(LeaseMove.Builder::clearReturned);
        } else if (this == DEAD_KEEP_LEASES) {
            moves.clearMoves()
                    .addAllMoves(command.getMoveLeases().getMovesList().stream()
                            .filter(move -> lease(state, moves.getGroup(), move.getShardUid())
                                    .filter(Lease::isHeld)
                                    .isEmpty())
                            .toList());
        }
        return changed.build();
    }

    /** What a new leader finds. */
    CoordinationState found(CoordinationState state) {
        return this == DOUBLE_ASSIGNMENT_AFTER_FAILOVER ? CoordinationState.EMPTY : state;
    }

    /** The coordinator's clock. */
    long nanos(long real) {
        return this == TAKEOVER_TOO_EARLY ? 2 * real : real;
    }

    boolean forgetsLeavers() {
        return this == LEASE_LEAK_ON_LEAVE;
    }

    /** What a snapshot becomes on its way to the disk. */
    byte[] stored(byte[] snapshot) {
        if (this != SNAPSHOT_WITHOUT_GROUPS) {
            return snapshot;
        }
        MetadataSnapshot whole = MetadataSnapshot.decode(snapshot);
        LogPosition position = whole.position();
        return new MetadataSnapshot(whole.image(), CoordinationState.EMPTY, position).encode();
    }
}
