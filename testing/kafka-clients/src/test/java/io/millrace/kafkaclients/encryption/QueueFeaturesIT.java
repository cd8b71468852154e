package io.millrace.kafkaclients.encryption;

import static io.millrace.testkit.FileSearch.filesWith;
import static io.millrace.testkit.cluster.TestCluster.SECRET;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.client.NewMessage;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queues together with encryption at rest and with Kafka's records. */
class QueueFeaturesIT {
    private static final String MARKER = "SECRETMARKER";
    private static final String VISIBLE = "VISIBLEMARKER";
    private static final ReceiveOptions WAITING = ReceiveOptions.upTo(1).withWaitTime(Duration.ofSeconds(20));
    private static final ReceiveOptions UNHIDDEN = WAITING.withVisibilityTimeout(Duration.ZERO);
    private static final QueueSettings ORDERED = QueueSettings.defaults().withOrdered(true);

    @TempDir
    Path directory;

    @Test
    void deadLettersAndMovedMessagesOfAnEncryptedQueueAreInNoFile() throws Exception {
        try (TestCluster cluster = TestCluster.builder(directory)
                .unlimited()
                .setting("cluster.secret", SECRET)
                .start()) {
            QueueClient queues = cluster.client().queues();
            List.of("failed", "other", "plain").forEach(name -> queues.create(name, ORDERED));
            queues.create("work", ORDERED.withMaxReceiveCount(1).withDeadLetterQueue("failed"));
            cluster.kinesis().call("AmazonSQS.SetQueueAttributes", """
                    {"QueueUrl": "work", "Attributes": {"SqsManagedSseEnabled": "true"}}""");
            queues.send("plain", NewMessage.of(VISIBLE).withGroupId("g").withDeduplicationId("d"));
            queues.send("work", NewMessage.of(MARKER).withGroupId(MARKER).withDeduplicationId(MARKER));
            assertThat(queues.receive("work", UNHIDDEN)).hasSize(1);
            assertThat(queues.receive("work", ReceiveOptions.upTo(1))).isEmpty();
            assertThat(queues.receive("failed", UNHIDDEN).get(0).text()).isEqualTo(MARKER);

            queues.startMove("failed", "other", 0);
            assertThat(queues.receive("other", WAITING).get(0).text()).isEqualTo(MARKER);
        }
        assertThat(filesWith(directory, VISIBLE)).isNotEmpty();
        assertThat(filesWith(directory, MARKER)).isEmpty();
    }

    @Test
    void aReceiveWhoseThreadIsInterruptedTakesNoLaterMessage() throws Exception {
        try (TestCluster cluster = TestCluster.builder(directory).unlimited().start()) {
            QueueClient queues = cluster.client().queues();
            queues.create("work", QueueSettings.defaults().withVisibilityTimeout(Duration.ofHours(1)));
            Thread worker = new Thread(new FutureTask<>(() -> queues.receive("work", WAITING)));
            worker.start();
            Await.until("the worker waits", () -> worker.getState() == Thread.State.TIMED_WAITING);
            queues.stats("work");
            worker.interrupt();
            worker.join();
            queues.stats("work");

            queues.send("work", NewMessage.of("m"));
            assertThat(queues.receive("work", WAITING))
                    .map(QueueMessage::receiveCount)
                    .containsExactly(1);
        }
    }

    @Test
    @Tag("long")
    void oneMessageInFlightKeepsNoDeletedOnesOnDisk() throws Exception {
        Map<String, String> settings = Map.of(
                "cluster.secret",
                SECRET,
                "encryption.encrypt-new-streams",
                "true",
                "raft.segment-size",
                "1MiB",
                "raft.catch-up-log",
                "1MiB",
                "raft.keep-log",
                "1MiB",
                "raft.flush-interval",
                "1s",
                "retention.reclaim-interval",
                "1s");
        try (TestCluster cluster =
                TestCluster.builder(directory).unlimited().settings(settings).start()) {
            QueueClient queues = cluster.client().queues();
            queues.create("work", QueueSettings.defaults().withVisibilityTimeout(Duration.ofHours(1)));
            Await.until(
                    "the queue has its data key",
                    () -> catchThrowable(() -> queues.send("work", NewMessage.of("first"))) == null);
            queues.purge("work");
            List<String> held = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                queues.send("work", i % 100 == 0 ? NewMessage.of("held " + i) : NewMessage.of(new byte[500_000]));
                List<String> handle =
                        List.of(queues.receive("work", WAITING).get(0).receiptHandle());
                if (i % 100 == 0) {
                    held.addAll(handle);
                } else {
                    queues.delete("work", handle);
                }
            }
            Pattern small = Pattern.compile("millrace_queue_stored_bytes\\{queue=\"work\",} \\d{3,7}\\.0");
            Await.until(
                    "the 99 MB are freed",
                    Duration.ofMinutes(3),
                    Duration.ofSeconds(1),
                    () -> diskBytes() < 25_000_000
                            && small.matcher(cluster.metrics(0)).find(),
                    () -> diskBytes() + " bytes are on disk");

            queues.release("work", held, Duration.ZERO);
            assertThat(queues.receive("work", ReceiveOptions.upTo(10)))
                    .map(QueueMessage::text)
                    .containsExactly("held 0", "held 100");
        }
    }

    private long diskBytes() {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.mapToLong(file -> file.toFile().length()).sum();
        } catch (IOException | UncheckedIOException deletedMeanwhile) {
            return Long.MAX_VALUE;
        }
    }

    @Test
    void headersBecomeAttributesAndRecordsWithoutAKeyHaveNoOrder() throws Exception {
        try (TestCluster cluster = TestCluster.builder(directory).unlimited().start()) {
            cluster.streams().create("topic");
            QueueClient queues = cluster.client().queues();
            queues.createOverStream("ordered", "topic", StartPosition.trimHorizon(), ORDERED);
            try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
                ProducerRecord<String, String> first = new ProducerRecord<>("topic", "key", "keyed 1");
                first.headers()
                        .add("größe", "replaced".getBytes(UTF_8))
                        .add("größe", "groß".getBytes(UTF_8))
                        .add("bytes", new byte[] {-1})
                        .add("null", null);
                producer.send(first).get();
                producer.send(new ProducerRecord<>("topic", "key", "keyed 2")).get();
                producer.send(new ProducerRecord<>("topic", "free 1")).get();
                producer.send(new ProducerRecord<>("topic", "free 2")).get();
            }

            QueueMessage first = queues.receive("ordered", WAITING).get(0);
            assertThat(first.attributes().entrySet())
                    .map(it -> it.getKey() + ": " + it.getValue().dataType() + " "
                            + it.getValue().value().length)
                    .containsExactlyInAnyOrder("größe: String 5", "bytes: Binary 1", "null: Binary 0");
            for (String expected : List.of("free 1", "free 2")) {
                assertThat(queues.receive("ordered", ReceiveOptions.upTo(1)))
                        .map(QueueMessage::text)
                        .containsExactly(expected);
            }
            assertThat(queues.receive("ordered", ReceiveOptions.upTo(1))).isEmpty();
        }
    }
}
