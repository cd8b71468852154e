package io.millrace.chaos;

import static io.millrace.chaos.Recoveries.millrace;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import java.io.File;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Follows docs/operate/undelete.md on three servers, with the default period. */
@Tag("long")
class UndeleteIT {
    private static final String STREAM = "orders";
    private static final int RECORDS = 20_000;
    private static final int RECORD_BYTES = 4000;

    @Test
    void aDeletedStreamOutlastsItsControllerAndAPurgeFreesItsSpace() {
        try (ClusterUnderTest cluster = ClusterUnderTest.of(ClusterUnderTest.builder("undelete")
                .groups(1)
                .setting("raft.segment-size", "4MiB")
                .setting("raft.keep-log", "8MiB")
                .setting("raft.flush-interval", "1s")
                .setting("retention.reclaim-interval", "1s")
                .start())) {
            String endpoint = "--endpoint=" + cluster.server(0).endpoint();
            cluster.createStream(STREAM, 3);
            NumberedWriter writer = new NumberedWriter(
                            cluster.client().producer(STREAM), new Payload(RECORD_BYTES), 100)
                    .write(RECORDS);
            writer.finish();
            assertThat(writer.acknowledgedCount()).isEqualTo(RECORDS);

            assertThat(millrace("stream", "delete", STREAM, "--yes", endpoint))
                    .contains("millrace stream undelete orders");
            LocalServer leader = cluster.server(cluster.leadingController());
            leader.kill();
            leader.start();
            cluster.awaitHealthy();
            assertThat(millrace("stream", "list", "--deleted", endpoint)).contains(STREAM);
            millrace("stream", "undelete", STREAM, endpoint);
            cluster.awaitEqualReplicas(STREAM);
            new StreamCheck(writer).asClient(STREAM, cluster.probe(0)).everythingAcknowledgedIsThere();

            millrace("stream", "delete", STREAM, "--yes", endpoint);
            assertThat(MillraceProcess.run("cluster", "status", endpoint).output())
                    .contains("1 deleted stream still takes disk space");
            File data = cluster.server(0).dataDir().toFile();
            assertThat(bytes(data)).isGreaterThan(RECORDS * RECORD_BYTES);
            millrace("stream", "purge", STREAM, "--yes", endpoint);
            Await.until(
                    "the space is free",
                    Duration.ofMinutes(3),
                    () -> bytes(data) < RECORDS * RECORD_BYTES / 2,
                    () -> bytes(data) + " bytes");
            assertThat(MillraceProcess.run("stream", "undelete", STREAM, endpoint)
                            .exitCode())
                    .isOne();
        }
    }

    private static long bytes(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(UndeleteIT::bytes).sum();
    }
}
