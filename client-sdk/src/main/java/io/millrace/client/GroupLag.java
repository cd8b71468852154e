package io.millrace.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * How far a consumer group lags behind its streams.
 *
 * @param shards the shards that have not been read to their end
 * @param records the number of records after the last checkpoint
 * @param bytes the estimated size of those records: their number times the average size of the records stored in the
 *     shard
 * @param longest the age of the oldest record after a checkpoint
 * @param recordsPerSecond the recent processing rate of the group, or 0 if it is unknown
 * @param incomingPerSecond the recent rate of incoming records
 * @param drain the time until the group catches up at the current rates, or empty if it is not catching up or the time
 *     is unknown
 * @param problems sentences that describe what could not be determined
 * @param partitions the partitions of a Kafka group; empty for other groups
 */
public record GroupLag(
        List<Shard> shards,
        long records,
        long bytes,
        Duration longest,
        double recordsPerSecond,
        double incomingPerSecond,
        Optional<Duration> drain,
        List<String> problems,
        List<GroupPartition> partitions) {

    /**
     * Creates a lag report, copying the lists.
     *
     * @param shards the shards that have not been read to their end
     * @param records the number of records after the last checkpoint
     * @param bytes the estimated size of those records: their number times the average size of the records stored in
     *     the shard
     * @param longest the age of the oldest record after a checkpoint
     * @param recordsPerSecond the recent processing rate of the group, or 0 if it is unknown
     * @param incomingPerSecond the recent rate of incoming records
     * @param drain the time until the group catches up at the current rates, or empty if it is not catching up or the
     *     time is unknown
     * @param problems sentences that describe what could not be determined
     * @param partitions the partitions of a Kafka group; empty for other groups
     */
    public GroupLag {
        shards = List.copyOf(shards);
        problems = List.copyOf(problems);
        partitions = List.copyOf(partitions);
    }

    /**
     * How far a consumer group lags behind in one shard.
     *
     * @param stream the name of the stream
     * @param shardId the ID of the shard
     * @param worker the worker that holds the lease, or empty if there is none
     * @param records the number of records after the checkpoint
     * @param bytes the estimated size of those records
     * @param behind the age of the first record after the checkpoint, or zero if there is no such record
     * @param checkpointAge the time since the last checkpoint, or empty if there has been none
     * @param known {@code false} if no server that knows the end of the shard responded, in which case the measurements
     *     are 0
     * @param blockingTransaction the ID of the open transaction at which the group has stopped, or empty if there is none
     */
    public record Shard(
            String stream,
            String shardId,
            Optional<String> worker,
            long records,
            long bytes,
            Duration behind,
            Optional<Duration> checkpointAge,
            boolean known,
            Optional<String> blockingTransaction) {}
}
