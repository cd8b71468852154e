package io.millrace.raft;

import static io.millrace.raft.RaftCluster.GROUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.raft.ratis.LogDisk;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two groups have the same leader, and a firewall ends the sockets of one. */
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class EntrySocketsIT {
    private static final GroupId OTHER = new GroupId(2);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final ForgetfulFirewall firewall = new ForgetfulFirewall();

    private RaftCluster cluster;
    private NodeId leader;

    @BeforeEach
    void start(@TempDir Path directory) {
        Map<NodeId, Integer> ports = new ConcurrentHashMap<>();
        cluster = RaftCluster.stopped(
                directory, DeadConnectionsIT.STABLE_LEADERS, List.of(GROUP, OTHER), member -> ports.get(member.id()));
        cluster.members().forEach(member -> ports.put(member.id(), firewall.protect(member)));
        cluster.nodes().parallelStream().forEach(cluster::restart);
        cluster.write(OTHER, "first");
        cluster.write(GROUP, "first");
        leader = cluster.leaderOf(OTHER);
        if (!cluster.leaderOf(GROUP).equals(leader)) {
            cluster.log(cluster.leaderOf(GROUP))
                    .transferLeadership(leader, TIMEOUT)
                    .join();
        }
        cluster.awaitSockets("the first sockets");
    }

    @AfterEach
    void stop() {
        firewall.close();
        cluster.close();
    }

    @Test
    void aSocketThatDiesAloneIsGivenUp() {
        assertThat(firewall.forget(connection -> isSocket(connection, "the first sockets")))
                .isGreaterThanOrEqualTo(2);

        CompletableFuture<?> write = log().propose(UTF_8.encode("held up"));

        cluster.await("the write is committed, while the other group keeps getting responses", () -> {
            assertThat(cluster.log(leader, OTHER).propose(UTF_8.encode("other")))
                    .succeedsWithin(TIMEOUT);
            return write.isDone();
        });
        assertThat(write).isCompleted();
        assertThat(firewall.count(connection -> !connection.isSocket() && connection.hasCarried("held up")))
                .isPositive();
    }

    @Test
    void entriesThatASocketHasLostAreSentAgainAndANewSocketFollows() {
        long term = log().leadership().term();
        firewall.forgetAt("lost on the way", 2);
        CompletableFuture<?> write = log().propose(UTF_8.encode("lost on the way"));
        cluster.await("both copies are lost", () -> firewall.count(it -> isSocket(it, "lost on the way")) == 2);

        firewall.reset(connection -> isSocket(connection, "lost on the way"));

        assertThat(write).succeedsWithin(TIMEOUT);
        cluster.awaitSockets("the second sockets");
        assertThat(log().leadership().term()).isEqualTo(term);
    }

    /** The hung group falls back to gRPC, whose connections all groups share, and which are then replaced. */
    @Test
    void aHungDiskCostsAnotherGroupNothing() {
        NodeId follower = cluster.nodes().stream()
                .filter(node -> !node.equals(leader))
                .findFirst()
                .orElseThrow();
        Predicate<ForgetfulFirewall.Connection> grpc = it -> it.to.id().equals(follower) && !it.isSocket();
        cluster.await("the other group has its sockets", () -> {
            cluster.write(OTHER, "other");
            return firewall.count(connection -> isSocket(connection, "other")) == 2;
        });
        long before = firewall.count(grpc);
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        try (FaultyDisk disk = new FaultyDisk(cluster, follower)) {
            CompletableFuture<Void> hung = disk.stall(LogDisk.Step.SYNC, resumed);

            cluster.await("gRPC's connections are replaced", () -> {
                assertThat(log().propose(UTF_8.encode("hung"))).succeedsWithin(TIMEOUT);
                assertThat(cluster.log(leader, OTHER).propose(UTF_8.encode("other")))
                        .succeedsWithin(TIMEOUT);
                return firewall.count(grpc) > before;
            });
            cluster.write(OTHER, "other at last");
            cluster.await(
                    "the follower has the other group's entries",
                    () -> cluster.machine(follower, OTHER).commands().contains("other at last"));

            assertThat(hung).isDone();
            assertThat(firewall.count(connection -> isSocket(connection, "other")))
                    .isEqualTo(2);
            assertThat(firewall.count(connection -> isSocket(connection, "other at last")))
                    .isEqualTo(2);
        } finally {
            resumed.complete(null);
        }
    }

    @Test
    void theThreadsOfSocketsEndWithTheirLeadership() {
        List<Thread> threads = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("raft-(appends|responses|send)-.*"))
                .toList();
        assertThat(threads).hasSizeGreaterThanOrEqualTo(4);

        log().stepDown().join();
        cluster.log(leader, OTHER).stepDown().join();

        cluster.await("the threads have ended", () -> threads.stream().noneMatch(Thread::isAlive));
    }

    /** The leader would otherwise count the copy of one follower for both. */
    @Test
    void anAddressThatLeadsToAnotherMemberAcknowledgesNothing() {
        List<RaftMember> followers = cluster.members().stream()
                .filter(member -> !member.id().equals(leader))
                .toList();
        RaftMember moved = followers.getFirst();
        firewall.redirect(moved, followers.getLast());
        firewall.reset(connection -> connection.to.equals(moved));
        long index =
                log().propose(UTF_8.encode("misdirected")).join().position().index();

        long before = firewall.returnedMessages(moved);
        cluster.await("the leader has tried that address often", () -> firewall.returnedMessages(moved) > before + 20);

        assertThat(LongStream.of(cluster.host(leader).division(GROUP).getInfo().getFollowerMatchIndices())
                        .filter(matched -> matched >= index))
                .hasSize(1);
    }

    private static boolean isSocket(ForgetfulFirewall.Connection connection, String carried) {
        return connection.isSocket() && connection.hasCarried(carried);
    }

    private CommandLog<String> log() {
        return cluster.log(leader);
    }
}
