package io.millrace.functions.plan;

import io.millrace.common.error.ExponentialBackoff;

/**
 * The settings of a function that decide about batches. A duration of 0 turns its feature off.
 *
 * @param maxRetries -1 for no limit
 * @param spreadsKeyless whether records without a key may use all lanes
 * @param ordersEmptyKeys whether an empty key counts as a key then
 */
public record BatchRules(
        int batchSize,
        long batchWindowMillis,
        int lanes,
        int maxRetries,
        long maxAgeMillis,
        boolean bisect,
        long tumblingMillis,
        boolean spreadsKeyless,
        boolean ordersEmptyKeys) {

    private static final ExponentialBackoff PAUSES = ExponentialBackoff.ofMillis(100, 30_000);

    /** Returns the pause after a number of consecutive failures, which is at least 1. */
    public static long pauseMillis(int failures) {
        return PAUSES.delay(failures).toMillis();
    }

    boolean isExhausted(int attempts) {
        return maxRetries >= 0 && attempts > maxRetries;
    }
}
