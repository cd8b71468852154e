package io.millrace.cli.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.CommandLineHarness;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers whose settings give a bucket a different directory on each, as a path on their local disks does. */
class UnsharedDirectoryIT {

    private static String run(TestCluster cluster, String command) {
        try (CommandLineHarness cli = CommandLineHarness.connected()) {
            assertThat(cli.run((command + " --endpoint " + cluster.endpoint()).split(" ")))
                    .as(() -> cli.out + cli.err)
                    .isZero();
            return cli.out + cli.err;
        }
    }

    @Test
    void aDeliveryStallsUntilItsDirectoryIsShared(@TempDir Path directory) throws IOException {
        Path shared = Files.createDirectory(directory.resolve("shared"));
        Path local = Files.createDirectory(directory.resolve("local"));
        try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                .servers(3)
                .setting("roles", "controller, node, delivery")
                .setting("delivery.places", shared.toString())
                .start()) {
            cluster.stop(2);
            cluster.restart(2, Map.of("delivery.places", local.toString()));
            cluster.awaitReady();
            run(cluster, "stream create orders --shards 3");
            run(cluster, "delivery create archive --stream orders --bucket archive --freshness 1s");
            Await.until(
                    "the stall",
                    () -> run(cluster, "delivery describe archive").contains("is not shared with the server"),
                    () -> run(cluster, "delivery describe archive"));

            run(cluster, "put orders {\"waits\":1}");
            cluster.stop(2);
            cluster.restart(2, Map.of("delivery.places", shared.toString()));
            Await.until(
                    "the file",
                    () -> !FileSearch.filesWith(shared, "waits").isEmpty(),
                    () -> run(cluster, "delivery describe archive"));
            assertThat(FileSearch.filesWith(local, "waits")).isEmpty();
        }
    }
}
