package io.millrace.delivery.shard;

import io.millrace.common.delivery.RetryLimits;
import io.millrace.common.env.RandomSource;
import io.millrace.delivery.destination.Output;
import io.millrace.workers.http.EndpointException;
import java.time.Duration;
import java.util.Optional;

/** How often a request was made, and how long it was waited for the next time. One thread at a time. */
final class Attempts {

    private int made;
    private int rejections;
    private Duration waited = Duration.ZERO;

    int made() {
        return made;
    }

    /**
     * Notes one that has failed.
     *
     * @param timeout how long all pauses may be together; even without a limit, rejected records must not stop the later ones
     * @return the pause before the next; empty: there is none
     */
    Optional<Duration> failed(EndpointException failure, Duration timeout, RandomSource random) {
        made++;
        rejections += failure.isRejection() ? 1 : 0;
        Duration left = timeout.minus(waited);
        if (left.isZero()
                || !failure.kind().canChange()
                || (timeout.equals(Output.UNLIMITED) && rejections > RetryLimits.AFTER_REJECTION)) {
            return Optional.empty();
        }
        Duration usual = Backoff.beforeRequest(made, random);
        Duration pause = usual.compareTo(left) < 0 ? usual : left;
        waited = waited.plus(pause);
        return Optional.of(pause);
    }
}
