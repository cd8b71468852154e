package io.millrace.common.metadata;

/** The capacity mode of a stream, which determines how its shard count is managed (Kinesis {@code StreamMode}). */
public enum StreamMode {
    /** Users manage the shards by splitting them, merging them or setting the shard count. */
    PROVISIONED,
    /**
     * The controllers scale the stream with its load. Requests from users to split shards, merge shards or set the
     * shard count are rejected.
     */
    ON_DEMAND
}
