package io.millrace.delivery.shard;

import io.millrace.common.env.RandomSource;
import java.time.Duration;
import java.util.Optional;

/** How often a request was made, and how long it was waited for the next time. One thread at a time. */
final class Attempts {

    private int made;
    private Duration waited = Duration.ZERO;

    int made() {
        return made;
    }

    /**
     * Notes one that has failed.
     *
     * @param timeout how long all pauses may be together
     * @return the pause before the next; empty: there is none
     */
    Optional<Duration> failed(Duration timeout, RandomSource random) {
        made++;
        Duration left = timeout.minus(waited);
        if (left.isZero()) {
            return Optional.empty();
        }
        Duration usual = Backoff.beforeRequest(made, random);
        Duration pause = usual.compareTo(left) < 0 ? usual : left;
        waited = waited.plus(pause);
        return Optional.of(pause);
    }
}
