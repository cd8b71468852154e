package io.millrace.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.raft.log.GroupUuid;
import io.millrace.raft.log.LogFailure;
import io.millrace.raft.log.LogFiles;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.RecordingStateMachine;
import io.millrace.testkit.TestPorts;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.function.CheckedConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftHostIT {

    @TempDir
    Path dir;

    private RaftCluster cluster;

    @AfterEach
    void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void aStoppingLeaderHandsOverFirst() {
        cluster = RaftCluster.start(dir);
        NodeId leader = leader();
        write(leader, "before");
        long term = cluster.log(leader).leadership().term();
        cluster.stop(leader);
        // A transfer makes exactly one new term and needs no election timeout; an election is the fall-back.
        cluster.await(
                "another leader",
                () -> others(leader).stream()
                        .anyMatch(node -> cluster.log(node).leadership().ready()));
        assertThat(cluster.machine(leader).leaderships())
                .as("told of its successor before it closed")
                .anyMatch(l -> l.term() > term && !leader.equals(l.leader()) && l.leader() != null);
        assertThat(cluster.disk(leader, RaftCluster.GROUP)).isNotNull();
        RecordingStateMachine reopened = new RecordingStateMachine(cluster.disk(leader, RaftCluster.GROUP));
        reopened.open();
        assertThat(reopened.commands()).as("flushed at the stop").containsExactly("before");
        long last = cluster.machine(leader).position().index();
        assertThat(cluster.machine(leader).logFiles().keySet())
                .as("whole without its log, which had begun another file for the new term")
                .anyMatch(file -> file.first() <= last && last <= file.last());
    }

    @Test
    void aLeaderAnswersFrequentReadsByItsLease() {
        cluster = RaftCluster.start(dir);
        CommandLog<String> log = cluster.log(leader());
        long committed = log.status().commitIndex();
        // Without a lease it waits for the others.
        cluster.await("a lease", () -> isPassed(log.leaseBarrier()));
        assertThat(log.status().commitIndex()).as("no entry").isEqualTo(committed);
    }

    private static boolean isPassed(CompletableFuture<Void> read) {
        return read.isDone() && !read.isCompletedExceptionally();
    }

    @Test
    void aReplicaThatCouldNotBeCreatedIsCreatedByALaterAttempt() {
        cluster = new RaftCluster(dir, RaftCluster.TUNING, List.of(), null, 1);
        RaftHost host = cluster.host(cluster.nodes().get(0));
        RecordingStateMachine.Disk disk = new RecordingStateMachine.Disk();
        RecordingStateMachine first = new RecordingStateMachine(disk);
        disk.whileOpening(() -> {
            throw new IllegalStateException("No space left on device");
        });
        assertThatThrownBy(() -> host.create(RaftCluster.GROUP, cluster.members(), first))
                .hasMessageContaining("No space left");
        assertThat(first.isOpen()).isFalse();
        disk.whileOpening(() -> {});

        CommandLog<String> log = host.create(RaftCluster.GROUP, cluster.members(), new RecordingStateMachine(disk));

        cluster.await("it leads", () -> log.leadership().ready());
    }

    @Test
    void aRunningReplicaWhoseMembersCannotBeRecordedIsFatal() throws IOException {
        cluster = new RaftCluster(dir, RaftCluster.TUNING, List.of(), null, 1);
        NodeId node = cluster.nodes().get(0);
        Files.createDirectories(cluster.storage(node).resolve("members/1.new"));
        RecordingStateMachine state = new RecordingStateMachine(new RecordingStateMachine.Disk());

        assertThatThrownBy(() -> cluster.host(node).create(RaftCluster.GROUP, cluster.members(), state))
                .hasMessageContaining("cannot create");

        assertThat(claimFatalErrors(1)).allMatch(message -> message.contains("check the disk"));
    }

    @Test
    void anApplyThatThrowsIsFatal() {
        cluster = RaftCluster.start(dir);
        var unused = cluster.log(leader()).propose(ByteBuffer.wrap(RecordingStateMachine.EXPLODE.getBytes(UTF_8)));
        // The third never hears that it is committed.
        assertThat(claimFatalErrors(2)).allMatch(message -> message.contains("applying log index"));
    }

    @Test
    void aDivisionThatClosesByItselfIsFatal() throws IOException {
        cluster = RaftCluster.start(dir);
        NodeId node = leader();
        Division division = cluster.host(node).division(RaftCluster.GROUP);
        division.close();
        assertThat(claimFatalErrors(1).get(0)).contains("closed unexpectedly");
    }

    /** Returns the first errors. The hosts are stopped, because a broken one that is not halted reports more. */
    private List<String> claimFatalErrors(int count) {
        List<String> errors = new ArrayList<>();
        cluster.await(count + " fatal errors are reported", () -> {
            errors.addAll(BackgroundFailures.claimFatalErrors());
            return errors.size() >= count;
        });
        cluster.nodes().forEach(cluster::crash);
        BackgroundFailures.claimFatalErrors();
        return errors;
    }

    /** Ratis' own monitor is told what it would have measured. */
    @Test
    void serversThatStoodStillGoOn() throws ReflectiveOperationException {
        cluster = RaftCluster.start(dir);
        write(leader(), "before");
        for (NodeId node : cluster.nodes()) {
            Division division = cluster.host(node).division(RaftCluster.GROUP);
            Object monitor = field(division.getRaftServer(), "pauseMonitor");
            CheckedConsumer<TimeDuration, IOException> handler = field(monitor, "handler");
            assertThatCode(() -> handler.accept(TimeDuration.valueOf(5, TimeUnit.MINUTES)))
                    .doesNotThrowAnyException();
        }
        cluster.write(RaftCluster.GROUP, "after");
        BackgroundFailures.assertNone();
    }

    @SuppressWarnings("unchecked")
    private static <T> T field(Object owner, String name) throws ReflectiveOperationException {
        Field field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return (T) field.get(owner);
    }

    /** It may be in memory only, and Ratis answers for it from then on. */
    @Test
    void aStartWritesTheEndOfTheLogToTheDiskAgain() throws IOException {
        cluster = RaftCluster.start(dir);
        write(leader(), "one");
        NodeId node = others(leader()).get(0);
        cluster.await("it has it", () -> !cluster.machine(node).commands().isEmpty());
        cluster.crash(node);
        Path current = cluster.log(node, RaftCluster.GROUP, "current");
        Path open;
        try (Stream<Path> files = Files.list(current)) {
            open = files.filter(LogFiles::isOpenSegment).findFirst().orElseThrow();
        }
        Path before = dir.resolve("before");
        Files.createLink(before, open);
        cluster.restart(node);
        assertThat(Files.isSameFile(open, before)).isFalse();
        cluster.await("it has it again", () -> !cluster.machine(node).commands().isEmpty());
    }

    @Test
    void takesTheLargestCommand() {
        RaftTuning.Timeouts first = RaftCluster.TUNING.timeouts();
        // So much at once may keep a busy machine from hearing the leader for a while.
        Duration timeout = Duration.ofSeconds(10);
        RaftTuning tuning = RaftTuning.DEFAULT.withTimeouts(new RaftTuning.Timeouts(
                timeout, timeout.multipliedBy(2), first.firstMin(), first.firstMax(), timeout, first.stuckCommit()));
        cluster = new RaftCluster(dir, tuning, List.of(RaftCluster.GROUP));
        NodeId leader = leader();
        int max = cluster.log(leader).maxCommandBytes();
        assertThat(max).as("a record of 10 MiB with its envelope").isGreaterThan((10 << 20) + (64 << 10));
        write(leader, "x".repeat(max));
        cluster.await(
                "all have it",
                () -> cluster.nodes().stream()
                        .allMatch(node -> cluster.machine(node).commands().size() == 1));
        cluster.nodes().forEach(cluster::crash);
        cluster.nodes().forEach(cluster::restart);
        cluster.await(
                "all read it again",
                () -> cluster.nodes().stream()
                        .allMatch(node -> cluster.machine(node).commands().size() == 1));
    }

    /** A new installation has no TLS, so its port is open to every local account. */
    @Test
    void aServerWithoutPeersRefusesRaftCalls() {
        cluster = new RaftCluster(dir, RaftCluster.TUNING, List.of(RaftCluster.GROUP), null, 1);
        write(leader(), "one");
        var channel = NettyChannelBuilder.forAddress(
                        "127.0.0.1",
                        RaftCluster.port(cluster.members().getFirst().raftAddress()))
                .usePlaintext()
                .build();
        try {
            assertThatThrownBy(() -> RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                            .requestVote(RequestVoteRequestProto.getDefaultInstance()))
                    .hasMessageContaining("this port is for the cluster's members");
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void refusesRatisClientsAndAdministrators() throws IOException {
        cluster = RaftCluster.start(dir);
        write(leader(), "one");
        List<RaftPeer> peers = cluster.members().stream()
                .map(m -> RaftPeer.newBuilder()
                        .setId(RaftPeerId.valueOf(m.id().value()))
                        .setAddress(m.raftAddress())
                        .build())
                .toList();
        RaftGroupId group = new GroupUuid("test").of(RaftCluster.GROUP);
        RaftProperties properties = new RaftProperties();
        try (RaftClient client = RaftClient.newBuilder()
                .setProperties(properties)
                .setRaftGroup(RaftGroup.valueOf(group, peers))
                .setRetryPolicy(RetryPolicies.noRetry())
                .setClientRpc(new GrpcFactory(new Parameters()).newRaftClientRpc(ClientId.randomId(), properties))
                .build()) {
            RaftPeerId leader = RaftPeerId.valueOf(leader().value());
            assertThatThrownBy(() -> client.io().send(Message.valueOf("intruder")))
                    .hasStackTraceContaining("this port is for the cluster's members");
            assertThatThrownBy(() -> client.getGroupManagementApi(leader).remove(group, true, false))
                    .hasStackTraceContaining("this port is for the cluster's members");
            assertThatThrownBy(
                            () -> client.admin().transferLeadership(peers.get(0).getId(), 1000))
                    .hasStackTraceContaining("this port is for the cluster's members");
        }
        write(leader(), "two");
        assertThat(cluster.machine(leader()).commands()).containsExactly("one", "two");
    }

    @Test
    void removesAGroupForGood() {
        cluster = RaftCluster.start(dir);
        write(leader(), "one");
        for (NodeId node : cluster.nodes()) {
            cluster.host(node).remove(RaftCluster.GROUP);
            assertThat(cluster.host(node).groups()).isEmpty();
            assertThat(cluster.host(node).storedGroups()).isEmpty();
            assertThat(cluster.log(node, RaftCluster.GROUP, "")).doesNotExist();
        }
        BackgroundFailures.assertNone();
    }

    @Test
    void exportsTheProgressOfEachGroup() {
        cluster = RaftCluster.start(dir);
        NodeId leader = leader();
        write(leader, "one");
        CollectorRegistry metrics = cluster.metrics(leader);
        String[] names = {"group"};
        String[] values = {"group-1"};
        assertThat(metrics.getSampleValue("millrace_raft_leader", names, values))
                .isEqualTo(1.0);
        assertThat(metrics.getSampleValue("millrace_raft_applied_index", names, values))
                .isGreaterThanOrEqualTo(1.0);
        assertThat(metrics.getSampleValue("millrace_raft_log_flush_seconds_count", names, values))
                .isPositive();
        assertThat(metrics.getSampleValue(
                        "millrace_raft_log_flush_seconds",
                        new String[] {"group", "quantile"},
                        new String[] {"group-1", "0.99"}))
                .isPositive();
    }

    @Test
    void namesAPortThatIsTaken() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                SystemEnvironment env = new SystemEnvironment()) {
            String address = "127.0.0.1:" + taken.getLocalPort();
            RaftHostConfig config = new RaftHostConfig(
                    "test", new NodeId("n"), "127.0.0.1", taken.getLocalPort(), address, dir, RaftTuning.DEFAULT, null);
            RaftHost host = new RaftHost(
                    config,
                    env,
                    endpoint -> {
                        throw new IllegalStateException("nobody to call");
                    },
                    node -> Optional.empty(),
                    new CollectorRegistry(),
                    SpaceBudget.UNLIMITED,
                    (message, cause) -> {});
            assertThatThrownBy(host::start).isInstanceOf(IOException.class).hasMessageContaining(address);
            host.stop();
        }
    }

    @Test
    void oneMemberAloneIsAGroupToo() throws IOException {
        int port = TestPorts.next();
        String address = "127.0.0.1:" + port;
        NodeId self = new NodeId("alone");
        List<String> fatal = new CopyOnWriteArrayList<>();
        RecordingStateMachine.Disk disk = new RecordingStateMachine.Disk();
        for (int start = 1; start <= 2; start++) {
            try (SystemEnvironment env = new SystemEnvironment()) {
                RaftHost host = new RaftHost(
                        new RaftHostConfig("test", self, "127.0.0.1", port, address, dir, RaftCluster.TUNING, null),
                        env,
                        endpoint -> {
                            throw new IllegalStateException("nobody to call");
                        },
                        node -> Optional.empty(),
                        new CollectorRegistry(),
                        SpaceBudget.UNLIMITED,
                        (message, cause) -> fatal.add(message));
                var log = host.create(
                        GroupId.METADATA,
                        List.of(new RaftMember(self, address, address)),
                        new RecordingStateMachine(disk));
                host.start();
                io.millrace.testkit.Await.until(
                        "it leads", () -> log.leadership().ready());
                String result = log.propose(ByteBuffer.wrap("c".getBytes(UTF_8)))
                        .orTimeout(30, java.util.concurrent.TimeUnit.SECONDS)
                        .join()
                        .result();
                assertThat(result).isEqualTo("#" + start + " c");
                host.stop();
            }
        }
        assertThat(fatal).isEmpty();
    }

    @Test
    void saysWhatToDoWhenTheDiskIsFull() {
        IOException full = new IOException("Failed to flush", new IOException("No space left on device"));
        assertThat(LogFailure.describe(new GroupId(3), Path.of("data"), full))
                .isEqualTo("disk full at data (log of group-3): free space and restart");
        assertThat(Files.exists(dir)).isTrue();
    }

    private NodeId leader() {
        cluster.await(
                "a leader",
                () -> cluster.nodes().stream()
                        .anyMatch(node -> cluster.log(node).leadership().ready()));
        return cluster.nodes().stream()
                .filter(node -> cluster.log(node).leadership().ready())
                .findFirst()
                .orElseThrow();
    }

    private List<NodeId> others(NodeId node) {
        return cluster.nodes().stream().filter(other -> !other.equals(node)).toList();
    }

    private void write(NodeId node, String command) {
        cluster.log(node)
                .propose(ByteBuffer.wrap(command.getBytes(UTF_8)))
                .orTimeout(Duration.ofSeconds(30).toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }
}
