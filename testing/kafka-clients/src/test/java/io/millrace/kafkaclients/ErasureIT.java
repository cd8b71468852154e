package io.millrace.kafkaclients;

import static io.millrace.cli.Commands.millrace;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.ErasureClient;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.common.file.FileTree;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Erases keys from the streams of three servers, and searches their data directories for the erased values. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ErasureIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private Path directory;
    private TestCluster cluster;
    private MillraceClient client;

    @BeforeAll
    void start(@TempDir Path temporary) {
        directory = temporary;
        cluster = TestCluster.builder(directory.resolve("data"))
                .servers(3)
                .unlimited()
                .setting("cleaner.interval", "200ms")
                .setting("cluster.secret", TestCluster.SECRET)
                .start();
        client = cluster.client();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private void put(String stream, String... keysAndValues) {
        client.putRecords(
                stream,
                Stream.of(keysAndValues)
                        .map(text -> text.split("="))
                        .map(parts -> new UserRecord(parts[0], null, parts[1].getBytes(StandardCharsets.UTF_8)))
                        .toList());
    }

    private List<Path> filesWith(String marker) {
        return FileSearch.filesWith(directory.resolve("data"), marker);
    }

    @Test
    void theBytesLeaveAllDisksAndTheNeighborsStay() throws Exception {
        cluster.streams().create("people");
        cluster.streams().create("neighbor");
        put("neighbor", "ann=kept-1");
        put("people", "bea=1", "ann=MARKER-first", "cem=2");
        client.admin().updateShardCount("people", 2);
        client.admin().awaitActive("people", TIMEOUT);
        put("people", "ann=MARKER-after-the-split");
        put("people", "dan=MARKER-other-key", "bea=3");
        assertThat(filesWith("MARKER")).hasSizeGreaterThanOrEqualTo(2);

        // The file is as Windows saves it.
        Path keys = Files.writeString(directory.resolve("keys.txt"), "\uFEFF dan\r\n\r\n", StandardCharsets.UTF_16LE);
        assertThat(millrace(cluster, "stream", "erase", "people", "--key", "ann", "--dry-run"))
                .startsWith("0:")
                .contains("would erase 2 records");
        assertThat(millrace(cluster, "stream", "erase", "people", "--key", "ann", "--keys-file", keys.toString()))
                .startsWith("0:")
                .contains("erased 3 records", "backups");

        assertThat(filesWith("MARKER")).isEmpty();
        assertThat(cluster.streams().texts("people", ReaderOptions.polling())).containsExactly("1", "2", "3");
        assertThat(cluster.kinesis().get("neighbor")).containsExactly("kept-1");
        assertThat(millrace(
                        cluster,
                        "cluster",
                        "audit",
                        "--config",
                        cluster.serverSettings(directory.resolve("audit.yaml"), 1, directory)))
                .startsWith("0:");
    }

    /** The cleaner has left one value in the log only, and has copied the other into the log and the database. */
    @Test
    void anErasureWaitsForAServerThatIsDownAndReachesTheCopiesOfTheCleaner() throws Exception {
        client.topics().create("latest", 1, CompactionIT.EAGER);
        client.admin().awaitActive("latest", TIMEOUT);
        put("latest", "ann=SECRET-superseded", "bea=1");
        put("latest", "ann=SECRET-cleaned", "bea=2");
        Await.until(
                "the stream is cleaned",
                () -> cluster.streams()
                        .texts("latest", ReaderOptions.polling())
                        .equals(List.of("SECRET-cleaned", "2")));
        cluster.stop(2);

        AtomicBoolean restarted = new AtomicBoolean();
        ErasureClient.Progress result = client.erasure()
                .erase("latest", List.of("ann".getBytes(StandardCharsets.UTF_8)), Set.of(), progress -> {
                    if (progress.activity().contains("on dev-3 does not respond")
                            && restarted.compareAndSet(false, true)) {
                        cluster.restart(2);
                    }
                });

        assertThat(restarted).isTrue();
        assertThat(result.erasedRecords()).isEqualTo(1);
        assertThat(filesWith("SECRET-")).isEmpty();
        cluster.awaitReady();
        assertThat(cluster.streams().texts("latest", ReaderOptions.polling())).containsExactly("2");
    }

    /** A crash between the deletion of a replica's log and that of its store leaves such a directory. */
    @Test
    void anErasureWaitsForTheFilesOfAFormerReplica() throws Exception {
        cluster.streams().create("moved");
        put("moved", "ann=FORMER");
        Path former = Files.createDirectories(cluster.config(1).data().dir().resolve("groups/group-99"));
        Files.writeString(former.resolve("1.pack"), "FORMER");

        var unused = client.erasure()
                .erase("moved", List.of("ann".getBytes(StandardCharsets.UTF_8)), Set.of(), progress -> {
                    if (progress.activity().contains("dev-2 still has the directory groups/group-99")) {
                        assertDoesNotThrow(() -> FileTree.delete(former));
                    }
                });

        assertThat(filesWith("FORMER")).isEmpty();
    }

    @Test
    void anAggregateWithOtherKeysIsReportedAndErasedOnlyOnRequest() {
        cluster.streams().create("packed");
        cluster.kinesis().startEncryption("packed", "orders");
        client.putRecords("packed", List.of(CompactionIT.aggregate("bea", "ann")));
        put("packed", "ann=alone", "cem=1");
        client.queues().createOverStream("packed", "packed", StartPosition.trimHorizon(), QueueSettings.defaults());

        assertThat(millrace(cluster, "stream", "erase", "packed", "--hex", "--key", "616E6e"))
                .startsWith(ExitCode.REFUSED + ":")
                .contains("erased 1 record", "remain in 1 KPL aggregate");
        assertThat(cluster.streams().texts("packed", ReaderOptions.polling())).containsExactly("bea", "ann", "1");
        assertThat(millrace(cluster, "stream", "erase", "packed", "--key", "ann", "--with-aggregates"))
                .startsWith("0:");

        assertThat(cluster.kinesis().get("packed")).containsExactly("1*");
        List<String> received = new ArrayList<>();
        Await.until("the remaining message", () -> {
            client.queues()
                    .receive("packed", ReceiveOptions.upTo(10))
                    .forEach(message -> received.add(new String(message.body(), StandardCharsets.UTF_8)));
            return received.contains("1");
        });
        assertThat(received).containsExactly("1");
    }

    @Test
    void badKeysAreRejected() {
        cluster.streams().create("strict");
        assertThat(millrace(cluster, "stream", "erase", "strict")).contains("Give the keys");
        assertThat(millrace(cluster, "stream", "erase", "strict", "--key", "")).contains("Key 1 is empty");
        assertThat(millrace(cluster, "stream", "erase", "strict", "--hex", "--key", "xy"))
                .contains("'xy' is not hexadecimal");
    }
}
