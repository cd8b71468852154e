package io.millrace.controller.kafkagroup;

import com.google.protobuf.ByteString;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicIds;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.lag.GroupLag;
import io.millrace.controller.group.session.GroupView;
import io.millrace.controller.kafkagroup.live.ClassicGroup;
import io.millrace.controller.kafkagroup.live.ServerAssignedGroup;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.controller.kafkagroup.state.TopicStart;
import io.millrace.proto.api.v1.ConsumerHeartbeatResponse;
import io.millrace.proto.api.v1.DescribeKafkaGroupResponse;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.JoinKafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaAssignment;
import io.millrace.proto.api.v1.KafkaGroupError;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupSummary;
import io.millrace.proto.api.v1.KafkaMember;
import io.millrace.proto.api.v1.KafkaMemberId;
import io.millrace.proto.api.v1.SyncKafkaGroupResponse;
import io.millrace.proto.storage.v1.KafkaGroupHeader;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.KafkaPartitionSet;
import io.millrace.proto.storage.v1.KafkaProtocolState;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Builds the responses of KafkaGroupService. Pure. */
final class KafkaGroupResponses {

    private KafkaGroupResponses() {}

    static KafkaGroupError error(GroupException rejection) {
        return KafkaGroupError.newBuilder()
                .setCode(rejection.error().name())
                .setMessage(String.valueOf(rejection.getMessage()))
                .build();
    }

    static KafkaGroupResponse rejected(KafkaGroupError error) {
        return KafkaGroupResponse.newBuilder().setError(error).build();
    }

    static KafkaGroupResponse results(List<GroupError> results) {
        return KafkaGroupResponse.newBuilder()
                .addAllResults(results.stream().map(GroupError::name).toList())
                .build();
    }

    static JoinKafkaGroupResponse joined(ClassicGroup.Joined joined) {
        KafkaGroupHeader header = joined.header();
        return JoinKafkaGroupResponse.newBuilder()
                .setMemberId(joined.memberId())
                .setGeneration(header.getGeneration())
                .setProtocolType(header.getProtocolType())
                .setProtocolName(header.getProtocolName())
                .setLeader(header.getLeader())
                .setSkipAssignment(joined.skipAssignment())
                .addAllMembers(joined.members().stream()
                        .map(member -> member(member, header).build())
                        .toList())
                .build();
    }

    static SyncKafkaGroupResponse synced(ClassicGroup.Synced synced) {
        return SyncKafkaGroupResponse.newBuilder()
                .setProtocolType(synced.header().getProtocolType())
                .setProtocolName(synced.header().getProtocolName())
                .setAssignment(synced.assignment())
                .build();
    }

    static ConsumerHeartbeatResponse reply(ServerAssignedGroup.Reply reply, MetadataImage image) {
        ConsumerHeartbeatResponse.Builder response = ConsumerHeartbeatResponse.newBuilder()
                .setMemberId(reply.memberId())
                .setEpoch(reply.epoch())
                .setHeartbeatIntervalMillis(reply.intervalMillis());
        reply.assignment().ifPresent(sets -> response.setAssignment(assignment(sets, image)));
        reply.regexToRefresh().ifPresent(response::setRegexToRefresh);
        return response.build();
    }

    static FetchOffsetsResponse offsets(CoordinationState state, FetchOffsetsRequest request, MetadataImage image) {
        String name = request.getGroupName();
        KafkaGroup group = state.kafkaGroups().consumerGroupOrEmpty(name);
        if (group.header().getServerAssigned() && !request.getMemberId().isEmpty() && request.getEpoch() >= 0) {
            group.checkEpoch(request.getMemberId(), request.getEpoch());
        }
        Set<String> wanted = new HashSet<>(request.getTopicNamesList());
        FetchOffsetsResponse.Builder response = FetchOffsetsResponse.newBuilder();
        Set<StreamPartition> unstable =
                request.getRequireStable() ? state.transactions().unstablePartitions(name) : Set.of();
        unstable.forEach(partition -> partition
                .topic(image)
                .filter(stream -> request.getAll() || wanted.contains(stream.name()))
                .ifPresent(stream -> response.addUnstableBuilder()
                        .setTopicName(stream.name())
                        .setPartition(partition.number())));
        group.offsets()
                .minusAll(unstable)
                .forEach((partition, offset) -> partition
                        .topic(image)
                        .filter(stream -> request.getAll() || wanted.contains(stream.name()))
                        .ifPresent(stream -> response.addOffsetsBuilder()
                                .setStartMillis(TopicStart.of(group, offset).millis())
                                .setStartPosition(offset.getStartPosition())
                                .setTopicName(stream.name())
                                .setPartition(partition.number())
                                .setOffset(offset.getOffset())
                                .setLeaderEpoch(offset.getLeaderEpoch())
                                .setMetadata(offset.getMetadata())));
        return response.build();
    }

    static FetchOffsetsResponse startOffsets(GroupLag lag, FetchOffsetsRequest request) {
        Set<String> wanted = new HashSet<>(request.getTopicNamesList());
        FetchOffsetsResponse.Builder response = FetchOffsetsResponse.newBuilder();
        for (GroupLag.PartitionLag measured : lag.partitions()) {
            GroupView.PartitionView partition = measured.partition();
            if (request.getAll() || wanted.contains(partition.stream())) {
                (measured.backlog().isPresent() ? response.addOffsetsBuilder() : response.addUnstableBuilder())
                        .setTopicName(partition.stream())
                        .setPartition(partition.number())
                        .setOffset(partition.committed().orElse(-1))
                        .setLeaderEpoch(-1)
                        .setLag(measured.backlog()
                                .map(GroupLag.Backlog::records)
                                .orElse(0L));
            }
        }
        return response.build();
    }

    static KafkaGroupSummary summary(KafkaGroup group) {
        return KafkaGroupSummary.newBuilder()
                .setGroupName(group.name())
                .setServerAssigned(group.header().getServerAssigned())
                .setShare(group.isShare())
                .setState(group.kafkaState())
                .setProtocolType(group.header().getProtocolType())
                .setProtocolName(group.header().getProtocolName())
                .setGeneration(group.header().getGeneration())
                .build();
    }

    static DescribeKafkaGroupResponse description(KafkaGroup group, MetadataImage image) {
        DescribeKafkaGroupResponse.Builder response =
                DescribeKafkaGroupResponse.newBuilder().setSummary(summary(group));
        for (KafkaMemberState member : group.members().values()) {
            response.addMembers(member(member, group.header())
                    .setAssignment(member.getAssignment())
                    .setClassic(KafkaGroup.isClassic(member))
                    .setRack(member.getRack())
                    .setEpoch(member.getEpoch())
                    .addAllTopicNames(member.getTopicsList())
                    .setRegex(member.getRegex())
                    .setAssigned(assignment(member.getAssignedList(), image))
                    .setTarget(assignment(member.getTargetList(), image)));
        }
        return response.build();
    }

    private static KafkaMember.Builder member(KafkaMemberState member, KafkaGroupHeader header) {
        return KafkaMember.newBuilder()
                .setId(KafkaMemberId.newBuilder().setMemberId(member.getId()).setInstanceId(member.getInstanceId()))
                .setClientId(member.getClientId())
                .setClientHost(member.getClientHost())
                .setMetadata(member.getProtocolsList().stream()
                        .filter(protocol -> protocol.getName().equals(header.getProtocolName()))
                        .map(KafkaProtocolState::getMetadata)
                        .findFirst()
                        .orElse(ByteString.EMPTY));
    }

    private static KafkaAssignment assignment(List<KafkaPartitionSet> sets, MetadataImage image) {
        KafkaAssignment.Builder assignment = KafkaAssignment.newBuilder();
        for (KafkaPartitionSet set : sets) {
            assignment
                    .addTopicsBuilder()
                    .setTopicId(TopicIds.toBytes(TopicIds.of(image.cluster(), set.getStreamUid())))
                    .setTopicName(image.visibleStream(set.getStreamUid())
                            .map(StreamInfo::name)
                            .orElse(""))
                    .addAllPartitions(set.getPartitionsList());
        }
        return assignment.build();
    }
}
