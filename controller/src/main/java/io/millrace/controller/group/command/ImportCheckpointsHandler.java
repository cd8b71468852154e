package io.millrace.controller.group.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.CopyFences;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.ImportCheckpointsCommand;
import io.millrace.proto.storage.v1.JoinGroupCommand;
import io.millrace.proto.storage.v1.LeasePositionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Gives a stopped group the checkpoints that it has in the source of a mirror stream. Like a reset, it may move them back. */
public final class ImportCheckpointsHandler {
    private ImportCheckpointsHandler() {}

    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, Stamp stamp, ImportCheckpointsCommand command) {
        String name = command.getGroup();
        StreamInfo stream = image.stream(command.getStream().getStream()).orElse(null);
        if (stream == null || !stream.isMirror()) {
            return CoordinationOutcome.refused(
                    ErrorCode.RESOURCE_IN_USE,
                    "Stream " + command.getStream().getStream()
                            + " is not a mirror stream, so it takes no checkpoints from a source.");
        }
        Optional<CoordinationOutcome.Refused> late = CopyFences.refusal(image, command.getCopiesList());
        if (late.isPresent()) {
            return late.get();
        }
        if (KafkaGroupHandler.belongsToServers(name, image)
                || state.group(name).filter(ConsumerGroup::isHeld).isPresent()) {
            return CoordinationOutcome.refused(
                    ErrorCode.RESOURCE_IN_USE, "Group " + name + " is in use in this cluster. Stop it here first.");
        }
        GroupSettings settings = state.group(name).map(ConsumerGroup::settings).orElse(GroupSettings.DEFAULT);
        // The limits are those of a join.
        CoordinationOutcome joined = JoinGroupHandler.decide(
                state,
                image,
                stamp,
                JoinGroupCommand.newBuilder()
                        .setGroup(name)
                        .addStreams(command.getStream())
                        .setSettings(CoordinationCodec.encode(settings))
                        .build());
        if (joined instanceof Refused) {
            return joined;
        }
        ConsumerGroup group = state.group(name).orElseGet(() -> ConsumerGroup.empty(name, stamp.nowMillis()));
        ConsumerGroup started = group.with(
                settings,
                group.streams().plusAll(GroupStarts.positions(List.of(command.getStream()), stamp.nowMillis())));
        List<CoordinationRecord> records = new ArrayList<>();
        if (!started.equals(group)) {
            records.add(CoordinationCodec.encode(started));
        }
        Set<Integer> unread = Set.copyOf(command.getBeforeStartList());
        long epoch = state.nextEpoch();
        for (ShardInfo shard : stream.allShards()) {
            LeasePositionState stored = command.getPositionsMap().get(shard.id().number());
            Optional<LeasePosition> present = group.lease(shard.uid()).map(Lease::position);
            if (stored == null) {
                present.ifPresent(any -> records.add(CoordinationCodec.gone(name, shard.uid())));
                continue;
            }
            LeasePosition position = CoordinationCodec.decode(stored);
            if (!present.equals(Optional.of(position))) {
                Lease lease = new Lease(
                        shard.uid(),
                        stream.uid(),
                        shard.id(),
                        Lease.NOBODY,
                        unread.contains(shard.id().number()) ? 0 : epoch++,
                        position,
                        stamp.nowMillis());
                Optional<Refused> refusal = CheckpointHandler.misplaced(image, lease, position);
                if (refusal.isPresent()) {
                    return refusal.get();
                }
                records.add(CoordinationCodec.encode(name, lease));
            }
        }
        if (epoch > state.nextEpoch()) {
            records.add(CoordinationRecord.newBuilder().setNextEpoch(epoch).build());
        }
        return CoordinationOutcome.done(records);
    }
}
