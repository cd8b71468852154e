package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.millrace.common.error.ErrorCode;
import io.millrace.local.LocalCluster;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.time.Duration;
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
        LocalCluster local = ClusterUnderTest.builder("disk-watermark")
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
        try (OperatedCluster cluster = new OperatedCluster(ClusterUnderTest.builder("one-full-disk"));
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
