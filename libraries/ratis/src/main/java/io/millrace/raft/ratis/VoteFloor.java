package io.millrace.raft.ratis;

import org.apache.ratis.server.protocol.TermIndex;

/** What Ratis asks the state machine before a vote. A replica's own log does not show the entries that it may have lost. */
public interface VoteFloor {

    /** Returns whether the replica may vote for a log that ends with this entry, which may be its own. This must not block. */
    boolean mayVoteFor(TermIndex lastEntry);
}
