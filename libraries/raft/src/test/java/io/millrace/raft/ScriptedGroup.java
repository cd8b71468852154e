package io.millrace.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.DescribeReplicaRequest;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.checkpoint.CheckpointServer;
import io.millrace.raft.checkpoint.Replicas;
import io.millrace.raft.transport.RatisServer;
import io.millrace.testkit.RecordingStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.function.CheckedFunction;

/** One real replica, n0, whose peers n1 and n2 are played by the test. No timer fires unless the test sets other timeouts. */
final class ScriptedGroup implements AutoCloseable {

    static final NodeId SELF = new NodeId("n0");
    private static final Duration NEVER = Duration.ofHours(1);

    final RaftCluster cluster;
    final FaultyDisk disk;

    /** The peers grant all votes, but not before this completes. */
    final CompletableFuture<Void> votes = new CompletableFuture<>();

    final AtomicInteger voteRequests = new AtomicInteger();

    /** Whether the peers acknowledge appends. */
    volatile boolean acknowledging;

    /** Whether the peers tell a candidate that it has been removed. */
    volatile boolean dismissing;

    /** Whether the peers grant pre-votes at once, which need no disk. */
    volatile boolean grantingPreVotes;

    /** Whether the peers respond to appends. */
    volatile boolean responding = true;

    /** Whether the peers reject a request to take over. Otherwise, the call fails, and its outcome is unknown. */
    volatile boolean rejectingHandOvers;

    /** The term of each request for a real vote. */
    final List<Long> electionTerms = new CopyOnWriteArrayList<>();

    private final SystemEnvironment environment = new SystemEnvironment();
    private final List<Runnable> closers = new ArrayList<>();

    ScriptedGroup(Path directory) throws IOException {
        this(directory, NEVER);
    }

    ScriptedGroup(Path directory, Duration electionTimeout) throws IOException {
        this(directory, electionTimeout, NEVER);
    }

    /** @param stuckCommit how long a leader may commit nothing before its process is ended */
    ScriptedGroup(Path directory, Duration electionTimeout, Duration stuckCommit) throws IOException {
        Duration max = electionTimeout.multipliedBy(2);
        cluster = RaftCluster.stopped(
                directory,
                RaftCluster.TUNING.withTimeouts(
                        new RaftTuning.Timeouts(electionTimeout, max, electionTimeout, max, NEVER, stuckCommit)),
                member -> RaftCluster.port(member.raftAddress()));
        disk = new FaultyDisk(cluster, SELF);
        for (RaftMember peer : cluster.members().subList(1, 3)) {
            Server server = NettyServerBuilder.forAddress(socket(peer.raftAddress()))
                    .addService(new Peer())
                    .build()
                    .start();
            closers.add(server::shutdownNow);
        }
        cluster.restart(SELF);
    }

    Division replica() {
        return cluster.host(SELF).division(RaftCluster.GROUP);
    }

    List<String> voters() {
        return replica().getRaftConf().getCurrentPeers().stream()
                .map(peer -> peer.getId().toString())
                .sorted()
                .toList();
    }

    /** Restarts the replica on an image, and checks that it needs no peer for that. */
    void restartOn(FaultyDisk.Image image) throws IOException {
        disk.repair();
        cluster.crash(SELF);
        disk.restore(image);
        cluster.restart(SELF);
        assertThat(cluster.host(SELF).waitingGroups())
                .as("waiting groups after %s", image.files().keySet())
                .isEmpty();
    }

    /** Replaces the replica with an empty one that is not a member. */
    void beginAsNewMember() throws IOException {
        io.grpc.Server leader = io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder.forAddress(
                        socket(cluster.members().get(2).grpcEndpoint()))
                .addService(new CheckpointServiceGrpc.CheckpointServiceImplBase() {
                    @Override
                    public void describeReplica(
                            DescribeReplicaRequest request,
                            io.grpc.stub.StreamObserver<DescribeReplicaResponse> response) {
                        response.onNext(DescribeReplicaResponse.newBuilder()
                                .setRunning(true)
                                .setLeads(true)
                                .setVoter(true)
                                .addMembers(cluster.members().get(2).id().value())
                                .build());
                        response.onCompleted();
                    }
                })
                .build()
                .start();
        try {
            cluster.leave(SELF);
            cluster.join(SELF, cluster.members().subList(1, 3));
        } finally {
            leader.shutdownNow();
        }
    }

    static TermIndex at(long term, long index) {
        return TermIndex.valueOf(term, index);
    }

    /** Returns entries whose commands are "term-index". */
    static List<LogEntryProto> entries(long term, long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(index -> LogEntryProto.newBuilder()
                        .setTerm(term)
                        .setIndex(index)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setClientId(ClientId.randomId().toByteString())
                                .setLogData(ByteString.copyFromUtf8(term + "-" + index)))
                        .build())
                .toList();
    }

    /** Returns a configuration entry. Members are given by their digits, as in "012". */
    LogEntryProto members(TermIndex at, String current, String previous) {
        return LogEntryProto.newBuilder()
                .setTerm(at.getTerm())
                .setIndex(at.getIndex())
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addAllPeers(peers(current))
                        .addAllOldPeers(peers(previous)))
                .build();
    }

    private List<RaftPeerProto> peers(String digits) {
        return RatisServer.peers(digits.chars()
                        .mapToObj(digit -> cluster.members().get(digit - '0'))
                        .toList())
                .stream()
                .map(RaftPeer::getRaftPeerProto)
                .toList();
    }

    /** Sends an append from n1 that commits nothing. The previous entry may be null. */
    CompletableFuture<AppendEntriesReplyProto> append(long term, TermIndex previous, List<LogEntryProto> entries) {
        return append(term, previous, entries, -1);
    }

    CompletableFuture<AppendEntriesReplyProto> append(
            long term, TermIndex previous, List<LogEntryProto> entries, long commit) {
        AppendEntriesRequestProto.Builder request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(from("n1"))
                .setLeaderTerm(term)
                .addAllEntries(entries)
                .setLeaderCommit(commit);
        if (previous != null) {
            request.setPreviousLog(previous.toProto());
        }
        return call(server -> server.appendEntriesAsync(request.build()));
    }

    boolean vote(String candidate, long term, TermIndex last) {
        return call(server -> server.requestVote(RequestVoteRequestProto.newBuilder()
                        .setServerRequest(from(candidate))
                        .setCandidateTerm(term)
                        .setCandidateLastEntry(last.toProto())
                        .build()))
                .getServerReply()
                .getSuccess();
    }

    /** Has n1 hand its leadership to the replica, which starts an election in the next term. */
    void handOver(TermIndex last) {
        assertThat(takesOver(last)).isTrue();
    }

    /** Does the same, and returns whether the replica agrees, which it does only as a follower. */
    boolean takesOver(TermIndex last) {
        return call(server -> server.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(from("n1"))
                        .setLeaderLastEntry(last.toProto())
                        .build()))
                .getServerReply()
                .getSuccess();
    }

    /** Tells the replica where the log of n1 begins. The request names all three as members, since index 3. */
    InstallSnapshotReplyProto askToInstall(long term, TermIndex firstInLog) {
        return call(server -> server.installSnapshot(InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(from("n1"))
                .setLeaderTerm(term)
                .setNotification(InstallSnapshotRequestProto.NotificationProto.newBuilder()
                        .setFirstAvailableTermIndex(firstInLog.toProto()))
                .setLastRaftConfigurationLogEntryProto(members(at(0, 3), "012", ""))
                .build()));
    }

    /** Has n1 offer a checkpoint with the single command "checkpoint", at the position and with the members of an entry. */
    void offerCheckpoint(LogEntryProto members) throws IOException {
        CheckpointServer checkpoints = new CheckpointServer("n1", new Offer(members), environment, 1 << 20, NEVER);
        io.grpc.Server server = io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder.forAddress(
                        socket(cluster.members().get(1).grpcEndpoint()))
                .addService(checkpoints)
                .build()
                .start();
        closers.add(server::shutdownNow);
        closers.add(checkpoints::close);
    }

    private RaftRpcRequestProto.Builder from(String sender) {
        return RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8(sender))
                .setReplyId(replica().getId().toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                        replica().getMemberId().getGroupId()));
    }

    private <T> T call(CheckedFunction<RaftServer, T, IOException> method) {
        try {
            return method.apply(replica().getRaftServer());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static InetSocketAddress socket(String endpoint) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), RaftCluster.port(endpoint));
    }

    @Override
    public void close() {
        disk.close();
        closers.forEach(Runnable::run);
        cluster.close();
        environment.close();
    }

    private final class Peer extends RaftServerProtocolServiceImplBase {
        @Override
        public StreamObserver<AppendEntriesRequestProto> appendEntries(
                StreamObserver<AppendEntriesReplyProto> responses) {
            return RelayPort.observer(
                    append -> respond(
                            responses,
                            AppendEntriesReplyProto.newBuilder()
                                    .setServerReply(RaftRpcReplyProto.newBuilder()
                                            .setCallId(append.getServerRequest().getCallId()))
                                    .setIsHearbeat(append.getEntriesCount() == 0)
                                    .setMatchIndex(
                                            acknowledging
                                                    ? append.getPreviousLog().getIndex() + append.getEntriesCount()
                                                    : -1)
                                    .build()),
                    failure -> {},
                    responses::onCompleted);
        }

        private void respond(StreamObserver<AppendEntriesReplyProto> responses, AppendEntriesReplyProto response) {
            if (responding) {
                responses.onNext(response);
            }
        }

        @Override
        public void startLeaderElection(
                StartLeaderElectionRequestProto request, StreamObserver<StartLeaderElectionReplyProto> response) {
            if (rejectingHandOvers) {
                response.onNext(StartLeaderElectionReplyProto.getDefaultInstance());
                response.onCompleted();
            } else {
                response.onError(new IOException("the request is still on its way"));
            }
        }

        @Override
        public void requestVote(RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> response) {
            voteRequests.incrementAndGet();
            if (!request.getPreVote()) {
                electionTerms.add(request.getCandidateTerm());
            }
            (request.getPreVote() && grantingPreVotes ? CompletableFuture.completedFuture(null) : votes).thenRun(() -> {
                response.onNext(RequestVoteReplyProto.newBuilder()
                        .setTerm(request.getCandidateTerm())
                        .setShouldShutdown(dismissing)
                        .setServerReply(RaftRpcReplyProto.newBuilder()
                                .setReplyId(request.getServerRequest().getReplyId())
                                .setSuccess(true))
                        .build());
                response.onCompleted();
            });
        }
    }

    private record Offer(LogEntryProto members) implements Replicas {
        @Override
        public Checkpoint checkpoint(GroupId group) {
            RecordingStateMachine state = new RecordingStateMachine(new RecordingStateMachine.Disk());
            state.open();
            state.apply(new LogPosition(members.getTerm(), members.getIndex()), UTF_8.encode("checkpoint"));
            return state.checkpoint();
        }

        @Override
        public com.google.protobuf.ByteString configuration(GroupId group) {
            return com.google.protobuf.ByteString.copyFrom(
                    members.getConfigurationEntry().toByteArray());
        }

        @Override
        public CompletableFuture<Long> barrier(GroupId group) {
            return CompletableFuture.completedFuture(members.getIndex());
        }

        @Override
        public DescribeReplicaResponse describe(GroupId group) {
            return DescribeReplicaResponse.getDefaultInstance();
        }

        @Override
        public void addEmptyEntry(GroupId group) {}
    }
}
