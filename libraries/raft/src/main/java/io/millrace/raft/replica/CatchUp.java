package io.millrace.raft.replica;

import java.time.Duration;
import java.util.Optional;

/**
 * Decides whether a replica keeps up. Under load a replica is always a few entries behind, and in an idle group one
 * missing entry may be all that shows a dead replica. So the measure is time: the replica must reach, within a limit,
 * the index that the leader had committed. Pure; not thread-safe.
 */
final class CatchUp {
    static final Duration MAX_LAG = Duration.ofSeconds(10);

    private long target = -1;
    private long sinceNanos;

    /** Takes a sample, about once a second. */
    void observe(long reached, long committed, long nowNanos) {
        if (reached >= target) {
            target = committed;
            sinceNanos = nowNanos;
        }
    }

    /** Describes the lag if it has lasted longer than the limit. */
    Optional<String> problem(long reached, long committed, long nowNanos) {
        return lag(reached, nowNanos)
                .map(lag -> "is " + (Math.max(committed, target) - reached) + " log entries and " + lag.toSeconds()
                        + " s behind its leader");
    }

    /** Returns the lag if it has lasted longer than the limit. */
    Optional<Duration> lag(long reached, long nowNanos) {
        Duration lag = Duration.ofNanos(nowNanos - sinceNanos);
        return reached < target && lag.compareTo(MAX_LAG) > 0 ? Optional.of(lag) : Optional.empty();
    }

    void reset() {
        target = -1;
    }
}
