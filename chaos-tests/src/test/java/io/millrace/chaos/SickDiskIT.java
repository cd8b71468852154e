package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Disks whose syncs are slow or never end, through the shim of the container tests. */
@Needs(Tool.DOCKER)
class SickDiskIT {
    @TempDir
    Path directory;

    private SlowSyncs syncs;

    @Test
    void aSlowLeaderHandsOver() throws IOException {
        try (OperatedCluster cluster = start("slow-leader")) {
            int sick = leader(cluster);
            syncs.delay(cluster.server(sick).dataDir(), 3_000);
            writeUntilAnotherLeads(cluster, sick);
            cluster.awaitProblem(cluster.server(sick).id() + " is on a slow server: its disk takes");
            syncs.delay(directory, 0);
            cluster.awaitHealthy();
            cluster.checkRecords(sick);
        }
    }

    @Test
    @Tag("long")
    void aServerWithAHangingDiskHandsOverAndStops() throws IOException {
        try (OperatedCluster cluster = start("hanging-leader")) {
            int sick = leader(cluster);
            syncs.delay(cluster.server(sick).dataDir(), 3_600_000);
            writeUntilAnotherLeads(cluster, sick);
            cluster.awaitFatal(sick, "has not finished a sync");
            syncs.delay(directory, 0);
            cluster.start(sick);
            cluster.awaitHealthy();
            cluster.checkRecords(sick);
        }
    }

    @Test
    @Tag("long")
    void leadersStayWhenAllDisksAreSlowAndTheStatusSaysSo() throws IOException {
        try (OperatedCluster cluster = start("all-slow")) {
            Path all = cluster.server(0).dataDir().getParent().getParent();
            syncs.delay(all, 3_000);
            for (int i = 0; i < 5; i++) {
                cluster.write(1);
            }
            cluster.awaitProblem("The server is slow: its disk takes");
            syncs.delay(all, 3_600_000);
            cluster.writer().start(1);
            cluster.awaitProblem("has been unable to commit a write");
            syncs.delay(all, 0);
            cluster.awaitHealthy();
            cluster.writer().finish();
            cluster.checkRecords(0);
            assertThat(cluster.running().logs()).doesNotContain("gives up its leaderships");
        }
    }

    private OperatedCluster start(String name) throws IOException {
        syncs = new SlowSyncs(directory);
        Path java = Files.createDirectories(directory.resolve("bin")).resolve("java");
        Files.writeString(
                java,
                "#!/bin/sh\nexec env '" + String.join("' '", syncs.environment()) + "' '"
                        + System.getProperty("java.home") + "/bin/java' \"$@\"\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
        OperatedCluster cluster =
                new OperatedCluster(ClusterUnderTest.builder(name).javaHome(directory));
        cluster.start(0, 1, 2);
        cluster.write(1_000);
        cluster.awaitHealthy();
        return cluster;
    }

    private static int leader(OperatedCluster cluster) {
        return cluster.running().leaderOf(OperatedCluster.STREAM, "shardId-000000000000");
    }

    private static void writeUntilAnotherLeads(OperatedCluster cluster, int sick) {
        long start = System.nanoTime();
        cluster.await("another server leads", () -> {
            cluster.write(10);
            return cluster.running().groupLeaders((sick + 1) % 3).stream()
                    .anyMatch(leader -> leader >= 0 && leader != sick);
        });
        cluster.write(1_000);
        System.out.println("Writes were normal after " + (System.nanoTime() - start) / 1_000_000 + " ms.");
    }
}
