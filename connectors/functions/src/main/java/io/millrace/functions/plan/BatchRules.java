package io.millrace.functions.plan;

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

    private static final long FIRST_PAUSE_MILLIS = 100;
    private static final long MAX_PAUSE_MILLIS = 30_000;

    /** Returns the pause after a number of consecutive failures, which is at least 1. */
    public static long pauseMillis(int failures) {
        return Math.min(MAX_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << Math.min(failures - 1, 20));
    }

    boolean isExhausted(int attempts) {
        return maxRetries >= 0 && attempts > maxRetries;
    }
}
