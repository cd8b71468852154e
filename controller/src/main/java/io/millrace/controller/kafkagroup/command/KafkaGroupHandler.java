package io.millrace.controller.kafkagroup.command;

import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.cluster.command.LimitUsage;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationLimits;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.CopyFences;
import io.millrace.controller.coordination.GroupQuotas;
import io.millrace.controller.kafkagroup.state.CommandResult;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.kafkagroup.state.TopicStart;
import io.millrace.controller.sharegroup.command.ShareStarts;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.KafkaConfigChange;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaGroupCommands;
import io.millrace.proto.storage.v1.KafkaGroupRecord;
import io.millrace.proto.storage.v1.KafkaGroupState;
import io.millrace.proto.storage.v1.KafkaMembershipChange;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetDeletion;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.KafkaPartitionSet;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Decides the commands of one log entry. Each command sees the changes of those before it. */
public final class KafkaGroupHandler {

    private final MetadataImage image;
    private final Stamp stamp;
    private final List<CoordinationRecord> records = new ArrayList<>();
    private CoordinationState state;

    /** Of the command that is being decided. */
    private String creator = "";

    private KafkaGroupHandler(CoordinationState state, MetadataImage image, Stamp stamp) {
        this.state = state;
        this.image = image;
        this.stamp = stamp;
    }

    /** Decides the commands; the answer has one result for each. */
    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, Stamp stamp, KafkaGroupCommands commands) {
        KafkaGroupHandler handler = new KafkaGroupHandler(state, image, stamp);
        List<CommandResult> results = new ArrayList<>();
        for (KafkaGroupCommand command : commands.getCommandsList()) {
            try {
                results.add(new CommandResult(GroupError.NONE, "", handler.decide(command)));
            } catch (GroupException rejection) {
                results.add(new CommandResult(rejection.error(), String.valueOf(rejection.getMessage()), List.of()));
            }
        }
        return new CoordinationOutcome.Accepted(handler.records, new CoordinationOutcome.Answer.KafkaResults(results));
    }

    /** A command that is rejected has changed nothing. */
    private List<GroupError> decide(KafkaGroupCommand command) {
        String name = command.getGroup();
        creator = command.getCreator();
        CopyFences.refusal(image, command.getCopiesList()).ifPresent(refusal -> {
            throw GroupError.POLICY_VIOLATION.because(refusal.message());
        });
        switch (command.getCommandCase()) {
            case COMMIT -> {
                return command.getCommit().getShare()
                        ? setStarts(name, command.getCommit())
                        : commit(name, command.getCommit());
            }
            case DELETE_OFFSETS -> {
                KafkaOffsetDeletion deletion = command.getDeleteOffsets();
                KafkaGroup group = existing(name).requireKind(deletion.getShare());
                return group.isShare() ? deleteStarts(group, deletion) : deleteOffsets(group, deletion);
            }
            case MEMBERSHIP -> changeMembership(name, command.getMembership());
            case CONFIGURE ->
                write(KafkaGroups.recordOf(name, configured(state.kafkaGroups(), name, command.getConfigure())));
            case DELETE_GROUP -> delete(existing(name));
            case EXPIRE -> expired(existing(name), image, stamp.nowMillis()).forEach(this::write);
            case COMMAND_NOT_SET ->
                throw new IllegalArgumentException(
                        "a Kafka group command was written by a newer version; upgrade this server");
        }
        return List.of();
    }

    private KafkaGroup existing(String name) {
        return state.kafkaGroups().group(name).orElseThrow(() -> GroupException.notFound(name));
    }

    /**
     * Checks that a Kafka group of this name exists or may be created.
     *
     * @throws GroupException if the name is taken, or there are too many groups
     */
    public static void checkAvailable(
            String name, String creator, CoordinationState state, MetadataImage image, Quotas quotas) {
        if (state.kafkaGroups().group(name).isPresent()) {
            return;
        }
        if (isTaken(name, state, image)) {
            throw GroupError.INVALID_GROUP_ID.because("The name '" + name
                    + "' belongs to a consumer group that is not a Kafka group. Choose another group.id.");
        }
        LimitUsage groups = CoordinationLimits.kafkaGroups(state, image, quotas);
        if (groups.used() >= groups.max()) {
            throw GroupError.POLICY_VIOLATION.because("The group '" + name + "' cannot be created, because there are "
                    + groups.used() + " groups. Delete unused ones, or raise limits." + groups.limit() + ".");
        }
        GroupQuotas.exceeded(creator, state, image).ifPresent(reason -> {
            throw GroupError.POLICY_VIOLATION.because(reason);
        });
    }

    /** Returns whether a group that is not a Kafka group has this name. */
    static boolean isTaken(String name, CoordinationState state, MetadataImage image) {
        return state.group(name).isPresent() || state.tables().table(name).isPresent() || belongsToServers(name, image);
    }

    static KafkaGroupRecord.Builder creation(String name, Stamp stamp) {
        return KafkaGroups.recordOf(name)
                .setState(KafkaGroupState.newBuilder()
                        .setCreatedMillis(stamp.nowMillis())
                        .setChangedMillis(stamp.nowMillis()));
    }

    /** Returns whether the servers use a group of this name, for example for a delivery. */
    public static boolean belongsToServers(String name, MetadataImage image) {
        return ownerOf(name, image).isPresent();
    }

    /** Returns the delivery or function whose group has this name. */
    public static Optional<DefinitionState> ownerOf(String name, MetadataImage image) {
        int dot = name.indexOf('.');
        return dot > 0 ? image.definitions().find(name.substring(0, dot), name.substring(dot + 1)) : Optional.empty();
    }

    private KafkaGroup existingOrNew(String name, boolean share) {
        checkAvailable(name, creator, state, image, stamp.quotas());
        if (state.kafkaGroups().group(name).isEmpty()) {
            KafkaGroupRecord.Builder created = creation(name, stamp);
            created.getStateBuilder().setCreator(creator);
            if (share) {
                created.getStateBuilder().setHeader(KafkaGroup.SHARE_HEADER);
            }
            write(created);
        }
        return existing(name).requireKind(share);
    }

    private void changeMembership(String name, KafkaMembershipChange change) {
        boolean share = change.getHeader().getShare();
        List<CoordinationRecord> starts = share
                ? ShareStarts.set(
                        state,
                        image,
                        stamp,
                        name,
                        change.getMembersList().stream()
                                .flatMap(member -> member.getAssignedList().stream())
                                .map(KafkaPartitionSet::getStreamUid),
                        Map.of())
                : List.of();
        KafkaGroup group = existingOrNew(name, share);
        starts.forEach(this::write);
        write(KafkaGroups.recordOf(name)
                .setState(
                        group.state().toBuilder().setHeader(change.getHeader()).setChangedMillis(stamp.nowMillis())));
        Collection<String> removed = change.getComplete() ? group.members().keySet() : change.getRemovedList();
        removed.forEach(id -> write(KafkaGroups.recordOf(name).setMemberGone(id)));
        change.getMembersList()
                .forEach(member -> write(KafkaGroups.recordOf(name).setMember(member)));
        if (image.cluster().allows(FeatureLevels.UNCOMMITTED_TOPICS)) {
            KafkaGroup after = existing(name);
            if (!after.members().isEmpty()) {
                setUncommitted(after, List.of());
            } else if (!group.members().isEmpty()) {
                setUncommitted(after, uncommittedStreams(group));
            }
        }
    }

    /** A consumer that crashes on its first record leaves no offset, so its lag would vanish with its subscription. */
    private List<Long> uncommittedStreams(KafkaGroup group) {
        Set<Long> committed = group.offsets().keySet().stream()
                .map(StreamPartition::streamUid)
                .collect(Collectors.toSet());
        return group.subscribedTopics().stream()
                .flatMap(topic -> StreamPartition.topic(image, topic).stream())
                .map(StreamInfo::uid)
                .filter(uid -> !committed.contains(uid))
                .limit(KafkaGroupLimits.MAX_UNCOMMITTED_TOPICS)
                .toList();
    }

    private void setUncommitted(KafkaGroup group, List<Long> streamUids) {
        if (!streamUids.equals(group.state().getUncommittedStreamUidsList())) {
            write(KafkaGroups.recordOf(group.name())
                    .setState(group.state().toBuilder()
                            .clearUncommittedStreamUids()
                            .addAllUncommittedStreamUids(streamUids)));
        }
    }

    private List<GroupError> commit(String name, KafkaOffsetCommit commit) {
        if (commit.getGeneration() >= 0 && state.kafkaGroups().group(name).isEmpty()) {
            throw GroupError.ILLEGAL_GENERATION.because("The group '" + name + "' does not exist. Join it again.");
        }
        existingOrNew(name, false).checkCommitter(commit.getMemberId(), commit.getInstanceId(), commit.getGeneration());
        fenceResets(existing(name), commit);
        fenceLaterOffsets(existing(name), commit);
        List<GroupError> results = new ArrayList<>();
        Set<StreamPartition> stored = new HashSet<>();
        for (KafkaOffsetState offset : committed(existing(name), commit.getOffsetsList(), image, stamp)) {
            GroupError result = store(
                    name,
                    offset.toBuilder()
                            .setConnectionMillis(commit.getConnectionMillis())
                            .build());
            results.add(result);
            if (result == GroupError.NONE) {
                stored.add(StreamPartition.of(offset));
            }
        }
        if (image.cluster().allows(FeatureLevels.SUPERSEDED_OFFSETS)) {
            TransactionOffsets.supersede(state.transactions(), name, stored).forEach(this::write);
        }
        return results;
    }

    /**
     * A broker that was frozen can pass on a commit after its consumer has stopped and the group was reset, which would skip the records
     * that the reset repeats. A reset from ahead of the time counts for nothing, because no connection could follow it.
     */
    private void fenceResets(KafkaGroup group, KafkaOffsetCommit commit) {
        long reset = group.state().getResetMillis();
        if (commit.getReset()) {
            write(KafkaGroups.recordOf(group.name())
                    .setState(group.state().toBuilder().setResetMillis(stamp.nowMillis())));
        } else if (isFromOutsideBefore(commit, reset)) {
            throw GroupError.STALE_CONNECTION.because(
                    "The group '" + group.name() + "' was reset after this connection was opened. Connect again.");
        }
    }

    /** Such a commit must not replace a later one either. An offset that came through no connection counts from its commit. */
    private void fenceLaterOffsets(KafkaGroup group, KafkaOffsetCommit commit) {
        for (KafkaOffsetState offset : commit.getOffsetsList()) {
            KafkaOffsetState stored = group.offsets().get(StreamPartition.of(offset));
            if (stored != null
                    && isFromOutsideBefore(
                            commit,
                            stored.getConnectionMillis() > 0
                                    ? stored.getConnectionMillis()
                                    : stored.getCommittedMillis())) {
                throw GroupError.OLDER_THAN_OFFSET.because(
                        "The group '" + group.name() + "' has got an offset in partition " + offset.getPartition()
                                + " since this connection was opened. Connect again.");
            }
        }
    }

    private boolean isFromOutsideBefore(KafkaOffsetCommit commit, long millis) {
        return commit.getGeneration() < 0
                && commit.getConnectionMillis() > 0
                && commit.getConnectionMillis() < millis
                && millis <= stamp.nowMillis();
    }

    /** Returns offsets as a group stores them: with the time, and with the start that its first commit in their topic has set. */
    static List<KafkaOffsetState> committed(
            KafkaGroup group, List<KafkaOffsetState> offsets, MetadataImage image, Stamp stamp) {
        Map<Long, TopicStart> starts = new HashMap<>();
        List<KafkaOffsetState> committed = new ArrayList<>();
        for (KafkaOffsetState offset : offsets) {
            KafkaOffsetState.Builder stored = offset.toBuilder().setCommittedMillis(stamp.nowMillis());
            if (image.cluster().allows(FeatureLevels.TOPIC_STARTS)) {
                long millis = offset.getStartMillis() > 0 ? offset.getStartMillis() : stamp.nowMillis();
                starts.computeIfAbsent(
                                offset.getStreamUid(),
                                uid -> TopicStart.of(group, uid)
                                        .orElseGet(() -> new TopicStart(millis, offset.getStartPosition())))
                        .addTo(stored);
            }
            committed.add(stored.build());
        }
        return committed;
    }

    private GroupError store(String name, KafkaOffsetState offset) {
        long growth = KafkaGroups.bytes(offset)
                - KafkaGroups.bytes(existing(name).offsets().get(StreamPartition.of(offset)));
        GroupError result = checkOffset(
                offset,
                image,
                growth,
                KafkaGroupLimits.MAX_CLUSTER_BYTES - state.kafkaGroups().offsetBytes());
        if (result == GroupError.NONE) {
            write(KafkaGroups.recordOf(name).setOffset(offset));
        }
        return result;
    }

    /** Returns why an offset that needs {@code growth} more bytes cannot be stored when {@code room} are left, or NONE. */
    static GroupError checkOffset(KafkaOffsetState offset, MetadataImage image, long growth, long room) {
        if (!StreamPartition.of(offset).exists(image)) {
            return GroupError.UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (offset.getMetadata().length() > KafkaGroupLimits.MAX_OFFSET_METADATA_LENGTH) {
            return GroupError.OFFSET_METADATA_TOO_LARGE;
        }
        return growth > 0 && growth > room ? GroupError.INVALID_COMMIT_OFFSET_SIZE : GroupError.NONE;
    }

    private List<GroupError> deleteOffsets(KafkaGroup group, KafkaOffsetDeletion deletion) {
        if (!group.header().getProtocolType().equals(KafkaGroup.CONSUMER)) {
            requireEmpty(group);
        }
        Set<String> subscribed = group.subscribedTopics();
        List<GroupError> results = new ArrayList<>();
        for (KafkaOffsetState offset : deletion.getOffsetsList()) {
            StreamPartition partition = StreamPartition.of(offset);
            if (!partition.exists(image)) {
                results.add(GroupError.UNKNOWN_TOPIC_OR_PARTITION);
            } else if (subscribed.contains(partition.topic(image).orElseThrow().name())) {
                results.add(GroupError.GROUP_SUBSCRIBED_TO_TOPIC);
            } else {
                write(KafkaGroups.recordOf(group.name()).setOffsetGone(offset));
                KafkaGroup current = existing(group.name());
                setUncommitted(
                        current,
                        current.state().getUncommittedStreamUidsList().stream()
                                .filter(uid -> uid != partition.streamUid())
                                .toList());
                results.add(GroupError.NONE);
            }
        }
        return results;
    }

    private List<GroupError> setStarts(String name, KafkaOffsetCommit commit) {
        Map<StreamPartition, Long> chosen = new HashMap<>();
        List<GroupError> results = new ArrayList<>();
        for (KafkaOffsetState offset : commit.getOffsetsList()) {
            boolean exists = StreamPartition.of(offset).exists(image);
            results.add(exists ? GroupError.NONE : GroupError.UNKNOWN_TOPIC_OR_PARTITION);
            if (exists) {
                chosen.put(StreamPartition.of(offset), offset.getOffset());
            }
        }
        List<CoordinationRecord> starts = ShareStarts.set(
                state, image, stamp, name, chosen.keySet().stream().map(StreamPartition::streamUid), chosen);
        requireEmpty(existingOrNew(name, true));
        starts.forEach(this::write);
        return results;
    }

    private List<GroupError> deleteStarts(KafkaGroup group, KafkaOffsetDeletion deletion) {
        requireEmpty(group);
        deletion.getOffsetsList().stream()
                .map(KafkaOffsetState::getStreamUid)
                .distinct()
                .flatMap(uid -> group.offsetsIn(uid).stream())
                .forEach(start -> write(KafkaGroups.recordOf(group.name()).setOffsetGone(start)));
        return deletion.getOffsetsList().stream()
                .map(topic -> group.offsetsIn(topic.getStreamUid()).isEmpty()
                        ? GroupError.UNKNOWN_TOPIC_OR_PARTITION
                        : GroupError.NONE)
                .toList();
    }

    /** Returns the configs of a group after a change, or throws a {@link GroupException}. */
    public static GroupConfigs configured(KafkaGroups groups, String name, KafkaConfigChange change) {
        if (change.getSetCount() > 0
                && !groups.configs().containsKey(name)
                && groups.configs().size() >= KafkaGroupLimits.MAX_CONFIGURED_GROUPS) {
            throw GroupError.POLICY_VIOLATION.because("At most " + KafkaGroupLimits.MAX_CONFIGURED_GROUPS
                    + " groups can have configs. Delete the configs of unused groups.");
        }
        try {
            return groups.configsOf(name).changed(change.getSetMap(), change.getAuthorsMap(), change.getResetList());
        } catch (MillraceException invalid) {
            throw GroupError.INVALID_CONFIG.because(String.valueOf(invalid.getMessage()));
        }
    }

    private void delete(KafkaGroup group) {
        requireEmpty(group);
        write(KafkaGroups.recordOf(group.name()).setGroupGone(true));
    }

    /** Rejects a change of a group that has members. */
    public static void requireEmpty(KafkaGroup group) {
        int count = group.members().size();
        if (count > 0) {
            throw GroupError.NON_EMPTY_GROUP.because("The Kafka group '" + group.name() + "' has "
                    + (count == 1 ? "a member. Stop it first." : count + " members. Stop them first."));
        }
    }

    /** Returns the records that remove what has expired in a group. */
    public static List<KafkaGroupRecord.Builder> expired(KafkaGroup group, MetadataImage image, long nowMillis) {
        List<KafkaGroupRecord.Builder> changes = new ArrayList<>();
        for (KafkaOffsetState offset : group.offsets().values()) {
            Optional<StreamInfo> stream = StreamPartition.of(offset).keptTopic(image);
            long idleMillis = nowMillis
                    - Math.max(offset.getCommittedMillis(), group.state().getChangedMillis());
            if (stream.isEmpty()
                    || (group.members().isEmpty()
                            && !group.isShare()
                            && idleMillis >= retentionMillis(offset, stream.get(), image))) {
                changes.add(KafkaGroups.recordOf(group.name()).setOffsetGone(offset));
            }
        }
        boolean unused = group.members().isEmpty()
                && changes.size() == group.offsets().size()
                && nowMillis - group.state().getChangedMillis() >= KafkaGroupLimits.UNUSED_GROUP_RETENTION.toMillis();
        return unused ? List.of(KafkaGroups.recordOf(group.name()).setGroupGone(true)) : changes;
    }

    /** Even a group that has read everything needs its offsets, or it would skip the records that arrive before it returns. */
    private static long retentionMillis(KafkaOffsetState offset, StreamInfo stream, MetadataImage image) {
        if (offset.getRetentionMillis() > 0) {
            return offset.getRetentionMillis();
        }
        if (image.cluster().allows(FeatureLevels.LASTING_OFFSETS)) {
            return Long.MAX_VALUE;
        }
        return stream.retention().compareTo(KafkaGroupLimits.MAX_OFFSET_RETENTION) > 0
                ? KafkaGroupLimits.MAX_OFFSET_RETENTION.toMillis()
                : Math.max(stream.retention().toMillis(), KafkaGroupLimits.MIN_OFFSET_RETENTION.toMillis());
    }

    private void write(KafkaGroupRecord.Builder change) {
        write(CoordinationRecord.newBuilder().setKafkaGroup(change).build());
    }

    private void write(CoordinationRecord written) {
        records.add(written);
        state = state.apply(List.of(written));
    }
}
