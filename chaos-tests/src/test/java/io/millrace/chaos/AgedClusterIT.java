package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.DeletedStream;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.Past;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The past on which the histories rely is really there. This module has the command line, which the test kit lacks. */
class AgedClusterIT {

    @Test
    void theClusterHasItsPastAndNoRecords(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.builder(directory)
                        .unlimited()
                        .startAged(Commands::run, past -> past.stream("old", 2));
                Admin admin = cluster.kafka().admin(Map.of())) {
            TopicPartition moved = new TopicPartition("old", 0);
            assertThat(admin.describeProducers(List.of(moved))
                            .partitionResult(moved)
                            .get()
                            .activeProducers())
                    .hasSize(Past.PRODUCERS)
                    .hasSizeGreaterThan(1000);
            assertThat(cluster.client().operations().deletedStreams())
                    .extracting(DeletedStream::name)
                    .containsExactly("old");
            assertThat(cluster.client().admin().listShards("old"))
                    .filteredOn(shard -> !shard.isOpen())
                    .hasSize(3);
            assertThat(cluster.client().operations().balance().groups()).hasSize(2);
            Await.until(
                    "the disk throttles",
                    () -> cluster.client()
                            .admin()
                            .clusterStatus()
                            .problems()
                            .toString()
                            .contains("throttled"));

            cluster.streams().put("old", "key", "new");

            assertThat(cluster.streams().read("old"))
                    .singleElement()
                    .satisfies(record -> assertThat(record.sequenceNumber().offset())
                            .as("an offset after the gap of a restore")
                            .isGreaterThan(1_000_000));
        }
    }
}
