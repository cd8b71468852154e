package io.millrace.kafkaclients;

import io.millrace.local.LocalCluster;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cleans large topics on a server process with the default heap, and prints how long that takes beside Kafka.
 *
 * <p>The topics have 1 GB of 1,000 keys, and ten million keys. Its regular counterpart is {@code CompactionIT}.
 */
@Tag("long")
class LargeCompactionIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int RECORDS = 1 << 20;
    private static final int KEYS = 1000;
    private static final int VALUE_BYTES = 1000;
    private static final int MAX_POLLS = 10;
    private static final Duration WINDOW = Duration.ofSeconds(3);

    @TempDir
    Path directory;

    private LocalCluster start() {
        return ServerProcesses.builder(directory.resolve("data"))
                .servers(1)
                .profile("unlimited")
                .kafka()
                .jvmOptions("-Xmx1g", "-XX:+ExitOnOutOfMemoryError")
                .setting("cleaner.interval", "200ms")
                .setting("cleaner.read-rate", "4096MiB")
                .setting("retention.reclaim-interval", "1s")
                .start();
    }

    @Test
    void aGigabyteOfAThousandKeysShrinksToTheRaftLog() throws Exception {
        try (LocalCluster cluster = start();
                Clients clients = new Clients(cluster.server(0).kafkaEndpoint())) {
            timeTwoPasses("Millrace", clients);
            Await.until("the disk space has returned", TIMEOUT, () -> megabytes() < 200, () -> megabytes() + " MB");
            System.out.println("Millrace keeps " + megabytes() + " MB on disk");

            for (int turn = 0; turn < 3; turn++) {
                clients.fill("turn-" + turn, RECORDS, KEYS, VALUE_BYTES);
                clients.create("busy-" + turn);
                long alone = clients.writeFor("busy-" + turn);
                clients.compact("turn-" + turn);
                long beside = clients.writeFor("busy-" + turn);
                System.out.printf(
                        "A writer has %d MB/s alone and %d MB/s during a pass, which has reached offset %d%n",
                        alone, beside, clients.firstOffset("turn-" + turn));
                clients.admin.deleteTopics(List.of("busy-" + turn)).all().get();
                clients.awaitFirstOffset("turn-" + turn, RECORDS - KEYS);
            }
        }
    }

    @Test
    void kafkaCleansTheSameTopics() throws Exception {
        try (RealKafka kafka = RealKafka.startWithCleaner(directory);
                Clients clients = new Clients(kafka.bootstrap())) {
            timeTwoPasses("Kafka", clients);
        }
    }

    @Test
    void tenMillionKeysTakeSeveralPasses() throws Exception {
        try (LocalCluster cluster = start();
                Clients clients = new Clients(cluster.server(0).kafkaEndpoint())) {
            clients.fill("many", 10_000_000 + KEYS, 10_000_000, 8);
            System.out.println("Ten million keys are cleaned in "
                    + clients.clean("many", KEYS).toMillis() + " ms");
        }
    }

    private static void timeTwoPasses(String product, Clients clients) throws Exception {
        for (String topic : List.of("cold", "warm")) {
            clients.fill(topic, RECORDS, KEYS, VALUE_BYTES);
            System.out.println(product + " cleans 1 GB, " + topic + ", in "
                    + clients.clean(topic, RECORDS - KEYS).toMillis() + " ms");
        }
    }

    /** Log files have two names, but take their space once. */
    private long megabytes() {
        try (Stream<Path> files = Files.walk(directory.resolve("data"))) {
            Map<Object, Long> sizes = new HashMap<>();
            for (Path file : files.toList()) {
                BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                sizes.put(attributes.fileKey(), attributes.size());
            }
            return sizes.values().stream().mapToLong(Long::longValue).sum() / 1_000_000;
        } catch (IOException | UncheckedIOException deletedMeanwhile) {
            return Long.MAX_VALUE;
        }
    }

    private static final class Clients implements AutoCloseable {

        private final Admin admin;
        private final KafkaProducer<String, byte[]> producer;
        private final KafkaConsumer<String, String> consumer;

        Clients(String bootstrap) {
            admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
            producer = new KafkaProducer<>(
                    Map.of("bootstrap.servers", bootstrap, "batch.size", 256 << 10),
                    new StringSerializer(),
                    new ByteArraySerializer());
            consumer = new KafkaConsumer<>(
                    Map.of("bootstrap.servers", bootstrap, "max.partition.fetch.bytes", 1, "fetch.max.wait.ms", 10),
                    new StringDeserializer(),
                    new StringDeserializer());
        }

        void create(String topic) throws Exception {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        }

        void fill(String topic, int records, int keys, int valueBytes) throws Exception {
            create(topic);
            byte[] value = new byte[valueBytes];
            for (int i = 0; i < records; i++) {
                producer.send(new ProducerRecord<>(topic, "key-" + i % keys, value));
            }
            producer.flush();
        }

        /** Returns the megabytes per second. */
        long writeFor(String topic) {
            byte[] value = new byte[VALUE_BYTES];
            long start = System.nanoTime();
            long bytes = 0;
            for (; System.nanoTime() - start < WINDOW.toNanos(); bytes += VALUE_BYTES) {
                producer.send(new ProducerRecord<>(topic, "key", value));
            }
            producer.flush();
            return bytes * 1000 / (System.nanoTime() - start);
        }

        void compact(String topic) throws Exception {
            admin.incrementalAlterConfigs(Map.of(
                            new ConfigResource(ConfigResource.Type.TOPIC, topic),
                            CompactionIT.EAGER.entrySet().stream()
                                    .map(config -> new AlterConfigOp(
                                            new ConfigEntry(config.getKey(), config.getValue()),
                                            AlterConfigOp.OpType.SET))
                                    .toList()))
                    .all()
                    .get();
        }

        /** Kafka cleans its last segment only when a later record has closed it. */
        Duration clean(String topic, long firstOffset) throws Exception {
            long start = System.nanoTime();
            compact(topic);
            Await.until(
                    topic + " is cleaned",
                    TIMEOUT,
                    () -> {
                        producer.send(new ProducerRecord<>(topic, "last", new byte[1]));
                        return firstOffset(topic) == firstOffset;
                    },
                    () -> "at " + firstOffset(topic));
            return Duration.ofNanos(System.nanoTime() - start);
        }

        void awaitFirstOffset(String topic, long offset) {
            Await.until(
                    topic + " is cleaned",
                    TIMEOUT,
                    () -> firstOffset(topic) == offset,
                    () -> "at " + firstOffset(topic));
        }

        long firstOffset(String topic) {
            TopicPartition partition = new TopicPartition(topic, 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            // A poll that only passes a gap returns no records.
            for (int poll = 0; poll < MAX_POLLS; poll++) {
                var records = consumer.poll(Duration.ofSeconds(1)).records(partition);
                if (!records.isEmpty()) {
                    return records.get(0).offset();
                }
            }
            return -1;
        }

        @Override
        public void close() {
            consumer.close();
            producer.close();
            admin.close();
        }
    }
}
