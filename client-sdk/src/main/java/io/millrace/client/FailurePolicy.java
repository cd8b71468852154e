package io.millrace.client;

import io.millrace.common.error.ExponentialBackoff;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Determines how a consumer group handles a record whose processing throws an exception. The group retries the record
 * with exponential backoff and then applies the action of the policy. It never skips a record silently. During the
 * retries, other shards continue, as do records with other keys in the same shard if the group processes keys in
 * parallel.
 *
 * <p>Instances are immutable. Start with {@link #retry()}, {@link #stop()}, {@link #park(String)} or {@link #skip()}.
 *
 * @param action the action to take after the last attempt
 * @param deadLetterStream the stream in which records are parked; present only with {@link Action#PARK}
 * @param attempts the total number of attempts per record, at least 1
 * @param firstPause the delay before the second attempt, which doubles for each further attempt
 * @param longestPause the maximum delay between attempts
 * @param filter the exceptions to which the action applies (see {@link #onlyFor}), or empty for all
 */
public record FailurePolicy(
        Action action,
        Optional<String> deadLetterStream,
        int attempts,
        Duration firstPause,
        Duration longestPause,
        Optional<Predicate<Throwable>> filter) {

    /** The action to take after the last attempt fails. */
    public enum Action {
        /**
         * The shard stops but stays with the worker, and the worker's callback is notified. All other shards continue.
         */
        STOP,
        /** The record is written to a dead-letter stream as a {@link DeadLetter}, and the shard continues. */
        PARK,
        /** The record is counted and logged, and the shard continues. */
        SKIP,
        /** The shard is reported as failing, and is retried until it succeeds. See {@link FailurePolicy#retry()}. */
        RETRY
    }

    /**
     * Creates a policy.
     *
     * @param action the action to take after the last attempt
     * @param deadLetterStream the stream in which records are parked; present only with {@link Action#PARK}
     * @param attempts the total number of attempts per record, at least 1
     * @param firstPause the delay before the second attempt, which doubles for each further attempt
     * @param longestPause the maximum delay between attempts
     * @param filter the exceptions to which the action applies, or empty for all
     * @throws IllegalArgumentException if a value is out of range; the message names the value
     */
    public FailurePolicy {
        if (attempts < 1) {
            throw new IllegalArgumentException("attempts must be at least 1, not " + attempts);
        }
        if (firstPause.isNegative() || longestPause.compareTo(firstPause) < 0) {
            throw new IllegalArgumentException("pauses from " + firstPause + " to " + longestPause
                    + " are invalid: the first must not be negative, and the"
                    + " longest must not be shorter than the first");
        }
        if (deadLetterStream.isPresent() != (action == Action.PARK)) {
            throw new IllegalArgumentException("a dead-letter stream is required with PARK and not allowed otherwise");
        }
    }

    /**
     * Creates a policy whose action applies to all exceptions.
     *
     * @param action the action to take after the last attempt
     * @param deadLetterStream the stream in which records are parked; present only with {@link Action#PARK}
     * @param attempts the total number of attempts per record, at least 1
     * @param firstPause the delay before the second attempt, which doubles for each further attempt
     * @param longestPause the maximum delay between attempts
     * @throws IllegalArgumentException if a value is out of range; the message names the value
     */
    public FailurePolicy(
            Action action,
            Optional<String> deadLetterStream,
            int attempts,
            Duration firstPause,
            Duration longestPause) {
        this(action, deadLetterStream, attempts, firstPause, longestPause, Optional.empty());
    }

    /**
     * Returns the default policy. It never gives up, so that a shard recovers by itself after an outage. After five
     * attempts, the shard is reported as failing, and the pauses keep doubling up to 30 seconds.
     *
     * <p>A {@link RecordProcessor} then receives the failed record again. A {@link ShardProcessor} may hold a broken
     * connection, so it is replaced: it receives {@code handOver}, and a new processor resumes after the checkpoint,
     * possibly on another worker. That also happens if {@code started} or {@code shardEnded} throws. An {@link Error}
     * stops the shard, as with every policy.
     *
     * @return the policy
     */
    public static FailurePolicy retry() {
        FailurePolicy base = stop();
        return new FailurePolicy(
                Action.RETRY, Optional.empty(), base.attempts, base.firstPause, Duration.ofSeconds(30));
    }

    /** {@return a policy that makes five attempts within about 1.5 seconds and then stops the shard} */
    public static FailurePolicy stop() {
        return new FailurePolicy(Action.STOP, Optional.empty(), 5, Duration.ofMillis(100), Duration.ofSeconds(10));
    }

    /**
     * Returns a policy that makes five attempts and then writes the record to a dead-letter stream.
     *
     * @param deadLetterStream the name of the dead-letter stream, which must exist
     * @return a policy with the same attempts and delays as {@link #stop()}
     */
    public static FailurePolicy park(String deadLetterStream) {
        FailurePolicy base = stop();
        return new FailurePolicy(
                Action.PARK, Optional.of(deadLetterStream), base.attempts, base.firstPause, base.longestPause);
    }

    /** {@return a policy that makes five attempts and then skips and counts the record} */
    public static FailurePolicy skip() {
        FailurePolicy base = stop();
        return new FailurePolicy(Action.SKIP, Optional.empty(), base.attempts, base.firstPause, base.longestPause);
    }

    /**
     * Returns a copy of this policy whose action applies only to some exceptions. All other failures, including a failure
     * to park a record, are handled as by {@link #retry()}, with the pauses of this policy. This keeps an outage from
     * parking or skipping good records.
     *
     * @param isBadRecord receives the exception exactly as it was thrown. If it throws too, the record is retried.
     * @return the modified copy
     */
    public FailurePolicy onlyFor(Predicate<Throwable> isBadRecord) {
        return new FailurePolicy(
                action, deadLetterStream, attempts, firstPause, longestPause, Optional.of(isBadRecord));
    }

    /**
     * Returns a copy of this policy with the given number of attempts.
     *
     * @param count the total number of attempts per record, at least 1
     * @return the modified copy
     */
    public FailurePolicy withAttempts(int count) {
        return new FailurePolicy(action, deadLetterStream, count, firstPause, longestPause, filter);
    }

    /**
     * Returns a copy of this policy with the given delays.
     *
     * @param first the delay before the second attempt, which doubles for each further attempt; must not be negative
     * @param longest the maximum delay; must not be shorter than {@code first}
     * @return the modified copy
     */
    public FailurePolicy withPauses(Duration first, Duration longest) {
        return new FailurePolicy(action, deadLetterStream, attempts, first, longest, filter);
    }

    /**
     * Returns the delay before the next attempt.
     *
     * @param failedAttempts the number of failed attempts so far, starting at 1
     * @return the delay, at most {@link #longestPause}
     */
    public Duration pauseAfter(int failedAttempts) {
        return ExponentialBackoff.ofMillis(firstPause.toMillis(), longestPause.toMillis())
                .delay(failedAttempts);
    }
}
