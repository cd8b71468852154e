package io.millrace.controller.publish;

/** The connection to one follower. Only the publisher's thread calls it. */
public interface ImageFollower {

    /** Returns whether the transport accepts more messages without excessive buffering. */
    boolean isReady();

    /** Sends a change. Called only while the follower is ready. */
    void send(ImageChange change);
}
