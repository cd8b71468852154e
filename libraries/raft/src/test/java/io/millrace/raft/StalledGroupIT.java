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
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AutoCloseableLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two groups have the same leader, so their responses arrive on the same connections and event loops. One of them is stalled in each place where
 * a write can wait. The other must go on, and so must the heartbeats of both.
 */
class StalledGroupIT {
    private static final GroupId OTHER = new GroupId(2);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The tests keep one leader, so the election timeouts outlast the pauses of a busy machine. */
    private static final RaftTuning TUNING = RaftCluster.TUNING.withTimeouts(new RaftTuning.Timeouts(
            Duration.ofSeconds(4),
            Duration.ofSeconds(5),
            Duration.ofMillis(150),
            Duration.ofMillis(300),
            Duration.ofMillis(500),
            Duration.ofMinutes(5)));

    private static RaftCluster cluster;
    private static NodeId leader;

    private final CompletableFuture<Void> resumed = new CompletableFuture<>();
    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private final List<CompletableFuture<?>> stalledWrites = new ArrayList<>();
    private final List<FaultyDisk> disks = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new RaftCluster(directory, TUNING, List.of(GROUP, OTHER));
        cluster.write(GROUP, "first");
        cluster.write(OTHER, "first");
        leader = leaderOf(GROUP);
        if (!leaderOf(OTHER).equals(leader)) {
            cluster.log(leaderOf(OTHER), OTHER)
                    .transferLeadership(leader, TIMEOUT)
                    .join();
            cluster.write(OTHER, "second");
        }
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void awaitReplicas() {
        long committed = stalled().status().commitIndex();
        cluster.await(
                "all replicas have the log",
                () -> cluster.nodes().stream()
                        .allMatch(node ->
                                cluster.host(node).division(GROUP).getRaftLog().getFlushIndex() >= committed));
    }

    @AfterEach
    void resume() {
        resumed.complete(null);
        disks.forEach(FaultyDisk::close);
        stalledWrites.forEach(write -> assertThat(write).succeedsWithin(TIMEOUT));
    }

    @Test
    void allDisksHang() {
        List<CompletableFuture<Void>> hung =
                cluster.nodes().stream().map(this::hang).toList();

        write(20);

        hung.forEach(disk -> assertThat(disk).succeedsWithin(TIMEOUT));
        assertThatTheRestGoesOn();
        assertThat(stalledWrites).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void theLeadersApplyStalls() {
        long before = stalled().status().commitIndex();
        hold(() -> {
            synchronized (cluster.machine(leader)) {
                keepLock();
            }
        });

        write(20);

        cluster.await(
                "the entries are committed", () -> division().getRaftLog().getLastCommittedIndex() >= before + 20);
        assertThatTheRestGoesOn();
        assertThat(stalledWrites).noneMatch(CompletableFuture::isDone);
    }

    /** The server's lock is held while the term is synced. */
    @Test
    void theServersLockIsHeldWhenResponsesArrive() {
        respondWhile(() -> {
            synchronized (division()) {
                keepLock();
            }
        });
    }

    /** The log's lock is held while its queue is full. The commit must then be made up for. */
    @Test
    void theLogsLockIsHeldWhenResponsesArrive() {
        respondWhile(() -> {
            try (AutoCloseableLock locked = ((RaftLogBase) division().getRaftLog()).writeLock()) {
                assertThat(locked).isNotNull();
                keepLock();
            }
        });
        assertThat(stalledWrites).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void readersBlockOnceTheLeadershipIsConfirmed() {
        // The second read needs the follower that has not confirmed the first, and the rest needs one of the two.
        blockAReader();
        blockAReader();

        assertThatTheRestGoesOn();
    }

    private void blockAReader() {
        Thread test = Thread.currentThread();
        cluster.await("a reader blocks", () -> {
            CompletableFuture<Boolean> blocks = new CompletableFuture<>();
            var unused = stalled().readBarrier().thenRun(() -> {
                // A read that is already confirmed continues on the test's thread.
                blocks.complete(!Thread.currentThread().equals(test));
                if (blocks.join()) {
                    resumed.join();
                }
            });
            assertThat(blocks).succeedsWithin(TIMEOUT);
            return blocks.join();
        });
    }

    /** Lets both followers acknowledge an entry while a thread holds a lock of the leader. */
    private void respondWhile(Runnable holder) {
        CompletableFuture<Void> locked = new CompletableFuture<>();
        List<CompletableFuture<Void>> syncing = cluster.nodes().stream()
                .filter(node -> !node.equals(leader))
                .map(node -> disk(node).stall(LogDisk.Step.SYNC, locked))
                .toList();
        write(1);
        syncing.forEach(follower -> assertThat(follower).succeedsWithin(TIMEOUT));
        long index = division().getRaftLog().getNextIndex() - 1;
        hold(holder);
        locked.complete(null);

        cluster.await(
                "both responses arrive",
                () -> LongStream.of(division().getInfo().getFollowerMatchIndices())
                        .allMatch(matched -> matched >= index));
        assertThatTheRestGoesOn();
    }

    private void assertThatTheRestGoesOn() {
        for (int i = 0; i < 20; i++) {
            assertThat(cluster.log(leader, OTHER).propose(UTF_8.encode("other")))
                    .succeedsWithin(TIMEOUT);
            assertThat(cluster.log(leader, OTHER).readBarrier()).succeedsWithin(TIMEOUT);
            assertThat(stalled().readBarrier()).as("a round of heartbeats").succeedsWithin(TIMEOUT);
        }
    }

    private void write(int count) {
        for (int i = 0; i < count; i++) {
            stalledWrites.add(stalled().propose(UTF_8.encode("stalled")));
        }
    }

    private CompletableFuture<Void> hang(NodeId node) {
        return disk(node).stall(LogDisk.Step.SYNC, resumed);
    }

    private FaultyDisk disk(NodeId node) {
        FaultyDisk disk = new FaultyDisk(cluster, node);
        disks.add(disk);
        return disk;
    }

    /** Starts a thread that takes a lock and then calls {@link #keepLock}. */
    private void hold(Runnable holder) {
        new Thread(holder, "lock-holder").start();
        assertThat(held).succeedsWithin(TIMEOUT);
    }

    private void keepLock() {
        held.complete(null);
        resumed.join();
    }

    private static CommandLog<String> stalled() {
        return cluster.log(leader, GROUP);
    }

    private static Division division() {
        return cluster.host(leader).division(GROUP);
    }

    private static NodeId leaderOf(GroupId group) {
        return cluster.nodes().stream()
                .filter(node -> cluster.log(node, group).leadership().ready())
                .findFirst()
                .orElseThrow();
    }
}
