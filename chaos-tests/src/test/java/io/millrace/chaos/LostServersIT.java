package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.local.LocalCluster;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows docs/operate/recovery.md after disks were replaced or went back in time. */
class LostServersIT {
    @TempDir
    Path directory;

    @Test
    void twoEmptyControllersFoundNoCluster() throws IOException {
        try (OperatedCluster cluster = new OperatedCluster(ClusterUnderTest.builder("two-disks"))) {
            loseTwoDisks(cluster);
            cluster.launch(1, 2);
            cluster.awaitLog(1, "[server-1] may have the cluster's data");
            cluster.launch(0);
            cluster.awaitLog(1, "hold the last copy, so keep them");
            cluster.awaitLog(2, "hold the last copy, so keep them");
            assertThat(cluster.server(0).isAlive()).isTrue();
        }
    }

    @Test
    @Tag("long")
    void theSurvivorOfASecondClusterHasAllRecords() throws IOException {
        try (OperatedCluster cluster = new OperatedCluster(ClusterUnderTest.builder("second-cluster"))) {
            loseTwoDisks(cluster);
            cluster.set(1, "cluster.bootstrap", "true");
            cluster.set(2, "cluster.bootstrap", "true");
            cluster.launch(1, 2);
            cluster.awaitProblem("No replica groups: 2 nodes");
            passTermsOfTheFirstServer(cluster);

            cluster.launch(0);

            cluster.awaitFatal(0, "the last copy");
            cluster.kill(1, 2);
            restoreElsewhereAndCheck(cluster);
        }
    }

    @Test
    @Tag("long")
    void recordsThatAnOldSnapshotLacksAreKept() throws IOException {
        try (OperatedCluster cluster = new OperatedCluster(ClusterUnderTest.builder("old-snapshot"))) {
            cluster.start(0, 1, 2);
            cluster.write(1_000);
            cluster.running().awaitHealthy();
            cluster.kill(1, 2);
            DataFiles.copy(cluster.server(1).dataDir(), directory.resolve("snapshot"));
            cluster.start(1);
            cluster.write(5_000);
            cluster.kill(1);
            cluster.server(0).stop();
            FileTree.delete(cluster.server(1).dataDir());
            DataFiles.copy(directory.resolve("snapshot"), cluster.server(1).dataDir());
            // A snapshot of a block device keeps the inodes, so its server cannot tell.
            FileTree.delete(cluster.server(1).dataDir().resolve("raft/identity"));
            cluster.start(1, 2);
            passTermsOfTheFirstServer(cluster);

            cluster.launch(0);

            cluster.awaitFatal(0, "has diverged");
            restoreElsewhereAndCheck(cluster);
            cluster.replaceDisk(0);
            cluster.start(0);
            cluster.awaitHealthy();
        }
    }

    @Test
    void aCopiedDirectoryWaitsForTheServerThatHasTheRecords() throws IOException {
        try (SmallCluster cluster = new SmallCluster(directory.resolve("cluster"), 3, "1m")) {
            TestCluster servers = cluster.servers();
            servers.start();
            cluster.createStream();
            cluster.put(0, 5);
            servers.stop(1);
            DataFiles.copy(cluster.dataDir(1), directory.resolve("copy"));
            servers.restart(1);
            servers.awaitReady();
            servers.stop(2);
            cluster.put(5, 10);
            servers.stop(0);
            servers.stop(1);
            FileTree.delete(cluster.dataDir(1));
            Files.move(directory.resolve("copy"), cluster.dataDir(1));

            servers.restart(1);
            servers.restart(2);
            assertThat(SmallCluster.files(cluster.dataDir(1), "raft/log/.*/log-doubtful"))
                    .hasSize(2);
            servers.restart(0);

            servers.awaitReady();
            Await.until("the cluster is healthy", () -> cluster.problems().isEmpty());
            assertThat(cluster.read(cluster.leader())).containsExactly(0, 1, 2, 3, 4, 5, 6, 7, 8, 9);
        }
    }

    private static void loseTwoDisks(OperatedCluster cluster) throws IOException {
        cluster.start(0, 1, 2);
        cluster.write(2_000);
        cluster.running().awaitHealthy();
        cluster.checkRecords(0);
        cluster.kill(0, 1, 2);
        cluster.replaceDisk(1);
        cluster.replaceDisk(2);
    }

    /** Otherwise, the first server might be elected, and the other two would be the ones to stop. */
    private static void passTermsOfTheFirstServer(OperatedCluster cluster) throws IOException {
        cluster.kill(1, 2);
        for (Path meta : SmallCluster.files(cluster.server(1).dataDir(), "raft/log/.*/raft-meta")) {
            Files.writeString(meta, "term=100\nvotedFor=\n");
        }
        cluster.launch(1, 2);
        cluster.await(
                "the two have leaders", () -> cluster.status().groups().stream().allMatch(group -> group.term() > 100));
    }

    private void restoreElsewhereAndCheck(OperatedCluster cluster) {
        Path backup = directory.resolve("backup");
        Recoveries.millrace(
                "cluster",
                "backup",
                "--config",
                cluster.settings(0).toString(),
                "--from-data-dir",
                cluster.server(0).dataDir().toString(),
                "--to",
                backup.toString());
        LocalCluster fresh = ClusterUnderTest.builder("from-survivor").prepare();
        try (ClusterUnderTest restored = ClusterUnderTest.of(fresh)) {
            Recoveries.restore(fresh, backup);
            new StreamCheck(cluster.writer())
                    .asClient(OperatedCluster.STREAM, restored.probe(1))
                    .everythingAcknowledgedIsThere();
        }
    }
}
