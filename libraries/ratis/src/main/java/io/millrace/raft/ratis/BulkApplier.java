package io.millrace.raft.ratis;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;

/** What Ratis tells and asks a state machine that applies several entries at once. */
public interface BulkApplier {

    /**
     * Is called on the updater's thread before an entry is applied. The state machine may apply it now, together with later ones. Ratis
     * still passes each of them to it afterward.
     */
    void applyAhead(LogEntryProto next, RaftLog log, long committedIndex);

    /** Returns whether a follower's new commits can wait for the updater's next poll, which is at most 100 ms away. This must not block. */
    boolean mayWaitForPoll();
}
