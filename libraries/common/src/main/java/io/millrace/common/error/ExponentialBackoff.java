package io.millrace.common.error;

import java.time.Duration;

/**
 * A delay that doubles after each failure, up to a maximum. Callers that need jitter apply it to the result.
 *
 * @param initial the delay after the first failure
 * @param max the longest delay; it takes precedence if it is shorter than {@code initial}
 */
public record ExponentialBackoff(Duration initial, Duration max) {

    /** Rejects negative delays. */
    public ExponentialBackoff {
        if (initial.isNegative() || max.isNegative()) {
            throw new IllegalArgumentException("delays must not be negative, but are " + initial + " and " + max);
        }
    }

    /** Creates a backoff from delays in milliseconds. */
    public static ExponentialBackoff ofMillis(long initial, long max) {
        return new ExponentialBackoff(Duration.ofMillis(initial), Duration.ofMillis(max));
    }

    /**
     * Returns the delay before the next attempt.
     *
     * @param failures the number of consecutive failures; values below 1 count as 1
     */
    public Duration delay(long failures) {
        Duration delay = next(Duration.ZERO);
        for (long i = 1; i < failures && !delay.isZero() && !delay.equals(max); i++) {
            delay = next(delay);
        }
        return delay;
    }

    /**
     * Returns the delay that follows another one, for callers that keep the last delay instead of a count.
     *
     * @param previous the last delay, or zero if there was none
     */
    public Duration next(Duration previous) {
        // The subtraction avoids the overflow that doubling first could cause.
        if (initial.compareTo(max) >= 0 || previous.compareTo(max.minus(previous)) >= 0) {
            return max;
        }
        Duration doubled = previous.plus(previous);
        return doubled.compareTo(initial) < 0 ? initial : doubled;
    }
}
