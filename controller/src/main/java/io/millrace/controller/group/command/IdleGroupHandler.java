package io.millrace.controller.group.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.DeleteIdleGroupsCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Records when groups are used, and deletes idle ones. */
public final class IdleGroupHandler {

    private IdleGroupHandler() {}

    /** Checks each group again, because it may have been used since the leader chose it. */
    public static CoordinationOutcome delete(
            CoordinationState state, MetadataImage image, long nowMillis, DeleteIdleGroupsCommand command) {
        List<CoordinationRecord> records = command.getGroupsList().stream()
                .flatMap(name -> IdleGroup.find(name, state, image).stream())
                .filter(group -> group.isIdleFor(Duration.ofMillis(command.getIdleMillis()), nowMillis))
                .map(group -> group.kafka()
                        ? CoordinationRecord.newBuilder()
                                .setKafkaGroup(
                                        KafkaGroups.recordOf(group.name()).setGroupGone(true))
                                .build()
                        : CoordinationRecord.newBuilder()
                                .setGroupGone(group.name())
                                .build())
                .toList();
        return new CoordinationOutcome.Accepted(records, new CoordinationOutcome.Answer.Forgotten(records.size()));
    }

    /** Adds the time to the outcome of a command that changes a group, unless the command only assigns leases. */
    public static CoordinationOutcome noteUse(
            String name, CoordinationOutcome outcome, CoordinationState state, MetadataImage image, long nowMillis) {
        if (!image.cluster().allows(FeatureLevels.IDLE_GROUPS)
                || !(outcome instanceof CoordinationOutcome.Accepted accepted)
                || accepted.records().stream().noneMatch(IdleGroupHandler::mayLeaveIdle)) {
            return outcome;
        }
        List<CoordinationRecord> records = new ArrayList<>(accepted.records());
        state.apply(accepted.records().stream()
                        .filter(CoordinationRecord::hasGroup)
                        .toList())
                .group(name)
                .ifPresent(group -> records.add(CoordinationCodec.encode(group.usedAt(nowMillis))));
        return new CoordinationOutcome.Accepted(records, accepted.answer());
    }

    /**
     * Returns the groups after a change of the metadata. Their idle time begins again if nobody knows when they stopped: older versions
     * record that only for Kafka groups, and a mirror copies only the positions that move.
     */
    public static CoordinationState restartIdleTimes(
            CoordinationState state, MetadataEntry command, MetadataImage before, MetadataImage after, long nowMillis) {
        if (!after.cluster().allows(FeatureLevels.IDLE_GROUPS)) {
            return state;
        }
        if (!before.cluster().allows(FeatureLevels.IDLE_GROUPS)) {
            return state.apply(used(state, group -> true, nowMillis));
        }
        if (!command.hasPromoteStream()) {
            return state;
        }
        StreamInfo promoted =
                after.stream(command.getPromoteStream().getStreamName()).orElseThrow();
        return state.apply(used(state, group -> group.streams().containsKey(promoted.name()), nowMillis))
                .apply(state.kafkaGroups().byName().values().stream()
                        .filter(group -> group.streamUids().anyMatch(uid -> uid == promoted.uid()))
                        .map(group -> CoordinationRecord.newBuilder()
                                .setKafkaGroup(KafkaGroups.recordOf(group.name())
                                        .setState(group.state().toBuilder().setChangedMillis(nowMillis)))
                                .build())
                        .toList());
    }

    private static List<CoordinationRecord> used(
            CoordinationState state, Predicate<ConsumerGroup> chosen, long nowMillis) {
        return state.groups().values().stream()
                .filter(chosen)
                .map(group -> CoordinationCodec.encode(group.usedAt(nowMillis)))
                .toList();
    }

    private static boolean mayLeaveIdle(CoordinationRecord change) {
        return change.hasGroup()
                || (change.hasLease() && change.getLease().getOwner().isEmpty());
    }
}
