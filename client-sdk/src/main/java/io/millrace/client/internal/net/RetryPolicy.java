package io.millrace.client.internal.net;

import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ExponentialBackoff;
import java.time.Duration;

/**
 * Determines the delay before a retry. It applies full jitter to an exponentially growing interval, and never waits
 * less than the server requested.
 *
 * @param base the interval for the first retry
 * @param max the maximum interval
 */
public record RetryPolicy(Duration base, Duration max) {

    /**
     * The policy for requests that wait for a new leader or for capacity. It retries quickly at first, and the interval
     * grows to at most half a second.
     */
    public static final RetryPolicy DEFAULT = new RetryPolicy(Duration.ofMillis(20), Duration.ofMillis(500));

    /**
     * Returns the delay before the next attempt.
     *
     * @param failures the number of failed attempts so far, at least 1
     * @param retryAfter the delay that the server requested, or zero if it requested none
     */
    public Duration next(int failures, Duration retryAfter, RandomSource random) {
        long span = new ExponentialBackoff(base, max).delay(failures).toNanos();
        Duration jittered = Duration.ofNanos((long) (span * random.nextDouble()));
        return retryAfter.plus(jittered);
    }
}
