package io.millrace.console;

import io.millrace.client.PartitionOffsets;
import io.millrace.client.ReadRecord;
import io.millrace.client.TopicDescription;
import io.millrace.client.internal.admin.OffsetQueries;
import io.millrace.client.internal.admin.Placements;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.id.ShardId;
import io.millrace.console.records.KafkaPosition;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import io.millrace.proto.api.v1.PartitionDescription;
import io.millrace.proto.api.v1.PartitionShard;
import io.millrace.proto.api.v1.Partitioning;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Translates between the shards of a stream and its Kafka partitions and offsets. Immutable. */
final class TopicLayout {

    private final Topic topic;
    private final Map<Integer, KafkaPosition> shardStarts = new HashMap<>();

    private TopicLayout(Topic topic) {
        this.topic = topic;
        for (PartitionDescription partition : topic.getPartitionsList()) {
            partition
                    .getShardsList()
                    .forEach(shard -> shardStarts.put(
                            number(shard), new KafkaPosition(partition.getNumber(), shard.getBaseOffset())));
        }
    }

    /** Returns the layout of a stream, which has no partitions if {@link #describe} is empty. */
    static TopicLayout of(Visible visible, String stream) {
        return new TopicLayout(describe(visible, stream)
                .map(response -> response.getTopics(0))
                .orElseGet(() -> Topic.newBuilder().setName(stream).build()));
    }

    /** Returns a response with one topic, or empty if the viewer may not see it. */
    static Optional<DescribeTopicsResponse> describe(Visible visible, String stream) {
        return visible.lookIfAllowed(
                        TopicServiceGrpc.getDescribeTopicsMethod(),
                        DescribeTopicsRequest.newBuilder()
                                .addNames(stream)
                                .setWithShards(true)
                                .build())
                .filter(response -> response.getTopicsCount() > 0);
    }

    /** Returns the stream's UID, which is 0 if the viewer may not describe the topic. */
    String uid() {
        return Long.toString(topic.getStreamUid());
    }

    boolean isFixed() {
        return topic.getPartitioning() == Partitioning.PARTITIONING_FIXED;
    }

    /** Returns empty if the viewer may not see it, or the cluster stores no placements yet. */
    Optional<TopicDescription.Placement> placement() {
        return Placements.of(topic);
    }

    int partitionCount() {
        return topic.getPartitionsCount();
    }

    /** Returns the number of the shard to which a partition's new records go. */
    int newestShard(int partition) {
        List<PartitionShard> shards = topic.getPartitions(partition).getShardsList();
        if (shards.isEmpty()) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE, "The partitions of topic " + topic.getName() + " are not ready yet.");
        }
        return number(shards.get(shards.size() - 1));
    }

    /** Returns the IDs of each partition's shards, oldest first. */
    List<List<String>> shardIds() {
        return topic.getPartitionsList().stream()
                .map(partition -> partition.getShardsList().stream()
                        .map(PartitionShard::getShardId)
                        .toList())
                .toList();
    }

    /** Returns the number of the partition that the user has typed. */
    int number(String partition) {
        return partition(partition).getNumber();
    }

    /**
     * Returns whether the stream may have transactions, and keys outside the range of their MD5 hash. The first write of a Kafka
     * client decides the partitioning, which is unknown without partitions.
     */
    boolean mayHaveKafkaRecords() {
        return topic.getPartitioning() != Partitioning.PARTITIONING_UNSPECIFIED || partitionCount() == 0;
    }

    Optional<KafkaPosition> position(ReadRecord record) {
        return position(record.sequenceNumber().shardNumber(), record.offset());
    }

    Optional<KafkaPosition> position(int shard, long offset) {
        return Optional.ofNullable(shardStarts.get(shard))
                .map(start -> new KafkaPosition(start.partition(), start.offset() + offset));
    }

    /** Returns the numbers of the shards of the partition that the user has typed. */
    List<Integer> shards(String partition) {
        return partition(partition).getShardsList().stream()
                .map(TopicLayout::number)
                .toList();
    }

    /** Returns the position in each shard from which a forward search reads a partition, starting at an offset. */
    Map<Integer, Long> starts(Viewer viewer, String partitionText, String offsetText) {
        PartitionDescription partition = partition(partitionText);
        long offset = wholeNumber("offset", offsetText);
        PartitionOffsets range = OffsetQueries.offsets(
                partition,
                viewer.callAll(
                        StreamServiceGrpc.getGetShardIteratorMethod(),
                        OffsetQueries.requests(topic.getName(), partition)));
        if (offset > range.end()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "Offset " + offset + " is past the end of partition " + partition.getNumber()
                            + ", whose next offset is " + range.end() + ".");
        }
        Map<Integer, Long> starts = new HashMap<>();
        for (PartitionShard shard : partition.getShardsList()) {
            if (shard.getBaseOffset() <= offset) {
                // The earlier shards end before the offset.
                starts.clear();
            }
            starts.put(number(shard), Math.max(0, offset - shard.getBaseOffset()));
        }
        return starts;
    }

    private PartitionDescription partition(String text) {
        long number = wholeNumber("partition", text);
        int count = topic.getPartitionsCount();
        if (number >= count) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "Topic " + topic.getName() + " has no partition " + number + "."
                            + (count == 0 ? "" : " Its last partition is " + (count - 1) + "."));
        }
        return topic.getPartitions((int) number);
    }

    private static long wholeNumber(String what, String text) {
        if (!text.strip().matches("[0-9]{1,18}")) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "The " + what + " '" + QuotedText.shortened(text, 40)
                            + "' is invalid. Enter a whole number from 0, without separators.");
        }
        return Long.parseLong(text.strip());
    }

    private static int number(PartitionShard shard) {
        return ShardId.parse(shard.getShardId()).number();
    }
}
