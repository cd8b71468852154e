package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader holds its log for as long as an installation takes, and no longer than its member needs it. */
class LongCopyIT {
    private static final GroupId GROUP = RaftCluster.GROUP;
    private static final Duration FORGET_AFTER = Duration.ofSeconds(2);

    private final CompletableFuture<Void> installing = new CompletableFuture<>();
    private final CompletableFuture<Void> mayInstall = new CompletableFuture<>();
    private RaftCluster cluster;
    private NodeId leader;
    private int written;

    @BeforeEach
    void start(@TempDir Path directory) {
        // No other member may take the lead under load, because only the sender holds its log.
        RaftTuning.Timeouts usual = RaftCluster.TUNING.timeouts();
        RaftTuning tuning = RaftCluster.TUNING
                .withTimeouts(new RaftTuning.Timeouts(
                        Duration.ofSeconds(3),
                        Duration.ofSeconds(4),
                        usual.firstMin(),
                        usual.firstMax(),
                        Duration.ofSeconds(3),
                        usual.stuckCommit()))
                .withCheckpoints(new RaftTuning.CheckpointPolicy(100 << 20, FORGET_AFTER, Duration.ofMinutes(10)));
        cluster = new RaftCluster(directory, tuning, List.of(GROUP));
        write();
        leader = cluster.nodes().stream()
                .filter(node -> cluster.log(node).leadership().ready())
                .findFirst()
                .orElseThrow();
    }

    @AfterEach
    void stop() {
        mayInstall.complete(null);
        cluster.close();
    }

    @Test
    void aReturningMemberNeedsOneCopy() {
        NodeId away = cluster.nodes().stream()
                .filter(node -> !node.equals(leader))
                .findFirst()
                .orElseThrow();
        cluster.crash(away);
        writeUntilTheLogIsCut();
        delayInstallation(away);
        cluster.restart(away);

        outlastTheInstallation(away);
    }

    @Test
    void aJoiningMemberNeedsOneCopy() {
        writeUntilTheLogIsCut();
        List<RaftMember> members = new ArrayList<>(cluster.members());
        RaftMember joining = cluster.addHost();
        delayInstallation(joining.id());
        cluster.join(joining.id(), members);
        members.add(joining);
        CompletableFuture<Void> joined = cluster.host(leader).setMembers(GROUP, members);

        outlastTheInstallation(joining.id());

        assertThat(joined).succeedsWithin(Await.LIMIT);
    }

    private void delayInstallation(NodeId node) {
        cluster.disk(node, GROUP).beforeInstall(() -> {
            installing.complete(null);
            mayInstall.join();
        });
    }

    private void outlastTheInstallation(NodeId node) {
        cluster.await("the installation begins", installing::isDone);
        long checkpoint = cluster.log(leader).status().appliedIndex();
        // The log is flushed and purged at most once a second.
        for (int flushes = 0; flushes < FORGET_AFTER.toSeconds() + 3; flushes++) {
            long applied = cluster.log(leader).status().appliedIndex();
            writeUntil("the leader flushes", () -> cluster.log(leader).status().durableIndex() > applied);
        }
        assertThat(cluster.log(leader).status().firstLogIndex()).isLessThanOrEqualTo(checkpoint + 1);

        mayInstall.complete(null);

        cluster.await("it catches up", () -> cluster.machine(node).commands().size() == written);
        assertThat(cluster.machine(node).installs()).isOne();
        writeUntilTheLogIsCut();
    }

    private void writeUntilTheLogIsCut() {
        long applied = cluster.log(leader).status().appliedIndex();
        writeUntil("the log is cut", () -> cluster.log(leader).status().firstLogIndex() > applied + 2);
    }

    private void writeUntil(String what, BooleanSupplier condition) {
        cluster.await(what, () -> {
            write();
            return condition.getAsBoolean();
        });
    }

    private void write() {
        cluster.write(GROUP, written++ + "-" + "x".repeat(10_000));
    }
}
