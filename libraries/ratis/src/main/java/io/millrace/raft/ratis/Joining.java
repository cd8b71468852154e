package io.millrace.raft.ratis;

/** What Ratis asks the state machine. To a new leader, a replica whose addition was interrupted looks like one that was removed. */
public interface Joining {

    /** Returns whether the replica still waits to become a member, and must therefore keep running. This must not block. */
    boolean isJoining();
}
