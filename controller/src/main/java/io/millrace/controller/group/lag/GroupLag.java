package io.millrace.controller.group.lag;

import io.millrace.controller.group.session.GroupView.PartitionView;
import io.millrace.proto.storage.v1.ShareProgress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * How far a group is behind.
 *
 * @param shards shards that are not read to their ends
 * @param recordsPerSecond records that the group has processed lately; 0 = not known
 * @param incomingPerSecond records that have come in lately
 * @param problems sentences about what could not be found out
 * @param partitions the partitions of a Kafka group
 * @param measuredMillis the time of the measurement, in milliseconds since the epoch
 */
public record GroupLag(
        List<ShardLag> shards,
        double recordsPerSecond,
        double incomingPerSecond,
        List<String> problems,
        List<PartitionLag> partitions,
        long measuredMillis) {

    public GroupLag {
        shards = List.copyOf(shards);
        problems = List.copyOf(problems);
        partitions = List.copyOf(partitions);
    }

    /**
     * How far a shard is behind.
     *
     * @param stream name of the stream
     * @param shardId shard
     * @param owner holder; empty = nobody
     * @param records records after the checkpoint
     * @param bytes about how many bytes they are
     * @param millis age of the first record after the checkpoint; 0 = there is none, or it cannot be read
     * @param checkpointAgeMillis time since the last checkpoint; empty when there was none
     * @param known false when nobody could tell
     * @param blockingTransaction the ID of the open transaction at which the group has stopped, if any
     */
    public record ShardLag(
            String stream,
            String shardId,
            String owner,
            long records,
            long bytes,
            long millis,
            OptionalLong checkpointAgeMillis,
            boolean known,
            Optional<String> blockingTransaction) {

        /** Creates the lag of a shard that no transaction blocks. */
        public ShardLag(
                String stream,
                String shardId,
                String owner,
                long records,
                long bytes,
                long millis,
                OptionalLong checkpointAgeMillis,
                boolean known) {
            this(stream, shardId, owner, records, bytes, millis, checkpointAgeMillis, known, Optional.empty());
        }
    }

    /**
     * How far a Kafka group is behind in a partition.
     *
     * @param backlog empty if one of its shards could not be measured
     * @param share present for a share group that was measured
     */
    public record PartitionLag(PartitionView partition, Optional<Backlog> backlog, Optional<ShareProgress> share) {}

    /**
     * What is unread in a partition.
     *
     * @param endOffset the offset of the next record to be written
     * @param millis the age of the oldest unread record, or 0
     */
    public record Backlog(long endOffset, long records, long millis) {}

    /** Returns the number of topics that have records, but no committed offset in any partition. */
    public long uncommittedTopics() {
        Set<String> committed = partitions.stream()
                .map(PartitionLag::partition)
                .filter(partition -> partition.committed().isPresent())
                .map(PartitionView::stream)
                .collect(Collectors.toSet());
        return partitions.stream()
                .filter(lag ->
                        lag.backlog().filter(backlog -> backlog.records() > 0).isPresent())
                .map(lag -> lag.partition().stream())
                .filter(topic -> !committed.contains(topic))
                .distinct()
                .count();
    }

    public long records() {
        return shards.stream().mapToLong(ShardLag::records).sum();
    }

    public long bytes() {
        return shards.stream().mapToLong(ShardLag::bytes).sum();
    }

    public long maxMillis() {
        return shards.stream().mapToLong(ShardLag::millis).max().orElse(0);
    }

    /** Age of the oldest checkpoint among shards that are behind. */
    public long maxCheckpointAgeMillis() {
        return shards.stream()
                .filter(shard -> shard.records() > 0)
                .mapToLong(shard -> shard.checkpointAgeMillis().orElse(0))
                .max()
                .orElse(0);
    }

    /** Milliseconds until the group has caught up if both rates stay; empty when it does not catch up or nobody knows. */
    public OptionalLong drainMillis() {
        if (!shards.stream().allMatch(ShardLag::known)) {
            return OptionalLong.empty();
        }
        if (records() == 0) {
            return OptionalLong.of(0);
        }
        double gain = recordsPerSecond - incomingPerSecond;
        return gain > 0 ? OptionalLong.of((long) (records() / gain * 1000)) : OptionalLong.empty();
    }
}
