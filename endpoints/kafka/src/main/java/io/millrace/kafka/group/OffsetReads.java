package io.millrace.kafka.group;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicRef;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves OffsetFetch. A failure is always reported as an error, because "no offset" would make a consumer start over.
 * What a request repeats is answered once, so that a small request cannot cause a huge response.
 */
final class OffsetReads {

    private static final int FIRST_VERSION_WITH_GROUP_ERROR = 2;
    private static final int FIRST_BATCHED_VERSION = 8;
    private static final int TOPIC_ID_VERSION = 10;
    private static final int NO_OFFSET = -1;

    /** A topic of a request; the ID is zero in versions without IDs. */
    private record Wanted(TopicRef topic, Uuid id) {}

    private OffsetReads() {}

    static CompletableFuture<OffsetFetchResponseData> fetch(RequestContext context, OffsetFetchRequestData request) {
        if (context.version() >= FIRST_BATCHED_VERSION) {
            Set<String> seen = new HashSet<>();
            var distinct = request.groups().stream()
                    .filter(group -> seen.add(group.groupId()))
                    .toList();
            Stream<Uuid> ids = distinct.stream()
                    .filter(group -> group.topics() != null)
                    .flatMap(group -> group.topics().stream())
                    .map(OffsetFetchRequestData.OffsetFetchRequestTopics::topicId);
            return TopicRef.awaitIds(context, ids)
                    .thenCompose(known ->
                            ControllerCalls.forEach(distinct, group -> fetch(context, group, request.requireStable())))
                    .thenApply(groups -> new OffsetFetchResponseData().setGroups(groups));
        }
        var group = new OffsetFetchRequestData.OffsetFetchRequestGroup()
                .setGroupId(request.groupId())
                .setTopics(
                        request.topics() == null
                                ? null
                                : request.topics().stream()
                                        .map(topic -> new OffsetFetchRequestData.OffsetFetchRequestTopics()
                                                .setName(topic.name())
                                                .setPartitionIndexes(topic.partitionIndexes()))
                                        .toList());
        return fetch(context, group, request.requireStable()).thenApply(OffsetReads::unbatched);
    }

    private static CompletableFuture<OffsetFetchResponseData.OffsetFetchResponseGroup> fetch(
            RequestContext context, OffsetFetchRequestData.OffsetFetchRequestGroup group, boolean requireStable) {
        FetchOffsetsRequest.Builder fetch = FetchOffsetsRequest.newBuilder()
                .setGroupName(group.groupId())
                .setRequireStable(requireStable)
                .setAll(group.topics() == null)
                .setMemberId(GroupCalls.orEmpty(group.memberId()))
                .setClientId(context.clientId())
                .setEpoch(group.memberEpoch());
        Map<Wanted, Set<Integer>> wanted = new LinkedHashMap<>();
        if (group.topics() != null) {
            for (OffsetFetchRequestData.OffsetFetchRequestTopics topic : group.topics()) {
                TopicRef named = context.version() >= TOPIC_ID_VERSION
                        ? TopicRef.withId(context, topic.topicId())
                        : TopicRef.named(topic.name());
                wanted.computeIfAbsent(new Wanted(named, topic.topicId()), key -> new LinkedHashSet<>())
                        .addAll(topic.partitionIndexes());
                fetch.addTopicNames(named.name());
            }
        }
        wanted.forEach((key, partitions) -> addToRead(context, key.topic(), partitions, fetch));
        return GroupCalls.call(
                        context,
                        KafkaGroupServiceGrpc.getFetchOffsetsMethod(),
                        fetch.build(),
                        error -> FetchOffsetsResponse.newBuilder()
                                .setError(error)
                                .build())
                .thenCompose(response ->
                        awaitNames(context, response).thenApply(known -> translate(context, group, wanted, response)));
    }

    private static void addToRead(
            RequestContext context, TopicRef topic, Set<Integer> partitions, FetchOffsetsRequest.Builder fetch) {
        if (GroupCalls.admit(context, topic) == Errors.NONE) {
            partitions.forEach(number ->
                    fetch.addToReadBuilder().setTopicName(topic.name()).setPartition(number));
        }
    }

    /** The response needs the ID of each topic, which this server may not have heard of yet. */
    private static CompletableFuture<Boolean> awaitNames(RequestContext context, FetchOffsetsResponse response) {
        MetadataImage image = context.backend().image().get();
        return context.version() < TOPIC_ID_VERSION
                        || Stream.concat(response.getOffsetsList().stream(), response.getUnstableList().stream())
                                .allMatch(offset ->
                                        image.stream(offset.getTopicName()).isPresent())
                ? CompletableFuture.completedFuture(true)
                : context.backend().node().refreshImage();
    }

    private static OffsetFetchResponseData.OffsetFetchResponseGroup translate(
            RequestContext context,
            OffsetFetchRequestData.OffsetFetchRequestGroup group,
            Map<Wanted, Set<Integer>> wanted,
            FetchOffsetsResponse response) {
        short groupError = GroupCalls.code(response.getError());
        var data = new OffsetFetchResponseData.OffsetFetchResponseGroup()
                .setGroupId(group.groupId())
                .setErrorCode(groupError);
        if (response.hasError() && context.version() >= FIRST_VERSION_WITH_GROUP_ERROR) {
            return data;
        }
        // An offset is empty while an open transaction may change it.
        Map<String, Map<Integer, Optional<KafkaOffset>>> offsets = new TreeMap<>();
        response.getOffsetsList().forEach(offset -> put(offsets, offset, Optional.of(offset)));
        response.getUnstableList().forEach(offset -> put(offsets, offset, Optional.empty()));
        if (group.topics() == null) {
            MetadataImage image = context.backend().image().get();
            offsets.forEach((topic, known) -> {
                Uuid id = image.stream(topic)
                        .map(stream -> TopicRef.idOf(image, stream))
                        .orElse(Uuid.ZERO_UUID);
                if (GroupCalls.maySee(context, topic)
                        && (context.version() < TOPIC_ID_VERSION || !id.equals(Uuid.ZERO_UUID))) {
                    data.topics()
                            .add(topic(topic, known.keySet(), known, groupError).setTopicId(id));
                }
            });
            return data;
        }
        wanted.forEach((key, partitions) -> {
            String name = key.topic().name();
            Errors error = GroupCalls.admit(context, key.topic());
            var topic = error == Errors.NONE
                    ? topic(name, partitions, offsets.getOrDefault(name, Map.of()), groupError)
                    : topic(name, partitions, Map.of(), error.code());
            data.topics().add(topic.setTopicId(key.id()));
        });
        return data;
    }

    private static <V> void put(Map<String, Map<Integer, V>> byTopic, KafkaOffset key, V value) {
        byTopic.computeIfAbsent(key.getTopicName(), topic -> new TreeMap<>()).put(key.getPartition(), value);
    }

    private static OffsetFetchResponseData.OffsetFetchResponseTopics topic(
            String name, Collection<Integer> partitions, Map<Integer, Optional<KafkaOffset>> known, short error) {
        var topic = new OffsetFetchResponseData.OffsetFetchResponseTopics().setName(name);

        for (int number : partitions) {
            var partition = new OffsetFetchResponseData.OffsetFetchResponsePartitions()
                    .setPartitionIndex(number)
                    .setCommittedOffset(NO_OFFSET)
                    .setErrorCode(error);
            if (known.containsKey(number)) {
                known.get(number)
                        .ifPresentOrElse(
                                offset -> partition
                                        .setCommittedOffset(offset.getOffset())
                                        .setCommittedLeaderEpoch(offset.getLeaderEpoch())
                                        .setMetadata(offset.getMetadata()),
                                () -> partition.setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code()));
            }
            topic.partitions().add(partition);
        }
        return topic;
    }

    private static OffsetFetchResponseData unbatched(OffsetFetchResponseData.OffsetFetchResponseGroup group) {
        return new OffsetFetchResponseData()
                .setErrorCode(group.errorCode())
                .setTopics(group.topics().stream()
                        .map(topic -> new OffsetFetchResponseData.OffsetFetchResponseTopic()
                                .setName(topic.name())
                                .setPartitions(topic.partitions().stream()
                                        .map(OffsetReads::unbatched)
                                        .toList()))
                        .toList());
    }

    private static OffsetFetchResponseData.OffsetFetchResponsePartition unbatched(
            OffsetFetchResponseData.OffsetFetchResponsePartitions partition) {
        return new OffsetFetchResponseData.OffsetFetchResponsePartition()
                .setPartitionIndex(partition.partitionIndex())
                .setCommittedOffset(partition.committedOffset())
                .setCommittedLeaderEpoch(partition.committedLeaderEpoch())
                .setMetadata(partition.metadata())
                .setErrorCode(partition.errorCode());
    }
}
