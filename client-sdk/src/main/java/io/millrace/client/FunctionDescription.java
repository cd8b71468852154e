package io.millrace.client;

import java.time.Instant;
import java.util.List;

/**
 * A function and its progress.
 *
 * @param name the name
 * @param id a UUID that was chosen at creation, by which Lambda's API knows the function
 * @param version starts at 1 and grows with each change
 * @param created when the function was created
 * @param settings the settings, with defaults filled in and secrets hidden
 * @param status what the function is doing
 * @param statusReason an explanation of the status, or empty
 * @param counts what became of the records since creation
 * @param stalled the shards, queues and workers that make no progress, longest first
 */
public record FunctionDescription(
        String name,
        String id,
        long version,
        Instant created,
        FunctionSettings settings,
        Status status,
        String statusReason,
        Counts counts,
        List<Blocked> stalled) {

    /** The states of a function. */
    public enum Status {
        /** A server is checking the settings. */
        CREATING,
        /** The handler is being called. */
        ACTIVE,
        /** A user has stopped the function. */
        PAUSED,
        /** The function was changed or resumed, and is checked again. */
        UPDATING,
        /** The workers are stopping. */
        DELETING,
        /** The check failed. Updating or resuming the function repeats it. */
        FAILED
    }

    /**
     * What became of the records.
     *
     * @param read records taken from the source; for a queue, each receive of a message counts
     * @param filtered records that matched no filter
     * @param delivered records that the handler accepted
     * @param givenUp records whose last retry failed
     * @param expired records that exceeded the maximum age or the stream's retention
     * @param returned messages that failed and were left in their queue
     */
    public record Counts(long read, long filtered, long delivered, long givenUp, long expired, long returned) {

        /** {@return the records that were read and have no outcome yet} */
        public long inProgress() {
            return read - filtered - delivered - givenUp - expired - returned;
        }
    }

    /**
     * A stalled shard, queue or worker.
     *
     * @param shardId the shard, or empty for a queue or a whole worker
     * @param since when it last made progress
     * @param reason the cause
     * @param server the server that reported it, or empty if the controller observed it
     */
    public record Blocked(String shardId, Instant since, String reason, String server) {}
}
