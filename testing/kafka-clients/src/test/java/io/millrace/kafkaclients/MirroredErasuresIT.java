package io.millrace.kafkaclients;

import static io.millrace.cli.Commands.millrace;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.KeyHashes;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.ImportErasureRequest;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.OriginServiceGrpc;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Erases keys from streams that another cluster mirrors. Each test has a stream and a mirror of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
class MirroredErasuresIT {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private Path directory;
    private TestCluster east;
    private TestCluster west;

    @BeforeAll
    void start(@TempDir Path temporary) {
        directory = temporary;
        Map<String, String> settings = TestSettings.withStableLeaders(Map.of("retention.deleted-streams", "1h"));
        east = TestCluster.builder(directory.resolve("east"))
                .unlimited()
                .settings(settings)
                .start();
        west = TestCluster.builder(directory.resolve("west"))
                .unlimited()
                .settings(settings)
                .start();
    }

    @AfterAll
    void stop() {
        west.close();
        east.close();
    }

    @Test
    void anErasureEndsWhenARunningMirrorHasAppliedIt() {
        east.streams().create("running");
        east.streams().put("running", "ann", "RUNNING-before-the-split");
        east.client().admin().updateShardCount("running", 2);
        east.client().admin().awaitActive("running", LIMIT);
        east.streams().put("running", "ann", "RUNNING-after-the-split");
        east.streams().put("running", "bea", "kept");
        try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
            var unused = thread.submit(() -> mirror(east, west, "run", "running"));
            try {
                Await.until(
                        "the copy has the records",
                        LIMIT,
                        () -> has(west, "running", "kept"),
                        () -> millrace(west, "mirror", "status"));
                assertThat(FileSearch.filesWith(directory.resolve("west"), "RUNNING-"))
                        .isNotEmpty();

                assertThat(erase(east, "running")).startsWith("0:").contains("erased 2 records");

                assertThat(FileSearch.filesWith(directory, "RUNNING-")).isEmpty();
                assertThat(west.streams().texts("running")).containsExactly("kept");
                assertThat(erase(east, "running")).startsWith("0:").contains("erased 0 records");
            } finally {
                thread.shutdownNow();
            }
        }
    }

    @Test
    void anErasureFailsUntilAStoppedMirrorHasRunAndSparesLaterRecords() {
        east.streams().create("stopped");
        east.streams().put("stopped", "ann", "STOPPED-copied");
        assertThat(mirror(east, west, "run", "stopped", "--once")).startsWith("0:");
        east.streams().put("stopped", "ann", "STOPPED-not-copied");

        assertThat(erase(east, "stopped", "-o", "json"))
                .startsWith("1:")
                .containsPattern("\"complete\" ?: ?false")
                .contains("no mirror has taken this erasure there");
        east.streams().put("stopped", "ann", "written afterward");
        assertThat(mirror(east, west, "run", "stopped", "--once")).startsWith("0:");

        assertThat(FileSearch.filesWith(directory, "STOPPED-")).isEmpty();
        assertThat(west.streams().texts("stopped")).containsExactly("written afterward");
        assertThat(millrace(east, "erasure", "list")).containsPattern("cluster +stopped +0");
    }

    @Test
    void anErasureAfterAForcedPromotionReachesTheOldSourceAndItsSavedRecords() {
        east.streams().create("forced");
        east.streams().put("forced", "ann", "FORCED-shared");
        assertThat(mirror(east, west, "run", "forced", "--once")).startsWith("0:");
        east.streams().put("forced", "ann", "FORCED-diverged");
        east.streams().put("forced", "bea", "saved");
        putDeadLetter("forced", "failures", "FORCED-failed");
        assertThat(millrace(west, "mirror", "promote", "forced", "--force")).startsWith("0:");

        assertThat(erase(west, "forced")).startsWith("1:").contains("has the records of stream forced");
        west.streams().put("forced", "ann", "written afterward");
        assertThat(mirror(west, east, "rejoin", "forced")).startsWith("0:").contains("forced.diverged-1");
        assertThat(mirror(west, east, "run", "forced", "--once")).startsWith("0:");

        assertThat(FileSearch.filesWith(directory, "FORCED-")).isEmpty();
        assertThat(east.streams().texts("forced")).containsExactly("written afterward");
        assertThat(east.streams().texts("forced.diverged-1")).containsExactly("saved");
    }

    @Test
    void anErasureDoesNotReturnToItsClusterToEraseWhatWasWrittenThereLater() {
        east.streams().create("returns");
        east.streams().put("returns", "ann", "erased");
        assertThat(erase(east, "returns")).startsWith("0:");
        assertThat(mirror(east, west, "run", "returns", "--once")).startsWith("0:");
        east.streams().put("returns", "ann", "written afterward");
        assertThat(millrace(west, "mirror", "promote", "returns", "--force")).startsWith("0:");

        assertThat(mirror(west, east, "rejoin", "returns")).startsWith("0:");
        assertThat(mirror(west, east, "run", "returns", "--once")).startsWith("0:");

        assertThat(east.streams().texts("returns.diverged-1")).containsExactly("written afterward");
    }

    @Test
    void anErasureThatReturnsThroughAThirdClusterSparesLaterRecords() {
        try (TestCluster north = TestCluster.builder(directory.resolve("north"))
                .unlimited()
                .setting("retention.deleted-streams", "1h")
                .start()) {
            north.streams().create("third");
            north.streams().put("third", "bea", "kept");
            north.streams().put("third", "ann", "in a deleted stream with other offsets");
            north.streams().delete("third");
            east.streams().create("third");
            east.streams().put("third", "ann", "erased");
            assertThat(erase(east, "third")).startsWith("0:");
            assertThat(mirror(east, west, "run", "third", "--once")).startsWith("0:");
            east.streams().put("third", "ann", "written afterward");
            putDeadLetter("third", "letters", "failed afterward");
            assertThat(millrace(west, "mirror", "promote", "third", "--force")).startsWith("0:");
            assertThat(mirror(west, north, "run", "third", "--once")).startsWith("0:");
            assertThat(millrace(north, "stream", "undelete", "third", "--as", "earlier"))
                    .startsWith("0:");
            assertThat(north.streams().texts("earlier")).containsExactly("kept");
            assertThat(millrace(north, "mirror", "promote", "third", "--force")).startsWith("0:");

            assertThat(mirror(north, east, "rejoin", "third")).startsWith("0:");
            assertThat(mirror(north, east, "run", "third", "--once")).startsWith("0:");

            assertThat(east.streams().texts("third.diverged-2")).containsExactly("written afterward");
            assertThat(east.streams().texts("letters")).containsExactly("failed afterward");
            assertThat(ClusterCalls.of(east.client())
                            .call(
                                    ErasureLedgerServiceGrpc.getListErasuresMethod(),
                                    ListErasuresRequest.newBuilder()
                                            .setStreamName("third")
                                            .build())
                            .getEntriesList())
                    .extracting(ErasureEntry::getState)
                    .containsExactly(ErasureEntry.State.STATE_APPLIED);
        }
    }

    @Test
    void anErasureFailsAtASourceThatAPromotionHasMadeReadOnly() {
        east.streams().create("demoted");
        east.streams().put("demoted", "ann", "promoted");
        assertThat(mirror(east, west, "run", "demoted", "--once")).startsWith("0:");
        assertThat(mirror(east, west, "promote", "demoted")).startsWith("0:");

        String result = erase(east, "demoted");

        assertThat(west.streams().texts("demoted")).containsExactly("promoted");
        assertThat(result)
                .startsWith("1:")
                .contains("If it was promoted, erase the keys there")
                .doesNotContain("no restore brings them back");
    }

    @Test
    void anErasureFailsUntilTheMirrorOfACopyInAnotherClusterHasIt() {
        west.streams().create("far");
        west.streams().put("far", "ann", "FAR-original");
        assertThat(mirror(west, east, "run", "far", "--once")).startsWith("0:");
        putDeadLetter("far", "far-letters", "FAR-failed");
        try (TestCluster south = TestCluster.builder(directory.resolve("south"))
                        .unlimited()
                        .start();
                ExecutorService threads = Executors.newFixedThreadPool(3)) {
            assertThat(mirror(east, south, "run", "far-letters", "--once")).startsWith("0:");
            try {
                var unused = threads.submit(() -> mirror(west, east, "run", "far"));
                // With this mirror, each of two clusters follows the other.
                unused = threads.submit(() -> mirror(east, west, "run", "far-letters"));

                String result = erase(west, "far");

                assertThat(south.streams().texts("far-letters")).containsExactly("FAR-failed");
                assertThat(result).startsWith("1:").contains("a mirror of one of its copies");
                unused = threads.submit(() -> mirror(east, south, "run", "far-letters"));
                Await.until(
                        "the source has the confirmation",
                        LIMIT,
                        () -> millrace(west, "erasure", "list").matches("(?s).*cluster +far +0.*"),
                        () -> millrace(west, "erasure", "list"));
                assertThat(erase(west, "far")).startsWith("0:").contains("no restore brings them back");
                assertThat(south.streams().texts("far-letters")).isEmpty();
            } finally {
                threads.shutdownNow();
            }
        }
    }

    @Test
    void aRepetitionWaitsForTheMirrorIfRecordsWereDeletedUnsearched() throws Exception {
        east.streams().create("trimmed");
        east.streams().put("trimmed", "ann", "erased");
        assertThat(erase(east, "trimmed")).startsWith("0:");
        east.streams().put("trimmed", "ann", "only in the copy");
        assertThat(mirror(east, west, "run", "trimmed", "--once")).startsWith("0:");
        try (Admin admin = east.kafka().admin(Map.of())) {
            admin.deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(2)))
                    .all()
                    .get();
        }

        String result = erase(east, "trimmed");

        assertThat(west.streams().texts("trimmed")).containsExactly("only in the copy");
        assertThat(result).startsWith("1:").contains("no mirror has taken this erasure there");
        assertThat(mirror(east, west, "run", "trimmed", "--once")).startsWith("0:");
        assertThat(erase(east, "trimmed")).startsWith("0:");
        assertThat(west.streams().texts("trimmed")).isEmpty();
    }

    @Test
    void theMirrorOfAPurgedStreamFailsTheErasuresOfItsNameUntilItIsReplaced() {
        east.streams().create("reused");
        east.streams().put("reused", "ann", "REUSED-copied");
        assertThat(mirror(east, west, "run", "reused", "--once")).startsWith("0:");
        east.streams().delete("reused");
        assertThat(millrace(east, "stream", "purge", "reused", "--yes")).startsWith("0:");
        east.streams().create("reused");

        assertThat(erase(east, "reused")).startsWith("1:").contains("has the records of stream reused");
        west.streams().delete("reused");
        assertThat(mirror(east, west, "run", "reused", "--once")).startsWith("0:");

        assertThat(erase(east, "reused")).startsWith("0:");
        assertThat(FileSearch.filesWith(directory.resolve("west"), "REUSED-")).isEmpty();
    }

    /** The source keeps both records here, as if a copier had read the second one just before it was erased. */
    @Test
    void aCopyAppliesAnEntryToRecordsThatArriveAfterIt() {
        east.streams().create("late");
        east.streams().put("late", "ann", "LATE-first");
        assertThat(mirror(east, west, "run", "late", "--once")).startsWith("0:");
        east.streams().put("late", "ann", "LATE-second");
        east.streams().put("late", "ann", "written afterward");
        ClusterCalls calls = ClusterCalls.of(west.client());
        ByteString salt = ByteString.copyFromUtf8("salt");
        ImportErasureRequest request = ImportErasureRequest.newBuilder()
                .setStreamName("late")
                .setStreamUid(calls.call(
                                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                                DescribeLayoutRequest.newBuilder()
                                        .setStreamName("late")
                                        .build())
                        .getStreamUid())
                .setErasure(Erasure.newBuilder()
                        .setSalt(salt)
                        .setKeyHashes(new KeyHashes(salt).ofAll(List.of(ByteString.copyFromUtf8("ann"))))
                        .setNextShardNumber(1)
                        .addOpenShards(0)
                        .addEnds(2))
                .build();
        BooleanSupplier isApplied = () -> calls.call(ErasureLedgerServiceGrpc.getImportErasureMethod(), request)
                .getApplied();

        assertThat(isApplied.getAsBoolean()).isFalse();
        Await.until(
                "the first record is erased", () -> west.streams().texts("late").isEmpty());
        assertThat(mirror(east, west, "run", "late", "--once")).startsWith("0:");
        Await.until("the entry is applied", isApplied);

        assertThat(west.streams().texts("late")).containsExactly("written afterward");
    }

    /** Writes a dead letter of a stream to a new topic, as a share group would. */
    private void putDeadLetter(String stream, String topic, String text) {
        assertThat(millrace(east, "topic", "create", topic, "--partitions", "1"))
                .startsWith("0:");
        ClusterCalls.of(east.client())
                .call(
                        OriginServiceGrpc.getRecordOriginMethod(),
                        RecordOriginRequest.newBuilder()
                                .setStreamName(topic)
                                .setKind(CopyKind.COPY_KIND_SHARE_DEAD_LETTERS)
                                .setOriginName(stream)
                                .build());
        var letter = new ProducerRecord<>(topic, "ann", text);
        letter.headers().add(ErasedRecords.DEAD_LETTER_TOPIC, stream.getBytes(StandardCharsets.UTF_8));
        try (var producer = east.kafka().producer(Map.of())) {
            assertThat(producer.send(letter)).succeedsWithin(LIMIT);
        }
    }

    private static boolean has(TestCluster cluster, String stream, String text) {
        return millrace(cluster, "get", stream).contains(text);
    }

    private static String erase(TestCluster cluster, String stream, String... more) {
        return run(cluster, List.of("stream", "erase", stream, "--key", "ann"), more);
    }

    private static String mirror(TestCluster from, TestCluster to, String command, String name, String... more) {
        return run(to, List.of("mirror", command, name, "--streams", name, "--from", from.endpoint()), more);
    }

    private static String run(TestCluster cluster, List<String> arguments, String... more) {
        return millrace(
                cluster, Stream.concat(arguments.stream(), Stream.of(more)).toArray(String[]::new));
    }
}
