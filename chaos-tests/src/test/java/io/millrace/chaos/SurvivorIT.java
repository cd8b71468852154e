package io.millrace.chaos;

import static io.millrace.chaos.Recoveries.configOf;
import static io.millrace.chaos.Recoveries.millrace;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalClusterBuilder;
import io.millrace.local.LocalServer;
import io.millrace.raft.log.Quarantine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Recover from surviving servers" in docs/operate/lost-cluster.md. */
class SurvivorIT {
    private static final String STREAM = "orders";

    @TempDir
    Path backup;

    @Test
    void aKilledServerIsBackedUpWithTheEndOfItsLog() throws IOException {
        NumberedWriter writer;
        try (ClusterUnderTest cluster =
                ClusterUnderTest.of(servers("survivor-alone", 1).start())) {
            LocalServer server = cluster.server(0);
            cluster.createStream(STREAM, 2);
            writer = new NumberedWriter(cluster.client().producer(STREAM), new Payload(200), 50).write(1000);
            String[] command = {
                "cluster",
                "backup",
                "--config",
                configOf(server),
                "--from-data-dir",
                server.dataDir().toString(),
                "--to",
                backup.toString()
            };
            assertThat(MillraceProcess.run(command).output()).contains("is used by a running server");
            // The stored state now refers to log files, and the following records are only in the log.
            server.restart();
            writer.write(1000).finish();
            server.kill();
            Files.createFile(server.dataDir().resolve("raft/diverged-1"));
            Map<Path, String> before = Recoveries.hashes(server.dataDir());
            assertThat(millrace(command)).doesNotContain("lack");
            assertThat(Recoveries.hashes(server.dataDir())).isEqualTo(before);
        }
        assertThat(writer.acknowledgedCount()).isEqualTo(2000);
        restoreAndCheck(1, writer);
    }

    @Test
    void theLastRecordsAreReadFromALogInQuarantine() throws IOException {
        NumberedWriter writer;
        try (ClusterUnderTest cluster =
                ClusterUnderTest.of(servers("survivor-quarantine", 1).start())) {
            LocalServer server = cluster.server(0);
            cluster.createStream(STREAM, 2);
            writer = new NumberedWriter(cluster.client().producer(STREAM), new Payload(200), 50).write(1000);
            writer.finish();
            server.kill();
            Path raft = server.dataDir().resolve("raft");
            Path log = SmallCluster.files(raft, "log/[^/]*00000001").get(0);
            new Quarantine(raft).add(new GroupId(1), log, 1);

            assertThat(millrace(
                            "cluster",
                            "backup",
                            "--config",
                            configOf(server),
                            "--from-data-dir",
                            server.dataDir().toString(),
                            "--accept-missing-records",
                            "--to",
                            backup.toString()))
                    .contains("The replica of group 1", "is incomplete");
        }
        restoreAndCheck(1, writer);
    }

    @Test
    @Tag("long")
    void oneOfThreeServersBecomesACluster() throws IOException {
        NumberedWriter writer;
        try (ClusterUnderTest cluster =
                ClusterUnderTest.of(servers("survivor", 3).start())) {
            cluster.createStream(STREAM, 4);
            writer = new NumberedWriter(cluster.client().producer(STREAM), new Payload(2000), 300).write(10_000);
            // From here on, every acknowledgment needs the survivor.
            cluster.server(0).kill();
            writer.write(10_000);
            millrace(
                    "stream",
                    "scale",
                    STREAM,
                    "6",
                    "--endpoint",
                    cluster.server(2).endpoint());
            writer.write(10_000).finish();
            cluster.server(1).kill();
            cluster.server(2).kill();
            String config = configOf(cluster.server(2));
            String survivor = cluster.server(2).dataDir().toString();
            assertThat(millrace(
                            "cluster",
                            "backup",
                            "--config",
                            config,
                            "--from-data-dir",
                            survivor,
                            "--to",
                            backup.toString()))
                    .contains("Stream orders may lack its last records.");
            restoreAndCheck(3, writer);

            // Now the only metadata is from before the reshard, and each group also has an outdated replica.
            LocalCluster.deleteTree(Path.of(survivor, "metadata"));
            LocalCluster.deleteTree(SmallCluster.files(Path.of(survivor, "raft"), "log/[^/]*00000000")
                    .get(0));
            LocalCluster.deleteTree(backup);
            String outdated = cluster.server(0).dataDir().toString();
            String[] fromBoth = {
                "cluster",
                "backup",
                "--config",
                config,
                "--from-data-dir",
                outdated,
                survivor,
                "--to",
                backup.toString()
            };
            Files.createFile(Path.of(survivor, "raft/diverged-1"));
            assertThat(MillraceProcess.run(fromBoth).output()).contains("have diverged from the others");
            // Two servers that have both diverged from a third one are on the same side.
            Files.createFile(Path.of(outdated, "raft/diverged-1"));
            assertThat(millrace(fromBoth)).contains("was reconstructed").doesNotContain("may lack its last records");
            restoreAndCheck(3, writer);

            LocalCluster.deleteTree(cluster.server(1).dataDir().resolve("groups/group-1"));
            MillraceProcess lossy = MillraceProcess.run(
                    "cluster",
                    "backup",
                    "--config",
                    config,
                    "--from-data-dir",
                    cluster.server(1).dataDir().toString(),
                    "--to",
                    backup.toString());
            assertThat(lossy.exitCode()).isOne();
            assertThat(lossy.output()).contains("Stream orders lacks", "has no survivor", "--accept-missing-records");
        }
        assertThat(writer.acknowledgedCount()).isEqualTo(30_000);
    }

    private static LocalClusterBuilder servers(String name, int count) {
        return ClusterUnderTest.builder(name).servers(count).groups(2);
    }

    private void restoreAndCheck(int servers, NumberedWriter writer) {
        LocalCluster fresh = servers("survivor-restored", servers).prepare();
        try (ClusterUnderTest cluster = ClusterUnderTest.of(fresh)) {
            Recoveries.restore(fresh, backup);
            for (int i = 0; i < servers; i++) {
                new StreamCheck(writer).ownReplicas(STREAM, cluster.probe(i)).everythingAcknowledgedIsThere();
            }
            try (NumberedWriter more = new NumberedWriter(cluster.client().producer(STREAM), new Payload(10), 100)) {
                assertThat(more.write(100).acknowledgedCount()).isEqualTo(100);
            }
        }
    }
}
