package io.millrace.raft;

import static io.millrace.raft.RaftCluster.GROUP;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.id.NodeId;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.LogReader;
import io.millrace.raft.ratis.LogDisk;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An applied entry leaves the heap, and is read from its file from then on. */
class AppliedEntriesIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private RaftCluster cluster;
    private NodeId node;
    private CommandLog<String> log;
    private LogReader reader;

    @BeforeEach
    void start(@TempDir Path directory) {
        RaftTuning uncut = RaftCluster.TUNING.withFlush(
                new RaftTuning.FlushPolicy(1L << 30, Duration.ofDays(1), 1L << 30, Duration.ofDays(1)));
        cluster = new RaftCluster(directory, uncut, List.of(GROUP), null, 1);
        cluster.write(GROUP, "first");
        node = cluster.nodes().get(0);
        log = cluster.log(node);
        reader = log.reader().orElseThrow();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void theLogDoesNotKeepAnAppliedCommand() {
        WeakReference<byte[]> command = proposeAndForget();

        cluster.await("the command is collected", () -> {
            System.gc();
            return command.get() == null;
        });
    }

    private WeakReference<byte[]> proposeAndForget() {
        byte[] command = new byte[1000];
        write(ByteBuffer.wrap(command));
        return new WeakReference<>(command);
    }

    /** The sizes and the number of entries cross the points at which lengths and indexes take another byte. */
    @Test
    void commandsOfAllSizesAreReadWholeAndInParts() {
        Random random = new Random(1);
        for (int round = 0; round < 15; round++) {
            for (int size : List.of(1, 90 + round, 120 + round, 16_340 + round, 16_375 + round, 2, 3, 4, 300_000)) {
                byte[] command = new byte[size];
                random.nextBytes(command);
                long index = write(ByteBuffer.wrap(command));
                int from = random.nextInt(size);
                ByteBuffer part = ByteBuffer.allocate(7 + size - from).position(7);

                assertThat(reader.command(index)).isEqualTo(ByteBuffer.wrap(command));
                assertThat(reader.readCommand(index, from, part)).isEqualTo(size);
                assertThat(part.flip().position(7)).isEqualTo(ByteBuffer.wrap(command, from, size - from));
            }
        }
    }

    @Test
    void nothingIsReadBeyondACommandOrTheLog() {
        long index = write(UTF_8.encode("short"));
        ByteBuffer part = ByteBuffer.allocate(5);

        assertThat(reader.readCommand(index, 1, part)).isEqualTo(5);
        assertThat(reader.readCommand(index + 100, 0, part)).isEqualTo(-1);
        assertThat(part.position()).isZero();
    }

    @Test
    void anEntryIsReadWhileItsFileWaitsForItsNewName() throws IOException {
        long index = write(UTF_8.encode("early"));
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        try (FaultyDisk disk = new FaultyDisk(cluster, node)) {
            CompletableFuture<Void> renaming = disk.stall(LogDisk.Step.RENAME, resumed);
            write(ByteBuffer.allocate(40_000));
            var unused = log.propose(ByteBuffer.allocate(40_000));
            assertThat(renaming).succeedsWithin(TIMEOUT);
            // By the time a reader looks for the file, the log's worker may have created the next one.
            Path next = Files.createFile(cluster.log(node, GROUP, "current/log_inprogress_1000"));

            assertThat(reader.command(index)).isEqualTo(UTF_8.encode("early"));
            assertThat(next).as("an open file that is still empty").exists();
            Files.delete(next);
        } finally {
            resumed.complete(null);
        }
    }

    @Test
    void aCorruptEntryIsNotReturnedAndItsFileIsHandedToTheState() throws IOException {
        long intact = write(UTF_8.encode("intact"));
        long corrupt = write(UTF_8.encode("corrupt"));
        Path file = cluster.log(node, GROUP, "current/log_inprogress_" + reader.firstIndex());
        byte[] bytes = Files.readAllBytes(file);
        bytes[new String(bytes, ISO_8859_1).indexOf("corrupt")] ^= 1;
        Files.write(file, bytes);

        assertThatThrownBy(() -> reader.command(corrupt)).hasMessageContaining("its checksum is wrong");

        cluster.await(
                "the state has the file",
                () -> cluster.machine(node).logFiles().keySet().stream()
                        .anyMatch(kept -> kept.first() <= corrupt && corrupt <= kept.last()));
        assertThat(reader.command(intact)).isEqualTo(UTF_8.encode("intact"));
        assertThat(reader.command(write(UTF_8.encode("later")))).isEqualTo(UTF_8.encode("later"));
    }

    /** Returns the index of the entry once it has left the cache. */
    private long write(ByteBuffer command) {
        long index = log.propose(command).join().position().index();
        log.propose(UTF_8.encode("after")).join();
        return index;
    }
}
