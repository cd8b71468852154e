package io.millrace.kafka.group;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicRef;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData.AlterShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponsePartition;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** Serves the requests that describe, set and delete the start offsets of share groups. */
final class ShareOffsets {
    private ShareOffsets() {}

    static CompletableFuture<DescribeShareGroupOffsetsResponseData> describe(
            RequestContext context, DescribeShareGroupOffsetsRequestData request) {
        // A repeated group is described once, so that a small request cannot cause a large response.
        Set<String> seen = new HashSet<>();
        return ControllerCalls.forEach(
                        request.groups().stream()
                                .filter(group -> seen.add(group.groupId()))
                                .toList(),
                        group -> GroupCalls.call(
                                        context,
                                        KafkaGroupServiceGrpc.getFetchOffsetsMethod(),
                                        FetchOffsetsRequest.newBuilder()
                                                .setGroupName(group.groupId())
                                                .setShare(true)
                                                .setAll(true)
                                                .build(),
                                        error -> FetchOffsetsResponse.newBuilder()
                                                .setError(error)
                                                .build())
                                .thenApply(found -> described(context, group, found)))
                .thenApply(groups -> new DescribeShareGroupOffsetsResponseData().setGroups(groups));
    }

    private static DescribeShareGroupOffsetsResponseGroup described(
            RequestContext context, DescribeShareGroupOffsetsRequestGroup wanted, FetchOffsetsResponse found) {
        var group = new DescribeShareGroupOffsetsResponseGroup().setGroupId(wanted.groupId());
        if (found.hasError()) {
            return group.setErrorCode(GroupCalls.code(found.getError()))
                    .setErrorMessage(found.getError().getMessage());
        }
        Map<String, Map<Integer, DescribeShareGroupOffsetsResponsePartition>> known = new TreeMap<>();
        for (KafkaOffset offset : found.getOffsetsList()) {
            known.computeIfAbsent(offset.getTopicName(), name -> new TreeMap<>())
                    .put(
                            offset.getPartition(),
                            withoutOffset(offset.getPartition(), Errors.NONE)
                                    .setStartOffset(offset.getOffset())
                                    .setLag(offset.getOffset() < 0 ? -1 : offset.getLag()));
        }
        for (KafkaOffset offset : found.getUnstableList()) {
            known.computeIfAbsent(offset.getTopicName(), name -> new TreeMap<>())
                    .put(offset.getPartition(), withoutOffset(offset.getPartition(), Errors.LEADER_NOT_AVAILABLE));
        }
        known.keySet().removeIf(name -> !GroupCalls.maySee(context, name));
        if (wanted.topics() == null) {
            known.forEach((name, partitions) ->
                    group.topics().add(topic(context, name).setPartitions(List.copyOf(partitions.values()))));
            return group;
        }
        for (var topic : wanted.topics()) {
            Errors error = GroupCalls.admit(context, TopicRef.named(topic.topicName()));
            var partitions = known.getOrDefault(topic.topicName(), Map.of());
            group.topics()
                    .add(topic(context, topic.topicName())
                            .setPartitions(topic.partitions().stream()
                                    .map(number -> partitions.getOrDefault(number, withoutOffset(number, error)))
                                    .toList()));
        }
        return group;
    }

    private static DescribeShareGroupOffsetsResponseTopic topic(RequestContext context, String name) {
        return new DescribeShareGroupOffsetsResponseTopic().setTopicName(name).setTopicId(idOf(context, name));
    }

    private static DescribeShareGroupOffsetsResponsePartition withoutOffset(int number, Errors error) {
        return new DescribeShareGroupOffsetsResponsePartition()
                .setPartitionIndex(number)
                .setStartOffset(-1)
                .setLeaderEpoch(-1)
                .setErrorCode(error.code());
    }

    static CompletableFuture<AlterShareGroupOffsetsResponseData> alter(
            RequestContext context, AlterShareGroupOffsetsRequestData request) {
        CommitOffsetsRequest.Builder commit = CommitOffsetsRequest.newBuilder()
                .setGroupName(request.groupId())
                .setGeneration(-1)
                .setShare(true);
        AlterShareGroupOffsetsResponseData data = new AlterShareGroupOffsetsResponseData();
        List<AlterShareGroupOffsetsResponsePartition> sent = new ArrayList<>();
        for (var topic : request.topics()) {
            var results = new AlterShareGroupOffsetsResponseTopic()
                    .setTopicName(topic.topicName())
                    .setTopicId(idOf(context, topic.topicName()));
            data.responses().add(results);
            Errors error = GroupCalls.admit(context, TopicRef.named(topic.topicName()));
            for (var partition : topic.partitions()) {
                var result = new AlterShareGroupOffsetsResponsePartition()
                        .setPartitionIndex(partition.partitionIndex())
                        .setErrorCode(error.code());
                results.partitions().add(result);
                if (error == Errors.NONE) {
                    sent.add(result);
                    commit.addOffsetsBuilder()
                            .setTopicName(topic.topicName())
                            .setPartition(partition.partitionIndex())
                            .setOffset(partition.startOffset());
                }
            }
        }
        return GroupCalls.call(context, KafkaGroupServiceGrpc.getCommitOffsetsMethod(), commit.build())
                .thenApply(response -> {
                    if (response.hasError()) {
                        return new AlterShareGroupOffsetsResponseData()
                                .setErrorCode(GroupCalls.code(response.getError()))
                                .setErrorMessage(response.getError().getMessage());
                    }
                    for (int i = 0; i < sent.size(); i++) {
                        sent.get(i).setErrorCode(GroupCalls.code(response, i));
                    }
                    return data;
                });
    }

    static CompletableFuture<DeleteShareGroupOffsetsResponseData> delete(
            RequestContext context, DeleteShareGroupOffsetsRequestData request) {
        DeleteOffsetsRequest.Builder deletion = DeleteOffsetsRequest.newBuilder()
                .setGroupName(request.groupId())
                .setShare(true);
        DeleteShareGroupOffsetsResponseData data = new DeleteShareGroupOffsetsResponseData();
        List<DeleteShareGroupOffsetsResponseTopic> sent = new ArrayList<>();
        for (var topic : request.topics()) {
            Errors error = GroupCalls.admit(context, TopicRef.named(topic.topicName()));
            var result = new DeleteShareGroupOffsetsResponseTopic()
                    .setTopicName(topic.topicName())
                    .setTopicId(idOf(context, topic.topicName()))
                    .setErrorCode(error.code());
            data.responses().add(result);
            if (error == Errors.NONE) {
                sent.add(result);
                deletion.addOffsetsBuilder().setTopicName(topic.topicName());
            }
        }
        return GroupCalls.call(context, KafkaGroupServiceGrpc.getDeleteOffsetsMethod(), deletion.build())
                .thenApply(response -> {
                    if (response.hasError()) {
                        return new DeleteShareGroupOffsetsResponseData()
                                .setErrorCode(GroupCalls.code(response.getError()))
                                .setErrorMessage(response.getError().getMessage());
                    }
                    for (int i = 0; i < sent.size(); i++) {
                        short code = GroupCalls.code(response, i);
                        if (code != Errors.NONE.code()) {
                            sent.get(i)
                                    .setTopicId(Uuid.ZERO_UUID)
                                    .setErrorCode(code)
                                    .setErrorMessage("The group has no offsets in this topic.");
                        }
                    }
                    return data;
                });
    }

    private static Uuid idOf(RequestContext context, String topic) {
        MetadataImage image = context.backend().image().get();
        return image.stream(topic)
                .filter(stream -> GroupCalls.maySee(context, topic))
                .map(stream -> TopicRef.idOf(image, stream))
                .orElse(Uuid.ZERO_UUID);
    }
}
