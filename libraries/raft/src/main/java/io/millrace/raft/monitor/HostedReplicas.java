package io.millrace.raft.monitor;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogStatus;
import io.millrace.proto.internal.v1.CommittedTerm;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.RaftMember;
import io.millrace.raft.checkpoint.Replicas;
import io.millrace.raft.member.Admission;
import io.millrace.raft.member.GroupStarter;
import io.millrace.raft.replica.HostedGroup;
import io.millrace.raft.transport.ForkGuard;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.protocol.TermIndex;

/** This host's groups, as other members' calls see them. */
public record HostedReplicas(
        Map<GroupId, HostedGroup<?>> groups,
        GroupStarter starter,
        HostHealth health,
        UnheardLeaders unheard,
        Supplier<List<RaftMember>> configured)
        implements Replicas {
    @Override
    public Duration worstDelay() {
        health.called();
        return health.reading().worst();
    }

    @Override
    public Checkpoint checkpoint(GroupId group) {
        return running(group).machine().checkpoint();
    }

    @Override
    public ByteString configuration(GroupId group) {
        return ByteString.copyFrom(running(group).handle().configuration().toByteArray());
    }

    private HostedGroup<?> running(GroupId group) {
        HostedGroup<?> hosted = groups.get(group);
        if (hosted == null || hosted.handle().division() == null) {
            throw new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, group + " is not running on this server");
        }
        return hosted;
    }

    @Override
    public CompletableFuture<Long> barrier(GroupId group) {
        HostedGroup<?> hosted = groups.get(group);
        return hosted == null || hosted.handle().division() == null
                ? CompletableFuture.failedFuture(
                        new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, group + " is not running on this server"))
                : hosted.log().barrier();
    }

    @Override
    public DescribeReplicaResponse describe(GroupId group) {
        HostedGroup<?> hosted = groups.get(group);
        if (hosted == null) {
            return DescribeReplicaResponse.getDefaultInstance();
        }
        Optional<Admission> admission = starter.admission(hosted);
        DescribeReplicaResponse.Builder response = describe(hosted).toBuilder()
                .setReachesController(unheard.reachesController())
                .setConnected(health.isConnected())
                .setWaiting(admission.isPresent())
                .setUnused(admission.filter(Admission::mayFound).isPresent());
        if (group.equals(GroupId.METADATA)) {
            configured
                    .get()
                    .forEach(member -> response.addConfiguredMembers(member.id().value()));
            hosted.members()
                    .forEach(member -> response.putMemberEndpoints(member.id().value(), member.grpcEndpoint()));
        }
        return response.build();
    }

    static DescribeReplicaResponse describe(HostedGroup<?> hosted) {
        Division division = hosted.handle().division();
        if (division == null) {
            return DescribeReplicaResponse.getDefaultInstance();
        }
        Leadership leadership = hosted.log().leadership();
        // Ratis does not announce the term of an election that is still in progress.
        long term = Math.max(leadership.term(), division.getInfo().getCurrentTerm());
        LogStatus status = hosted.log().status();
        long appliedTerm = hosted.machine().applied().term();
        // This is read before the end of the log, which therefore has all that was committed before that term.
        long lastLedTerm = hosted.leadership().lastLedTerm();
        TermIndex last = hosted.handle().lastEntry();
        return DescribeReplicaResponse.newBuilder()
                .setRunning(!hosted.progress().hasFailed())
                .setLeads(leadership.ready() && leadership.term() == term)
                .setLeaderId(leadership.knownLeader().map(NodeId::value).orElse(""))
                .setTerm(term)
                .setAppliedIndex(status.appliedIndex())
                .setAppliedTerm(appliedTerm)
                .setLastLedTerm(lastLedTerm)
                .setFirstLogIndex(status.firstLogIndex())
                .addAllMembers(hosted.handle().quorums().stream()
                        .flatMap(List::stream)
                        .map(RaftPeerId::toString)
                        .distinct()
                        .toList())
                .setLastLogTerm(last.getTerm())
                .setLastLogIndex(last.getIndex())
                .setProblem(hosted.lag().problem().orElse(""))
                .setVoter(hosted.handle().isVoter())
                .setFeatureLevel(FeatureLevels.KNOWN)
                .build();
    }

    @Override
    public void addEmptyEntry(GroupId group) {
        HostedGroup<?> hosted = groups.get(group);
        if (hosted != null) {
            hosted.log().proposeNothing();
        }
    }

    @Override
    public Optional<String> origin(GroupId group, long index) {
        return Optional.ofNullable(groups.get(group))
                .flatMap(hosted -> hosted.handle().entry(index))
                .map(ForkGuard::origin);
    }

    @Override
    public List<CommittedTerm> terms(GroupId group) {
        HostedGroup<?> hosted = groups.get(group);
        return hosted == null ? List.of() : hosted.committed().terms();
    }
}
