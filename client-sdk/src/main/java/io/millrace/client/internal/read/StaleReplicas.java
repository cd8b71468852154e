package io.millrace.client.internal.read;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds the replicas that respond but get a reader no further. A replica that is cut off from its leader keeps sending empty pages, of
 * which none says that the reader has caught up, and its server's shard map does not name the new leader. Guarded by its source.
 */
final class StaleReplicas {

    /** This is much longer than an election, during which every replica looks stale. */
    private static final long PROGRESS_TIMEOUT_NANOS = Duration.ofSeconds(10).toNanos();

    private static final long AVOID_NANOS = Duration.ofMinutes(1).toNanos();

    private final TimeSource time;
    private final Map<String, Long> foundNanos = new HashMap<>();
    private String suspect = "";
    private long suspectSinceNanos;

    StaleReplicas(TimeSource time) {
        this.time = time;
    }

    /** Notes that a replica has sent records, or has confirmed that there are no more. */
    void progress(String endpoint) {
        suspect = "";
        foundNanos.remove(endpoint);
    }

    /** Notes a response that did neither, and returns whether it makes the replica stale. */
    boolean noProgress(String endpoint) {
        long now = time.monotonicNanos();
        if (!suspect.equals(endpoint)) {
            suspect = endpoint;
            suspectSinceNanos = now;
        }
        // A replica that was stale before gets only one chance to show that it has recovered.
        boolean tolerated = now - suspectSinceNanos < PROGRESS_TIMEOUT_NANOS && !foundNanos.containsKey(endpoint);
        if (tolerated || contains(endpoint)) {
            return false;
        }
        foundNanos.put(endpoint, now);
        return true;
    }

    boolean contains(String endpoint) {
        Long found = foundNanos.get(endpoint);
        return found != null && time.monotonicNanos() - found < AVOID_NANOS;
    }
}
