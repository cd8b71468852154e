package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.millrace.common.error.ErrorCode;
import io.millrace.local.LocalCluster;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Writers cannot fill a disk: they are refused before, by name, no server ends, and they go on when there is room (INV-12). */
@Tag("long")
class DiskWatermarkIT {

    private static final int MEBIBYTES = 160;
    /** Of somebody else: this much need not be written. */
    private static final int OTHERS_MEBIBYTES = 90;

    private static final int RECORDS_PER_TICK = 60;

    @Test
    void writersAreRefusedBeforeADiskIsFull() throws IOException {
        LocalCluster local = SmallDisk.cluster("disk-watermark")
                .setting("memory.group-write-buffer", "4MiB")
                .setting("raft.segment-size", "1MiB")
                .prepare();
        ScheduledExecutorService pace = Executors.newSingleThreadScheduledExecutor();
        try (SmallDisk small = SmallDisk.mount(local.server(0).dataDir(), MEBIBYTES);
                SmallDisk second = SmallDisk.mount(local.server(1).dataDir(), MEBIBYTES);
                ClusterUnderTest cluster = ClusterUnderTest.of(local)) {
            second.fill(OTHERS_MEBIBYTES);
            small.fill(OTHERS_MEBIBYTES);
            NumberedWriter writer = CrampedServers.start(local, cluster);
            writer.start(0);
            pace.scheduleAtFixedRate(() -> writer.allow(RECORDS_PER_TICK), 0, 20, TimeUnit.MILLISECONDS);
            Await.until(
                    "writes are refused",
                    Duration.ofSeconds(120),
                    () -> writer.refusals().contains(ErrorCode.STORAGE_FULL),
                    cluster::logs);
            int atTheMark = writer.acknowledgedCount();
            local.servers()
                    .forEach(server -> assertThat(server.isAlive())
                            .as("%s %s", server.id(), server.logTail())
                            .isTrue());

            small.grow(4 * MEBIBYTES);
            second.grow(4 * MEBIBYTES);
            Await.until(
                    "writes go on",
                    Duration.ofSeconds(60),
                    () -> writer.acknowledgedCount() > atTheMark + 2_000,
                    cluster::logs);
            pace.shutdownNow();
            writer.finish();
            // A busy machine changes a leader now and then.
            assertThat(writer.refusals()).isSubsetOf(ErrorCode.STORAGE_FULL, ErrorCode.NO_LEADER);
            cluster.awaitEqualReplicas(CrampedServers.STREAM);
            new StreamCheck(writer)
                    .ownReplicas(CrampedServers.STREAM, cluster.probe(0))
                    .everythingAcknowledgedIsThere();
        } finally {
            pace.shutdownNow();
        }
    }

    @Test
    void oneFullDiskCountsOnlyWhileItIsNeeded() throws IOException {
        try (OperatedCluster cluster = new OperatedCluster(SmallDisk.cluster("one-full-disk"));
                SmallDisk small = SmallDisk.mount(cluster.server(0).dataDir(), MEBIBYTES)) {
            cluster.start(0, 1, 2);
            cluster.write(100);
            cluster.running().createStream("probe", 1);
            small.fill(150);
            cluster.awaitProblem("Node server-1 reports: Its disk is 9");

            cluster.server(1).stop();
            try (ServerProbe probe = cluster.probe(2)) {
                cluster.await("writes are rejected", () -> rejection(probe).contains("the disk of node server-1 is 9"));
            }
            cluster.start(1);
            cluster.write(1_000);
            cluster.kill(0);
            cluster.awaitProblem("Node server-1 has not sent a heartbeat");
            cluster.write(1_000);

            small.grow(4 * MEBIBYTES);
            cluster.start(0);
            cluster.awaitHealthy();
            cluster.checkRecords(0);
        }
    }

    @Test
    void deletingOneOfSixStreamsFreesItsShareOfFullDisks() throws IOException {
        List<String> streams = List.of("a", "b", "c", "d", "e", "f");
        try (OperatedCluster cluster = new OperatedCluster(SmallDisk.cluster("delete-on-full-disks")
                        .groups(1)
                        .setting("raft.segment-size", "1MiB")
                        .setting("raft.keep-log", "1MiB")
                        .setting("raft.flush-interval", "1s")
                        .setting("storage.pack-delay", "1s")
                        .setting("retention.reclaim-interval", "1s"));
                SmallDisk first = SmallDisk.mount(cluster.server(0).dataDir(), MEBIBYTES);
                SmallDisk second = SmallDisk.mount(cluster.server(1).dataDir(), MEBIBYTES);
                SmallDisk third = SmallDisk.mount(cluster.server(2).dataDir(), MEBIBYTES)) {
            List<SmallDisk> disks = List.of(first, second, third);
            cluster.start(0, 1, 2);
            cluster.running().createStream("probe", 1);
            streams.forEach(stream -> cluster.running().createStream(stream, 1));
            List<NumberedWriter> writers = streams.stream()
                    .map(stream ->
                            new NumberedWriter(cluster.running().client().producer(stream), new Payload(4000), 10))
                    .toList();
            for (int i = 0; i < 450; i++) {
                writers.forEach(writer -> writer.write(10));
            }
            for (int server = 0; server < disks.size(); server++) {
                Path entries = cluster.server(server).dataDir().resolve("groups/group-1/db/entries");
                cluster.await("the records are packed", () -> entries.toFile().list().length == 0);
                disks.get(server)
                        .fill((int) Math.ceil((0.925 - disks.get(server).used()) * MEBIBYTES));
            }

            try (ServerProbe probe = cluster.probe(0)) {
                cluster.await("writes are rejected", () -> rejection(probe).contains("% full"));
                cluster.running().client().admin().deleteStream("a");

                cluster.await("the space is free", () -> disks.stream().allMatch(disk -> disk.used() < 0.84));
                cluster.await("writes are accepted", () -> rejection(probe).isEmpty());
                new StreamCheck(writers.get(1)).ownReplicas("b", probe).everythingAcknowledgedIsThere();
            }
            System.out.println("The disks are this full: "
                    + disks.stream().map(SmallDisk::used).toList());
        }
    }

    private static String rejection(ServerProbe probe) {
        try {
            var unused = probe.stub()
                    .withDeadlineAfter(10, TimeUnit.SECONDS)
                    .putRecord(PutRecordRequest.newBuilder()
                            .setStreamName("probe")
                            .setPartitionKey("key")
                            .build());
            return "";
        } catch (StatusRuntimeException e) {
            return e.getMessage();
        }
    }
}
