package io.millrace.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.MillraceClient;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three servers restore streams whose deleted originals they still keep. */
class DeletedOriginalIT {
    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private static String backup;

    @BeforeAll
    static void start() throws IOException {
        cluster = TestCluster.builder(directory.resolve("cluster"))
                .servers(3)
                .unlimited()
                .setting("cluster.secret", TestCluster.SECRET)
                .setting("cluster.groups-per-three-nodes", "1")
                .setting("retention.deleted-streams", "1h")
                .start();
        cluster.client().topics().create("fares", 1, Map.of());
        cluster.client().admin().awaitActive("fares", Await.LIMIT);
        cluster.streams().put("fares", "key", "a", "b");
        cluster.streams().create("tolls", 1);
        cluster.streams().put("tolls", "key", "a");
        backup = directory.resolve("backup").toString();
        String settings = cluster.serverSettings(directory.resolve("millrace.yaml"), 1, directory.resolve("cluster"));
        assertThat(Commands.run("cluster", "backup", "--config", settings, "--to", backup))
                .startsWith("0: ");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    @Needs(Tool.KCAT)
    void aTopicContinuesWhereItsNameHasEnded() {
        cluster.streams().put("fares", "key", "c", "d", "e");
        long original = delete("fares");
        for (String endpoint : cluster.endpoints()) {
            try (MillraceClient one =
                    MillraceClient.builder().endpoints(List.of(endpoint)).build()) {
                assertThat(new Imports(ClusterCalls.of(one))
                                .describeDeleted("fares", original)
                                .values())
                        .map(ImportState::getEndOffset)
                        .containsExactly(5L);
            }
        }

        assertThat(restore("fares")).startsWith("0: ").contains("skip 3 offsets");
        cluster.streams().put("fares", "key", "f");
        assertThat(consume("fares", "5=f")).containsExactly("0=a", "1=b", "5=f");

        delete("fares");
        assertThat(restore("fares")).startsWith("0: ").contains("skip 4 offsets");
        cluster.streams().put("fares", "key", "g");
        assertThat(kcat("fares", "0")).containsExactly("0=a", "1=b", "6=g");
        assertThat(kcat("fares", "3")).containsExactly("6=g");

        cluster.client().operations().purgeStream("fares", delete("fares"));
        assertThat(restore("fares")).startsWith("0: ").containsPattern("skip 1[0-9,]{9,} offsets");
    }

    @Test
    void noSequenceNumberOfAReshardedOriginalIsRepeated() {
        cluster.streams().put("tolls", "key", "b", "c");
        splitAndWrite("tolls");
        List<String> given = sequenceNumbers("tolls");
        delete("tolls");

        assertThat(restore("tolls")).startsWith("0: ").containsPattern("skip [0-9] offsets");
        cluster.streams().put("tolls", "key", "d", "e");
        splitAndWrite("tolls");

        assertThat(sequenceNumbers("tolls"))
                .hasSameSizeAs(given)
                .filteredOn(given::contains)
                .hasSize(1);
    }

    private static void splitAndWrite(String stream) {
        cluster.client().admin().awaitActive(stream, Await.LIMIT);
        cluster.client().admin().updateShardCount(stream, 2);
        cluster.client().admin().awaitActive(stream, Await.LIMIT);
        IntStream.range(0, 6).forEach(i -> cluster.streams().put(stream, "key " + i, "value"));
    }

    private static List<String> sequenceNumbers(String stream) {
        return cluster.streams().read(stream).stream()
                .map(record -> String.valueOf(record.sequenceNumber()))
                .toList();
    }

    /** Returns the stream's UID. */
    private static long delete(String stream) {
        cluster.client().admin().awaitActive(stream, Await.LIMIT);
        cluster.client().admin().deleteStream(stream);
        return cluster.client().operations().deletedStreams().getLast().uid();
    }

    private static String restore(String stream) {
        String scratch = directory.resolve("scratch").toString();
        return Commands.millrace(cluster, "stream", "restore", stream, "--from", backup, "--scratch", scratch);
    }

    private static List<String> consume(String topic, String last) {
        List<String> records = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = cluster.kafka().consumer(Map.of())) {
            TopicPartition partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            Await.until("the records are read", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(it -> records.add(it.offset() + "=" + it.value()));
                return records.contains(last);
            });
        }
        return records;
    }

    private static List<String> kcat(String topic, String offset) {
        List<String> command =
                List.of("kcat", "-b", cluster.bootstrap(), "-C", "-t", topic, "-o", offset, "-eq", "-f", "%o=%s\\n");
        try (Program kcat = Program.start(directory.resolve("kcat-" + offset + ".log"), directory, command)) {
            assertThat(kcat.exitCode(Await.LIMIT)).as(kcat::logTail).isZero();
            return kcat.output().lines().toList();
        }
    }
}
