package io.millrace.kafka.group;

import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.RequestOrders;
import io.millrace.kafka.api.TopicRef;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.KafkaGroupError;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.RequestOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves OffsetCommit and OffsetDelete. Topics that the caller may not see are rejected one by one. */
final class OffsetWrites {

    private static final int TOPIC_ID_VERSION = 10;

    private OffsetWrites() {}

    static CompletableFuture<OffsetCommitResponseData> commit(RequestContext context, OffsetCommitRequestData request) {
        RequestOrder order = RequestOrders.next(context);
        OutsideCommits outside = OutsideCommits.of(context);
        return TopicRef.awaitIds(
                        context,
                        request.topics().stream().map(OffsetCommitRequestData.OffsetCommitRequestTopic::topicId))
                .thenCompose(known -> commitKnown(context, request, order, outside));
    }

    private static CompletableFuture<OffsetCommitResponseData> commitKnown(
            RequestContext context, OffsetCommitRequestData request, RequestOrder order, OutsideCommits outside) {
        CommitOffsetsRequest.Builder commit = CommitOffsetsRequest.newBuilder()
                .setGroupName(request.groupId())
                .setMember(GroupCalls.member(request.memberId(), request.groupInstanceId()))
                .setGeneration(request.generationIdOrMemberEpoch())
                .setShare(false)
                .setClientId(context.clientId())
                .setConnectionMicros(order.getConnectionMicros())
                .setSequence(order.getSequence())
                .setRetentionMillis(request.retentionTimeMs());
        OffsetCommitResponseData data = new OffsetCommitResponseData();
        OffsetCommits offsets = new OffsetCommits(context, context.version() >= TOPIC_ID_VERSION);
        for (var topic : request.topics()) {
            var results = new OffsetCommitResponseData.OffsetCommitResponseTopic()
                    .setName(topic.name())
                    .setTopicId(topic.topicId());
            data.topics().add(results);
            OffsetCommits.Topic ofTopic = offsets.topic(topic.name(), topic.topicId());
            for (var partition : topic.partitions()) {
                var result = new OffsetCommitResponseData.OffsetCommitResponsePartition()
                        .setPartitionIndex(partition.partitionIndex());
                results.partitions().add(result);
                ofTopic.add(
                        partition.partitionIndex(),
                        partition.committedOffset(),
                        partition.committedLeaderEpoch(),
                        partition.committedMetadata(),
                        result::setErrorCode);
            }
        }
        commit.addAllOffsets(offsets.admitted());
        if (offsets.admitted().isEmpty()) {
            return CompletableFuture.completedFuture(data);
        }
        CompletableFuture<KafkaGroupResponse> committed = commit.getGeneration() < 0
                ? outside.commit(context, commit.build())
                : GroupCalls.call(context, KafkaGroupServiceGrpc.getCommitOffsetsMethod(), commit.build());
        return committed.thenApply(response -> {
            KafkaGroupError error = response.getError();
            if (error.getCode().equals(RequestOrders.STALE_CONNECTION)
                    || error.getCode().equals(OutsideCommits.OLDER_THAN_OFFSET)) {
                // If the client still uses this connection, it repeats the commit on a new one.
                context.client().close(error.getMessage());
                throw Errors.NOT_COORDINATOR.exception(error.getMessage());
            }
            ClassicMembers.logCause(context, error);
            offsets.answer(i -> GroupCalls.code(response, i));
            return data;
        });
    }

    static CompletableFuture<OffsetDeleteResponseData> delete(RequestContext context, OffsetDeleteRequestData request) {
        DeleteOffsetsRequest.Builder deletion =
                DeleteOffsetsRequest.newBuilder().setGroupName(request.groupId());
        OffsetDeleteResponseData data = new OffsetDeleteResponseData();
        List<OffsetDeleteResponseData.OffsetDeleteResponsePartition> sent = new ArrayList<>();
        for (OffsetDeleteRequestData.OffsetDeleteRequestTopic topic : request.topics()) {
            var results = new OffsetDeleteResponseData.OffsetDeleteResponseTopic().setName(topic.name());
            data.topics().add(results);
            boolean allowed = GroupCalls.maySee(context, topic.name());
            for (OffsetDeleteRequestData.OffsetDeleteRequestPartition partition : topic.partitions()) {
                var result = new OffsetDeleteResponseData.OffsetDeleteResponsePartition()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code());
                results.partitions().add(result);
                if (allowed) {
                    sent.add(result);
                    deletion.addOffsetsBuilder().setTopicName(topic.name()).setPartition(partition.partitionIndex());
                }
            }
        }
        return GroupCalls.call(context, KafkaGroupServiceGrpc.getDeleteOffsetsMethod(), deletion.build())
                .thenApply(response -> {
                    if (response.hasError()) {
                        return new OffsetDeleteResponseData().setErrorCode(GroupCalls.code(response.getError()));
                    }
                    for (int i = 0; i < sent.size(); i++) {
                        sent.get(i).setErrorCode(GroupCalls.code(response, i));
                    }
                    return data;
                });
    }
}
