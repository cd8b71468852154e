package io.millrace.workers;

import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Why a worker makes no progress with a shard, or with all that a server has.
 *
 * @param cause for metrics
 * @param sinceMillis when it began, milliseconds since the epoch
 * @param reason for people; it has no secrets
 */
public record Stall(Cause cause, long sinceMillis, String reason) {

    /** What is in the way. */
    public enum Cause {
        /** A store, an endpoint or a function fails, or does not answer. */
        DESTINATION,
        /** A shard cannot be read. */
        SOURCE,
        /** The consumer group does not store the position of the worker. */
        CHECKPOINT,
        /** The worker cannot start, or has stopped. */
        WORKER,
        /** Other shards hold all the memory that workers may use. */
        MEMORY
    }

    /** The one that has lasted longest; lack of memory follows from the others, so it comes last. */
    public static Optional<Stall> first(Stream<Stall> stalls) {
        return stalls.min(Comparator.comparing((Stall stall) -> stall.cause == Cause.MEMORY)
                .thenComparingLong(Stall::sinceMillis));
    }
}
