package io.millrace.raft;

/** When a server without a log may help to found a group whose members come from the settings. */
public enum Founding {
    /** Only if every other member is known to be empty too. */
    IF_ALL_ARE_EMPTY,
    /** The operator has said that the members that do not respond are empty. */
    UNLESS_HISTORY_IS_SEEN,
    /** The data directory already belongs to a cluster, so the group must exist elsewhere. */
    NEVER
}
