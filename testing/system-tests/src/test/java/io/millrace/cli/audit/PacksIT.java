package io.millrace.cli.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.client.Producer;
import io.millrace.proto.internal.v1.AuditServiceGrpc;
import io.millrace.proto.internal.v1.VerifyReplicaRequest;
import io.millrace.proto.internal.v1.VerifyReplicaResponse;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three real servers pack a stream, and then meet an absence, corrupt packs and an erasure. */
class PacksIT {

    private static final String STREAM = "orders";
    private static final int RECORD_BYTES = 4000;

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private final List<String> written = new ArrayList<>();
    private TestCluster cluster;

    @BeforeEach
    void start() {
        cluster = TestCluster.builder(directory)
                .servers(3)
                .failover()
                .unlimited()
                .setting("cluster.groups-per-three-nodes", "1")
                .setting("storage.pack-size", "8MiB")
                .setting("storage.pack-delay", "200ms")
                .setting("retention.reclaim-interval", "200ms")
                .setting("raft.segment-size", "1MiB")
                .setting("raft.keep-log", "1MiB")
                .setting("raft.catch-up-log", "1MiB")
                .setting("raft.flush-interval", "1s")
                .start();
        cluster.streams().create(STREAM);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void everyRecordSurvives() throws IOException {
        write(3000);
        IntStream.range(0, 3).forEach(this::awaitPacked);

        cluster.stop(2);
        write(1200);
        for (int server : List.of(0, 1)) {
            awaitPacked(server);
            Await.until(
                    "the log is cut", () -> metric(server, "millrace_raft_log_bytes{group=\"group-1\"") < 3_500_000);
        }
        cluster.restart(2);
        cluster.awaitReady();
        awaitPacked(2);
        assertThat(metric(2, "millrace_checkpoint_received_bytes_total"))
                .isBetween(1200L * RECORD_BYTES, 2000L * RECORD_BYTES);

        // One replica loses a whole pack, and each of the others a different block of it.
        Files.delete(packWith(0, written.get(50)));
        overwrite(1, written.get(50));
        overwrite(2, written.get(70));
        IntStream.range(0, 3).forEach(server -> verify(server, true));
        IntStream.range(0, 3).forEach(server -> awaitVerified(server, 0));
        assertThat(cluster.streams().texts(STREAM).equals(written)).isTrue();

        cluster.client().erasure().erase(STREAM, List.of("key-100".getBytes(UTF_8)), Set.of(), progress -> {});
        assertThat(FileSearch.filesWith(directory, written.remove(100))).isEmpty();
        assertThat(cluster.streams().texts(STREAM).equals(written)).isTrue();

        // A block that is lost everywhere must not take along the others of a pack that one replica has lost.
        overwrite(1, written.get(2000));
        overwrite(2, written.get(2000));
        Path lost = packWith(0, written.get(2000));
        String contents = Files.readString(lost, StandardCharsets.ISO_8859_1);
        Files.delete(lost);
        verify(0, true);
        awaitVerified(0, 1);
        List<String> neighbors =
                written.subList(1990, 2030).stream().filter(contents::contains).toList();
        Await.until(
                "all but the records of that block are packed again",
                () -> neighbors.stream()
                                .filter(record ->
                                        FileSearch.filesWith(packs(0), record).isEmpty())
                                .count()
                        <= 8);
    }

    /** Writes blocks of up to eight records. */
    private void write(int records) {
        try (Producer producer = cluster.client().producer(STREAM)) {
            for (int i = 0; i < records; i++) {
                byte[] bytes = new byte[RECORD_BYTES * 3 / 4];
                random.nextBytes(bytes);
                String record = Base64.getEncoder().encodeToString(bytes);
                var sent = producer.send("key-" + written.size(), record.getBytes(UTF_8));
                written.add(record);
                if (i % 8 == 7) {
                    producer.flush();
                    sent.join();
                }
            }
        }
    }

    private void awaitPacked(int server) {
        Await.until(
                "the closed log files are packed",
                () -> metric(server, "millrace_store_pack_live_bytes")
                                > (long) written.size() * RECORD_BYTES - (1 << 20)
                        && metric(server, "millrace_store_unpacked_bytes") == 0);
    }

    private void awaitVerified(int server, int lostBlocks) {
        Await.until(
                "the replica is verified",
                () -> verify(server, false)
                        .equals(VerifyReplicaResponse.newBuilder()
                                .setLostBlocks(lostBlocks)
                                .build()),
                () -> verify(server, false).toString());
    }

    private VerifyReplicaResponse verify(int server, boolean start) {
        ManagedChannel channel = NettyChannelBuilder.forTarget(
                        cluster.endpoints().get(server))
                .usePlaintext()
                .build();
        try {
            return AuditServiceGrpc.newBlockingStub(channel)
                    .verifyReplica(VerifyReplicaRequest.newBuilder()
                            .setGroup(1)
                            .setStart(start)
                            .build());
        } finally {
            channel.shutdownNow();
        }
    }

    private Path packs(int server) {
        return cluster.config(server).data().dir().resolve("groups/group-1/db/packs");
    }

    private Path packWith(int server, String record) {
        return FileSearch.filesWith(packs(server), record).get(0);
    }

    private void overwrite(int server, String record) throws IOException {
        Path pack = packWith(server, record);
        try (RandomAccessFile file = new RandomAccessFile(pack.toFile(), "rw")) {
            file.seek(Files.readString(pack, StandardCharsets.ISO_8859_1).indexOf(record));
            file.write(new byte[8]);
        }
    }

    private long metric(int server, String name) {
        return (long) cluster.metrics(server)
                .lines()
                .filter(line -> line.startsWith(name))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }
}
