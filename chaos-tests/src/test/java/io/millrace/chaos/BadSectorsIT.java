package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * A sector that the disk cannot read is served, repaired and reported like corruption (INV-10).
 *
 * <p>The regular test fails reads of packs. The long one fails those of a kept log file, the Raft log and RocksDB's
 * tables.
 */
@Needs(Tool.GCC)
@EnabledOnOs(OS.LINUX)
class BadSectorsIT {

    private static final int RECORDS = 30_000;

    @TempDir
    Path directory;

    @Test
    void consumersAndBackupsContinueAndALeaderWhoseErrorsRecurHandsOver() throws IOException {
        try (BadSectors sectors = new BadSectors(directory);
                OperatedCluster cluster = start("bad-packs", sectors, "200ms")) {
            int sick = leader(cluster);
            cluster.await(
                    "the records are packed",
                    () -> files(cluster, sick, "db/packs", ".pack").size() >= 3);
            List<Path> packs = files(cluster, sick, "db/packs", ".pack");

            sectors.add(packs.get(0));
            cluster.checkRecords(sick);
            cluster.awaitProblem("Its disk could not read " + packs.get(0).getFileName());
            assertThat(log(cluster, sick)).contains("the disk cannot read", "Input/output error");
            cluster.await("the pack is repaired and rewritten", () -> Files.notExists(packs.get(0)));

            sectors.add(packs.get(1));
            backUp(cluster);
            // The backup may have had another source, if the leader has changed.
            cluster.checkRecords(sick);
            cluster.awaitProblem(cluster.server(sick).id() + " is on a disk whose read errors recur");
            cluster.await(
                    "another server leads",
                    () -> cluster.running().groupLeaders((sick + 1) % 3).stream()
                            .anyMatch(leader -> leader >= 0 && leader != sick));
            cluster.await("the pack is repaired and rewritten", () -> Files.notExists(packs.get(1)));
            checkOwnReplica(cluster, sick);
        }
    }

    @Test
    @Tag("long")
    void logFilesAndTheIndexAreRepairedOrRebuilt() throws IOException {
        try (BadSectors sectors = new BadSectors(directory);
                OperatedCluster cluster = start("bad-logs", sectors, "1h")) {
            int sick = leader(cluster);
            cluster.await(
                    "the store keeps log files",
                    () -> files(cluster, sick, "db/entries", ".log").size() >= 3);
            Path kept = files(cluster, sick, "db/entries", ".log").get(0);
            sectors.add(kept);
            cluster.checkRecords(sick);
            cluster.await("the file is repaired and emptied", () -> Files.notExists(kept));

            cluster.server(sick).stop();
            sectors.add(FileTree.childrenFirst(cluster.server(sick).dataDir().resolve("raft")).stream()
                    .filter(file -> file.toString().matches(".*01/current/log_inprogress_\\d+"))
                    .findFirst()
                    .orElseThrow());
            failToStart(cluster, sick, "has sectors that the disk cannot read");
            assertThat(cluster.server(sick).dataDir().resolve("raft/quarantine"))
                    .doesNotExist();
            cluster.start(sick);
            assertThat(cluster.server(sick).dataDir().resolve("raft/quarantine"))
                    .isNotEmptyDirectory();
            checkOwnReplica(cluster, sick);

            cluster.server(sick).stop();
            for (Path table : files(cluster, sick, "db", ".sst")) {
                sectors.add(table);
            }
            failToStart(cluster, sick, "a file cannot be read");
            cluster.start(sick);
            assertThat(log(cluster, sick)).contains("which has bad sectors");
            checkOwnReplica(cluster, sick);
        }
    }

    private static OperatedCluster start(String name, BadSectors sectors, String packDelay) throws IOException {
        OperatedCluster cluster = new OperatedCluster(ClusterUnderTest.builder(name)
                .javaHome(sectors.javaHome())
                .groups(1)
                .setting("storage.pack-size", packDelay.equals("1h") ? "256MiB" : "1MiB")
                .setting("storage.pack-delay", packDelay)
                .setting("retention.reclaim-interval", "200ms")
                .setting("raft.segment-size", "1MiB")
                .setting("raft.keep-log", "1MiB")
                .setting("raft.catch-up-log", "1MiB")
                .setting("raft.flush-interval", "1s"));
        cluster.start(0, 1, 2);
        // Log files of larger blocks would not be packed.
        for (int i = 0; i < RECORDS / 75; i++) {
            cluster.write(75);
        }
        cluster.awaitHealthy();
        return cluster;
    }

    private static void failToStart(OperatedCluster cluster, int server, String reason) throws IOException {
        cluster.launch(server);
        cluster.await("the server stops", () -> !cluster.server(server).isAlive());
        var unused = BackgroundFailures.claim(message -> true);
        assertThat(log(cluster, server)).contains(reason);
    }

    private void backUp(OperatedCluster cluster) {
        Recoveries.millrace(
                "cluster",
                "backup",
                "--config",
                cluster.settings(0).toString(),
                "--to",
                directory.resolve("backup").toString());
    }

    /** This reads without the help of other replicas. */
    private static void checkOwnReplica(OperatedCluster cluster, int server) {
        cluster.running().awaitEqualReplicas(OperatedCluster.STREAM);
        try (ServerProbe probe = cluster.probe(server)) {
            new StreamCheck(cluster.writer())
                    .ownReplicas(OperatedCluster.STREAM, probe)
                    .everythingAcknowledgedIsThere();
        }
    }

    private static int leader(OperatedCluster cluster) {
        return cluster.running().leaderOf(OperatedCluster.STREAM, "shardId-000000000000");
    }

    private static String log(OperatedCluster cluster, int server) throws IOException {
        return Files.readString(cluster.server(server).logFile());
    }

    /** Returns files of the store, the largest first. */
    private static List<Path> files(OperatedCluster cluster, int server, String folder, String suffix) {
        File[] found = cluster.server(server)
                .dataDir()
                .resolve("groups/group-1")
                .resolve(folder)
                .toFile()
                .listFiles();
        return Stream.ofNullable(found)
                .flatMap(Arrays::stream)
                .filter(file -> file.getName().endsWith(suffix))
                .sorted(Comparator.comparingLong(File::length).reversed())
                .map(File::toPath)
                .toList();
    }
}
