package io.millrace.cli.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.agent.RotatedLog.Rotation;
import io.millrace.client.ReadRecord;
import io.millrace.client.StreamReader;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Every line that is still in a file when the agent looks arrives once and in order, whatever logrotate does meanwhile. */
@Needs(Tool.LOGROTATE)
class AgentRotationIT {

    @SharedCluster
    private static TestCluster cluster;

    @TempDir
    private Path directory;

    /** What goes on while the log is rotated. */
    enum Meanwhile {
        NOTHING,
        /** 5 MB/s are written. */
        WRITING,
        AGENT_STOPPED,
        AGENT_KILLED
    }

    @ParameterizedTest
    @CsvSource({
        "RENAMED, WRITING",
        "COPIED_AND_TRUNCATED, AGENT_KILLED",
        "COMPRESSED, AGENT_STOPPED",
        "LINK_CHANGED, NOTHING"
    })
    @Execution(ExecutionMode.CONCURRENT)
    void inShort(Rotation rotation, Meanwhile meanwhile) throws Exception {
        run("short-" + rotation + "-" + meanwhile, rotation, meanwhile);
    }

    @ParameterizedTest
    @MethodSource
    @Tag("long")
    void everyCombination(Rotation rotation, Meanwhile meanwhile) throws Exception {
        run(rotation + "-" + meanwhile, rotation, meanwhile);
    }

    static List<Arguments> everyCombination() {
        List<Arguments> all = new ArrayList<>();
        for (Rotation rotation : Rotation.values()) {
            for (Meanwhile meanwhile : Meanwhile.values()) {
                all.add(Arguments.of(rotation, meanwhile));
            }
        }
        return all;
    }

    private void run(String stream, Rotation rotation, Meanwhile meanwhile) throws Exception {
        cluster.streams().create(stream, 1);
        try (RotatedLog log = new RotatedLog(directory.resolve("logs"), rotation);
                StreamReader reader = cluster.client().reader(stream);
                AgentProcess agent = new AgentProcess(directory.resolve("agent"), """
                        {"endpoint": "%s", "checkpointFile": "%s", "log.statusReportingPeriodSeconds": 1,
                         "flows": [{"filePattern": "%s", "kinesisStream": "%s", "initialPosition": "START_OF_FILE"}]}
                        """.formatted(
                                cluster.endpoint(), directory.resolve("positions"), log.pattern(), stream))) {
            List<Long> arrived = new ArrayList<>();
            log.write(1000);
            agent.start();
            await(reader, arrived, log, agent);
            rotateDuring(meanwhile, rotation, log, agent);
            log.write(500);
            await(reader, arrived, log, agent);
            log.rotate();
            log.write(500);
            await(reader, arrived, log, agent);

            assertThat(stepsBack(arrived))
                    .as("lines that came again or too late" + agent.logTail())
                    .isEmpty();
            Set<Long> once = new TreeSet<>(arrived);
            Set<Long> missing = log.left();
            missing.removeAll(once);
            assertThat(missing)
                    .as("lines that are in the files" + agent.logTail())
                    .isEmpty();
            boolean mayLose = rotation == Rotation.COPIED_AND_TRUNCATED
                    || (rotation == Rotation.DELETED && meanwhile.ordinal() >= Meanwhile.AGENT_STOPPED.ordinal());
            if (!mayLose) {
                assertThat(arrived).hasSize((int) log.written());
            }
        }
    }

    private static List<String> stepsBack(List<Long> arrived) {
        return IntStream.range(1, arrived.size())
                .filter(i -> arrived.get(i) <= arrived.get(i - 1))
                .mapToObj(i -> arrived.get(i) + " after " + arrived.get(i - 1))
                .toList();
    }

    private static void rotateDuring(Meanwhile meanwhile, Rotation rotation, RotatedLog log, AgentProcess agent)
            throws Exception {
        switch (meanwhile) {
            case NOTHING -> log.rotate();
            case WRITING -> {
                AtomicBoolean over = new AtomicBoolean();
                CompletableFuture<Void> writer = writer(log, over);
                log.rotate();
                if (rotation == Rotation.DELETED) {
                    // Nobody sees a file that comes and is deleted between two looks.
                    long before = log.written();
                    Await.until("the next file is a second old", () -> log.written() > before + 50_000);
                }
                // The same holds where a link leads to a file for a moment only.
                if (rotation != Rotation.LINK_CHANGED) {
                    log.rotate();
                }
                over.set(true);
                writer.join();
            }
            case AGENT_STOPPED -> {
                agent.stop();
                log.write(1000);
                log.rotate();
                log.write(1000);
                agent.start();
            }
            case AGENT_KILLED -> {
                AtomicBoolean over = new AtomicBoolean();
                CompletableFuture<Void> writer = writer(log, over);
                long before = log.written();
                Await.until("lines are on their way", () -> log.written() > before + 20_000);
                agent.kill();
                log.rotate();
                agent.start();
                over.set(true);
                writer.join();
            }
        }
    }

    /** 50 lines of 100 bytes a millisecond. */
    private static CompletableFuture<Void> writer(RotatedLog log, AtomicBoolean over) {
        return CompletableFuture.runAsync(
                () -> {
                    long start = System.nanoTime();
                    for (long lines = 0; !over.get(); lines += 50) {
                        LockSupport.parkNanos(start + lines * 20_000 - System.nanoTime());
                        log.write(50);
                    }
                },
                task -> new Thread(task, "writer").start());
    }

    /** Reads until the last line that was written is there. */
    private static void await(StreamReader reader, List<Long> arrived, RotatedLog log, AgentProcess agent) {
        long last = log.written() - 1;
        Await.until(
                "line " + last,
                () -> {
                    for (ReadRecord record : reader.poll(Duration.ofMillis(50))) {
                        log.number(new String(record.data(), UTF_8)).ifPresent(arrived::add);
                    }
                    return !arrived.isEmpty() && arrived.get(arrived.size() - 1) >= last;
                },
                agent::logTail);
    }
}
