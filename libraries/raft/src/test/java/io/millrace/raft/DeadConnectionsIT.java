package io.millrace.raft;

import static io.millrace.raft.RaftCluster.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Connections between three servers die without a sign, and never recover. Only new ones work. */
@Timeout(value = 3, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class DeadConnectionsIT {
    private static final String FIRST = "the first command";

    /** Where an election would hide the fault, the timeouts outlast the pauses of a busy machine. */
    static final RaftTuning STABLE_LEADERS = RaftCluster.TUNING.withTimeouts(new RaftTuning.Timeouts(
            Duration.ofSeconds(3),
            Duration.ofSeconds(4),
            Duration.ofMillis(150),
            Duration.ofMillis(300),
            Duration.ofMillis(500),
            Duration.ofSeconds(60)));

    private final ForgetfulFirewall firewall = new ForgetfulFirewall();

    @TempDir
    Path directory;

    private RaftCluster cluster;

    private void start(RaftTuning tuning) {
        Map<NodeId, Integer> ports = new ConcurrentHashMap<>();
        cluster = RaftCluster.stopped(directory, tuning, member -> ports.get(member.id()));
        cluster.members().forEach(member -> ports.put(member.id(), firewall.protect(member)));
        cluster.nodes().parallelStream().forEach(cluster::restart);
        cluster.write(GROUP, FIRST);
        awaitEverywhere(FIRST);
    }

    @AfterEach
    void stop() {
        firewall.close();
        cluster.close();
    }

    @Test
    void entriesFlowAgainAlthoughHeartbeatsNeverStopped() {
        start(STABLE_LEADERS);
        cluster.awaitSockets("on sockets");
        cluster.write(GROUP, "settled");
        awaitEverywhere("settled");
        // The next entry marks the connections to which a leader falls back from its sockets.
        firewall.reset(ForgetfulFirewall.Connection::isSocket);
        cluster.write(GROUP, "over gRPC");
        awaitEverywhere("over gRPC");
        cluster.awaitSockets("on new sockets");

        assertThat(firewall.forget(it -> it.hasCarried(it.isSocket() ? "on new sockets" : "over gRPC")))
                .isGreaterThanOrEqualTo(4);

        cluster.write(GROUP, "second");
        awaitEverywhere("second");
    }

    @Test
    void aFollowerBehindTheLogIsToldToInstallACheckpoint() {
        start(STABLE_LEADERS);
        NodeId follower = aFollower();
        cluster.crash(follower);
        List<CommandLog<String>> others = cluster.nodes().stream()
                .filter(node -> !node.equals(follower))
                .map(cluster::log)
                .toList();
        AtomicInteger written = new AtomicInteger();
        cluster.await("the logs no longer reach back", () -> {
            cluster.write(GROUP, written.incrementAndGet() + "x".repeat(20_000));
            return others.stream().allMatch(log -> log.status().firstLogIndex() > 10);
        });
        cluster.write(GROUP, "last");

        // Entries that went unanswered earlier may replace one connection. After that, the leader sends only
        // notifications on it.
        firewall.forgetAt("installSnapshot", 2);
        cluster.restart(follower);

        awaitEverywhere("last");
        assertThat(firewall.count(connection -> connection.hasCarried("installSnapshot")))
                .isGreaterThan(2);
    }

    @Test
    void anIdleFollowerThatReturnsHearsFromItsLeader() {
        start(STABLE_LEADERS);
        NodeId follower = aFollower();
        long before = firewall.count(connection -> connection.to.id().equals(follower));

        firewall.cutOff(member -> member.id().equals(follower));
        cluster.crash(follower);
        cluster.await(
                "the leader has connected again in vain",
                () -> firewall.count(connection -> connection.to.id().equals(follower)) > before);
        cluster.restart(follower);
        firewall.cutOff(member -> false);

        cluster.await(
                "the follower has a leader",
                () -> cluster.log(follower).leadership().leader() != null);
    }

    @Test
    void aLeaderIsElectedAfterAnOutageOfTheNetwork() {
        start(RaftCluster.TUNING);

        firewall.cutOff(member -> true);
        cluster.await(
                "no server has a leader",
                () -> cluster.nodes().stream()
                        .allMatch(node -> cluster.log(node).leadership().leader() == null));
        // Each of the six pairs then has a dead connection for its votes.
        long before = firewall.count(connection -> true);
        cluster.await(
                "the candidates have connected again in vain", () -> firewall.count(connection -> true) >= before + 6);
        firewall.cutOff(member -> false);

        cluster.write(GROUP, "second");
        awaitEverywhere("second");
    }

    private NodeId aFollower() {
        List<NodeId> followers = cluster.nodes().stream()
                .filter(node -> !cluster.log(node).leadership().ready())
                .toList();
        return followers.get(0);
    }

    private void awaitEverywhere(String command) {
        cluster.await(
                "all replicas have " + command,
                () -> cluster.nodes().stream()
                        .allMatch(node -> cluster.machine(node).commands().contains(command)));
    }
}
