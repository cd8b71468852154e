package io.millrace.client;

import java.util.Optional;

/**
 * Explains why a shard is or is not held by a worker of a consumer group.
 *
 * @param stream the name of the stream
 * @param shardId the ID of the shard, or empty if the stream does not exist
 * @param state the lifecycle state of the lease: HELD, REVOKED, HOLDER_SILENT, ASSIGNING, WAITS_FOR_PARENTS, NO_WORKER,
 *     FINISHED, BEFORE_START or STREAM_MISSING
 * @param worker the worker that holds the lease, or empty if there is none
 * @param reason a human-readable explanation
 */
public record ShardExplanation(
        String stream, Optional<String> shardId, String state, Optional<String> worker, String reason) {}
