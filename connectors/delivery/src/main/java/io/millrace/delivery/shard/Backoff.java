package io.millrace.delivery.shard;

import io.millrace.common.env.RandomSource;
import java.time.Duration;

/** Pauses between tries: up to twice as long each time, from 1 s to 2 min, at random so that shards do not come all at once. */
final class Backoff {

    private static final long SHORTEST_MILLIS = 1000;
    private static final long LONGEST_MILLIS = 120_000;
    private static final int DOUBLINGS = 7;

    /** Amazon Data Firehose's, with HTTP endpoints. */
    private static final double SPREAD = 0.15;

    private Backoff() {}

    /**
     * The next pause before an endpoint is asked again.
     *
     * @param failures tries that have failed, at least 1
     */
    static Duration beforeRequest(int failures, RandomSource random) {
        long usual = Math.min(LONGEST_MILLIS, SHORTEST_MILLIS << Math.min(DOUBLINGS, failures - 1));
        return Duration.ofMillis(Math.round(usual * (1 - SPREAD + 2 * SPREAD * random.nextDouble())));
    }

    /**
     * The next pause before a store is asked again.
     *
     * @param failures tries that have failed, at least 1
     */
    static Duration after(int failures, RandomSource random) {
        long most = Math.min(LONGEST_MILLIS, SHORTEST_MILLIS << Math.min(DOUBLINGS, failures));
        return Duration.ofMillis(SHORTEST_MILLIS + (long) (random.nextDouble() * (most - SHORTEST_MILLIS)));
    }
}
