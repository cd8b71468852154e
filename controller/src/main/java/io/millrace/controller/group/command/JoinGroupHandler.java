package io.millrace.controller.group.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.command.LimitUsage;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationLimits;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.GroupQuotas;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.JoinGroupCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Limits are checked where a group begins or takes up a stream; a split never stops a group at a limit. */
public final class JoinGroupHandler {

    private JoinGroupHandler() {}

    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, Stamp stamp, JoinGroupCommand command) {
        String name = command.getGroup();
        List<GroupStreamStart> starts = starts(command, image);
        Map<String, LeasePosition> added = GroupStarts.positions(starts, stamp.nowMillis());
        Optional<ConsumerGroup> known = state.group(name);
        // A Kafka group that is older than a delivery of the same name must not keep the servers from running it.
        if (known.isEmpty()
                && state.kafkaGroups().group(name).isPresent()
                && !KafkaGroupHandler.belongsToServers(name, image)) {
            return CoordinationOutcome.refused(
                    ErrorCode.RESOURCE_IN_USE,
                    "The name " + name
                            + " belongs to a Kafka group. Choose another name, or give up its offsets and delete that group.");
        }
        boolean limited = !CoordinationLimits.isExempt(name, image, stamp.quotas());
        if (limited && known.isEmpty()) {
            LimitUsage groups = CoordinationLimits.consumerGroups(state, image, stamp.quotas());
            if (groups.used() >= groups.max()) {
                return GroupRefusals.groupLimit(name, groups.used(), groups.max());
            }
            Optional<String> exceeded = GroupQuotas.exceeded(command.getCreator(), state, image);
            if (exceeded.isPresent()) {
                return CoordinationOutcome.refused(ErrorCode.LIMIT_EXCEEDED, exceeded.get());
            }
        }
        ConsumerGroup group = known.orElseGet(
                () -> ConsumerGroup.empty(name, stamp.nowMillis()).createdBy(limited ? command.getCreator() : ""));
        added.keySet().removeAll(group.streams().keySet());
        if (limited && !added.isEmpty()) {
            LimitUsage leases = CoordinationLimits.leases(state, image, stamp.quotas());
            long wanted = leases.used() + CoordinationState.shardCount(added.keySet(), image);
            if (wanted > leases.max()) {
                return GroupRefusals.leaseLimit(name, wanted, leases.max());
            }
        }
        GroupSettings settings = CoordinationCodec.decode(command.getSettings());
        if (known.isPresent() && added.isEmpty() && group.settings().equals(settings)) {
            return CoordinationOutcome.UNCHANGED;
        }
        List<CoordinationRecord> records = new ArrayList<>();
        records.add(
                CoordinationCodec.encode(group.with(settings, group.streams().plusAll(added))));
        starts.stream()
                .filter(start -> added.containsKey(start.getStream()))
                .forEach(start -> records.addAll(GroupStarts.finished(name, start, stamp.nowMillis(), image)));
        List<Lease> leases = GroupStarts.leases(
                added.keySet(), GroupStarts.checkpoints(starts, image), state, image, stamp.nowMillis());
        records.addAll(GroupStarts.records(name, leases, state));
        return CoordinationOutcome.done(records);
    }

    /** The workers of a delivery or function know only the time of its start. */
    private static List<GroupStreamStart> starts(JoinGroupCommand command, MetadataImage image) {
        Optional<DefinitionState> owner =
                KafkaGroupHandler.ownerOf(command.getGroup(), image).filter(DefinitionState::hasStartOffsets);
        return command.getStreamsList().stream()
                .map(start -> owner.filter(it -> it.getStreamName().equals(start.getStream()))
                        .map(it -> start.toBuilder()
                                .setOffsets(it.getStartOffsets())
                                .build())
                        .orElse(start))
                .toList();
    }
}
