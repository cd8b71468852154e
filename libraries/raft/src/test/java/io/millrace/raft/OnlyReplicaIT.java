package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.log.LogFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A group with one replica has nobody to copy itself from: what is left stays where it is, and the start says so. */
class OnlyReplicaIT {

    private static final GroupId GROUP = new GroupId(1);

    @TempDir
    Path dir;

    private RaftCluster cluster;
    private NodeId only;

    @BeforeEach
    void start() {
        cluster = new RaftCluster(dir, RaftCluster.TUNING, List.of(GROUP), null, 1);
        only = cluster.nodes().get(0);
        for (int i = 0; i < 20; i++) {
            cluster.write(GROUP, "command " + i + " " + "x".repeat(8 << 10));
        }
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aDamagedLogStaysWhereItIs() throws IOException {
        cluster.crash(only);
        Path segment = segment();
        byte[] bytes = Files.readAllBytes(segment);
        bytes[bytes.length / 2] ^= 1;
        Files.write(segment, bytes);
        failsAndKeeps("is corrupt at byte");
    }

    @Test
    void corruptEntriesThatTheStateCoversDoNotPreventTheStart() throws IOException {
        cluster.machine(only, GROUP).flush();
        cluster.crash(only);
        Path segment = segment();
        byte[] bytes = Files.readAllBytes(segment);
        bytes[bytes.length / 2] ^= 1;
        Files.write(segment, bytes);

        cluster.restart(only);
        cluster.write(GROUP, "after");

        assertThat(segment).doesNotExist();
        assertThat(cluster.machine(only, GROUP).commands()).hasSize(21);
    }

    @Test
    void theCopyThatAnInterruptedStartLeftIsDeleted() throws IOException {
        cluster.crash(only);
        Path open = LogFiles.list(cluster.log(only, GROUP, "")).segments().stream()
                .filter(segment -> !segment.closed())
                .findFirst()
                .orElseThrow()
                .in(cluster.log(only, GROUP, ""));
        Path leftover = Files.write(
                open.resolveSibling(open.getFileName() + ".new"), Arrays.copyOf(Files.readAllBytes(open), 100));
        cluster.restart(only);
        cluster.write(GROUP, "after");
        assertThat(cluster.machine(only, GROUP).commands()).hasSize(21);
        assertThat(leftover).doesNotExist();
    }

    @Test
    void aLostLogIsTold() throws IOException {
        cluster.machine(only, GROUP).flush();
        cluster.crash(only);
        FileTree.delete(cluster.log(only, GROUP, ""));
        failsAndKeeps("is gone");
    }

    private void failsAndKeeps(String what) throws IOException {
        Map<String, Integer> before = files();
        // A second start finds the same.
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> cluster.restart(only))
                    .isInstanceOf(UncheckedIOException.class)
                    .hasMessageContaining(what)
                    .hasMessageContaining("There is no other replica to copy it from")
                    .hasMessageContaining("keep the files of this server, and restore the last backup")
                    .hasMessageContaining("--from-data-dir");
            assertThat(files()).isEqualTo(before);
            cluster.crash(only);
        }
    }

    private Path segment() throws IOException {
        try (Stream<Path> files = Files.list(cluster.log(only, GROUP, "current"))) {
            return files.filter(file -> file.getFileName().toString().matches("log_(inprogress_)?\\d+(-\\d+)?"))
                    .min(Path::compareTo)
                    .orElseThrow();
        }
    }

    /** Contents of the log's files by their names. */
    private Map<String, Integer> files() throws IOException {
        Map<String, Integer> contents = new TreeMap<>();
        try (Stream<Path> files = Files.walk(cluster.storage(only))) {
            for (Path file : files.filter(Files::isRegularFile)
                    .filter(file -> file.getFileName().toString().startsWith("log_"))
                    .toList()) {
                contents.put(file.toString(), Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return contents;
    }
}
