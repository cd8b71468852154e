package io.millrace.node.job.clean;

import java.time.Duration;

/**
 * What the cleaner of a node may use.
 *
 * @param bytesPerSecond the uncompressed bytes that it and erasures each read per second, at most
 * @param mapBytes the size of the map of keys, which limits how many distinct keys one pass takes on
 * @param interval the pause after it has found no partition to clean
 */
public record CleanerSettings(long bytesPerSecond, long mapBytes, Duration interval) {

    public static final CleanerSettings DEFAULTS = new CleanerSettings(128L << 20, 64L << 20, Duration.ofSeconds(15));

    /** While writes wait for the log, the cleaner rests this many times as long as it has worked. */
    private static final int YIELD_FACTOR = 4;

    /** Returns the pause after a step that has read some bytes. */
    public Duration pauseAfter(long bytes, Duration took, boolean writersWait) {
        Duration forRate = Duration.ofNanos((long) (1e9 * (double) bytes / (double) bytesPerSecond))
                .minus(took);
        Duration forWriters = writersWait ? took.multipliedBy(YIELD_FACTOR) : Duration.ZERO;
        return forRate.compareTo(forWriters) > 0 ? forRate : forWriters;
    }
}
