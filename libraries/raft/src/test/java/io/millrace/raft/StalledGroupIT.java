package io.millrace.raft;

import static io.millrace.raft.RaftCluster.GROUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.raft.ratis.LogDisk;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.thirdparty.io.grpc.stub.CallStreamObserver;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.Timestamp;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two groups have the same leader, so their heartbeats share connections and event loops. One of them is stalled in each place where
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
    private final List<CompletableFuture<?>> stalledWrites = new CopyOnWriteArrayList<>();
    private final List<FaultyDisk> disks = new ArrayList<>();

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = new RaftCluster(directory, TUNING, List.of(GROUP, OTHER));
        cluster.write(GROUP, "first");
        cluster.write(OTHER, "first");
        leader = cluster.leaderOf(GROUP);
        if (!cluster.leaderOf(OTHER).equals(leader)) {
            cluster.log(cluster.leaderOf(OTHER), OTHER)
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
        cluster.await("all replicas have the log", () -> haveAcknowledged(committed));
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
        respondWhile(() -> keepLogLocks(List.of(leader)));

        assertThat(stalledWrites.get(0)).succeedsWithin(TIMEOUT);
    }

    /** Ratis waits a second for this lock in each heartbeat, and on the log's worker after each sync. */
    @Test
    void theLogsOfTheFollowersAreLocked() {
        hold(() -> keepLogLocks(followers()));

        repeat(100, () -> stalled().readBarrier().join());
    }

    @Test
    void aLargeEntryDoesNotWaitForAHeartbeat() {
        repeat(30, () -> {
            stalled().propose(ByteBuffer.allocate(260 << 10)).join();
            // A late response would wake its sender for the next entry.
            awaitReplicas();
        });
    }

    /** A sender has at most eight requests under way, so the ninth entry waits for a response. */
    @Test
    void anEntryThatWasHeldBackDoesNotWaitForAHeartbeat() {
        List<FaultyDisk> slow = followers().stream().map(this::disk).toList();

        repeat(30, () -> {
            CompletableFuture<Void> written = new CompletableFuture<>();
            slow.forEach(disk -> disk.beforeEachStep((step, path) -> written.join()));
            write(9);
            written.complete(null);
            stalledWrites.forEach(CompletableFuture::join);
        });
    }

    @Test
    void anEntryIsNotCommittedBeforeItsRequestIsRegistered() {
        long index = division().getRaftLog().getNextIndex();
        Object requests = field(leaderState(), "pendingRequests.pendingRequests", Object.class);
        CompletableFuture<CompletableFuture<?>> write = new CompletableFuture<>();
        Thread proposer = new Thread(() -> write.complete(stalled().propose(UTF_8.encode("late"))), "proposer");
        stalledWrites.add(write.thenCompose(CompletableFuture::allOf));

        // The proposer locks the requests twice: before it takes the server's lock, and after it has appended.
        synchronized (division()) {
            proposer.start();
            cluster.await("the proposer waits for the server", () -> proposer.getState() == Thread.State.BLOCKED);
            hold(() -> {
                synchronized (requests) {
                    keepLock();
                }
            });
        }
        cluster.await("all replicas have synced the entry", () -> {
            assertThat(stalled().readBarrier()).succeedsWithin(TIMEOUT);
            return division().getRaftLog().getFlushIndex() == index && haveAcknowledged(index);
        });
        assertThatTheRestGoesOn();

        assertThat(division().getRaftLog().getLastCommittedIndex()).isLessThan(index);
    }

    /** Whoever commits a change must act on it, which needs the server's lock and may wait. A new priority counts as a change. */
    @Test
    void aChangeOfMembersIsNotCommittedByTheThreadOfAResponse() throws IOException {
        long jointEntry = division().getRaftLog().getNextIndex();
        CompletableFuture<Void> locked = new CompletableFuture<>();
        followers()
                .forEach(node -> disk(node).beforeEachStep((step, path) -> {
                    if (division().getRaftLog().getNextIndex() > jointEntry + 1) {
                        locked.join();
                    }
                }));
        List<RaftPeer> members = division().getRaftConf().getCurrentPeers().stream()
                .map(peer -> RaftPeer.newBuilder(peer)
                        .setPriority(peer.getPriority() + 1)
                        .build())
                .toList();
        stalledWrites.add(division()
                .getRaftServer()
                .setConfigurationAsync(new SetConfigurationRequest(
                        ClientId.randomId(),
                        division().getId(),
                        division().getGroup().getGroupId(),
                        1,
                        members)));
        cluster.await(
                "the final entry is appended", () -> division().getRaftLog().getNextIndex() > jointEntry + 1);
        hold(() -> {
            synchronized (division()) {
                keepLock();
            }
        });
        locked.complete(null);

        cluster.await("both responses arrive", () -> haveAcknowledged(jointEntry + 1));
        assertThatTheRestGoesOn();
        assertThat(division().getRaftLog().getLastCommittedIndex()).isEqualTo(jointEntry);
    }

    @Test
    void aRequestWithoutAResponseExpires() {
        NodeId follower = followers().get(0);
        CompletableFuture<Void> hung = hang(follower);
        write(1);
        assertThat(hung).succeedsWithin(TIMEOUT);
        GrpcLogAppender sender = sender(follower);
        Object stream = stream(sender);
        assertThat(sender.hasPendingDataRequests()).isTrue();

        // Moving the requests into the past saves waiting for their timeout.
        Map<?, ?> requests = field(sender, "pendingRequests.logRequests", Map.class);
        requests.values().forEach(StalledGroupIT::backdate);
        sender.triggerHeartbeat();

        cluster.await("the request expires", () -> !sender.hasPendingDataRequests());
        assertThat(stream(sender)).as("A new connection would drop it too.").isSameAs(stream);
    }

    @Test
    void aFollowerThatReadsNoEntriesHoldsUpNeitherProposersNorItsHeartbeats() {
        NodeId follower = followers().get(0);
        GrpcLogAppender sender = sender(follower);
        CompletableFuture<Void> hung = hang(follower);
        write(1);
        assertThat(hung).succeedsWithin(TIMEOUT);

        cluster.await("entries are held back", () -> {
            for (int size : List.of(900 << 10, 1, 100 << 10)) {
                assertThat(CompletableFuture.supplyAsync(() -> stalled().propose(ByteBuffer.allocate(size)))
                                .thenCompose(write -> write))
                        .succeedsWithin(TIMEOUT);
            }
            return sender.hasAppendEntries();
        });

        assertThatTheRestGoesOn();
        Timestamp asked = Timestamp.currentTime();
        sender.triggerHeartbeat();
        cluster.await(
                "it responds to a heartbeat",
                () -> sender.getFollower()
                                .getLastRespondedAppendEntriesSendTime()
                                .compareTo(asked)
                        > 0);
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
        List<CompletableFuture<Void>> syncing = followers().stream()
                .map(node -> disk(node).stall(LogDisk.Step.SYNC, locked))
                .toList();
        write(1);
        syncing.forEach(follower -> assertThat(follower).succeedsWithin(TIMEOUT));
        long index = division().getRaftLog().getNextIndex() - 1;
        hold(holder);
        locked.complete(null);

        cluster.await("both responses arrive", () -> haveAcknowledged(index));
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

    /** The rounds exceed the timeout if each waits for a timer of Ratis. */
    private static void repeat(int rounds, Runnable round) {
        assertThat(CompletableFuture.runAsync(() -> IntStream.range(0, rounds).forEach(i -> round.run())))
                .succeedsWithin(TIMEOUT);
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

    private void keepLogLocks(List<NodeId> nodes) {
        List<AutoCloseableLock> locks = nodes.stream()
                .map(node -> ((RaftLogBase) cluster.host(node).division(GROUP).getRaftLog()).writeLock())
                .toList();
        keepLock();
        locks.forEach(AutoCloseableLock::close);
    }

    private static boolean haveAcknowledged(long index) {
        return LongStream.of(division().getInfo().getFollowerMatchIndices()).allMatch(matched -> matched >= index);
    }

    private static List<NodeId> followers() {
        return cluster.nodes().stream().filter(node -> !node.equals(leader)).toList();
    }

    private static Object leaderState() {
        return field(division(), "role.leaderState", AtomicReference.class).get();
    }

    private static GrpcLogAppender sender(NodeId follower) {
        List<?> senders = field(leaderState(), "senders.senders", List.class);
        return senders.stream()
                .map(GrpcLogAppender.class::cast)
                .filter(sender -> sender.getFollowerId().toString().equals(follower.value()))
                .findFirst()
                .orElseThrow();
    }

    private static CallStreamObserver<?> stream(GrpcLogAppender sender) {
        return field(sender, "appendLogRequestObserver.appendLog", CallStreamObserver.class);
    }

    private static void backdate(Object request) {
        try {
            Field sendTime = request.getClass().getDeclaredField("sendTime");
            sendTime.setAccessible(true);
            sendTime.set(request, Timestamp.currentTime().addTimeMs(-TIMEOUT.toMillis()));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("Ratis has changed its requests.", e);
        }
    }

    private static <T> T field(Object owner, String path, Class<T> type) {
        return FieldSupport.extraction().fieldValue(path, type, owner);
    }

    private static CommandLog<String> stalled() {
        return cluster.log(leader, GROUP);
    }

    private static Division division() {
        return cluster.host(leader).division(GROUP);
    }
}
