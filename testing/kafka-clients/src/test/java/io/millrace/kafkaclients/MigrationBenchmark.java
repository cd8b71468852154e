package io.millrace.kafkaclients;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Copies one topic from a real Kafka with {@code millrace migrate} and with MirrorMaker 2, each into a new server, and prints the
 * rates. {@code -Dmigration.megabytes=N} sets the size.
 *
 * <p>It runs in the directory of this module. The argument is a new directory for the data and the logs.
 */
public final class MigrationBenchmark {
    private static final int RECORDS = 1000 * Integer.getInteger("migration.megabytes", 300);
    private static final List<TopicPartition> PARTITIONS = IntStream.range(0, 8)
            .mapToObj(number -> new TopicPartition("orders", number))
            .toList();

    private MigrationBenchmark() {}

    public static void main(String[] arguments) throws Exception {
        Path directory = Files.createDirectory(Path.of(arguments[0]).toAbsolutePath());
        try (RealKafka kafka = RealKafka.start(directory)) {
            fill(kafka);
            // The migration goes first, so MirrorMaker has the benefit of a warm broker and server.
            try (TestCluster cluster =
                    TestCluster.builder(directory.resolve("first")).start()) {
                measure(
                        "millrace migrate",
                        cluster,
                        CommandProcess.start(
                                directory,
                                "512m",
                                List.of(
                                        "migrate",
                                        "--from",
                                        "kafka://" + kafka.bootstrap(),
                                        "--endpoint",
                                        cluster.endpoint())));
            }
            try (TestCluster cluster =
                    TestCluster.builder(directory.resolve("second")).start()) {
                create(cluster.bootstrap());
                Path settings = Files.writeString(
                        directory.resolve("mirror.properties"), """
                        clusters=kafka,millrace
                        kafka.bootstrap.servers=%s
                        millrace.bootstrap.servers=%s
                        kafka->millrace.enabled=true
                        kafka->millrace.topics=orders
                        replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
                        sync.topic.configs.enabled=false
                        sync.topic.acls.enabled=false
                        emit.heartbeats.enabled=false
                        offset-syncs.topic.replication.factor=1
                        plugin.discovery=service_load
                        tasks.max=2
                        millrace.producer.batch.size=262144
                        """.formatted(kafka.bootstrap(), cluster.bootstrap()));
                List<String> command = new ArrayList<>(MavenLibraries.java(
                        "mirror-maker", "org.apache.kafka.connect.mirror.MirrorMaker", settings.toString()));
                command.remove("-XX:TieredStopAtLevel=1");
                measure("MirrorMaker 2", cluster, Program.start(directory.resolve("mirror.log"), directory, command));
            }
        }
    }

    private static void create(String bootstrap) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin.createTopics(List.of(new NewTopic("orders", PARTITIONS.size(), (short) 1)))
                    .all()
                    .get();
        }
    }

    private static void fill(RealKafka kafka) throws Exception {
        create(kafka.bootstrap());
        try (var producer = new KafkaProducer<>(
                Map.<String, Object>of(
                        "bootstrap.servers",
                        kafka.bootstrap(),
                        "batch.size",
                        262_144,
                        "max.in.flight.requests.per.connection",
                        1),
                new StringSerializer(),
                new StringSerializer())) {
            String value = "x".repeat(1000);
            for (int i = 0; i < RECORDS; i++) {
                producer.send(new ProducerRecord<>("orders", "k" + i, value));
            }
        }
    }

    private static void measure(String name, TestCluster cluster, Program copier) {
        long started = System.nanoTime();
        try (copier;
                var consumer = cluster.kafka().consumer(Map.of("allow.auto.create.topics", false))) {
            LongSupplier copied = () -> consumer.partitionsFor("orders").isEmpty()
                    ? 0
                    : consumer.endOffsets(PARTITIONS).values().stream()
                            .mapToLong(Long::longValue)
                            .sum();
            Await.until(
                    "the copy begins",
                    Duration.ofMinutes(5),
                    Duration.ofMillis(100),
                    () -> copied.getAsLong() > 0,
                    copier::logTail);
            long began = System.nanoTime();
            Await.until(
                    "the copy ends",
                    Duration.ofMinutes(20),
                    Duration.ofMillis(100),
                    () -> copied.getAsLong() >= RECORDS,
                    copier::logTail);
            double seconds = (System.nanoTime() - began) / 1e9;
            System.out.printf(
                    Locale.ROOT,
                    "%s: %.1f MB/s for %.1f s, after a start of %.1f s%n",
                    name,
                    RECORDS / 1e3 / seconds,
                    seconds,
                    (began - started) / 1e9);
        }
    }
}
