package io.millrace.raft.transport;

import io.millrace.common.net.Endpoint;
import io.millrace.raft.RaftTls;
import io.millrace.raft.replica.LeadershipCheck;
import io.millrace.raft.transport.SilentPeers.Kind;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.UnaryOperator;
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
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' calls to other servers, with the stamp of the {@link PeerGate} on each request. {@link SilentPeers} hears of them. A leader's
 * requests go through its {@link EntrySender}s instead.
 *
 * @param senders those that have had a socket
 * @param known each peer as Ratis was first given it
 * @param locator gives a peer its present address
 */
record StampedRpc(
        GrpcServicesImpl ratis,
        PeerGate gate,
        SilentPeers silent,
        Map<RaftGroupId, LeadershipCheck> checks,
        @Nullable RaftTls tls,
        Set<EntrySender> senders,
        Map<RaftPeerId, RaftPeer> known,
        UnaryOperator<RaftPeer> locator)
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
        senders.forEach(sender -> sender.round(silent.timeoutRounds()));
    }

    Endpoint address(RaftPeerId peer) {
        return Endpoint.parse(
                locator.apply(Objects.requireNonNull(known.get(peer))).getAddress(), Endpoint.GRPC_PORT);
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
        peers.forEach(peer -> known.putIfAbsent(peer.getId(), peer));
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
}
