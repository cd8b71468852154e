package io.millrace.delivery.shard;

import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ExponentialBackoff;
import java.time.Duration;

/** Pauses between tries: up to twice as long each time, from 1 s to 2 min, at random so that shards do not come all at once. */
final class Backoff {

    private static final long SHORTEST_MILLIS = 1000;
    private static final ExponentialBackoff DELAYS = ExponentialBackoff.ofMillis(SHORTEST_MILLIS, 120_000);

    /** Amazon Data Firehose's, with HTTP endpoints. */
    private static final double SPREAD = 0.15;

    private Backoff() {}

    /**
     * The next pause before an endpoint is asked again.
     *
     * @param failures tries that have failed, at least 1
     */
    static Duration beforeRequest(int failures, RandomSource random) {
        long usual = DELAYS.delay(failures).toMillis();
        return Duration.ofMillis(Math.round(usual * (1 - SPREAD + 2 * SPREAD * random.nextDouble())));
    }

    /**
     * The next pause before a store is asked again.
     *
     * @param failures tries that have failed, at least 1
     */
    static Duration after(int failures, RandomSource random) {
        long most = DELAYS.delay(failures + 1L).toMillis();
        return Duration.ofMillis(SHORTEST_MILLIS + (long) (random.nextDouble() * (most - SHORTEST_MILLIS)));
    }
}
