package io.millrace.raft.ratis;

/** What Ratis asks the state machine when a leader says that the replica is not a member. */
public interface Removable {

    /** Returns whether a leader may still add the replica, which must therefore keep running. This must not block. */
    boolean mayBeAdded();
}
