package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.Producer;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** What the console claims about records, streams and groups, and how it finishes their jobs. See records.mjs. */
@Needs({Tool.NODE, Tool.CHROMIUM})
class ConsoleRecordsIT {

    /** May list and describe streams, but not read them. */
    private static final String OUTSIDER = """
            {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Resource": "*",
              "Action": ["kinesis:ListStreams", "kinesis:ListShards", "kinesis:DescribeStreamSummary"]}]}
            """;

    private static TestCluster cluster;
    private static MillraceClient client;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory)
                .unlimited()
                .operatorKey()
                .defaultRetentionGrace()
                .setting("retention.deleted-streams", "24h")
                .setting("retention.interval", "200ms")
                .start();
        client = cluster.client();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @TestFactory
    List<DynamicTest> aPersonWithABrowser() throws IOException {
        List.of("busy", "shrunk", "split").forEach(name -> cluster.streams().create(name, 2));
        List.of("linked", "expired", "held", "doomed")
                .forEach(name -> cluster.streams().createTopic(name, 1));
        cluster.streams().createTopic("paid", 2);
        cluster.streams().put("linked", "kept", "first");
        cluster.streams().put("linked", "secret-key", "second");
        cluster.streams().put("linked", "kept", "third");
        assertThat(millrace("stream", "erase", "linked", "--key", "secret-key", "--yes"))
                .startsWith("0");
        cluster.streams().put("doomed", "key", "survivor");
        cluster.streams().put("expired", "key", "old");
        client.deliveries()
                .create(new NewDelivery(
                        "archive",
                        "held",
                        StartPosition.trimHorizon(),
                        DeliveryFormat.TEXT,
                        // It holds its records for as long as it buffers them.
                        new ObjectDestination("archive", "", "", ObjectCompression.NONE, Duration.ofMinutes(15)),
                        Map.of()));
        cluster.streams().put("held", "key", "a", "b", "c");
        client.topics().configure("held", Map.of("retention.ms", "1000"), List.of());
        client.topics().configure("expired", Map.of("retention.ms", "1000"), List.of());
        List.of("held", "expired").forEach(client.admin()::endRetentionGrace);
        client.access().putPolicy("outsider", OUTSIDER);
        NewAccessKey outsider = cluster.key("outsider", "outsider");

        try (TestHandlers handlers = new TestHandlers();
                KafkaProducer<String, String> plain = cluster.kafka().producer(Map.of());
                KafkaProducer<String, String> first = transactional("first");
                KafkaProducer<String, String> second = transactional("second")) {
            send(plain, 0, "before");
            Map<String, Runnable> actions = Map.of(
                    "openFirst", () -> open(first, plain, 0),
                    "openSecond", () -> open(second, plain, 1),
                    "commitFirst", first::commitTransaction,
                    "abortSecond", second::abortTransaction,
                    "flood", ConsoleRecordsIT::flood);
            ObjectNode task = BrowserScript.task(cluster.consoleUrl(), handlers, actions);
            task.putObject("outsider").put("id", outsider.key().id()).put("secret", outsider.secret());
            return BrowserScript.checks("records", task);
        }
    }

    @Test
    void theCommandLineSaysWhatADeletionKeepsAndThatItsGroupHasNotCaughtUp() {
        cluster.streams().createTopic("clicks", 1);
        assertThat(millrace("group", "reset", "counter", "--create", "--stream", "clicks", "--to", "earliest"))
                .startsWith("0");
        assertThat(millrace("group", "lag", "counter")).contains("caught up");

        assertThat(millrace("topic", "delete", "clicks", "--yes"))
                .contains("'millrace stream undelete clicks' brings it back");

        assertThat(millrace("group", "lag", "counter"))
                .contains("its topics were deleted")
                .doesNotContain("caught up");
    }

    private static String millrace(String... arguments) {
        return Commands.millrace(cluster, arguments);
    }

    private static KafkaProducer<String, String> transactional(String id) {
        KafkaProducer<String, String> producer =
                cluster.kafka().producer(Map.of("transactional.id", id, "transaction.timeout.ms", 600_000));
        producer.initTransactions();
        return producer;
    }

    /** Opens a transaction in a partition, and writes a record behind it. */
    private static void open(
            KafkaProducer<String, String> producer, KafkaProducer<String, String> plain, int partition) {
        producer.beginTransaction();
        send(producer, partition, "inside " + partition);
        send(plain, partition, "behind " + partition);
    }

    private static void send(KafkaProducer<String, String> producer, int partition, String value) {
        var sent = producer.send(new ProducerRecord<>("paid", partition, null, value));
        assertThat(sent).succeedsWithin(Await.LIMIT);
    }

    private static void flood() {
        try (Producer producer = client.producer("busy")) {
            IntStream.range(0, 2999)
                    .mapToObj(i -> producer.send("key-" + i, new byte[1]))
                    .toList()
                    .forEach(CompletableFuture::join);
            producer.put("key", "the newest".getBytes(StandardCharsets.UTF_8));
        }
    }
}
