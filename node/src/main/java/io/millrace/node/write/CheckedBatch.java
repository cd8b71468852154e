package io.millrace.node.write;

import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.load.LoadSample;

/**
 * A Kafka producer's batch that is valid, as a block for one shard.
 *
 * @param payloadBytes the size of its records uncompressed, which the rate limits count
 * @param samples picks records for the search for hot keys
 */
public record CheckedBatch(
        StreamInfo stream,
        int partition,
        ShardInfo shard,
        EncodedBlock block,
        int records,
        int payloadBytes,
        LoadSample.Source samples) {}
