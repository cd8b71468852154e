package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ReadRecord;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The backup tools read the backups and data directories of each released version. No leader has raised the level of that metadata.
 * {@link ReleasedStorageIT} restores the backups of the versions with a tier.
 */
class ReleasedBackupsIT {

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(to = "THIRD")
    void restoresTheClusterAndASingleStream(Release release) throws IOException {
        Path backup = directory.resolve("backup");
        release.unpack("backup.zip", backup);
        try (TestCluster cluster = ReleasedServers.empty(release, directory, Map.of())) {
            ReleasedServers.restore(cluster, 0, backup);
            cluster.start();
            ReleasedServers.assertRestoredContents(release, cluster);

            assertThat(Commands.millrace(
                            cluster,
                            "stream",
                            "restore",
                            "orders",
                            "--as=copy",
                            "--from=" + backup,
                            ReleasedServers.configOption(cluster, 0)))
                    .startsWith("0: ");
            assertThat(records(cluster, "copy"))
                    .hasSize(180)
                    .containsExactlyInAnyOrderElementsOf(records(cluster, "orders"));
        }
    }

    @ParameterizedTest
    @EnumSource
    void salvagesTheDataDirectory(Release release) throws IOException {
        Path backup = directory.resolve("backup");
        try (TestCluster lost = ReleasedServers.withData(release, directory.resolve("lost"), Map.of())) {
            ReleasedServers.backUp(
                    lost, backup, "--from-data-dir=" + lost.config(0).data().dir());
        }
        try (TestCluster cluster = ReleasedServers.empty(release, directory.resolve("restored"), Map.of())) {
            ReleasedServers.restore(cluster, 0, backup);
            cluster.start();
            ReleasedServers.assertRestoredContents(release, cluster);
        }
    }

    private static List<String> records(TestCluster cluster, String stream) {
        return cluster.streams().read(stream).stream()
                .map(ReleasedBackupsIT::describe)
                .toList();
    }

    private static String describe(ReadRecord record) {
        return record.shardId() + " " + record.partitionKey() + " " + record.arrivalMillis() + " "
                + Arrays.hashCode(record.data());
    }
}
