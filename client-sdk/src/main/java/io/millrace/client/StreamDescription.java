package io.millrace.client;

import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamStatus;
import java.time.Duration;
import java.time.Instant;

/**
 * The status and settings of a stream, without its shards.
 *
 * @param name the name of the stream
 * @param uid a number that uniquely identifies the stream; a re-created stream has a different number
 * @param status the status of the stream
 * @param retention how long records are retained
 * @param created the creation time
 * @param openShards the number of shards that accept records
 * @param consumers the number of registered consumers
 * @param maxRecordKib the maximum record size in KiB
 * @param mode the capacity mode, which determines how the shard count is managed
 */
public record StreamDescription(
        String name,
        long uid,
        StreamStatus status,
        Duration retention,
        Instant created,
        int openShards,
        int consumers,
        int maxRecordKib,
        StreamMode mode) {}
