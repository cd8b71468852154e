package io.millrace.common.env;

import io.millrace.common.clock.ClusterTime;

/** Two clocks that must not be mixed. */
public interface TimeSource {

    /** Milliseconds since the epoch; may jump. On a server it is the cluster's time, see {@link ClusterClock}. */
    long wallMillis();

    /** Nanoseconds since some moment; only for differences; never goes back. */
    long monotonicNanos();

    /** The same as {@link #wallMillis}, with what is thought of it: for what cannot be undone, such as forgetting old records. */
    default ClusterTime clusterTime() {
        return ClusterTime.of(wallMillis());
    }
}
