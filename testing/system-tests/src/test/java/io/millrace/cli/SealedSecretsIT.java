package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.backup.BackupCommand;
import io.millrace.cli.backup.RestoreCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whoever finds a disk or a backup of a cluster finds no secret of an access key in it. */
class SealedSecretsIT {

    private static final String CLUSTER_SECRET = "of-the-first-cluster";

    @TempDir
    private Path directory;

    private final CommandLineHarness cli = new CommandLineHarness();

    @AfterEach
    void close() {
        cli.close();
    }

    @Test
    void areInNoFileOfAServerOrABackup() throws IOException {
        Path servers = directory.resolve("servers");
        Path backups = directory.resolve("backups");
        Map<String, String> settings = Map.of("cluster.secret", CLUSTER_SECRET, "raft.flush-interval", "1s");

        NewAccessKey key;
        ServerConfig config;
        try (TestCluster cluster =
                TestCluster.builder(servers).settings(settings).prepare()) {
            cluster.start();
            config = cluster.config(0);
            try (MillraceClient client = client(cluster)) {
                key = client.admin().createAccessKey("for a test");
            }
            Path metadata = config.data().dir().resolve("metadata");
            Await.until(
                    "the key is in the snapshot",
                    () -> !FileSearch.filesWith(metadata, key.key().id()).isEmpty());
            backUp(config, backups);
        }
        assertThat(FileSearch.filesWith(backups, key.key().id())).isNotEmpty();
        assertThat(FileSearch.filesWith(directory, key.secret())).isEmpty();

        restore(config, CLUSTER_SECRET, backups, directory.resolve("same"));
        assertThat(cli.out).doesNotContain("cannot decrypt");
        restore(config, "of-another-cluster", backups, directory.resolve("other"));
        assertThat(cli.out)
                .contains("and the metadata")
                .contains("cannot decrypt 1 access key of the backup: "
                        + key.key().id())
                .contains("security.sealing-keys");
    }

    @Test
    void leaveTheDiskOfAReleasedVersionAfterTheRaise() throws IOException {
        try (TestCluster cluster = ReleasedServers.withData(Release.FIRST, directory, Map.of())) {
            Path data = cluster.config(0).data().dir();
            AccessKeyInfo old = accessKey(data.resolve("metadata/metadata.snapshot"));
            String oldSecret = ((StoredSecret.Clear) old.secret()).secret();
            assertThat(FileSearch.filesWith(data, oldSecret)).isNotEmpty();
            cluster.start();
            Await.until(
                    "no file has the secret",
                    Await.LIMIT,
                    Duration.ofMillis(100),
                    () -> {
                        letAnHourPass(data.resolve("raft/log"));
                        return FileSearch.filesWith(data, oldSecret).isEmpty();
                    },
                    () -> FileSearch.filesWith(data, oldSecret).toString());
            Path backups = directory.resolve("backups");
            backUp(cluster.config(0), backups);
            assertThat(FileSearch.filesWith(backups, old.id())).isNotEmpty();
            assertThat(FileSearch.filesWith(directory, oldSecret)).isEmpty();
        }
    }

    private static AccessKeyInfo accessKey(Path snapshot) throws IOException {
        byte[] bytes = Files.readAllBytes(snapshot);
        return RestoredMetadata.read(bytes, bytes)
                .cut()
                .accessKeys()
                .firstEntry()
                .getValue();
    }

    /** Closed files of a log stay for that time after their last entry, for replicas that were away. */
    private static void letAnHourPass(Path log) {
        FileSearch.filesWith(log, "RaftLog").stream()
                .filter(file -> file.getFileName().toString().matches("log_\\d+-\\d+"))
                .forEach(file -> assertThat(file.toFile().setLastModified(0) || !Files.exists(file))
                        .isTrue());
    }

    private static MillraceClient client(TestCluster cluster) {
        return MillraceClient.builder().endpoint(cluster.endpoint()).build();
    }

    private void backUp(ServerConfig server, Path to) throws IOException {
        String secret = server.cluster().secret().value();
        String settings = settings(server, secret, server.data().dir());
        assertThat(cli.runAsServer(BackupCommand::new, "--config", settings, "--to", to.toString()))
                .as(cli.err)
                .isZero();
    }

    private void restore(ServerConfig server, String secret, Path from, Path data) throws IOException {
        String settings = settings(server, secret, data);
        assertThat(cli.runAsServer(RestoreCommand::new, "--config", settings, "--from", from.toString()))
                .as(cli.err)
                .isZero();
    }

    /** A file of settings for that server, with another secret and directory. */
    private String settings(ServerConfig server, String secret, Path data) throws IOException {
        return Files.writeString(directory.resolve("millrace.yaml"), """
                        cluster.name: %s
                        cluster.secret: %s
                        cluster.controllers: [%s@%s:%d]
                        node.id: %3$s
                        data.dir: %s
                        data.shared-disk: true
                        """.formatted(
                                server.cluster().name(),
                                secret,
                                server.node().id(),
                                server.advertisedEndpoint(),
                                server.listen().raftPort(),
                                data))
                .toString();
    }
}
