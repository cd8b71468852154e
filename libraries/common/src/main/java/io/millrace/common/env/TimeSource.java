package io.millrace.common.env;

import io.millrace.common.clock.ClusterTime;

/** Provides a wall clock and a monotonic clock. Their values must not be mixed. */
public interface TimeSource {

    /**
     * {@return the time in milliseconds since the epoch} This clock may jump. On a server it is the cluster time; see
     * {@link ClusterClock}.
     */
    long wallMillis();

    /**
     * {@return the nanoseconds since an arbitrary origin} This clock never goes backward, and only differences between
     * its values are meaningful.
     */
    long monotonicNanos();

    /**
     * {@return the same time as {@link #wallMillis}, with an assessment of its reliability} Use this for irreversible
     * actions, such as deleting expired records.
     */
    default ClusterTime clusterTime() {
        return ClusterTime.of(wallMillis());
    }
}
