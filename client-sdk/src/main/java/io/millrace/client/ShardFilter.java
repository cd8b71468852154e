package io.millrace.client;

import java.time.Instant;

/**
 * Selects the shards that {@link AdminClient#listShards} returns. The kinds correspond to {@code ShardFilterType} in
 * the Kinesis API.
 *
 * @param kind the kind of filter
 * @param shardId the shard ID for {@link Kind#AFTER_SHARD_ID}, otherwise empty
 * @param timestampMillis the time in milliseconds since the epoch for the two TIMESTAMP kinds, otherwise 0
 */
public record ShardFilter(Kind kind, String shardId, long timestampMillis) {

    /** The kind of filter. */
    public enum Kind {
        /** Selects the shards after the given shard. */
        AFTER_SHARD_ID,
        /** Selects the shards that were open at the trim horizon. */
        AT_TRIM_HORIZON,
        /** Selects all shards within the retention period. */
        FROM_TRIM_HORIZON,
        /** Selects the shards that are currently open. */
        AT_LATEST,
        /** Selects the shards that were open at the given time. */
        AT_TIMESTAMP,
        /** Selects the shards that were closed at or after the given time, and all open shards. */
        FROM_TIMESTAMP
    }

    /** {@return a filter that selects all shards within the retention period} */
    public static ShardFilter all() {
        return new ShardFilter(Kind.FROM_TRIM_HORIZON, "", 0);
    }

    /** {@return a filter that selects the shards that are currently open} */
    public static ShardFilter open() {
        return new ShardFilter(Kind.AT_LATEST, "", 0);
    }

    /**
     * Returns a filter that selects the shards after the given shard.
     *
     * @param shardId the ID of a shard, which is itself excluded
     * @return the filter
     */
    public static ShardFilter after(String shardId) {
        return new ShardFilter(Kind.AFTER_SHARD_ID, shardId, 0);
    }

    /** {@return a filter that selects the shards that were open at the trim horizon} */
    public static ShardFilter openAtTrimHorizon() {
        return new ShardFilter(Kind.AT_TRIM_HORIZON, "", 0);
    }

    /**
     * Returns a filter that selects the shards that were open at the given time.
     *
     * @param time the time, in whole milliseconds
     * @return the filter
     */
    public static ShardFilter openAt(Instant time) {
        return new ShardFilter(Kind.AT_TIMESTAMP, "", time.toEpochMilli());
    }

    /**
     * Returns a filter that selects the shards that were closed at or after the given time, and all open shards.
     *
     * @param time the time, in whole milliseconds
     * @return the filter
     */
    public static ShardFilter from(Instant time) {
        return new ShardFilter(Kind.FROM_TIMESTAMP, "", time.toEpochMilli());
    }
}
