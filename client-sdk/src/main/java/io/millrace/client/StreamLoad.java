package io.millrace.client;

import java.util.List;

/**
 * The load on a stream, as measured by the leaders of its shards over the last few seconds.
 *
 * @param bytesPerSecond the rate of accepted bytes, counting data and partition keys
 * @param recordsPerSecond the rate of accepted records
 * @param refusedPerSecond the rate of records rejected by the throughput limit of a shard
 * @param openShards the number of open shards in the stream
 * @param measuredShards the number of open shards whose load is known; lower for a few seconds after a leader change
 * @param shards the open shards that have load, hottest first
 */
public record StreamLoad(
        double bytesPerSecond,
        double recordsPerSecond,
        double refusedPerSecond,
        int openShards,
        int measuredShards,
        List<Shard> shards) {

    /**
     * Creates a load report, copying the shards.
     *
     * @param bytesPerSecond the rate of accepted bytes, counting data and partition keys
     * @param recordsPerSecond the rate of accepted records
     * @param refusedPerSecond the rate of records rejected by the throughput limit of a shard
     * @param openShards the number of open shards in the stream
     * @param measuredShards the number of open shards whose load is known; lower for a few seconds after a leader
     *     change
     * @param shards the open shards that have load, hottest first
     */
    public StreamLoad {
        shards = List.copyOf(shards);
    }

    /**
     * The load on one shard.
     *
     * @param shardId the ID of the shard, for example {@code shardId-000000000003}
     * @param bytesPerSecond the rate of accepted bytes, counting data and partition keys
     * @param recordsPerSecond the rate of accepted records
     * @param refusedPerSecond the rate of records rejected by the throughput limit of the shard
     * @param use the fraction of the write capacity in use; greater than 1 when records are being rejected
     * @param hotKeys the partition keys that account for a significant share of the load, heaviest first
     */
    public record Shard(
            String shardId,
            double bytesPerSecond,
            double recordsPerSecond,
            double refusedPerSecond,
            double use,
            List<HotKey> hotKeys) {

        /**
         * Creates a load report, copying the hot keys.
         *
         * @param shardId the ID of the shard, for example {@code shardId-000000000003}
         * @param bytesPerSecond the rate of accepted bytes, counting data and partition keys
         * @param recordsPerSecond the rate of accepted records
         * @param refusedPerSecond the rate of records rejected by the throughput limit of the shard
         * @param use the fraction of the write capacity in use; greater than 1 when records are being rejected
         * @param hotKeys the partition keys that account for a significant share of the load, heaviest first
         */
        public Shard {
            hotKeys = List.copyOf(hotKeys);
        }
    }

    /**
     * A partition key that accounts for a significant share of the load on a shard.
     *
     * @param partitionKey the partition key
     * @param share a lower bound on the key's share of the shard's load, from 0 to 1
     */
    public record HotKey(String partitionKey, double share) {}
}
