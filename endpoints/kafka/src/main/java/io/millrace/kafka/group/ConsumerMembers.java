package io.millrace.kafka.group;

import io.millrace.common.error.QuotedText;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicIds;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.NamePatterns;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.ConsumerHeartbeatRequest;
import io.millrace.proto.api.v1.ConsumerHeartbeatResponse;
import io.millrace.proto.api.v1.KafkaAssignment;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaTopicNames;
import io.millrace.proto.api.v1.KafkaTopicPartitions;
import io.millrace.proto.api.v1.UpdateMatchedTopicsRequest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves the members of groups that use the consumer protocol. Regular expressions are matched here, where the caller's
 * permissions are known and a costly pattern does not delay other groups' coordinator.
 */
final class ConsumerMembers {

    private static final int MAX_QUOTED_LENGTH = 200;

    private ConsumerMembers() {}

    /** Failures become responses here, because Kafka's standard error response would omit their messages. */
    static CompletableFuture<ConsumerGroupHeartbeatResponseData> heartbeat(
            RequestContext context, ConsumerGroupHeartbeatRequestData request) {
        return CompletableFuture.completedFuture(request)
                .thenCompose(it -> serve(context, it))
                .exceptionally(failure -> ConsumerHeartbeatResponse.newBuilder()
                        .setError(GroupCalls.errorOf(failure))
                        .build())
                .thenApply(ConsumerMembers::translate);
    }

    private static CompletableFuture<ConsumerHeartbeatResponse> serve(
            RequestContext context, ConsumerGroupHeartbeatRequestData request) {
        if (context.version() > 0 && request.memberId().isEmpty()) {
            throw new InvalidRequestException("The member ID must not be empty.");
        }
        ConsumerHeartbeatRequest.Builder heartbeat = translate(context, request);
        // Without permission for the group, the call below is rejected, and no pattern is worth evaluating.
        if (context.allows(KafkaGroupServiceGrpc.getConsumerHeartbeatMethod(), heartbeat.build())) {
            requireVisible(context, heartbeat.getTopics());
            heartbeat.addAllMatchedTopics(match(context, heartbeat.getRegex()));
        }
        return ControllerCalls.retrying(context, KafkaGroupServiceGrpc.getConsumerHeartbeatMethod(), heartbeat.build())
                .thenComposeAsync(
                        response ->
                                refresh(context, request.groupId(), response).thenApply(done -> response),
                        context.client().executor());
    }

    static void requireVisible(RequestContext context, KafkaTopicNames subscription) {
        for (String topic : subscription.getNamesList()) {
            if (!GroupCalls.maySee(context, topic)) {
                throw new TopicAuthorizationException(Set.of(topic));
            }
        }
    }

    private static ConsumerHeartbeatRequest.Builder translate(
            RequestContext context, ConsumerGroupHeartbeatRequestData request) {
        ConsumerHeartbeatRequest.Builder heartbeat = ConsumerHeartbeatRequest.newBuilder()
                .setGroupName(request.groupId())
                .setMember(GroupCalls.member(request.memberId(), request.instanceId()))
                .setEpoch(request.memberEpoch())
                .setClientId(context.clientId())
                .setClientHost(context.caller().getSourceIp());
        Optional.ofNullable(request.rackId()).ifPresent(heartbeat::setRack);
        Optional.ofNullable(request.subscribedTopicRegex()).ifPresent(heartbeat::setRegex);
        Optional.ofNullable(request.serverAssignor()).ifPresent(heartbeat::setAssignor);
        if (request.rebalanceTimeoutMs() >= 0) {
            heartbeat.setRebalanceTimeoutMillis(request.rebalanceTimeoutMs());
        }
        if (request.subscribedTopicNames() != null) {
            heartbeat.setTopics(KafkaTopicNames.newBuilder().addAllNames(request.subscribedTopicNames()));
        }
        if (request.topicPartitions() != null) {
            KafkaAssignment.Builder owned = KafkaAssignment.newBuilder();
            request.topicPartitions()
                    .forEach(topic -> owned.addTopicsBuilder()
                            .setTopicId(TopicIds.toBytes(new UUID(
                                    topic.topicId().getMostSignificantBits(),
                                    topic.topicId().getLeastSignificantBits())))
                            .addAllPartitions(topic.partitions()));
            heartbeat.setOwned(owned);
        }
        return heartbeat;
    }

    private static ConsumerGroupHeartbeatResponseData translate(ConsumerHeartbeatResponse response) {
        ConsumerGroupHeartbeatResponseData data = new ConsumerGroupHeartbeatResponseData();
        if (response.hasError()) {
            return data.setErrorCode(GroupCalls.code(response.getError()))
                    .setErrorMessage(response.getError().getMessage());
        }
        if (response.hasAssignment()) {
            data.setAssignment(new ConsumerGroupHeartbeatResponseData.Assignment()
                    .setTopicPartitions(response.getAssignment().getTopicsList().stream()
                            .map(topic -> new ConsumerGroupHeartbeatResponseData.TopicPartitions()
                                    .setTopicId(topicId(topic))
                                    .setPartitions(topic.getPartitionsList()))
                            .toList()));
        }
        return data.setMemberId(response.getMemberId())
                .setMemberEpoch(response.getEpoch())
                .setHeartbeatIntervalMs(response.getHeartbeatIntervalMillis());
    }

    static Uuid topicId(KafkaTopicPartitions topic) {
        UUID id = TopicIds.fromBytes(topic.getTopicId());
        return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    /** If the update fails, the coordinator asks for it again with a later heartbeat. */
    private static CompletableFuture<KafkaGroupResponse> refresh(
            RequestContext context, String group, ConsumerHeartbeatResponse response) {
        if (response.getRegexToRefresh().isEmpty()) {
            return CompletableFuture.completedFuture(KafkaGroupResponse.getDefaultInstance());
        }
        return GroupCalls.call(
                context,
                KafkaGroupServiceGrpc.getUpdateMatchedTopicsMethod(),
                UpdateMatchedTopicsRequest.newBuilder()
                        .setGroupName(group)
                        .setMemberId(response.getMemberId())
                        .setRegex(response.getRegexToRefresh())
                        .addAllMatchedTopics(match(context, response.getRegexToRefresh()))
                        .build());
    }

    private static List<String> match(RequestContext context, String regex) {
        if (regex.isEmpty()) {
            return List.of();
        }
        List<String> topics = context.backend().image().get().visibleStreams().values().stream()
                .map(StreamInfo::name)
                .toList();
        try {
            return NamePatterns.select(
                            regex, topics, context.backend().environment().time()::monotonicNanos)
                    .stream()
                    .filter(topic -> GroupCalls.maySee(context, topic))
                    .toList();
        } catch (IllegalArgumentException e) {
            throw Errors.INVALID_REGULAR_EXPRESSION.exception("The regular expression '"
                    + QuotedText.shortened(regex, MAX_QUOTED_LENGTH) + "' cannot be used: " + e.getMessage());
        }
    }
}
