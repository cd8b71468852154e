package io.millrace.node.queue;

import io.millrace.common.env.TimeSource;
import io.millrace.node.cluster.MetadataFreshness;
import java.time.Duration;

/** Knows whether the leading controller has recently confirmed this node's metadata. Thread-safe. */
final class RecentMetadata {

    /** This outlasts one failed confirmation, and is far shorter than the default grace period of a retention. */
    private static final Duration MAX_AGE = Duration.ofSeconds(15);

    private final MetadataFreshness freshness;
    private final TimeSource time;
    private volatile long untilNanos;

    RecentMetadata(MetadataFreshness freshness, TimeSource time) {
        this.freshness = freshness;
        this.time = time;
        untilNanos = time.monotonicNanos();
    }

    /** Asks for a confirmation, without waiting for it. */
    void renew() {
        long asked = time.monotonicNanos();
        var unused = freshness.confirm().thenAccept(confirmed -> {
            if (confirmed) {
                untilNanos = asked + MAX_AGE.toNanos();
            }
        });
    }

    boolean isConfirmed() {
        return time.monotonicNanos() - untilNanos < 0;
    }
}
