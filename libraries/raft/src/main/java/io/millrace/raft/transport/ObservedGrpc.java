package io.millrace.raft.transport;

import io.millrace.raft.RaftTls;
import io.millrace.raft.replica.LeadershipCheck;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Ratis' gRPC transport, in which a {@link LeadershipCheck} sees a leader's appends and their responses. Ratis
 * creates it by its name, {@code raft.rpc.type}.
 */
final class ObservedGrpc implements RpcType {

    private static final String CHECKS = "millrace.leadership-checks";

    /** Passes the observers to the factory that Ratis makes with these parameters. */
    static void checks(
            Parameters parameters,
            Map<RaftGroupId, LeadershipCheck> checks,
            PeerGate gate,
            SilentPeers silent,
            @Nullable RaftTls tls,
            UnaryOperator<RaftPeer> locator) {
        parameters.put(CHECKS, new Checks(checks, gate, silent, tls, locator), Checks.class);
    }

    @Override
    public String name() {
        return ObservedGrpc.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new Factory(parameters, parameters.getNonNull(CHECKS, Checks.class));
    }

    private record Checks(
            Map<RaftGroupId, LeadershipCheck> ofGroups,
            PeerGate gate,
            SilentPeers silent,
            @Nullable RaftTls tls,
            UnaryOperator<RaftPeer> locator) {}

    private static final class Factory extends GrpcFactory {

        private final Checks checks;

        Factory(Parameters parameters, Checks checks) {
            super(parameters);
            this.checks = checks;
        }

        @Override
        public GrpcServices newRaftServerRpc(RaftServer server) {
            GrpcServicesImpl ratis = (GrpcServicesImpl) super.newRaftServerRpc(server);
            ratis.locateWith(checks.locator());
            return new StampedRpc(
                    ratis,
                    checks.gate(),
                    checks.silent(),
                    checks.ofGroups(),
                    checks.tls(),
                    ConcurrentHashMap.newKeySet(),
                    new ConcurrentHashMap<>(),
                    checks.locator());
        }

        @Override
        public LogAppender newLogAppender(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
            LeadershipCheck check = checks.ofGroups().get(division.getGroup().getGroupId());
            if (check == null) {
                return new EntrySender(division, leader, follower); // The group is being removed.
            }
            LeadershipCheck.Member member = check.follows(leader, follower.getId());
            LogAppender appender = new EntrySender(division, new ObservedLeader(leader, member), follower);
            member.askBy(appender::triggerHeartbeat);
            return appender;
        }
    }

    /** What the appender of one member calls. */
    private record ObservedLeader(LeaderState leader, LeadershipCheck.Member member) implements LeaderState {

        @Override
        public AppendEntriesRequestProto newAppendEntriesRequestProto(
                FollowerInfo follower, List<LogEntryProto> entries, TermIndex previous, long callId) {
            member.sends(callId);
            return leader.newAppendEntriesRequestProto(follower, entries, previous, callId);
        }

        @Override
        public void onAppendEntriesReply(LogAppender appender, AppendEntriesReplyProto reply) {
            if (reply.getResult() == AppendResult.SUCCESS) {
                member.accepted(reply.getServerReply().getCallId());
            }
            leader.onAppendEntriesReply(appender, reply);
        }

        @Override
        public void restart(LogAppender appender) {
            leader.restart(appender);
        }

        @Override
        public void checkHealth(FollowerInfo follower) {
            leader.checkHealth(follower);
        }

        @Override
        public boolean onFollowerTerm(FollowerInfo follower, long followerTerm) {
            return leader.onFollowerTerm(follower, followerTerm);
        }

        @Override
        public void onFollowerCommitIndex(FollowerInfo follower, long commitIndex) {
            leader.onFollowerCommitIndex(follower, commitIndex);
        }

        @Override
        public void onFollowerSuccessAppendEntries(FollowerInfo follower) {
            leader.onFollowerSuccessAppendEntries(follower);
        }

        @Override
        public boolean isFollowerBootstrapping(FollowerInfo follower) {
            return leader.isFollowerBootstrapping(follower);
        }
    }
}
