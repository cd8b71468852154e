package io.millrace.raft;

import io.millrace.common.env.Environment;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import io.millrace.raft.checkpoint.CheckpointFetcher;
import io.millrace.raft.log.CommitMark;
import io.millrace.raft.replica.CheckpointSource;
import io.millrace.raft.replica.DivisionHandle;
import io.millrace.raft.replica.GroupProgress;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.replica.LagMonitor;
import io.millrace.raft.replica.LeadershipCheck;
import io.millrace.raft.replica.LeadershipTracker;
import io.millrace.raft.replica.MemberList;
import io.millrace.raft.replica.RatisCommandLog;
import io.millrace.raft.replica.RatisErrors;
import io.millrace.raft.replica.RatisStateMachine;
import io.millrace.raft.transport.RatisServer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Puts together the parts of one replica. */
final class GroupFactory {

    private final RaftHostConfig config;
    private final Environment env;
    private final RatisServer server;
    private final CheckpointFetcher fetcher;
    private final Function<NodeId, Optional<String>> endpoints;
    private final HostThreads threads;
    private final FatalHandler fatal;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();

    GroupFactory(
            RaftHostConfig config,
            Environment env,
            RatisServer server,
            CheckpointFetcher fetcher,
            Function<NodeId, Optional<String>> endpoints,
            HostThreads threads,
            FatalHandler fatal) {
        this.config = config;
        this.env = env;
        this.server = server;
        this.fetcher = fetcher;
        this.endpoints = endpoints;
        this.threads = threads;
        this.fatal = fatal;
    }

    <R> HostedGroup<R> hosted(GroupId group, List<RaftMember> members, ReplicatedStateMachine<R> state) {
        GroupProgress progress = new GroupProgress(server.directory(group), env.time());
        RaftPeerId self = RaftPeerId.valueOf(config.self().value());
        DivisionHandle handle = new DivisionHandle(server.ratisId(group), self, client, calls, progress);
        LagMonitor lag = new LagMonitor(config.self(), handle, progress, env.time());
        LeadershipTracker leadership = new LeadershipTracker(config.self(), threads.events());
        leadership.listen(state::leadershipChanged);
        MemberList membership = new MemberList(members);
        CheckpointSource source = (id, from, minIndex) ->
                fetcher.fetch(id, new Senders(from, membership), minIndex, state.reuse(), progress::copying);
        CommitMark committed = new CommitMark(progress.directory());
        // With relaxed durability, the operator has accepted that a power failure takes committed entries back.
        BiConsumer<LogPosition, ByteString> marking = config.tuning().durability() == RaftTuning.Durability.FSYNC
                ? committed::advance
                : (position, proposer) -> {};
        RatisStateMachine<R> machine =
                new RatisStateMachine<>(group, state, leadership, progress, source, fatal, membership, marking);
        LeadershipCheck check = new LeadershipCheck(
                group, self, handle::quorums, config.tuning().timeouts(), env.time(), threads.reading());
        machine.onMembersChanged(check::membersChanged);
        RatisErrors errors = new RatisErrors(group, node -> endpoint(node, membership.current()));
        RatisCommandLog<R> log = new RatisCommandLog<>(
                group, handle, leadership, check, lag, errors, config.tuning().sizes());
        return new HostedGroup<>(group, membership, machine, log, leadership, check, progress, handle, lag, committed);
    }

    /** The members that a transfer asks in turn, beginning with the leader. Only the transfer's thread uses it. */
    private final class Senders implements CheckpointFetcher.Source {
        private final MemberList membership;
        private NodeId current;

        Senders(NodeId leader, MemberList membership) {
            this.current = leader;
            this.membership = membership;
        }

        @Override
        public Optional<String> endpoint() {
            return GroupFactory.this.endpoint(current, membership.current());
        }

        @Override
        public void next() {
            List<NodeId> others = membership.current().stream()
                    .map(RaftMember::id)
                    .filter(id -> !id.equals(config.self()))
                    .toList();
            if (!others.isEmpty()) {
                current = others.get((others.indexOf(current) + 1) % others.size());
            }
        }
    }

    /** The cluster's image knows best; a member that it does not list yet is taken from the group's creation. */
    Optional<String> endpoint(NodeId node, List<RaftMember> members) {
        return endpoints
                .apply(node)
                .or(() -> members.stream()
                        .filter(member -> member.id().equals(node))
                        .map(RaftMember::grpcEndpoint)
                        .findFirst());
    }
}
