package io.millrace.client;

import java.time.Instant;
import java.util.Optional;

/**
 * Explains why a shard is or is not held by a worker of a consumer group.
 *
 * @param stream the name of the stream
 * @param shardId the ID of the shard, or empty if the stream does not exist
 * @param state the lifecycle state of the lease: HELD, FAILING, REVOKED, HOLDER_SILENT, ASSIGNING, WAITS_FOR_PARENTS, NO_WORKER,
 *     FINISHED, BEFORE_START or STREAM_MISSING
 * @param worker the worker that holds the lease, or empty if there is none
 * @param reason a human-readable explanation
 * @param failure the failure that the shard's worker reports, if any
 */
public record ShardExplanation(
        String stream,
        Optional<String> shardId,
        String state,
        Optional<String> worker,
        String reason,
        Optional<Failure> failure) {

    /**
     * Why a worker makes no progress in a shard.
     *
     * @param sequenceNumber the first record of the call that has failed, or empty if the failure concerns no record
     * @param exceptionClass the name of the exception's class; only the worker's log has the message
     * @param since the time at which the shard began to fail
     * @param isRetried {@code false} if the shard stays stopped until its worker restarts
     */
    public record Failure(Optional<String> sequenceNumber, String exceptionClass, Instant since, boolean isRetried) {}
}
