package io.millrace.raft.member;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Leadership;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.RaftMember;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.replica.RatisErrors;
import io.millrace.raft.transport.PeerProbe;
import io.millrace.raft.transport.RatisServer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the voting members of a group that this server leads (ADR 0026). Ratis first lets new members catch up. It then uses a joint
 * majority of old and new members, so that at no point do fewer replicas decide than before. The change is idempotent. Thread-safe and
 * non-blocking.
 */
public final class MemberChange {

    private static final Logger LOG = LoggerFactory.getLogger(MemberChange.class);

    private final NodeId self;
    private final PeerProbe probe;
    private final GracefulStop leadership;
    private final Executor executor;
    private final Set<GroupId> changing = ConcurrentHashMap.newKeySet();

    /**
     * @param executor continues after Ratis has changed a configuration; Ratis reports that while holding the group's lock, which the
     *     next step needs
     */
    public MemberChange(NodeId self, PeerProbe probe, GracefulStop leadership, Executor executor) {
        this.self = self;
        this.probe = probe;
        this.leadership = leadership;
        this.executor = executor;
    }

    /**
     * Makes {@code target} the voters. Callers delete replicas when this succeeds, so no earlier call may take effect afterward.
     *
     * @return a future that fails with NOT_LEADER if another member leads, including when this one has just transferred leadership
     *     because it is not in the target, or with the retryable UNAVAILABLE if a new member is not running or does not catch up,
     *     or if an earlier call has not ended
     */
    public CompletableFuture<Void> to(HostedGroup<?> group, List<RaftMember> target) {
        if (!changing.add(group.group())) {
            return refused(
                    ErrorCode.UNAVAILABLE, "an earlier change of the members of " + group.group() + " has not ended");
        }
        long term = group.log().leadership().term();
        // Ratis confirms unchanged members without asking anybody, even if a later leader has changed them.
        return CompletableFuture.completedFuture(group.log())
                .thenCompose(CommandLog::readBarrier)
                .thenCompose(leads -> step(group, term, target))
                .whenComplete((done, failure) -> changing.remove(group.group()));
    }

    private CompletableFuture<Void> step(HostedGroup<?> group, long term, List<RaftMember> target) {
        List<RaftPeer> before = group.handle().voters();
        List<RaftMember> fresh = target.stream()
                .filter(member -> !ids(before).contains(member.id()))
                .toList();
        return allRun(group.group(), fresh).thenCompose(run -> change(group, term, before, target, fresh));
    }

    private CompletableFuture<Void> change(
            HostedGroup<?> group, long term, List<RaftPeer> before, List<RaftMember> target, List<RaftMember> fresh) {
        // A leader in between may have confirmed other members.
        Leadership now = group.log().leadership();
        if (!now.ready() || now.term() != term) {
            return refused(ErrorCode.NOT_LEADER, "this server has lost the leadership of " + group.group());
        }
        Set<NodeId> wanted = target.stream().map(RaftMember::id).collect(Collectors.toSet());
        Set<NodeId> staying = new HashSet<>(ids(before));
        staying.retainAll(wanted);
        // Ratis rejects adding as many members as remain, so that case takes an intermediate configuration of old and
        // new members.
        boolean inOneStep = fresh.size() < staying.size() || fresh.isEmpty();
        if (inOneStep && !wanted.contains(self)) {
            return handOver(
                    group,
                    target.stream()
                            .filter(member -> staying.contains(member.id()))
                            .toList());
        }
        List<RaftPeer> after = new ArrayList<>(RatisServer.peers(target));
        if (!inOneStep) {
            before.stream().filter(peer -> !wanted.contains(id(peer))).forEach(after::add);
        }
        if (!fresh.isEmpty()) {
            LOG.info(
                    "{}: {} join, voters are {}",
                    group.group(),
                    fresh.stream().map(RaftMember::id).toList(),
                    ids(before));
        }
        CompletableFuture<Void> changed = group.handle()
                .setVoters(before, after)
                .handleAsync(
                        (reply, failure) -> {
                            check(group.group(), reply, failure);
                            return null;
                        },
                        executor);
        return inOneStep ? changed : changed.thenCompose(done -> step(group, term, target));
    }

    /** A leader that is not in the new configuration would step down, and writers would wait for an election. */
    private CompletableFuture<Void> handOver(HostedGroup<?> group, List<RaftMember> heirs) {
        return leadership
                .handOver(group, heirs)
                .thenCompose(done -> refused(
                        ErrorCode.NOT_LEADER,
                        self + " has handed " + group.group() + " over because it is leaving the group"));
    }

    private static void check(GroupId group, @Nullable RaftClientReply reply, @Nullable Throwable failure) {
        Throwable cause = failure != null ? failure : reply == null ? null : reply.getException();
        if (cause != null) {
            Throwable root = RatisErrors.unwrap(cause);
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "the members of " + group + " were not changed: " + root.getMessage(), root);
        }
    }

    private CompletableFuture<Void> allRun(GroupId group, List<RaftMember> fresh) {
        List<CompletableFuture<Void>> looks =
                fresh.stream().map(member -> runs(group, member)).toList();
        return CompletableFuture.allOf(looks.toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<Void> runs(GroupId group, RaftMember member) {
        return probe.describe(Optional.of(member.grpcEndpoint()), group)
                .exceptionally(unreachable -> DescribeReplicaResponse.getDefaultInstance())
                .thenAccept(answer -> {
                    if (!answer.getRunning()) {
                        throw new MillraceException(
                                ErrorCode.UNAVAILABLE,
                                member.id() + " is not running its replica of " + group + " yet");
                    }
                });
    }

    private static Set<NodeId> ids(List<RaftPeer> peers) {
        return peers.stream().map(MemberChange::id).collect(Collectors.toSet());
    }

    private static NodeId id(RaftPeer peer) {
        return new NodeId(peer.getId().toString());
    }

    private static CompletableFuture<Void> refused(ErrorCode code, String message) {
        return CompletableFuture.failedFuture(new MillraceException(code, message));
    }
}
