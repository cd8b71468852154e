package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of docs/start/migrate-from-kafka.md against a real Kafka broker with TLS and SASL, and kills the copy ten times.
 *
 * <p>The topics are compacted, transactional, trimmed or empty, and use all codecs. A group and a Kafka Streams application then
 * continue. Its regular counterparts are {@code MigrationRunTest} and {@code MirrorStreamsIT}.
 */
@Tag("long")
class MigrationIT {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final List<TopicPartition> ORDERS =
            List.of(new TopicPartition("orders", 0), new TopicPartition("orders", 1));
    private static final int ROUND = 4000;
    private static final List<AclBinding> ACLS = List.of(
            acl(ResourceType.TOPIC, "ord", AclPermissionType.ALLOW),
            acl(ResourceType.TOPIC, "orders-secret", AclPermissionType.DENY),
            acl(ResourceType.GROUP, "billing", AclPermissionType.ALLOW));

    @TempDir
    Path directory;

    private TestCluster cluster;

    @Test
    void applicationsContinueWithOnlyANewAddress() throws Exception {
        TestAuthority authority = new TestAuthority("Kafka");
        try (RealKafka kafka = RealKafka.startWithTls(
                        directory, authority.certify("localhost", Instant.now().plus(Duration.ofDays(1))));
                TestCluster registry =
                        TestCluster.builder(directory.resolve("registry")).start();
                TestCluster started =
                        TestCluster.builder(directory.resolve("millrace")).start();
                Admin source = started.kafka().admin(Map.of("bootstrap.servers", kafka.bootstrap()));
                Admin copy = started.kafka().admin(Map.of())) {
            cluster = started;
            List<List<String>> commands = commandsOfThePage(kafka, registry);
            RegistryHttp schemas = new RegistryHttp(HttpClient.newBuilder(), registry.registryUrl());
            SampleSchemas.register(schemas);
            fill(source, kafka.bootstrap());
            List<String> billed = new ArrayList<>(consume(kafka.bootstrap(), 1000));
            count(kafka.bootstrap(), 1);

            login(authority, "wrong");
            assertThat(run(commands.get(0), 1)).contains("Authentication failed");
            login(authority, "secret");
            assertThat(run(commands.get(0), 0)).contains("ACLs to copy at the promotion: 3");
            for (int kill = 0; kill < 10; kill++) {
                produce(kafka.bootstrap(), CODECS.get(kill % CODECS.size()));
                long before = copied();
                try (Program migration = CommandProcess.start(directory, "256m", commands.get(1))) {
                    Await.until(
                            "the copy advances",
                            LIMIT,
                            () -> copied() > before || !migration.isAlive(),
                            migration::logTail);
                    assertThat(migration.isAlive()).as(migration::logTail).isTrue();
                }
                System.out.println("Killed at " + copied() + " of " + (kill + 2) * (2 * ROUND + 4) + " offsets");
            }
            billed.addAll(consume(kafka.bootstrap(), 1000));
            count(kafka.bootstrap(), 2);
            // Kafka Streams does this every 30 s, here with records that were not copied.
            source.deleteRecords(Map.of(
                            new TopicPartition("counter-totals-repartition", 0),
                            RecordsToDelete.beforeOffset(source.listConsumerGroupOffsets("counter")
                                    .partitionsToOffsetAndMetadata()
                                    .get()
                                    .get(new TopicPartition("counter-totals-repartition", 0))
                                    .offset())))
                    .all()
                    .get();
            assertThat(run(commands.get(2), 0)).containsIgnoringCase("verified").contains("is promoted");

            for (String topic : List.of("orders", "empty", "table", "words", "counts")) {
                assertThat(TopicContents.read(cluster.bootstrap(), topic))
                        .as(topic)
                        .isEqualTo(TopicContents.read(kafka.bootstrap(), topic));
            }
            assertThat(copy.describeAcls(AclBindingFilter.ANY).values().get())
                    .containsExactlyInAnyOrderElementsOf(ACLS);
            SampleSchemas.assertCopied(schemas, new RegistryHttp(HttpClient.newBuilder(), cluster.registryUrl()));
            produce(cluster.bootstrap(), "none");
            billed.addAll(consume(cluster.bootstrap(), 12 * ROUND - 3 - billed.size()));
            assertThat(Set.copyOf(billed)).hasSize(12 * ROUND - 3).hasSameSizeAs(billed);
            count(cluster.bootstrap(), 3);
        }
    }

    private List<List<String>> commandsOfThePage(RealKafka kafka, TestCluster registry) throws IOException {
        return Files.readAllLines(Path.of("../../docs/start/migrate-from-kafka.md")).stream()
                .map(String::strip)
                .filter(line -> line.startsWith("millrace migrate --from kafka://"))
                .map(line -> line.replace("millrace ", "")
                                .replace("broker:9093", "127.0.0.1:" + kafka.saslPort())
                                .replace("http://registry:8081", registry.registryUrl())
                        + " --timeout 2m --endpoint " + cluster.endpoint())
                .map(line -> List.of(line.split(" ", -1)))
                .toList();
    }

    private void login(TestAuthority authority, String password) throws IOException {
        // Small fetches leave much to copy when the command is killed.
        Files.writeString(directory.resolve("client.properties"), """
                security.protocol=SASL_SSL
                sasl.mechanism=PLAIN
                sasl.jaas.config=%s required username="admin" password="%s";
                ssl.truststore.type=PEM
                ssl.truststore.location=%s
                max.partition.fetch.bytes=4096
                """.formatted(
                        PlainLoginModule.class.getName(),
                        password,
                        Files.writeString(directory.resolve("ca.pem"), authority.certificate())));
    }

    private String run(List<String> command, int exitCode) {
        try (Program program = CommandProcess.start(directory, "256m", command)) {
            assertThat(program.exitCode(LIMIT)).as(program::logTail).isEqualTo(exitCode);
            return program.output();
        }
    }

    private void fill(Admin admin, String bootstrap) throws Exception {
        admin.createTopics(List.of(
                        new NewTopic("orders", 2, (short) 1).configs(Map.of("retention.ms", "-1")),
                        new NewTopic("empty", 1, (short) 1),
                        new NewTopic("words", 1, (short) 1),
                        new NewTopic("counts", 1, (short) 1),
                        new NewTopic("table", 1, (short) 1)
                                .configs(Map.of(
                                        "cleanup.policy",
                                        "compact",
                                        "segment.ms",
                                        "1000",
                                        "min.cleanable.dirty.ratio",
                                        "0.01"))))
                .all()
                .get();
        admin.createAcls(ACLS).all().get();
        produce(bootstrap, "none");
        admin.deleteRecords(Map.of(ORDERS.get(0), RecordsToDelete.beforeOffset(3)))
                .all()
                .get();
        try (var producer =
                cluster.kafka().producer(Map.of("bootstrap.servers", bootstrap, "compression.type", "lz4"))) {
            long past = System.currentTimeMillis() - 60_000;
            for (int i = 0; i < 100; i++) {
                producer.send(new ProducerRecord<>(
                        "table", 0, past, i % 10 == 0 ? "once" + i : "often", i == 50 ? null : "v" + i));
            }
            producer.flush();
            // Its later timestamp closes the segment.
            producer.send(new ProducerRecord<>("table", "last", "v")).get();
        }
        Await.until(
                "Kafka has compacted the topic",
                LIMIT,
                () -> TopicContents.read(bootstrap, "table").size() == 12,
                () -> "");
    }

    /** Commits a round of records, and aborts another. */
    private void produce(String bootstrap, String codec) {
        try (var producer = cluster.kafka()
                .producer(Map.of("bootstrap.servers", bootstrap, "compression.type", codec, "transactional.id", "t"))) {
            producer.initTransactions();
            for (Runnable end : List.<Runnable>of(producer::commitTransaction, producer::abortTransaction)) {
                producer.beginTransaction();
                for (int i = 0; i < ROUND; i++) {
                    ProducerRecord<String, String> record = new ProducerRecord<>(
                            "orders", i % 2, 1000L + i, i == 7 ? null : codec + i, i == 9 ? null : "value " + i);
                    record.headers().add("n", new byte[] {(byte) i}).add("none", null);
                    producer.send(record);
                }
                producer.flush();
                end.run();
            }
        }
    }

    private long copied() {
        try (var consumer = cluster.kafka().consumer(Map.of("allow.auto.create.topics", false))) {
            return consumer.partitionsFor("orders").isEmpty()
                    ? 0
                    : consumer.endOffsets(ORDERS).values().stream()
                            .mapToLong(Long::longValue)
                            .sum();
        }
    }

    /** Has the group read at least this many records, and returns their places. */
    private List<String> consume(String bootstrap, int count) {
        List<String> places = new ArrayList<>();
        try (var consumer = cluster.kafka()
                .consumer(Map.of(
                        "bootstrap.servers", bootstrap, "group.id", "billing", "isolation.level", "read_committed"))) {
            consumer.subscribe(List.of("orders"));
            Await.until(
                    "the group has read " + count,
                    LIMIT,
                    () -> {
                        consumer.poll(Duration.ofMillis(200))
                                .forEach(record -> places.add(record.partition() + " " + record.offset()));
                        return places.size() >= count;
                    },
                    () -> "" + places.size());
            consumer.commitSync();
        }
        return places;
    }

    /** Has Kafka Streams count ten more words exactly once. It starts without local state, so it restores from its changelog. */
    private void count(String bootstrap, int round) {
        try (var producer = cluster.kafka().producer(Map.of("bootstrap.servers", bootstrap))) {
            IntStream.range(0, 10).forEach(i -> producer.send(new ProducerRecord<>("words", "k" + i, "word")));
        }
        StreamsBuilder topology = new StreamsBuilder();
        topology.<String, String>stream("words")
                .groupBy((key, word) -> word)
                .count(Materialized.as(Stores.inMemoryKeyValueStore("totals")))
                .toStream()
                .mapValues(total -> total.toString())
                .to("counts");
        Properties settings = new Properties();
        settings.putAll(Map.of(
                "application.id",
                "counter",
                "bootstrap.servers",
                bootstrap,
                "processing.guarantee",
                "exactly_once_v2",
                "state.dir",
                directory.resolve("state-" + round).toString(),
                "statestore.cache.max.bytes",
                0,
                "session.timeout.ms",
                10_000,
                "default.key.serde",
                Serdes.StringSerde.class,
                "default.value.serde",
                Serdes.StringSerde.class));
        try (KafkaStreams streams = new KafkaStreams(topology.build(), settings)) {
            streams.start();
            Await.until(
                    "the words are counted",
                    LIMIT,
                    () -> TopicContents.read(bootstrap, "counts").size() >= 10 * round,
                    () -> streams.state().name());
        }
        assertThat(TopicContents.read(bootstrap, "counts").stream()
                        .map(line -> Integer.valueOf(line.split(" ", -1)[3])))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, 10 * round).boxed().toList());
    }

    private static AclBinding acl(ResourceType type, String prefix, AclPermissionType effect) {
        return new AclBinding(
                new ResourcePattern(type, prefix, PatternType.PREFIXED),
                new AccessControlEntry("User:alice", "*", AclOperation.READ, effect));
    }
}
