package io.millrace.controller.kafkagroup;

import io.millrace.access.service.ConfigEffects;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicIds;
import io.millrace.controller.kafkagroup.live.ClassicGroup;
import io.millrace.controller.kafkagroup.live.ServerAssignedGroup;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.kafkagroup.state.TopicStart;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.ConsumerHeartbeatRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.JoinKafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaAssignment;
import io.millrace.proto.api.v1.KafkaMemberId;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.api.v1.KafkaTopicPartitions;
import io.millrace.proto.api.v1.LeaveKafkaGroupRequest;
import io.millrace.proto.api.v1.SyncKafkaGroupRequest;
import io.millrace.proto.storage.v1.KafkaConfigChange;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaOffsetCommit;
import io.millrace.proto.storage.v1.KafkaOffsetDeletion;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.KafkaProtocolState;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Checks the requests of KafkaGroupService and translates them for the coordinator. Pure. */
public final class KafkaGroupRequests {

    private static final int MAX_CLIENT_ID_LENGTH = 200;
    private static final int MAX_ENTRIES = 100_000;
    private static final int MAX_LEAVING = 10_000;
    private static final int MAX_PROTOCOLS = 100;

    private KafkaGroupRequests() {}

    public static String groupName(String name) {
        if (name.isEmpty() || !isName(name)) {
            throw GroupError.INVALID_GROUP_ID.because("A group.id must have 1 to " + KafkaGroupLimits.MAX_NAME_LENGTH
                    + " characters, and no control characters.");
        }
        return name;
    }

    private static boolean isName(String text) {
        return text.length() <= KafkaGroupLimits.MAX_NAME_LENGTH && text.chars().noneMatch(Character::isISOControl);
    }

    private static String name(String field, String value) {
        if (!isName(value)) {
            throw GroupError.INVALID_REQUEST.because("The " + field + " must have at most "
                    + KafkaGroupLimits.MAX_NAME_LENGTH + " characters, and no control characters.");
        }
        return value;
    }

    /** Shortens a text that is only shown to people, and replaces what a terminal or a log would interpret. */
    public static String printable(String text) {
        StringBuilder result = new StringBuilder();
        text.codePoints()
                .takeWhile(codePoint -> result.length() < MAX_CLIENT_ID_LENGTH)
                .forEachOrdered(
                        codePoint -> result.appendCodePoint(Character.isISOControl(codePoint) ? '?' : codePoint));
        return result.toString();
    }

    static KafkaMemberState.Builder member(KafkaMemberId id) {
        return KafkaMemberState.newBuilder()
                .setId(name("member ID", id.getMemberId()))
                .setInstanceId(name("group.instance.id", id.getInstanceId()));
    }

    static List<KafkaMemberState> leaving(LeaveKafkaGroupRequest request) {
        checkCount(request.getMembersCount(), MAX_LEAVING, "members");
        return request.getMembersList().stream().map(id -> member(id).build()).toList();
    }

    static ClassicGroup.Join join(JoinKafkaGroupRequest request) {
        checkCount(request.getProtocolsCount(), MAX_PROTOCOLS, "protocols");
        KafkaMemberState.Builder member = member(request.getMember())
                .setClientId(printable(request.getClientId()))
                .setClientHost(printable(request.getClientHost()))
                .setSessionTimeoutMillis(request.getSessionTimeoutMillis())
                .setRebalanceTimeoutMillis(
                        request.getRebalanceTimeoutMillis() > 0
                                ? request.getRebalanceTimeoutMillis()
                                : request.getSessionTimeoutMillis());
        request.getProtocolsList()
                .forEach(protocol -> member.addProtocols(KafkaProtocolState.newBuilder()
                        .setName(name("protocol name", protocol.getName()))
                        .setMetadata(protocol.getMetadata())));
        return new ClassicGroup.Join(
                member.build(),
                name("protocol type", request.getProtocolType()),
                request.getConfirmId(),
                request.getCanSkipAssignment());
    }

    static ClassicGroup.Sync sync(SyncKafkaGroupRequest request) {
        return new ClassicGroup.Sync(
                request.getMember().getMemberId(),
                request.getMember().getInstanceId(),
                request.getGeneration(),
                request.getProtocolType(),
                request.getProtocolName(),
                request.getAssignmentsMap());
    }

    /** @param newId the ID for a joining member that has not chosen one */
    static ServerAssignedGroup.Heartbeat heartbeat(ConsumerHeartbeatRequest request, Supplier<String> newId) {
        KafkaMemberState.Builder identity = member(request.getMember())
                .setClientId(printable(request.getClientId()))
                .setClientHost(printable(request.getClientHost()));
        if (identity.getId().isEmpty()) {
            if (request.getEpoch() != 0) {
                throw GroupError.INVALID_REQUEST.because("The member ID must not be empty.");
            }
            identity.setId(newId.get());
        }
        return new ServerAssignedGroup.Heartbeat(
                identity.build(),
                request.getEpoch(),
                request.hasRack() ? Optional.of(printable(request.getRack())) : Optional.empty(),
                request.hasRebalanceTimeoutMillis()
                        ? OptionalInt.of(request.getRebalanceTimeoutMillis())
                        : OptionalInt.empty(),
                request.hasTopics() ? Optional.of(topicNames(request.getTopics().getNamesList())) : Optional.empty(),
                request.hasRegex() ? Optional.of(request.getRegex()) : Optional.empty(),
                topicNames(request.getMatchedTopicsList()),
                request.hasAssignor() ? Optional.of(name("assignor", request.getAssignor())) : Optional.empty(),
                request.hasOwned() ? Optional.of(partitions(request.getOwned())) : Optional.empty());
    }

    static List<String> topicNames(List<String> names) {
        checkCount(names.size(), MAX_ENTRIES, "topics");
        names.forEach(topic -> name("topic name", topic));
        return names;
    }

    private static Set<StreamPartition> partitions(KafkaAssignment assignment) {
        Set<StreamPartition> partitions = new HashSet<>();
        for (KafkaTopicPartitions topic : assignment.getTopicsList()) {
            checkCount(partitions.size() + topic.getPartitionsCount(), MAX_ENTRIES, "partitions");
            long uid = TopicIds.fromBytes(topic.getTopicId()).getLeastSignificantBits();
            topic.getPartitionsList().forEach(number -> partitions.add(new StreamPartition(uid, number)));
        }
        return partitions;
    }

    public static KafkaGroupCommand commit(CommitOffsetsRequest request, MetadataImage image) {
        KafkaMemberState.Builder member = member(request.getMember());
        boolean fenced = image.cluster().allows(FeatureLevels.FENCED_RESETS);
        KafkaGroupCommand command = KafkaGroupCommand.newBuilder()
                .setGroup(groupName(request.getGroupName()))
                .addAllCopies(request.getCopiesList())
                .setCommit(KafkaOffsetCommit.newBuilder()
                        .setMemberId(member.getId())
                        .setInstanceId(member.getInstanceId())
                        .setGeneration(request.getGeneration())
                        .setShare(request.getShare())
                        .setConnectionMillis(fenced ? TimeUnit.MICROSECONDS.toMillis(request.getConnectionMicros()) : 0)
                        .addAllOffsets(offsets(request.getOffsetsList(), request.getRetentionMillis(), image)))
                .build();
        if (command.getSerializedSize() > KafkaGroupLimits.MAX_GROUP_BYTES) {
            throw GroupError.INVALID_COMMIT_OFFSET_SIZE.because(
                    "The commit has " + command.getSerializedSize() + " bytes, and the limit is "
                            + KafkaGroupLimits.MAX_GROUP_BYTES + ". Commit fewer offsets at once.");
        }
        return command;
    }

    static KafkaGroupCommand deletion(DeleteOffsetsRequest request, MetadataImage image) {
        KafkaOffsetDeletion.Builder deletion = KafkaOffsetDeletion.newBuilder().setShare(request.getShare());
        offsets(request.getOffsetsList(), 0, image)
                .forEach(offset -> deletion.addOffsetsBuilder()
                        .setStreamUid(offset.getStreamUid())
                        .setPartition(offset.getPartition()));
        return KafkaGroupCommand.newBuilder()
                .setGroup(groupName(request.getGroupName()))
                .addAllCopies(request.getCopiesList())
                .setDeleteOffsets(deletion)
                .build();
    }

    static KafkaGroupCommand configuration(ConfigureKafkaGroupRequest request, GroupConfigs current, Caller caller) {
        KafkaConfigChange.Builder change = KafkaConfigChange.newBuilder();
        try {
            request.getSetMap().forEach((name, value) -> change.putSet(name, GroupConfigs.checked(name, value)));
            (request.getReplace()
                            ? GroupConfigs.all().stream()
                            : request.getResetList().stream().distinct().map(GroupConfigs::named))
                    .forEach(config -> change.addReset(config.name()));
        } catch (MillraceException invalid) {
            throw GroupError.INVALID_CONFIG.because(String.valueOf(invalid.getMessage()));
        }
        // A reset that turns copying on needs an author too, and only a config with a value has one.
        if (change.getResetList().contains(GroupConfigs.DEAD_LETTER_COPIES)
                && !change.getResetList().contains(GroupConfigs.DEAD_LETTER_TOPIC)
                && !change.containsSet(GroupConfigs.DEAD_LETTER_COPIES)
                && !current.copiesRecords()
                && "true".equals(current.defaults().get(GroupConfigs.DEAD_LETTER_COPIES))) {
            change.putSet(GroupConfigs.DEAD_LETTER_COPIES, "true");
        }
        // The caller chooses its user agent, which may be long.
        Caller author = caller.toBuilder().clearUserAgent().clearSessionToken().build();
        ConfigEffects.copying(change.getSetMap()).forEach(name -> change.putAuthors(name, author));
        return KafkaGroupCommand.newBuilder()
                .setGroup(groupName(request.getGroupName()))
                .setConfigure(change)
                .build();
    }

    /** An unknown topic gets the UID 0, which no stream has, so that its entry is rejected with the others' results. */
    private static List<KafkaOffsetState> offsets(
            List<KafkaOffset> offsets, long retentionMillis, MetadataImage image) {
        checkCount(offsets.size(), MAX_ENTRIES, "offsets");
        boolean starts = image.cluster().allows(FeatureLevels.TOPIC_STARTS);
        return offsets.stream()
                .map(offset -> start(starts ? offset : KafkaOffset.getDefaultInstance())
                        .addTo(KafkaOffsetState.newBuilder())
                        .setStreamUid(image.stream(offset.getTopicName())
                                .map(StreamInfo::uid)
                                .filter(uid -> !offset.hasStreamUid() || uid == offset.getStreamUid())
                                .orElse(0L))
                        .setPartition(offset.getPartition())
                        .setOffset(offset.getOffset())
                        .setLeaderEpoch(offset.getLeaderEpoch())
                        .setMetadata(offset.getMetadata())
                        .setRetentionMillis(Math.max(0, retentionMillis))
                        .build())
                .toList();
    }

    private static TopicStart start(KafkaOffset offset) {
        return new TopicStart(Math.max(0, offset.getStartMillis()), known(offset.getStartPosition()));
    }

    /** Takes a position of a later version for an unknown one. */
    static KafkaStartPosition known(KafkaStartPosition position) {
        return position == KafkaStartPosition.UNRECOGNIZED ? KafkaStartPosition.KAFKA_START_OTHER : position;
    }

    private static void checkCount(int count, int max, String what) {
        if (count > max) {
            throw GroupError.INVALID_REQUEST.because(
                    "The request has " + count + " " + what + ", and the limit is " + max + ".");
        }
    }
}
