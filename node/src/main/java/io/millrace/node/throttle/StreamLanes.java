package io.millrace.node.throttle;

import io.millrace.common.limits.Lane;

/** A node divides its queues among streams, because most calls reach it through a port or another node that hides their client. */
public final class StreamLanes {

    private StreamLanes() {}

    /** Returns the lane of all work for a stream. */
    public static Lane of(long streamUid) {
        return new Lane(Long.toString(streamUid), "");
    }
}
