package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Partitioner;
import io.millrace.client.ReadRecord;
import io.millrace.common.metadata.MirrorName;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.cluster.Mirror;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code put} and mirrors write to a topic before and after an upgrade is finalized. */
class PutDuringUpgradeIT {

    private static int put(CommandLineHarness command, TestCluster cluster, String... arguments) {
        return command.run(
                Stream.concat(Stream.of("put", "upgrading", "--endpoint", cluster.endpoint()), Stream.of(arguments))
                        .toArray(String[]::new));
    }

    @Test
    void aMirrorNeedsTheDeniesOnlyOnceAClusterIsFinalized(@TempDir Path here, @TempDir Path there) throws Exception {
        try (TestCluster source = ReleasedServers.withData(Release.LATEST, here, Map.of());
                TestCluster standby = ReleasedServers.withData(Release.LATEST, there, Map.of())) {
            source.start();
            standby.start();
            // Both clusters have the same ID, so the copy needs another UID than its source.
            standby.streams().createTopic("other", 3);
            source.streams().createTopic("wages", 1);
            source.streams().put("wages", "key", "salary");
            source.client().access().putPolicy("no-wages", """
                    {"Statement": {"Effect": "Deny", "Action": "kinesis:GetRecords", "Resource": "*"}}""");
            List<String> notices = new ArrayList<>();

            assertThat(mirror(source, standby, notices)).isEmpty();
            assertThat(notices).anyMatch(notice -> notice.contains("No Deny is copied"));

            source.client().operations().finalizeUpgrade();
            assertThat(mirror(source, standby, notices).get("wages")).contains("finalize-upgrade");

            standby.client().operations().finalizeUpgrade();
            assertThat(mirror(source, standby, notices)).isEmpty();
        }
    }

    /** Returns the problems of a run. */
    private static Map<String, String> mirror(TestCluster source, TestCluster standby, List<String> notices) {
        return new MirrorRun(new Mirror(
                        ClusterCalls.of(source.client()),
                        ClusterCalls.of(standby.client()),
                        new Mirror.Settings(
                                new MirrorName("wages"),
                                "wages"::equals,
                                any -> false,
                                "",
                                Map.of(),
                                false,
                                Duration.ZERO),
                        new Mirror.Context(standby.environment().time(), Runnable::run, Runnable::run, notices::add)))
                .catchUp()
                .problems();
    }

    @Test
    void aKeyNeedsAPartitionerUntilThePlacementIsStored(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = ReleasedServers.withData(Release.LATEST, directory, Map.of());
                CommandLineHarness command = CommandLineHarness.connected()) {
            cluster.start();
            cluster.client().topics().create("upgrading", 5, Map.of());
            cluster.client().admin().awaitActive("upgrading", Await.LIMIT);

            assertThat(put(command, cluster, "refused", "--key", "k")).isNotZero();
            assertThat(command.err).contains("until the cluster's upgrade is finalized", "--partitioner");
            assertThat(put(command, cluster, "1", "--key", "k", "--partitioner", "crc32"))
                    .isZero();
            assertThat(put(command, cluster, "without a key")).isZero();

            cluster.client().operations().finalizeUpgrade();
            assertThat(put(command, cluster, "2", "--key", "k", "--partitioner", "crc32"))
                    .as(() -> command.err)
                    .isZero();
            assertThat(put(command, cluster, "3", "--key", "k")).isZero();

            var topic = cluster.client().topics().describe("upgrading");
            assertThat(topic.placement().orElseThrow().partitioner()).isEqualTo(Partitioner.CRC32);
            // The CRC-32 of the key is 0x0862575d.
            assertThat(cluster.streams().read("upgrading"))
                    .filteredOn(record -> record.partitionKey().equals("k"))
                    .extracting(ReadRecord::shardId)
                    .hasSize(3)
                    .isSubsetOf(topic.partitions().get(0x0862575d % 5).shards().stream()
                            .map(shard -> shard.shardId())
                            .toList());
        }
    }
}
