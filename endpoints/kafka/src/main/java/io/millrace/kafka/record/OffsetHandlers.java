package io.millrace.kafka.record;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicNames;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.api.v1.ListPartitionOffsetsRequest;
import io.millrace.proto.api.v1.PartitionOffset;
import io.millrace.proto.api.v1.PartitionOffsetQuery;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.ReportOffsetLookupsRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** Finds offsets by time and by leader epoch. */
final class OffsetHandlers {

    /** The first version for each negative timestamp, which selects an offset by its role. */
    private static final Map<Long, Integer> SINCE_VERSION = Map.of(
            ListOffsetsRequest.LATEST_TIMESTAMP, 0,
            ListOffsetsRequest.EARLIEST_TIMESTAMP, 0,
            ListOffsetsRequest.MAX_TIMESTAMP, 7,
            ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP, 8,
            ListOffsetsRequest.LATEST_TIERED_TIMESTAMP, 9,
            ListOffsetsRequest.EARLIEST_PENDING_UPLOAD_TIMESTAMP, 11);

    private static final Map<Long, KafkaStartPosition> POSITIONS = Map.of(
            ListOffsetsRequest.LATEST_TIMESTAMP, KafkaStartPosition.KAFKA_START_LATEST,
            ListOffsetsRequest.EARLIEST_TIMESTAMP, KafkaStartPosition.KAFKA_START_EARLIEST);

    private static final int LEADER_EPOCH_VERSION = 4;
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

    private OffsetHandlers() {}

    static CompletableFuture<ListOffsetsResponseData> listOffsets(
            RequestContext context, ListOffsetsRequestData request) {
        ListOffsetsResponseData response = new ListOffsetsResponseData();
        Set<TopicPartition> seen = new HashSet<>();
        Set<TopicPartition> duplicates = request.topics().stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(it -> new TopicPartition(topic.name(), it.partitionIndex())))
                .filter(partition -> !seen.add(partition))
                .collect(Collectors.toSet());
        Queries queries = new Queries(context, request.isolationLevel() == IsolationLevel.READ_UNCOMMITTED.id());
        for (ListOffsetsTopic topic : request.topics()) {
            ListOffsetsTopicResponse results = new ListOffsetsTopicResponse().setName(topic.name());
            response.topics().add(results);
            Errors error = admit(context, topic.name());
            for (ListOffsetsPartition partition : topic.partitions()) {
                if (!seen.remove(new TopicPartition(topic.name(), partition.partitionIndex()))) {
                    continue;
                }
                ListOffsetsPartitionResponse result =
                        new ListOffsetsPartitionResponse().setPartitionIndex(partition.partitionIndex());
                results.partitions().add(result);
                if (error != Errors.NONE) {
                    result.setErrorCode(error.code());
                } else if (duplicates.contains(new TopicPartition(topic.name(), partition.partitionIndex()))) {
                    result.setErrorCode(Errors.INVALID_REQUEST.code());
                } else if (partition.timestamp() < 0
                        && context.version() < SINCE_VERSION.getOrDefault(partition.timestamp(), Integer.MAX_VALUE)) {
                    result.setErrorCode(Errors.UNSUPPORTED_VERSION.code());
                } else {
                    list(context, topic.name(), partition, result, queries);
                }
            }
        }
        return queries.run().thenCombine(report(context, queries.request), (found, reported) -> response);
    }

    /**
     * Tells the coordinator what a client has looked up, from which it learns where the client's group begins. The response waits for
     * this, so that no commit overtakes it, but not for long, because reading must work without the controllers.
     */
    private static CompletableFuture<?> report(RequestContext context, ListPartitionOffsetsRequest.Builder queries) {
        if (queries.getPartitionsCount() == 0
                || !context.backend().image().get().cluster().allows(FeatureLevels.TOPIC_STARTS)) {
            return CompletableFuture.completedFuture(null);
        }
        ReportOffsetLookupsRequest report = ReportOffsetLookupsRequest.newBuilder()
                .setClientId(context.clientId())
                .addAllLookups(queries.getPartitionsList().stream()
                        .map(query -> ReportOffsetLookupsRequest.Lookup.newBuilder()
                                .setTopicName(query.getStreamName())
                                .setPosition(POSITIONS.getOrDefault(
                                        query.getTimestampMillis(), KafkaStartPosition.KAFKA_START_OTHER))
                                .build())
                        .distinct()
                        .toList())
                .build();
        return context.call(KafkaGroupServiceGrpc.getReportOffsetLookupsMethod(), report, REPORT_TIMEOUT)
                .handle((response, failure) -> report);
    }

    /** Every broker serves tiered records like local ones, so the port reports all records as local. */
    private static void list(
            RequestContext context,
            String topic,
            ListOffsetsPartition partition,
            ListOffsetsPartitionResponse result,
            Queries queries) {
        long timestamp = partition.timestamp();
        queries.add(
                topic,
                partition.partitionIndex(),
                timestamp < ListOffsetsRequest.MAX_TIMESTAMP ? ListOffsetsRequest.EARLIEST_TIMESTAMP : timestamp,
                partition.currentLeaderEpoch(),
                result::setErrorCode,
                found -> {
                    if (timestamp >= ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
                        result.setOffset(found.getOffset())
                                .setTimestamp(found.getTimestampMillis())
                                .setLeaderEpoch(
                                        context.version() >= LEADER_EPOCH_VERSION ? found.getLeaderEpoch() : -1);
                    }
                });
    }

    /** Committed records are never truncated, so every epoch extends to the end of the partition. */
    static CompletableFuture<OffsetForLeaderEpochResponseData> offsetForLeaderEpoch(
            RequestContext context, OffsetForLeaderEpochRequestData request) {
        OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
        Queries queries = new Queries(context, true);
        for (OffsetForLeaderTopic topic : request.topics()) {
            OffsetForLeaderTopicResult results = new OffsetForLeaderTopicResult().setTopic(topic.topic());
            response.topics().add(results);
            Errors error = admit(context, topic.topic());
            for (OffsetForLeaderPartition partition : topic.partitions()) {
                EpochEndOffset result =
                        new EpochEndOffset().setPartition(partition.partition()).setErrorCode(error.code());
                results.partitions().add(result);
                if (error == Errors.NONE) {
                    queries.add(
                            topic.topic(),
                            partition.partition(),
                            ListOffsetsRequest.LATEST_TIMESTAMP,
                            partition.currentLeaderEpoch(),
                            result::setErrorCode,
                            found -> {
                                if (partition.leaderEpoch() >= 0) {
                                    result.setEndOffset(found.getOffset())
                                            .setLeaderEpoch(Math.min(partition.leaderEpoch(), found.getLeaderEpoch()));
                                }
                            });
                }
            }
        }
        return queries.run().thenApply(ignored -> response);
    }

    private static Errors admit(RequestContext context, String topic) {
        if (!TopicNames.isValid(topic)) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        ListPartitionOffsetsRequest probe = ListPartitionOffsetsRequest.newBuilder()
                .addPartitions(PartitionOffsetQuery.newBuilder().setStreamName(topic))
                .build();
        return context.authorize(PartitionServiceGrpc.getListPartitionOffsetsMethod(), probe)
                ? Errors.NONE
                : Errors.TOPIC_AUTHORIZATION_FAILED;
    }

    /** The queries of one call, each with the receivers of its outcome. */
    private static final class Queries {

        private final RequestContext context;
        private final ListPartitionOffsetsRequest.Builder request = ListPartitionOffsetsRequest.newBuilder();
        private final List<Receiver> receivers = new ArrayList<>();

        private record Receiver(Consumer<Short> failed, Consumer<PartitionOffset> found) {}

        Queries(RequestContext context, boolean uncommitted) {
            this.context = context;
            request.setReadUncommitted(uncommitted);
        }

        void add(
                String topic,
                int partition,
                long timestamp,
                int leaderEpoch,
                Consumer<Short> failed,
                Consumer<PartitionOffset> found) {
            PartitionOffsetQuery.Builder query = PartitionOffsetQuery.newBuilder()
                    .setStreamName(topic)
                    .setPartition(partition)
                    .setTimestampMillis(timestamp);
            if (leaderEpoch >= 0) {
                query.setLeaderEpoch(leaderEpoch);
            }
            request.addPartitions(query);
            receivers.add(new Receiver(failed, found));
        }

        CompletableFuture<?> run() {
            if (receivers.isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            return context.call(PartitionServiceGrpc.getListPartitionOffsetsMethod(), request.build())
                    .handle((response, failure) -> {
                        for (int i = 0; i < receivers.size(); i++) {
                            Errors error = failure == null
                                    ? ReadErrors.of(response.getResults(i).getError())
                                    : ReadErrors.of(failure);
                            if (error == Errors.NONE) {
                                receivers.get(i).found().accept(response.getResults(i));
                            } else {
                                receivers.get(i).failed().accept(error.code());
                            }
                        }
                        return receivers;
                    });
        }
    }
}
