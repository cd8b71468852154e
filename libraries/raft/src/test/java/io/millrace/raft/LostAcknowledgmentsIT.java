package io.millrace.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.raft.log.Commands;
import io.millrace.raft.ratis.LogDisk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Followers store the last entry of a quiet group, and their streams break before they respond. */
class LostAcknowledgmentsIT {
    private static final String APPEND = "RaftServerImpl.appendEntries";
    private static final String QUEUED = APPEND + ".logComplete";

    /** The tests keep one leader, so the election timeouts outlast the pauses of a busy machine. */
    private static final RaftTuning STABLE_LEADERS = RaftCluster.TUNING.withTimeouts(new RaftTuning.Timeouts(
            Duration.ofSeconds(4),
            Duration.ofSeconds(5),
            Duration.ofMillis(150),
            Duration.ofMillis(300),
            Duration.ofMillis(500),
            Duration.ofSeconds(30)));

    private final Set<Object> unheard = ConcurrentHashMap.newKeySet();

    private final List<FaultyDisk> disks = new ArrayList<>();

    @TempDir
    Path directory;

    @AfterEach
    void repairStreams() {
        List.of(APPEND, QUEUED).forEach(CodeInjectionForTesting::remove);
        disks.forEach(FaultyDisk::close);
    }

    @Test
    void aLoneWriteIsCommitted() {
        try (RaftCluster cluster = new RaftCluster(directory, STABLE_LEADERS, List.of(RaftCluster.GROUP))) {
            cluster.awaitSockets("first");
            CommandLog<String> leader = leader(cluster);
            loseAcknowledgments(LostAcknowledgmentsIT::isLone);

            assertThat(leader.propose(ByteBuffer.wrap("lone".getBytes(UTF_8)))).succeedsWithin(Duration.ofSeconds(25));
            assertThat(unheard).isNotEmpty();
        }
    }

    @Test
    void aLeaderWhoseFirstAcknowledgmentsAreLostBecomesReady() {
        try (RaftCluster cluster = new RaftCluster(directory, STABLE_LEADERS, List.of(RaftCluster.GROUP))) {
            cluster.write(RaftCluster.GROUP, "first");
            CommandLog<String> leader = leader(cluster);
            cluster.await(
                    "all replicas have the entry",
                    () -> cluster.nodes().stream()
                            .allMatch(node -> cluster.machine(node).commands().contains("first")));
            long term = leader.leadership().term();
            AtomicLong unluckyTerm = new AtomicLong();
            loseAcknowledgments(entry -> entry.getTerm() > term
                    && entry.getTerm() == unluckyTerm.updateAndGet(first -> first == 0 ? entry.getTerm() : first));
            leader.stepDown().join();

            cluster.write(RaftCluster.GROUP, "second");
            assertThat(unheard).isNotEmpty();
            assertThat(leader(cluster).leadership().term()).isGreaterThanOrEqualTo(unluckyTerm.get());
        }
    }

    @Test
    void anEntryThatIsSentAgainIsNotAcknowledgedBeforeItIsWritten() {
        CompletableFuture<Boolean> disk = new CompletableFuture<>();
        try (RaftCluster cluster = new RaftCluster(directory, STABLE_LEADERS, List.of(RaftCluster.GROUP))) {
            cluster.write(RaftCluster.GROUP, "first");
            CommandLog<String> leader = leader(cluster);
            List<NodeId> followers = cluster.nodes().stream()
                    .filter(node -> !cluster.log(node).equals(leader))
                    .toList();
            NodeId slow = followers.get(0);
            long before = leader.status().commitIndex();
            cluster.await(
                    "the follower is up to date",
                    () -> cluster.log(slow).status().appliedIndex() >= before);
            cluster.crash(followers.get(1));
            disks.add(new FaultyDisk(cluster, slow));
            disks.getFirst().stall(LogDisk.Step.WRITE, disk);
            AtomicInteger deliveries = failFirstDelivery();

            CompletableFuture<?> write = leader.propose(ByteBuffer.wrap("lone".getBytes(UTF_8)));
            cluster.await("the entry is sent again", () -> deliveries.get() > 1);
            for (int roundTrip = 0; roundTrip < 20; roundTrip++) {
                leader.readBarrier().join();
            }
            assertThat(write).isNotDone();

            disk.complete(true);
            assertThat(write).succeedsWithin(Duration.ofSeconds(25));
        } finally {
            disk.complete(true);
        }
    }

    /** Fails an append after the follower has queued it for its disk, and counts how often it arrives. */
    private static AtomicInteger failFirstDelivery() {
        AtomicInteger deliveries = new AtomicInteger();
        Set<Thread> failing = failAfterQueuing();
        CodeInjectionForTesting.put(APPEND, (follower, leader, arguments) -> {
            if (((AppendEntriesRequestProto) arguments[1])
                    .getEntriesList().stream().noneMatch(LostAcknowledgmentsIT::isLone)) {
                return false;
            }
            if (callContext() == null) {
                throw new IllegalStateException(
                        "The test ends this socket, because only gRPC names an append that has failed.");
            }
            return deliveries.incrementAndGet() == 1 && failing.add(Thread.currentThread());
        });
        return deliveries;
    }

    /** Returns the threads whose current append fails once it is queued. */
    private static Set<Thread> failAfterQueuing() {
        Set<Thread> failing = ConcurrentHashMap.newKeySet();
        CodeInjectionForTesting.put(QUEUED, (follower, none, arguments) -> {
            if (failing.remove(Thread.currentThread())) {
                throw new IllegalStateException("The test fails this append.");
            }
            return true;
        });
        return failing;
    }

    private static boolean isLone(LogEntryProto entry) {
        return UTF_8.decode(Commands.of(entry)).toString().equals("lone");
    }

    /**
     * Loses the responses to appends of the chosen entries, which Ratis still stores. gRPC resets a stream whose context times out, and a socket
     * ends without naming the append that has failed.
     */
    private void loseAcknowledgments(Predicate<LogEntryProto> chosen) {
        Set<Thread> failing = failAfterQueuing();
        CodeInjectionForTesting.put(APPEND, (follower, leader, arguments) -> {
            AppendEntriesRequestProto append = (AppendEntriesRequestProto) arguments[1];
            Context.CancellableContext call = callContext();
            if (append.getEntriesList().stream().anyMatch(chosen)) {
                unheard.add(follower);
                if (call == null) {
                    failing.add(Thread.currentThread());
                } else {
                    call.cancel(new TimeoutException());
                }
            }
            return true;
        });
    }

    private static Context.CancellableContext callContext() {
        return FieldSupport.extraction()
                .fieldValue("cancellableAncestor", Context.CancellableContext.class, Context.current());
    }

    private static CommandLog<String> leader(RaftCluster cluster) {
        return cluster.nodes().stream()
                .map(cluster::log)
                .filter(log -> log.leadership().ready())
                .findFirst()
                .orElseThrow();
    }
}
