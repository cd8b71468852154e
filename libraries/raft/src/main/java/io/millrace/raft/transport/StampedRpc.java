package io.millrace.raft.transport;

import io.millrace.raft.replica.LeadershipCheck;
import io.millrace.raft.transport.SilentPeers.Kind;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/** Ratis' calls to other servers, with the stamp of the {@link PeerGate} on each request. {@link SilentPeers} hears of them. */
record StampedRpc(GrpcServicesImpl ratis, PeerGate gate, SilentPeers silent, Map<RaftGroupId, LeadershipCheck> checks)
        implements GrpcServices {

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        RaftPeerId voter = RaftPeerId.valueOf(request.getServerRequest().getReplyId());
        silent.sent(voter, Kind.VOTES);
        RequestVoteReplyProto reply = ratis.requestVote(request.toBuilder()
                .setServerRequest(gate.stamped(request.getServerRequest()))
                .build());
        silent.responded(voter, Kind.VOTES);
        return reply;
    }

    /** Connects anew to each silent peer, which also looks up its address again. Closing a dead connection takes seconds. */
    void replaceDeadConnections(Executor closing) {
        silent.round().forEach(peer -> closing.execute(() -> ratis.getProxies().resetProxy(peer)));
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        LeadershipCheck check =
                checks.get(ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()));
        Runnable rejected = check == null ? () -> {} : check.handOverBegins();
        StartLeaderElectionReplyProto reply = ratis.startLeaderElection(request.toBuilder()
                .setServerRequest(gate.stamped(request.getServerRequest()))
                .build());
        if (!reply.getServerReply().getSuccess()) {
            rejected.run();
        }
        return reply;
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return ratis.appendEntries(request);
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        return ratis.installSnapshot(request);
    }

    @Override
    public void start() throws IOException {
        ratis.start();
    }

    @Override
    public void close() throws IOException {
        ratis.close();
    }

    @Override
    public RpcType getRpcType() {
        return ratis.getRpcType();
    }

    @Override
    public InetSocketAddress getInetSocketAddress() {
        return ratis.getInetSocketAddress();
    }

    @Override
    public void addRaftPeers(Collection<RaftPeer> peers) {
        ratis.addRaftPeers(peers);
    }

    @Override
    public void handleException(RaftPeerId peer, Exception failure, boolean reconnect) {
        ratis.handleException(peer, failure, reconnect);
    }

    @Override
    public void notifyNotLeader(RaftGroupId group) {
        ratis.notifyNotLeader(group);
    }

    /** A leader's requests go through streams of their own, and not through the methods above. */
    static final class Appender extends GrpcLogAppender {

        /** Whether the appender's thread has told the follower to install a checkpoint since its last append. */
        private boolean notified;

        Appender(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
            super(division, leader, follower);
        }

        /** Ratis' constructor already needs this, so it cannot be a field. */
        private StampedRpc rpc() {
            return (StampedRpc) getServer().getRaftServer().getServerRpc();
        }

        @Override
        public GrpcServicesImpl getServerRpc() {
            return rpc().ratis();
        }

        @Override
        public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
                throws RaftLogIOException {
            if (notified) {
                // Ratis hides the response to a notification, but waits for it without a limit before it comes here.
                notified = false;
                rpc().silent().responded(getFollowerId(), Kind.NOTIFICATIONS);
            }
            AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
            return request == null
                    ? null
                    : request.toBuilder()
                            .setServerRequest(rpc().gate().stamped(request.getServerRequest()))
                            .build();
        }

        @Override
        public InstallSnapshotRequestProto newInstallSnapshotNotificationRequest(TermIndex firstAvailable) {
            notified = true;
            rpc().silent().sent(getFollowerId(), Kind.NOTIFICATIONS);
            InstallSnapshotRequestProto request = super.newInstallSnapshotNotificationRequest(firstAvailable);
            return request.toBuilder()
                    .setServerRequest(rpc().gate().stamped(request.getServerRequest()))
                    .build();
        }
    }
}
