package io.millrace.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.LogReader;
import io.millrace.raft.log.EntryFile;
import io.millrace.raft.log.LogFiles;
import io.millrace.testkit.Await;
import io.millrace.testkit.RecordingStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower that stands exactly where the logs of the others begin needs the entry before, which nobody has. */
class LogStartIT {

    private static final int FLUSH_BYTES = 100 << 10;
    private static final int COMMAND_BYTES = 20_000;

    @TempDir
    Path dir;

    private RaftCluster cluster;
    private final List<String> written = new ArrayList<>();

    @BeforeEach
    void start() {
        RaftTuning tuning = RaftCluster.TUNING.withFlush(
                new RaftTuning.FlushPolicy(FLUSH_BYTES, Duration.ofHours(1), 0, Duration.ofHours(1)));
        cluster = new RaftCluster(dir, tuning, List.of(RaftCluster.GROUP));
        writeUntilAllHaveCutTheirLogs();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void itGetsTheLogFromALeaderThatCutIt() throws IOException {
        NodeId late = stopAFollower();
        comesBackAtTheStartOfTheLeadersLog(late);
    }

    @Test
    void itGetsTheLogFromALeaderThatWasStartedAfterTheCut() throws IOException {
        NodeId late = stopAFollower();
        List<NodeId> others =
                cluster.nodes().stream().filter(node -> !node.equals(late)).toList();
        others.forEach(cluster::crash);
        others.forEach(cluster::restart);
        comesBackAtTheStartOfTheLeadersLog(late);
    }

    /** A state may refer to the log: each entry is in a file that it was given, or can still be read back. */
    @Test
    void nothingLeavesTheLogThatTheStateWasNotGiven() throws IOException {
        for (NodeId node : cluster.nodes()) {
            holdsAll(node);
            LogReader reader = cluster.log(node).reader().orElseThrow();
            Map<Long, String> given = commandsInFiles(cluster.machine(node));
            assertThat(given).isNotEmpty();
            for (var applied : cluster.machine(node).applied()) {
                long index = applied.position().index();
                ByteBuffer there = reader.command(index);
                String inLog = there == null ? null : UTF_8.decode(there).toString();
                assertThat(Stream.of(given.get(index), inLog)
                                .filter(Objects::nonNull)
                                .distinct())
                        .as("entry %s", index)
                        .containsExactly(applied.command());
            }
        }
    }

    private Map<Long, String> commandsInFiles(RecordingStateMachine machine) throws IOException {
        Map<Long, String> commands = new HashMap<>();
        for (Map.Entry<LogFile, byte[]> file : machine.logFiles().entrySet()) {
            EntryFile entries = EntryFile.scan(Files.write(dir.resolve("given"), file.getValue()));
            assertThat(entries.first()).isEqualTo(file.getKey().first());
            assertThat(entries.last()).isEqualTo(file.getKey().last());
            for (long index = entries.first(); index <= entries.last(); index++) {
                if (entries.length(index) > 0) {
                    commands.put(
                            index,
                            new String(file.getValue(), (int) entries.position(index), entries.length(index), UTF_8));
                }
            }
        }
        return commands;
    }

    private NodeId stopAFollower() {
        NodeId leader = leader();
        NodeId late = cluster.nodes().stream()
                .filter(node -> !node.equals(leader))
                .findFirst()
                .orElseThrow();
        holdsAll(late);
        cluster.stop(late);
        return late;
    }

    private void comesBackAtTheStartOfTheLeadersLog(NodeId late) throws IOException {
        NodeId leader = leader();
        long start = cluster.log(leader).status().firstLogIndex();
        assertThat(start).isPositive();
        cluster.disk(late, RaftCluster.GROUP).goBackTo(lastBefore(start, cluster.machine(leader)));
        FileTree.delete(cluster.log(late, RaftCluster.GROUP, ""));
        cluster.restart(late);
        cluster.await("it joins again", () -> cluster.host(late).waitingGroups().isEmpty());
        write("again");
        holdsAll(late);
        assertThat(cluster.machine(late).installs()).isZero();
    }

    private static LogPosition lastBefore(long start, RecordingStateMachine machine) {
        long term = machine.applied().stream()
                .filter(applied -> applied.position().index() < start)
                .mapToLong(applied -> applied.position().term())
                .max()
                .orElseThrow();
        return new LogPosition(term, start - 1);
    }

    /**
     * Enough for one flush, after which each member cuts its log, and then a command that no flush follows. Its file stays, also when a new
     * term closes it: else the next leader would cut its log once more, while the late member comes back to where it began.
     */
    private void writeUntilAllHaveCutTheirLogs() {
        for (int bytes = 0; bytes < FLUSH_BYTES; bytes += COMMAND_BYTES) {
            write(written.size() + "-" + "x".repeat(COMMAND_BYTES));
        }
        for (NodeId node : cluster.nodes()) {
            cluster.await(
                    node + " has cut its log", () -> cluster.log(node).status().firstLogIndex() > 0);
        }
        write("not flushed");
        for (NodeId node : cluster.nodes()) {
            cluster.await(
                    node + " has nothing more to cut",
                    () -> closedFiles(node)
                            .allMatch(file ->
                                    file.last() > cluster.log(node).status().durableIndex()));
        }
    }

    private Stream<LogFiles.Segment> closedFiles(NodeId node) {
        try {
            return LogFiles.list(cluster.log(node, RaftCluster.GROUP, "")).segments().stream()
                    .filter(LogFiles.Segment::closed);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void write(String command) {
        Await.until("written", () -> {
            try {
                cluster.log(leader())
                        .propose(ByteBuffer.wrap(command.getBytes(UTF_8)))
                        .orTimeout(30, TimeUnit.SECONDS)
                        .join();
                written.add(command);
                return true;
            } catch (CompletionException e) {
                assertThat(e.getCause()).isInstanceOf(MillraceException.class);
                assertThat(((MillraceException) e.getCause()).code()).isNotEqualTo(ErrorCode.OUTCOME_UNKNOWN);
                return false;
            }
        });
    }

    private void holdsAll(NodeId node) {
        cluster.await(
                node + " holds all", () -> cluster.machine(node).commands().equals(written));
    }

    private NodeId leader() {
        cluster.await("a leader", () -> cluster.nodes().stream().anyMatch(this::leads));
        return cluster.nodes().stream().filter(this::leads).findFirst().orElseThrow();
    }

    private boolean leads(NodeId node) {
        var log = cluster.logOrNull(node);
        return log != null && log.leadership().ready();
    }
}
