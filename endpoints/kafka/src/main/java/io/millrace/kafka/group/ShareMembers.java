package io.millrace.kafka.group;

import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.ConsumerHeartbeatRequest;
import io.millrace.proto.api.v1.ConsumerHeartbeatResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaTopicNames;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;

/** Serves the heartbeats of share groups. */
final class ShareMembers {
    private ShareMembers() {}

    /** Failures become responses here, because Kafka's standard error response would omit their messages. */
    static CompletableFuture<ShareGroupHeartbeatResponseData> heartbeat(
            RequestContext context, ShareGroupHeartbeatRequestData request) {
        return CompletableFuture.completedFuture(request)
                .thenCompose(it -> serve(context, it))
                .exceptionally(failure -> ConsumerHeartbeatResponse.newBuilder()
                        .setError(GroupCalls.errorOf(failure))
                        .build())
                .thenApply(ShareMembers::translate);
    }

    private static CompletableFuture<ConsumerHeartbeatResponse> serve(
            RequestContext context, ShareGroupHeartbeatRequestData request) {
        if (request.groupId().isEmpty() || request.memberId().isEmpty()) {
            throw new InvalidRequestException("The group ID and the member ID must not be empty.");
        }
        ConsumerHeartbeatRequest.Builder heartbeat = ConsumerHeartbeatRequest.newBuilder()
                .setGroupName(request.groupId())
                .setMember(GroupCalls.member(request.memberId(), null))
                .setEpoch(request.memberEpoch())
                .setClientId(context.clientId())
                .setClientHost(context.caller().getSourceIp());
        Optional.ofNullable(request.rackId()).ifPresent(heartbeat::setRack);
        if (request.subscribedTopicNames() != null) {
            heartbeat.setTopics(KafkaTopicNames.newBuilder().addAllNames(request.subscribedTopicNames()));
        }
        // Without permission for the group, the call below is rejected, and that error comes first.
        if (context.allows(KafkaGroupServiceGrpc.getShareHeartbeatMethod(), heartbeat.build())) {
            ConsumerMembers.requireVisible(context, heartbeat.getTopics());
        }
        return ControllerCalls.retrying(context, KafkaGroupServiceGrpc.getShareHeartbeatMethod(), heartbeat.build());
    }

    private static ShareGroupHeartbeatResponseData translate(ConsumerHeartbeatResponse response) {
        ShareGroupHeartbeatResponseData data = new ShareGroupHeartbeatResponseData();
        if (response.hasError()) {
            return data.setErrorCode(GroupCalls.code(response.getError()))
                    .setErrorMessage(response.getError().getMessage());
        }
        if (response.hasAssignment()) {
            data.setAssignment(new ShareGroupHeartbeatResponseData.Assignment()
                    .setTopicPartitions(response.getAssignment().getTopicsList().stream()
                            .map(topic -> new ShareGroupHeartbeatResponseData.TopicPartitions()
                                    .setTopicId(ConsumerMembers.topicId(topic))
                                    .setPartitions(topic.getPartitionsList()))
                            .toList()));
        }
        return data.setMemberId(response.getMemberId())
                .setMemberEpoch(response.getEpoch())
                .setHeartbeatIntervalMs(response.getHeartbeatIntervalMillis());
    }
}
