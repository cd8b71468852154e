package io.millrace.raft;

import io.millrace.common.id.NodeId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.util.CodeInjectionForTesting;

/** Checks the rules of Raft at each message, because a broken rule is far more common than a visible loss. Thread-safe. */
final class RaftRules implements AutoCloseable {

    private static final String APPEND_BEGINS = "RaftServerImpl.appendEntries";
    private static final int MAX_VIOLATIONS = 10;

    private final Function<NodeId, FaultyDisk> disks;
    private final List<String> violations = new CopyOnWriteArrayList<>();
    private final Map<String, Long> counts = new ConcurrentSkipListMap<>();

    /** Facts that may have only one value, such as the leader of a term. */
    private final Map<String, Object> facts = new ConcurrentHashMap<>();

    /**
     * @param replicas returns null for a replica that does not run
     * @param pause may suspend a thread that handles an append, as a scheduler can
     */
    RaftRules(Function<NodeId, FaultyDisk> disks, Function<NodeId, Division> replicas, Runnable pause) {
        this.disks = disks;
        // A response does not show when its entries were appended, so that is checked on the follower's thread.
        ThreadLocal<AppendEntriesRequestProto> current = new ThreadLocal<>();
        CodeInjectionForTesting.put(APPEND_BEGINS, (follower, leader, arguments) -> {
            current.set((AppendEntriesRequestProto) arguments[1]);
            return true;
        });
        CodeInjectionForTesting.put(LogSegment.APPEND_RECORD, (segment, entry, none) -> {
            AppendEntriesRequestProto append = current.get();
            Division follower = append == null ? null : replicas.apply(receiver(append.getServerRequest()));
            if (follower != null) {
                if (entry.equals(TermIndex.valueOf(append.getEntries(0)))) {
                    pause.run();
                }
                long term = follower.getInfo().getCurrentTerm();
                require(
                        term == append.getLeaderTerm(),
                        follower.getId() + " appended " + entry + " in term " + term + " for a leader of term "
                                + append.getLeaderTerm());
            }
            return true;
        });
    }

    void checkRequest(Object request) {
        if (request instanceof AppendEntriesRequestProto append) {
            leads(sender(append.getServerRequest()), append.getLeaderTerm());
            append.getEntriesList()
                    .forEach(entry -> requireOne(entryOf(append, entry.getIndex()), TermIndex.valueOf(entry)));
            if (append.hasPreviousLog()) {
                requireOne(
                        entryOf(append, append.getPreviousLog().getIndex()),
                        TermIndex.valueOf(append.getPreviousLog()));
            }
        } else if (request instanceof InstallSnapshotRequestProto install) {
            leads(sender(install.getServerRequest()), install.getLeaderTerm());
        } else if (request instanceof RequestVoteRequestProto vote) {
            voted(sender(vote.getServerRequest()), vote);
        }
    }

    void checkResponse(Object request, Object response) {
        if (request instanceof AppendEntriesRequestProto append
                && response instanceof AppendEntriesReplyProto reply
                && reply.getResult() == AppendResult.SUCCESS) {
            NodeId follower = receiver(append.getServerRequest());
            FaultyDisk disk = disks.apply(follower);
            require(
                    disk.syncedTerm() >= append.getLeaderTerm(),
                    follower + " followed term " + append.getLeaderTerm() + " before it was on disk");
            if (facts.get(entryOf(append, reply.getMatchIndex())) instanceof TermIndex entry) {
                count("acknowledgments");
                require(disk.hasSynced(entry), follower + " acknowledged " + entry + " before it was on disk");
            }
        } else if (request instanceof RequestVoteRequestProto vote
                && response instanceof RequestVoteReplyProto reply
                && reply.getServerReply().getSuccess()) {
            voted(receiver(vote.getServerRequest()), vote);
        } else if (request instanceof InstallSnapshotRequestProto install
                && response instanceof InstallSnapshotReplyProto reply
                && reply.getSnapshotIndex() > 0) {
            NodeId follower = receiver(install.getServerRequest());
            require(
                    disks.apply(follower).durableState().index() >= reply.getSnapshotIndex(),
                    follower + " reported checkpoint " + reply.getSnapshotIndex() + " before it was on disk");
        }
    }

    private void leads(NodeId leader, long term) {
        if (requireOne("the leader of term " + term, leader)) {
            count("leaders");
        }
    }

    private void voted(NodeId voter, RequestVoteRequestProto vote) {
        if (!vote.getPreVote()) {
            NodeId candidate = sender(vote.getServerRequest());
            String fact = "the vote of " + voter + " in term " + vote.getCandidateTerm();
            count("votes");
            requireOne(fact, candidate);
            require(
                    disks.apply(voter).hasSyncedVote(vote.getCandidateTerm(), candidate.value()),
                    fact + " was not on disk");
        }
    }

    /** Notes a fact, and returns whether it is new. */
    boolean requireOne(String fact, Object value) {
        Object earlier = facts.putIfAbsent(fact, value);
        require(earlier == null || earlier.equals(value), fact + " is both " + earlier + " and " + value);
        return earlier == null;
    }

    void require(boolean holds, String violation) {
        if (!holds && violations.size() < MAX_VIOLATIONS) {
            violations.add(violation);
        }
    }

    /** Counts an event, so that a run can show what it has covered. */
    void count(String event) {
        counts.merge(event, 1L, Long::sum);
    }

    Map<String, Long> counts() {
        return counts;
    }

    List<String> violations() {
        return violations;
    }

    private static String entryOf(AppendEntriesRequestProto append, long index) {
        return "entry " + index + " at the leader of term " + append.getLeaderTerm();
    }

    private static NodeId sender(RaftRpcRequestProto header) {
        return new NodeId(header.getRequestorId().toStringUtf8());
    }

    private static NodeId receiver(RaftRpcRequestProto header) {
        return new NodeId(header.getReplyId().toStringUtf8());
    }

    @Override
    public void close() {
        List.of(APPEND_BEGINS, LogSegment.APPEND_RECORD).forEach(CodeInjectionForTesting::remove);
    }
}
