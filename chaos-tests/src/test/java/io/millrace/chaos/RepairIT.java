package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.cli.Commands;
import io.millrace.client.BatchProducer;
import io.millrace.client.BatchResult;
import io.millrace.client.MillraceClient;
import io.millrace.common.file.FileTree;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A corrupt block is repaired before disk replacements or backups can copy it, and a lost one can be skipped. */
class RepairIT {
    private static final int RECORDS = 100;
    private static final List<Integer> ALL = IntStream.range(0, RECORDS).boxed().toList();

    @TempDir
    Path directory;

    @Test
    void replacingDisksAndBackingUpDoNotCopyTheLeadersCorruption() throws IOException {
        try (SmallCluster cluster = filled(3)) {
            int leader = cluster.leader();
            ByteString intact = cluster.digest(leader);
            corruptRetainedFile(cluster, leader, 1);
            for (int follower : List.of((leader + 1) % 3, (leader + 2) % 3)) {
                cluster.servers().stop(follower);
                FileTree.delete(cluster.dataDir(follower));
                cluster.servers().restart(follower);
                cluster.servers().awaitReady();
                String canStop = Commands.run(
                        "cluster",
                        "can-stop",
                        "dev-" + (leader + 1),
                        "--wait",
                        "--endpoint",
                        cluster.servers().endpoints().get(leader));
                assertThat(canStop).startsWith("0: ");
                assertThat(cluster.digest(follower)).isEqualTo(intact);
            }
            assertThat(cluster.read(0)).isEqualTo(ALL);

            corruptRetainedFile(cluster, cluster.leader(), 2);
            String backups = directory.resolve("backups").toString();
            assertThat(Commands.run("cluster", "backup", "--config", cluster.settings(), "--to", backups))
                    .startsWith("0: ")
                    .contains("repair");
            assertThat(Commands.run("cluster", "verify-backup", "--from", backups))
                    .startsWith("0: ");
        }
    }

    @Test
    void aBlockWithoutAnIntactCopyIsReportedAndCanBeSkipped() throws IOException {
        try (SmallCluster cluster = filled(3)) {
            for (int server = 0; server < 3; server++) {
                corruptRetainedFile(cluster, server, 1);
            }
            assertThatThrownBy(() -> cluster.read(0)).hasMessageContaining("corrupt");
            String[] list = {"cluster", "skip-lost-records", SmallCluster.STREAM, "--config", cluster.settings()};
            Await.until(
                    "the leader knows the record",
                    () -> Commands.run(list).contains("Add --yes to let readers skip 1 lost record."));
            Await.until(
                    "the status names the stream",
                    () -> cluster.problems()
                            .toString()
                            .contains("No replica has an intact copy of 1 records of stream orders"));
            String backups = directory.resolve("backups").toString();
            assertThat(Commands.run("cluster", "backup", "--config", cluster.settings(), "--to", backups))
                    .startsWith("1: ")
                    .contains("skip-lost-records");

            assertThat(Commands.run(
                            "cluster",
                            "skip-lost-records",
                            SmallCluster.STREAM,
                            "--yes",
                            "--config",
                            cluster.settings()))
                    .startsWith("0: ")
                    .contains("Readers now skip 1 lost record.");
            Await.until("the cluster is healthy", () -> cluster.problems().isEmpty());
            for (int server = 0; server < 3; server++) {
                assertThat(cluster.read(server)).hasSize(RECORDS - 1).isSorted().isSubsetOf(ALL);
            }
            assertThat(Commands.run(
                                    "get",
                                    SmallCluster.STREAM,
                                    "-o",
                                    "json",
                                    "--endpoint",
                                    cluster.servers().endpoints().get(0))
                            .lines()
                            .filter(line -> line.contains("partitionKey")))
                    .hasSize(RECORDS - 1);
            assertThat(Commands.run("cluster", "backup", "--config", cluster.settings(), "--to", backups))
                    .startsWith("0: ");
        }
    }

    @Test
    void aFirstBatchThatIsSentAgainAfterAThousandOtherProducersIsNotStoredTwice() {
        try (SmallCluster cluster = new SmallCluster(directory, 1, "1h")) {
            cluster.servers().start();
            cluster.createStream();
            try (MillraceClient client = cluster.client()) {
                List<UserRecord> one = List.of(new UserRecord("key", null, new byte[1]));
                BatchProducer first = client.batchProducer(SmallCluster.STREAM);
                byte[] batch = first.prepare(one).bytes();
                assertThat(first.send(batch).join().stored()).isOne();
                IntStream.range(0, 1000)
                        .mapToObj(other -> client.batchProducer(SmallCluster.STREAM))
                        .map(producer -> producer.send(producer.prepare(one).bytes()))
                        .toList()
                        .forEach(CompletableFuture::join);
                for (BatchProducer producer : List.of(first, client.batchProducer(SmallCluster.STREAM))) {
                    BatchResult again = producer.send(batch).join();
                    assertThat(again.stored()).isOne();
                    assertThat(again.outcomeUnknown()).isEmpty();
                }
            }
            assertThat(cluster.<List<ReadBack>>at(
                            0, probe -> probe.readAsClient(SmallCluster.STREAM, "shardId-000000000000")))
                    .hasSize(1001);
        }
    }

    @Test
    void aClusterKeepsItsRecordsWhenItIsCopiedAndStartsOnOtherPorts() throws IOException {
        try (SmallCluster cluster = new SmallCluster(directory.resolve("old"), 3, "1s")) {
            cluster.servers().start();
            cluster.createStream();
            cluster.put(0, 2);
        }
        DataFiles.copy(directory.resolve("old"), directory.resolve("new"));
        try (SmallCluster moved = new SmallCluster(directory.resolve("new"), 3, "1s")) {
            moved.servers().start();
            moved.put(2, 3);
            assertThat(moved.read(moved.leader())).containsExactly(0, 1, 2);
        }
    }

    private SmallCluster filled(int replicas) {
        SmallCluster cluster = new SmallCluster(directory, replicas, "1s");
        cluster.servers().start();
        cluster.createStream();
        cluster.put(0, RECORDS);
        Await.until(
                "the logs have given up a file",
                () -> IntStream.range(0, replicas)
                        .noneMatch(server ->
                                SmallCluster.retained(cluster.dataDir(server)).isEmpty()));
        return cluster;
    }

    /** Flips a bit in the record at so many quarters of the first retained file. */
    private static void corruptRetainedFile(SmallCluster cluster, int server, int quarters) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(
                SmallCluster.retained(cluster.dataDir(server)).get(0).toFile(), "rw")) {
            long at = quarters * 250_000L;
            file.seek(at);
            int old = file.read();
            file.seek(at);
            file.write(old ^ 1);
        }
    }
}
