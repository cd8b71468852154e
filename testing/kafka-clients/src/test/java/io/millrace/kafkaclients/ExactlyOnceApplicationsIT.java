package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.PrintWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Exactly-once applications of other projects turn the numbers from 0 into output records, while they and the servers are killed.
 * {@link TransactionsIT} has short tests of transactions.
 */
@Tag("external-tools")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ExactlyOnceApplicationsIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int PARTITIONS = 4;
    private static final int MAX_RECORDS = 200_000;

    private LocalCluster cluster;
    private String brokers;
    private Admin admin;
    private KafkaProducer<String, String> producer;

    @BeforeAll
    void start() {
        cluster = ServerProcesses.builder("exactly-once")
                .kafka()
                .groups(2)
                .shortLived()
                .start();
        brokers = cluster.servers().stream().map(LocalServer::kafkaEndpoint).collect(Collectors.joining(","));
        admin = Admin.create(Map.of("bootstrap.servers", brokers));
        producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", brokers, "linger.ms", 100), new StringSerializer(), new StringSerializer());
    }

    @AfterAll
    void stop() {
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"streams, kafka-4, StreamsCount", "flink, flink-kafka, FlinkCopy", "spring, spring-kafka, SpringCopy"})
    void javaFrameworks(String name, String libraries, String mainClass, @TempDir Path directory) throws Exception {
        assertExactlyOnce(
                name,
                directory,
                MavenLibraries.compile(libraries, mainClass, directory, brokers),
                inputTopic(name),
                () -> true);
    }

    @Test
    @Needs(Tool.CONFLUENT_KAFKA)
    void librdkafka(@TempDir Path directory) throws Exception {
        String script =
                Path.of("src/clients/transactional_copy.py").toAbsolutePath().toString();
        assertExactlyOnce(
                "librdkafka",
                directory,
                List.of("/usr/bin/python3", script, brokers),
                inputTopic("librdkafka"),
                () -> true);
    }

    @Test
    void aConnectSource(@TempDir Path directory) throws Exception {
        String url = "http://127.0.0.1:" + TestPorts.next();
        Files.writeString(directory.resolve("worker.properties"), """
                bootstrap.servers=%s
                listeners=%s
                group.id=connect
                exactly.once.source.support=enabled
                scheduled.rebalance.max.delay.ms=0
                plugin.discovery=service_load
                config.storage.topic=connect-configs
                offset.storage.topic=connect-offsets
                status.storage.topic=connect-status
                key.converter=org.apache.kafka.connect.storage.StringConverter
                value.converter=org.apache.kafka.connect.storage.StringConverter
                """.formatted(brokers, url));
        HttpRequest create = HttpRequest.newBuilder(URI.create(url + "/connectors/lines/config"))
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString("""
                        {"connector.class": "FileStreamSource", "file": "lines.txt", "topic": "connect-out",
                         "exactly.once.support": "required"}"""))
                .build();
        HttpClient http = HttpClient.newHttpClient();
        try (PrintWriter lines = new PrintWriter(Files.newBufferedWriter(directory.resolve("lines.txt")), true)) {
            assertExactlyOnce(
                    "connect",
                    directory,
                    MavenLibraries.java(
                            "connect-file", "org.apache.kafka.connect.cli.ConnectDistributed", "worker.properties"),
                    lines::println,
                    () -> http.sendAsync(create, HttpResponse.BodyHandlers.discarding())
                            .handle((response, notYet) -> notYet == null && response.statusCode() < 300)
                            .join());
        }
    }

    private IntConsumer inputTopic(String name) throws Exception {
        create(name + "-in");
        return number -> producer.send(new ProducerRecord<>(name + "-in", "key-" + number, Integer.toString(number)));
    }

    private void create(String topic) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) 3)))
                .all()
                .get();
    }

    /** Kills each server once and the application twice, and expects progress after each kill. */
    private void assertExactlyOnce(
            String name, Path directory, List<String> command, IntConsumer input, BooleanSupplier configure)
            throws Exception {
        create(name + "-out");
        AtomicInteger written = new AtomicInteger();
        List<Integer> output = new ArrayList<>();
        ScheduledExecutorService pace = Executors.newSingleThreadScheduledExecutor();
        try (var consumer = new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        brokers,
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "earliest"),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition(name + "-out", partition))
                    .toList());
            pace.scheduleAtFixedRate(
                    () -> {
                        if (written.get() < MAX_RECORDS) {
                            input.accept(written.getAndIncrement());
                        }
                    },
                    0,
                    5,
                    TimeUnit.MILLISECONDS);
            for (int round = 0; round < 3; round++) {
                try (Program application =
                        Program.start(Path.of("target", name + "-" + round + ".log"), directory, command)) {
                    if (round == 0) {
                        Await.until(name + " is configured", TIMEOUT, configure, application::logTail);
                    }
                    awaitOutput(written.get() + 100, consumer, output, application);
                    cluster.server(round).kill();
                    awaitOutput(written.get() + 100, consumer, output, application);
                    cluster.server(round).start();
                    if (round == 2) {
                        pace.shutdown();
                        assertThat(pace.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
                        awaitOutput(written.get(), consumer, output, application);
                        // Whatever is repeated after the last number arrives before a further one.
                        input.accept(written.getAndIncrement());
                        awaitOutput(written.get(), consumer, output, application);
                    }
                }
            }
        } finally {
            pace.shutdownNow();
            cluster.servers().stream().filter(server -> !server.isAlive()).forEach(LocalServer::start);
        }
        assertThat(output.stream().sorted().toList())
                .isEqualTo(IntStream.range(0, written.get()).boxed().toList());
        System.out.println(name + " wrote each of " + written + " records once");
    }

    private static void awaitOutput(
            int count, KafkaConsumer<String, String> consumer, List<Integer> output, Program application) {
        Await.until(
                count + " output records",
                TIMEOUT,
                () -> {
                    assertThat(application.isAlive()).as(application::logTail).isTrue();
                    for (var records = consumer.poll(Duration.ofMillis(100));
                            !records.isEmpty();
                            records = consumer.poll(Duration.ZERO)) {
                        records.forEach(record -> output.add(Integer.valueOf(record.value())));
                    }
                    return output.size() >= count;
                },
                () -> output.size() + " have arrived" + application.logTail());
    }
}
