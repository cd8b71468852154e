package io.millrace.delivery.shard;

import io.millrace.common.error.MillraceException;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import io.millrace.delivery.sink.SinkException;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Why a delivery makes no progress with a shard, or with all that a server has.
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
        /** The consumer group does not store how far the delivery is. */
        CHECKPOINT,
        /** The worker cannot start, or has stopped. */
        WORKER,
        /** Other objects hold all of {@code delivery.memory}. */
        MEMORY
    }

    /** The one that has lasted longest; lack of memory follows from the others, so it comes last. */
    public static Optional<Stall> first(Stream<Stall> stalls) {
        return stalls.min(Comparator.comparing((Stall stall) -> stall.cause == Cause.MEMORY)
                .thenComparingLong(Stall::sinceMillis));
    }

    /** Stores, endpoints and groups say what is the matter; anything else needs its name. */
    public static String reason(Throwable e) {
        return e instanceof SinkException || e instanceof MillraceException || e instanceof TryAgainException
                ? String.valueOf(e.getMessage())
                : e.toString();
    }
}
