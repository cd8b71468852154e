package org.apache.ratis.server.impl;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.util.LifeCycle;

/**
 * Lets a state machine install a snapshot in its own order of steps. This class is Millrace's, and is in Ratis' package to reach its
 * state. Use it only while the result of {@link Installer#catchUp} is pending, because the log takes no entries during that time.
 */
public final class SnapshotControl {

    /** What the state machine must implement. */
    public interface Installer {
        /**
         * Brings the replica up to the start of a leader's log. This is called under the server's lock, and must not block.
         *
         * @param members the leader's configuration when it sent the request
         */
        CompletableFuture<?> catchUp(
                SnapshotControl control, RaftPeerId leader, TermIndex firstInLog, LogEntryProto members);
    }

    private final RaftServerImpl server;
    private final ServerState state;

    SnapshotControl(RaftServerImpl server) {
        this.server = server;
        state = server.getState();
    }

    public long commitIndex() {
        return state.getLog().getLastCommittedIndex();
    }

    /**
     * Commits the local log up to an index if it is known to match the leader's that far, and returns whether it is.
     *
     * @param index an index that the group has committed
     * @param witness an entry of the leader's log, at or after that index
     */
    public boolean commitIfPresent(long index, TermIndex witness) {
        synchronized (server) {
            if (!state.getLog().contains(witness)) {
                return commitIndex() >= index;
            }
            state.updateCommitIndex(index, witness.getTerm(), false);
            return true;
        }
    }

    /**
     * Has the apply thread call the state machine's {@code reinitialize}, which must then {@link #replaceLog}. The log must lack the
     * snapshot's last entry. That entry is committed, so this replica wins no election until it has the snapshot.
     */
    public void reinitialize(TermIndex snapshot) throws IOException {
        synchronized (server) {
            server.assertLifeCycleState(LifeCycle.States.STARTING_OR_RUNNING);
            var unused = server.changeToFollowerAndPersistMetadata(snapshot.getTerm(), true, "installation");
            server.getStateMachine().pause();
            state.getStateMachineUpdater().reloadStateMachine();
        }
    }

    /**
     * Deletes the whole log durably, and begins an empty one after a snapshot that the state machine already reports.
     *
     * @param configuration the members, with the snapshot's term and index
     */
    public void replaceLog(LogEntryProto configuration) {
        CompletableFuture<Long> deleted;
        synchronized (server) {
            deleted = state.getLog().onSnapshotInstalled(configuration.getIndex());
            state.truncate(configuration.getIndex());
            state.setRaftConf(LogProtoUtils.toRaftConfiguration(configuration));
            TransactionManager unapplied = server.getTransactionManager();
            List.copyOf(unapplied.getMap().keySet()).forEach(unapplied::remove);
        }
        deleted.join();
    }
}
