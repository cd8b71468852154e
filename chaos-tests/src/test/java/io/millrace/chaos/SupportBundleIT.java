package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.local.LocalClusterBuilder;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.Http;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SupportBundleIT {
    private static final String MARKER = "zq7marker";

    @TempDir
    Path directory;

    @Test
    void aBundleHasNoSecretsUrlsRecordsOrKeys() throws IOException {
        LocalClusterBuilder builder = ClusterUnderTest.builder("bundle")
                .servers(1)
                .setting("security.partition-keys-in-metrics", "true")
                .setting("limits.profile", "aws-2026")
                .setting("cluster.bootstrap", "true")
                .setting("security.sealing-keys", "[" + MARKER + "-of-the-sealing-key]")
                .setting("gateway.access-keys", "['id:" + MARKER + "']")
                .setting("delivery.functions", "['f=http://127.0.0.1:" + TestPorts.next() + "/" + MARKER + "']")
                .setting("encryption.vault.token", MARKER)
                .setting("encryption.vault.url", "http://127.0.0.1:" + TestPorts.next() + "/" + MARKER)
                .jvmOptions("-Dpassword=" + MARKER);
        try (OperatedCluster cluster = new OperatedCluster(builder)) {
            cluster.start(0);
            cluster.running().createStream("hot", 1);
            byte[] data = MARKER.repeat(20_000).getBytes(StandardCharsets.UTF_8);
            cluster.await("the key is in the metrics", () -> {
                cluster.running().client().put("hot", MARKER, data);
                return Http.get(cluster.server(0).adminUrl() + "/metrics").contains(MARKER);
            });

            Map<String, String> files = bundle(cluster, 0);

            assertThat(files)
                    .hasSize(8)
                    .allSatisfy(
                            (name, text) -> assertThat(text).as(name).doesNotContain(MARKER, ClusterUnderTest.SECRET));
            assertThat(files.get("server-1/settings.txt"))
                    .contains("cluster.secret: [omitted]", "data.slow-at-percent: 85");
            assertThat(files.get("server-1/log.txt"))
                    .contains("Controller server-1 became the leader", "cluster.bootstrap is set");
            assertThat(files.get("server-1/threads.txt")).contains("millrace-timer");
            assertThat(files.get("server-1/metrics-2.txt")).contains("millrace_raft_leader");
            assertThat(files.get("status.txt")).contains("stream_count: 1");
        }
    }

    @Test
    @Tag("long")
    void aBundleListsWhatAFrozenAndADeadServerDidNotGive() throws Exception {
        try (OperatedCluster cluster = new OperatedCluster(ClusterUnderTest.builder("broken-bundle"))) {
            cluster.start(0, 1, 2);
            cluster.running().signal(0, "-STOP");
            cluster.kill(1);

            Map<String, String> files = bundle(cluster, 1);

            assertThat(files.get("missing.txt"))
                    .contains("server-1/log.txt", "server-2/log.txt", "status.txt")
                    .doesNotContain("server-3/");
            assertThat(files.get("server-3/server.txt")).contains("version: ");
        }
    }

    private Map<String, String> bundle(OperatedCluster cluster, int exitCode) throws IOException {
        Path file = directory.resolve("bundle.zip");
        MillraceProcess command = MillraceProcess.run(
                "cluster", "bundle", "--config", cluster.settings(0).toString(), "--to", file.toString());
        assertThat(command.exitCode()).as(command.output()).isEqualTo(exitCode);
        Map<String, String> files = new TreeMap<>();
        try (ZipInputStream archive = new ZipInputStream(Files.newInputStream(file))) {
            for (ZipEntry entry = archive.getNextEntry(); entry != null; entry = archive.getNextEntry()) {
                files.put(entry.getName(), new String(archive.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return files;
    }
}
