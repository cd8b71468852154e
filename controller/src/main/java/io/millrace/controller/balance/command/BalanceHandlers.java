package io.millrace.controller.balance.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.BalanceInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.common.removal.Removal;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.command.Uids;
import io.millrace.controller.placement.MoveObstacles;
import io.millrace.controller.placement.ShardBalancer;
import io.millrace.proto.storage.v1.BalanceCommand;
import io.millrace.proto.storage.v1.BalanceRecord;
import io.millrace.proto.storage.v1.BalanceState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MovedPartition;
import io.millrace.proto.storage.v1.PartitionMove;
import io.millrace.proto.storage.v1.PartitionMove.Phase;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** Decides the commands that move partitions and delete groups (ADR 0101). A command for another phase changes nothing. */
public final class BalanceHandlers {
    /** Covers the elections that the source may hold before all servers know that the partition has left. */
    private static final int EPOCH_MARGIN = 100;

    private static final Outcome HELD = CommandRefusals.inUse("A backup is running; try again when it has ended.");

    private final MetadataImage image;
    private final BalanceInfo balance;
    private final long nowMillis;

    private BalanceHandlers(MetadataImage image, long nowMillis) {
        this.image = image;
        this.nowMillis = nowMillis;
        balance = image.balance();
    }

    public static Outcome handle(MetadataImage image, Stamp stamp, BalanceCommand command) {
        return new BalanceHandlers(image, stamp.nowMillis()).decide(command);
    }

    /** Returns the records that cancel the handovers of a stream which is being deleted. Their targets may lack its fence. */
    public static List<MetadataRecord> cancelHandovers(MetadataImage image, Stamp stamp, long streamUid) {
        BalanceHandlers handlers = new BalanceHandlers(image, stamp.nowMillis());
        return image.balance().moves().values().stream()
                .filter(move -> move.getStreamUid() == streamUid && move.getPhase() == Phase.HANDING_OVER)
                .flatMap(move -> Stream.of(
                        phase(move, Phase.CANCELING),
                        handlers.history(move, 0, "The stream was deleted during the handover.")))
                .toList();
    }

    private Outcome decide(BalanceCommand command) {
        return switch (command.getCommandCase()) {
            case BEGIN -> begin(command.getBegin());
            case SWITCH_GROUP ->
                in(
                        command.getSwitchGroup().getMoveId(),
                        Set.of(Phase.HANDING_OVER),
                        move -> switchGroup(move, command.getSwitchGroup()));
            case CANCEL ->
                in(
                        command.getCancel().getMoveId(),
                        Set.of(Phase.HANDING_OVER),
                        move -> cancel(move, command.getCancel().getReason()));
            case COPIED ->
                in(
                        command.getCopied(),
                        Set.of(Phase.COPYING),
                        move -> image.cluster().backups().stop(Removal.RELEASE, nowMillis)
                                ? HELD
                                : Outcome.done(phase(move, Phase.RELEASING), state(released())));
            case END ->
                in(
                        command.getEnd(),
                        Set.of(Phase.RELEASING, Phase.CANCELING),
                        move -> Outcome.done(
                                BalanceInfo.recordOf(BalanceRecord.newBuilder().setMoveGone(move.getId()))));
            case PAUSE -> Outcome.done(state(balance.state().toBuilder().setPaused(command.getPause())));
            case RETIRE -> retire(command.getRetire().getGroupsList());
            case DELETE_GROUP -> delete(new GroupId(command.getDeleteGroup()));
            case COMMAND_NOT_SET ->
                throw new IllegalArgumentException(
                        "A command about moves was written by a newer version; upgrade this server.");
        };
    }

    private Outcome in(long moveId, Set<Phase> phases, Function<PartitionMove, Outcome> step) {
        PartitionMove move = balance.moves().get(moveId);
        return move != null && phases.contains(move.getPhase()) ? step.apply(move) : Outcome.UNCHANGED;
    }

    private Outcome begin(BalanceCommand.Begin command) {
        if (command.getPlanned() && balance.state().getPaused()) {
            return Outcome.UNCHANGED;
        }
        Uids uids = new Uids(image);
        List<MetadataRecord> records = new ArrayList<>();
        Set<Map.Entry<Long, Integer>> seen = new HashSet<>();
        for (PartitionMove wanted : command.getMovesList()) {
            Optional<Outcome> objection = objection(wanted, records.size());
            if (objection.isPresent() && !command.getPlanned()) {
                return objection.get();
            }
            if (objection.isEmpty() && seen.add(Map.entry(wanted.getStreamUid(), wanted.getPartition()))) {
                records.add(phase(begun(wanted, uids.next()), Phase.HANDING_OVER));
            }
        }
        if (!records.isEmpty()) {
            records.add(uids.record());
        }
        return Outcome.done(records);
    }

    /** Returns the outcome of a move that does not begin. */
    private Optional<Outcome> objection(PartitionMove wanted, int begun) {
        StreamInfo stream = image.stream(wanted.getStreamUid()).orElse(null);
        if (stream == null) {
            return Optional.of(new Outcome.Refused(ErrorCode.RESOURCE_NOT_FOUND, "The stream was deleted."));
        }
        Optional<String> obstacle = MoveObstacles.of(image, stream);
        if (obstacle.isPresent()) {
            return Optional.of(CommandRefusals.inUse(obstacle.get()));
        }
        PartitionInfo partition = Partitions.get(stream, wanted.getPartition()).orElse(null);
        if (partition == null) {
            return Optional.of(CommandRefusals.invalid("Stream " + stream.name() + " has the partitions 0 to "
                    + (Partitions.count(stream) - 1) + ", not " + wanted.getPartition() + "."));
        }
        int to = wanted.getToGroup();
        if (!exists(to) || balance.isRetiring(new GroupId(to))) {
            return Optional.of(CommandRefusals.invalid("Group " + to
                    + " does not exist or is being emptied; 'millrace cluster balance' lists the groups."));
        }
        Optional<PartitionMove> running = balance.moveOf(stream.uid(), partition.number());
        if (running.isPresent()) {
            return Optional.of(
                    running.get().getToGroup() == to && running.get().getPhase() != Phase.CANCELING
                            ? Outcome.UNCHANGED
                            : CommandRefusals.inUse(
                                    "Partition " + partition.number() + " of stream " + stream.name()
                                            + " is already moving; try again when 'millrace cluster balance' no longer lists it."));
        }
        if (partition.group().value() == to) {
            return Optional.of(Outcome.UNCHANGED);
        }
        return balance.moves().size() + begun >= ShardBalancer.MAX_MOVES
                ? Optional.of(CommandRefusals.limit(
                        ShardBalancer.MAX_MOVES + " partitions are already moving; try again later."))
                : MoveObstacles.of(stream, partition).map(CommandRefusals::inUse);
    }

    private PartitionMove begun(PartitionMove wanted, long id) {
        StreamInfo stream = image.stream(wanted.getStreamUid()).orElseThrow();
        PartitionInfo partition = Partitions.get(stream, wanted.getPartition()).orElseThrow();
        return wanted.toBuilder()
                .setId(id)
                .setFromGroup(partition.group().value())
                .addAllShardUids(shards(stream, partition).map(ShardInfo::uid).toList())
                .setStartedMillis(nowMillis)
                .setNextShardNumber(stream.nextShardNumber())
                .setFenceEpoch(stream.mirror().getFenceEpoch())
                .build();
    }

    /** Whatever else has changed the stream since the move began has addressed the source, so it wins. */
    private Outcome switchGroup(PartitionMove move, BalanceCommand.Switch command) {
        StreamInfo stream = image.stream(move.getStreamUid()).orElseThrow();
        if (stream.status() != StreamStatus.ACTIVE
                || stream.nextShardNumber() != move.getNextShardNumber()
                || stream.mirror().getFenceEpoch() != move.getFenceEpoch()) {
            return cancel(move, "The stream was changed during the handover.");
        }
        GroupId target = new GroupId(move.getToGroup());
        PartitionInfo partition = Partitions.get(stream, move.getPartition()).orElseThrow();
        List<MetadataRecord> records = new ArrayList<>();
        shards(stream, partition)
                .forEach(shard -> records.add(MetadataRecords.shard(stream.uid(), shard.movedTo(target))));
        if (!stream.storedPartitions().isEmpty()) {
            records.add(TopicRecords.partition(
                    stream.uid(),
                    new PartitionInfo(partition.number(), target, partition.links(), partition.endOffset())));
        }
        records.add(history(move, EPOCH_MARGIN + Math.max(0, command.getSourceTerm() - command.getTargetTerm()), ""));
        records.add(state(balance.state().toBuilder().setLastSwitchMillis(nowMillis)));
        records.add(phase(move, Phase.COPYING));
        return Outcome.done(records);
    }

    private Outcome cancel(PartitionMove move, String reason) {
        return Outcome.done(phase(move, Phase.CANCELING), history(move, 0, reason));
    }

    private Outcome retire(List<Integer> groups) {
        return groups.size() < image.groups().size() && groups.stream().allMatch(this::exists)
                ? Outcome.done(
                        state(balance.state().toBuilder().clearRetiringGroups().addAllRetiringGroups(groups)))
                : CommandRefusals.inUse("The plan to empty the groups " + groups + " is out of date.");
    }

    private Outcome delete(GroupId group) {
        if (image.cluster().backups().stop(Removal.RELEASE, nowMillis)) {
            return HELD;
        }
        if (!balance.isRetiring(group) || !MoveObstacles.isUnused(image, group)) {
            return CommandRefusals.inUse("The plan to delete " + group + " is out of date.");
        }
        BalanceState before = balance.state();
        return Outcome.done(
                MetadataRecord.newBuilder().setGroupGone(group.value()).build(),
                state(released()
                        .setHighestDeletedGroup(Math.max(before.getHighestDeletedGroup(), group.value()))
                        .clearRetiringGroups()
                        .addAllRetiringGroups(before.getRetiringGroupsList().stream()
                                .filter(number -> number != group.value())
                                .toList())));
    }

    private boolean exists(int group) {
        return group > 0 && image.group(new GroupId(group)).isPresent();
    }

    private BalanceState.Builder released() {
        return balance.state().toBuilder().setReleases(balance.state().getReleases() + 1);
    }

    private MetadataRecord history(PartitionMove move, long moreEpochs, String cancellation) {
        long epochs = balance.history(move.getStreamUid(), move.getPartition()).getEpochOffset();
        return BalanceInfo.recordOf(BalanceRecord.newBuilder()
                .setMoved(MovedPartition.newBuilder()
                        .setStreamUid(move.getStreamUid())
                        .setPartition(move.getPartition())
                        .setEpochOffset(epochs + moreEpochs)
                        .setAttemptMillis(nowMillis)
                        .setCancellation(cancellation)));
    }

    private static Stream<ShardInfo> shards(StreamInfo stream, PartitionInfo partition) {
        return partition.links().stream().map(link -> stream.shard(link.shard()).orElseThrow());
    }

    private static MetadataRecord phase(PartitionMove move, Phase phase) {
        return BalanceInfo.recordOf(
                BalanceRecord.newBuilder().setMove(move.toBuilder().setPhase(phase)));
    }

    private static MetadataRecord state(BalanceState.Builder state) {
        return BalanceInfo.recordOf(BalanceRecord.newBuilder().setState(state));
    }
}
