package io.millrace.controller.publish;

/** The connection to one follower. Only the publisher's thread calls it. */
public interface ImageFollower {

    /** Returns whether the transport accepts more messages without excessive buffering. */
    boolean isReady();

    /**
     * Returns false if the follower runs an earlier version that cannot read the delta. It is then sent a snapshot
     * instead.
     */
    default boolean reads(ImageChange delta) {
        return true;
    }

    /** Sends a change. Called only while the follower is ready. */
    void send(ImageChange change);
}
