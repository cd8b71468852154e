package io.millrace.kafka.group;

import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.DescribeKafkaGroupResponse;
import io.millrace.proto.api.v1.JoinKafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaAssignment;
import io.millrace.proto.api.v1.KafkaGroupError;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaGroupSummary;
import io.millrace.proto.api.v1.KafkaMember;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves DescribeGroups, ConsumerGroupDescribe and ShareGroupDescribe. Each describes the groups of one type. */
final class GroupDescriptions {

    private static final int FIRST_VERSION_WITH_NOT_FOUND = 6;
    private static final byte CLASSIC_MEMBER = 0;
    private static final byte CONSUMER_MEMBER = 1;

    private GroupDescriptions() {}

    static CompletableFuture<DescribeGroupsResponseData> describeClassic(
            RequestContext context, DescribeGroupsRequestData request) {
        return ControllerCalls.forEach(
                        request.groups().stream().distinct().toList(),
                        name -> describe(context, name, "classic")
                                .thenApply(response ->
                                        classic(context, name, response, request.includeAuthorizedOperations())))
                .thenApply(groups -> new DescribeGroupsResponseData().setGroups(groups));
    }

    static CompletableFuture<ConsumerGroupDescribeResponseData> describeConsumer(
            RequestContext context, ConsumerGroupDescribeRequestData request) {
        return ControllerCalls.forEach(
                        request.groupIds().stream().distinct().toList(),
                        name -> describe(context, name, "consumer")
                                .thenApply(response ->
                                        consumer(context, name, response, request.includeAuthorizedOperations())))
                .thenApply(groups -> new ConsumerGroupDescribeResponseData().setGroups(groups));
    }

    static CompletableFuture<ShareGroupDescribeResponseData> describeShare(
            RequestContext context, ShareGroupDescribeRequestData request) {
        return ControllerCalls.forEach(
                        request.groupIds().stream().distinct().toList(),
                        name -> describe(context, name, "share")
                                .thenApply(response -> share(
                                        consumer(context, name, response, request.includeAuthorizedOperations()))))
                .thenApply(groups -> new ShareGroupDescribeResponseData().setGroups(groups));
    }

    /** Returns Kafka's name for the type of a group. */
    static String type(KafkaGroupSummary group) {
        if (group.getShare()) {
            return "share";
        }
        return group.getServerAssigned() ? "consumer" : "classic";
    }

    private static CompletableFuture<DescribeKafkaGroupResponse> describe(
            RequestContext context, String name, String type) {
        return GroupCalls.call(
                        context,
                        KafkaGroupServiceGrpc.getDescribeKafkaGroupMethod(),
                        KafkaGroupRequest.newBuilder().setGroupName(name).build(),
                        GroupDescriptions::failed)
                .thenApply(response -> response.hasError()
                                || type(response.getSummary()).equals(type)
                        ? response
                        : failed(GroupCalls.error(
                                Errors.GROUP_ID_NOT_FOUND, "The group '" + name + "' is not a " + type + " group.")));
    }

    private static DescribeKafkaGroupResponse failed(KafkaGroupError error) {
        return DescribeKafkaGroupResponse.newBuilder().setError(error).build();
    }

    private static DescribeGroupsResponseData.DescribedGroup classic(
            RequestContext context, String name, DescribeKafkaGroupResponse response, boolean withOperations) {
        var group = new DescribeGroupsResponseData.DescribedGroup().setGroupId(name);
        if (response.hasError()) {
            boolean missing = GroupCalls.is(response.getError(), Errors.GROUP_ID_NOT_FOUND);
            group.setGroupState(missing ? "Dead" : "");
            if (context.version() >= FIRST_VERSION_WITH_NOT_FOUND) {
                return group.setErrorCode(GroupCalls.code(response.getError()))
                        .setErrorMessage(response.getError().getMessage());
            }
            if (!missing) {
                return group.setErrorCode(GroupCalls.code(response.getError()));
            }
        } else {
            KafkaGroupSummary summary = response.getSummary();
            // As in Kafka, what the members have agreed on is shown only while it holds.
            boolean stable = summary.getState().equals("Stable");
            group.setGroupState(summary.getState())
                    .setProtocolType(summary.getProtocolType())
                    .setProtocolData(stable ? summary.getProtocolName() : "");
            for (KafkaMember member : response.getMembersList()) {
                group.members()
                        .add(new DescribeGroupsResponseData.DescribedGroupMember()
                                .setMemberId(member.getId().getMemberId())
                                .setGroupInstanceId(
                                        GroupCalls.orNull(member.getId().getInstanceId()))
                                .setClientId(member.getClientId())
                                .setClientHost(host(member))
                                .setMemberMetadata(stable ? member.getMetadata().toByteArray() : new byte[0])
                                .setMemberAssignment(
                                        stable ? member.getAssignment().toByteArray() : new byte[0]));
            }
        }
        return withOperations ? group.setAuthorizedOperations(operations(context, name)) : group;
    }

    private static ConsumerGroupDescribeResponseData.DescribedGroup consumer(
            RequestContext context, String name, DescribeKafkaGroupResponse response, boolean withOperations) {
        var group = new ConsumerGroupDescribeResponseData.DescribedGroup().setGroupId(name);
        if (response.hasError()) {
            return group.setErrorCode(GroupCalls.code(response.getError()))
                    .setErrorMessage(response.getError().getMessage());
        }
        KafkaGroupSummary summary = response.getSummary();
        group.setGroupState(summary.getState())
                .setGroupEpoch(summary.getGeneration())
                .setAssignmentEpoch(summary.getGeneration())
                .setAssignorName(summary.getProtocolName());
        for (KafkaMember member : response.getMembersList()) {
            group.members()
                    .add(new ConsumerGroupDescribeResponseData.Member()
                            .setMemberId(member.getId().getMemberId())
                            .setInstanceId(GroupCalls.orNull(member.getId().getInstanceId()))
                            .setRackId(GroupCalls.orNull(member.getRack()))
                            .setMemberEpoch(member.getEpoch())
                            .setClientId(member.getClientId())
                            .setClientHost(host(member))
                            .setSubscribedTopicNames(member.getTopicNamesList())
                            .setSubscribedTopicRegex(member.getRegex())
                            .setAssignment(assignment(member.getAssigned()))
                            .setTargetAssignment(assignment(member.getTarget()))
                            .setMemberType(member.getClassic() ? CLASSIC_MEMBER : CONSUMER_MEMBER));
        }
        return withOperations ? group.setAuthorizedOperations(operations(context, name)) : group;
    }

    /** The description of a share group has some of the fields of a consumer group's. */
    private static ShareGroupDescribeResponseData.DescribedGroup share(
            ConsumerGroupDescribeResponseData.DescribedGroup all) {
        var group = new ShareGroupDescribeResponseData.DescribedGroup()
                .setGroupId(all.groupId())
                .setErrorCode(all.errorCode())
                .setErrorMessage(all.errorMessage())
                .setGroupState(all.groupState())
                .setGroupEpoch(all.groupEpoch())
                .setAssignmentEpoch(all.assignmentEpoch())
                .setAssignorName(all.assignorName())
                .setAuthorizedOperations(all.authorizedOperations());
        for (ConsumerGroupDescribeResponseData.Member member : all.members()) {
            var assignment = new ShareGroupDescribeResponseData.Assignment()
                    .setTopicPartitions(member.assignment().topicPartitions().stream()
                            .map(topic -> new ShareGroupDescribeResponseData.TopicPartitions()
                                    .setTopicId(topic.topicId())
                                    .setTopicName(topic.topicName())
                                    .setPartitions(topic.partitions()))
                            .toList());
            group.members()
                    .add(new ShareGroupDescribeResponseData.Member()
                            .setMemberId(member.memberId())
                            .setRackId(member.rackId())
                            .setMemberEpoch(member.memberEpoch())
                            .setClientId(member.clientId())
                            .setClientHost(member.clientHost())
                            .setSubscribedTopicNames(member.subscribedTopicNames())
                            .setAssignment(assignment));
        }
        return group;
    }

    /** Kafka reports addresses as Java prints them. */
    private static String host(KafkaMember member) {
        return "/" + member.getClientHost();
    }

    private static ConsumerGroupDescribeResponseData.Assignment assignment(KafkaAssignment assignment) {
        return new ConsumerGroupDescribeResponseData.Assignment()
                .setTopicPartitions(assignment.getTopicsList().stream()
                        .filter(topic -> !topic.getTopicName().isEmpty())
                        .map(topic -> new ConsumerGroupDescribeResponseData.TopicPartitions()
                                .setTopicId(ConsumerMembers.topicId(topic))
                                .setTopicName(topic.getTopicName())
                                .setPartitions(topic.getPartitionsList()))
                        .toList());
    }

    /** Returns Kafka's bit field of what a caller who may describe the group may do with it. */
    private static int operations(RequestContext context, String name) {
        boolean read = context.allows(
                KafkaGroupServiceGrpc.getJoinKafkaGroupMethod(),
                JoinKafkaGroupRequest.newBuilder().setGroupName(name).build());
        boolean delete = context.allows(
                KafkaGroupServiceGrpc.getDeleteKafkaGroupMethod(),
                KafkaGroupRequest.newBuilder().setGroupName(name).build());
        boolean describeConfigs = context.allows(
                KafkaGroupServiceGrpc.getDescribeGroupConfigsMethod(),
                KafkaGroupRequest.newBuilder().setGroupName(name).build());
        boolean alterConfigs = context.allows(
                KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(),
                ConfigureKafkaGroupRequest.newBuilder().setGroupName(name).build());
        return (1 << AclOperation.DESCRIBE.code())
                | (describeConfigs ? 1 << AclOperation.DESCRIBE_CONFIGS.code() : 0)
                | (alterConfigs ? 1 << AclOperation.ALTER_CONFIGS.code() : 0)
                | (read ? 1 << AclOperation.READ.code() : 0)
                | (delete ? 1 << AclOperation.DELETE.code() : 0);
    }
}
