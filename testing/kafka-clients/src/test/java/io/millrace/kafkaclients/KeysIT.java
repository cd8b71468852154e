package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.CommandLineHarness;
import io.millrace.client.KeyPlacement;
import io.millrace.client.NewRecord;
import io.millrace.client.Partitioner;
import io.millrace.client.Producer;
import io.millrace.client.ReadRecord;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.Await;
import io.millrace.testkit.GlueSample;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kafka's Java client and kcat write keys. The command line and the console find, overwrite, delete, erase and replay their records. */
class KeysIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int KEYS = 40;
    private static final String AVRO =
            "{\"type\":\"record\",\"name\":\"Key\",\"fields\":[{\"name\":\"customer\",\"type\":\"long\"}]}";
    private static final String PROTOBUF =
            "syntax = \"proto3\"; message Order { string item = 1; } message Key { int64 customer = 1; }";

    @SharedCluster(SharedCluster.Kind.PLAIN)
    private static TestCluster cluster;

    @TempDir
    private Path directory;

    private final CommandLineHarness command = CommandLineHarness.connected();
    private final HttpClient http = HttpClient.newHttpClient();

    @AfterEach
    void close() {
        command.close();
    }

    private int exit(String... arguments) {
        return command.run(Stream.concat(Stream.of(arguments), Stream.of("--endpoint", cluster.endpoint()))
                .toArray(String[]::new));
    }

    private List<String> run(String... arguments) {
        assertThat(exit(arguments)).as(() -> command.err).isZero();
        return command.outLines();
    }

    private JsonNode console(String page, Map<String, String> request) throws Exception {
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(URI.create(cluster.consoleUrl()).resolve("/api/" + page))
                        .header("origin", cluster.consoleUrl().replaceFirst("/$", ""))
                        .header("content-type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(JSON.writeValueAsString(request)))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        return JSON.readTree(response.body());
    }

    private static void create(String topic, int partitions, Map<String, String> configs) {
        cluster.client().topics().create(topic, partitions, configs);
        cluster.client().admin().awaitActive(topic, TIMEOUT);
    }

    private int register(String subject, String file, String schema) throws IOException {
        run(
                "schema",
                "put",
                subject,
                Files.writeString(directory.resolve(file), schema).toString());
        return cluster.client().registry().latest(subject).schema().id();
    }

    private static KafkaProducer<byte[], byte[]> javaProducer() {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrap()), new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Writes the value "old" for each key, with the client's default partitioner. */
    private void write(String client, String topic, List<byte[]> keys) throws IOException {
        if (client.equals("java")) {
            try (KafkaProducer<byte[], byte[]> producer = javaProducer()) {
                keys.stream()
                        .map(key -> producer.send(new ProducerRecord<>(topic, key, "old".getBytes(UTF_8))))
                        .toList()
                        .forEach(KeysIT::await);
            }
            return;
        }
        ByteArrayOutputStream input = new ByteArrayOutputStream();
        for (byte[] key : keys) {
            input.writeBytes(key);
            input.writeBytes("|old~".getBytes(UTF_8));
        }
        Path file = Files.write(directory.resolve("kcat.in"), input.toByteArray());
        List<String> kcat =
                List.of("kcat", "-b", cluster.bootstrap(), "-P", "-t", topic, "-K|", "-D~", "-l", file.toString());
        try (Program program = Program.start(directory.resolve("kcat.log"), directory, kcat)) {
            assertThat(program.exitCode(TIMEOUT)).as(program.logTail()).isZero();
        }
    }

    private static void await(Future<?> result) {
        assertThat(result).succeedsWithin(TIMEOUT);
    }

    private static byte[] key(String type, int schemaId, int number) throws IOException {
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        if (schemaId > 0) {
            key.writeBytes(ByteBuffer.allocate(5).put((byte) 0).putInt(schemaId).array());
        }
        switch (type) {
            case "text" -> key.writeBytes(("a long key of customer " + number).getBytes(UTF_8));
            case "int" -> key.writeBytes(new IntegerSerializer().serialize("", 0x2000 * number + number));
            case "protobuf" -> key.writeBytes(new byte[] {2, 2, 8, (byte) number});
            default -> {
                Schema schema = new Schema.Parser().parse(AVRO);
                BinaryEncoder encoder = EncoderFactory.get().directBinaryEncoder(key, null);
                new GenericDatumWriter<>(schema)
                        .write(
                                new GenericRecordBuilder(schema)
                                        .set("customer", (long) number)
                                        .build(),
                                encoder);
            }
        }
        return key.toByteArray();
    }

    /** Returns the values that compaction keeps, which is the last one of each key in each partition. */
    private static List<String> surviving(String topic) {
        Map<String, Integer> partitions = new HashMap<>();
        cluster.client()
                .topics()
                .describe(topic)
                .partitions()
                .forEach(partition ->
                        partition.shards().forEach(shard -> partitions.put(shard.shardId(), partition.number())));
        Map<String, Optional<String>> last = new HashMap<>();
        for (ReadRecord record : cluster.streams().read(topic)) {
            last.put(
                    partitions.get(record.shardId()) + " " + HexFormat.of().formatHex(record.key()),
                    Optional.ofNullable(record.value()).map(value -> new String(value, UTF_8)));
        }
        return last.values().stream().flatMap(Optional::stream).toList();
    }

    @ParameterizedTest
    @Needs(Tool.KCAT)
    @CsvSource({
        "text, text, java", "int, int, java", "avro, schema, java", "protobuf, schema, java",
        "text, text, kcat", "int, int, kcat", "avro, schema, kcat", "protobuf, schema, kcat"
    })
    void eachToolAcceptsTheKeysThatTheOthersPrint(String type, String format, String client) throws Exception {
        String topic = type + "-" + client;
        create(topic, 4, Map.of());
        int id = type.equals("avro")
                ? register(topic + "-key", "key.avsc", AVRO)
                : type.equals("protobuf") ? register(topic + "-key", "key.proto", PROTOBUF) : 0;
        List<byte[]> written = new ArrayList<>();
        for (int number = 1; number <= KEYS; number++) {
            written.add(key(type, id, number));
        }
        write(client, topic, written);

        List<String> printed = new ArrayList<>();
        for (String line : run("get", topic, "--key-format", format, "-o", "json")) {
            printed.add(JSON.readTree(line).path("key").asText());
        }
        JsonNode page = console("search", Map.of("stream", topic, "keyFormat", format));
        assertThat(page.path("records").findValuesAsText("key")).containsExactlyInAnyOrderElementsOf(printed);
        assertThat(run("get", topic, "--key-format", format)).hasSize(KEYS + 1);
        assertThat(command.out).contains(printed);

        for (String key : printed.subList(0, 6)) {
            assertThat(run("get", topic, "--key=" + key, "-o", "raw")).containsExactly("old");
            run("put", topic, "by the command", "--key=" + key, "--key-format", format);
        }
        for (String key : printed.subList(6, 12)) {
            assertThat(console("search", Map.of("stream", topic, "key", key)).path("records"))
                    .hasSize(1);
            assertThat(console(
                                    "put",
                                    Map.of("stream", topic, "key", key, "keyFormat", format, "data", "by the console"))
                            .path("message")
                            .asText())
                    .isEmpty();
        }
        for (String key : printed.subList(12, 18)) {
            run("put", topic, "-", "--null", "-", "--key=" + key, "--key-format", format);
        }
        for (String key : printed.subList(18, 24)) {
            console("put", Map.of("stream", topic, "key", key, "keyFormat", format, "dataFormat", "null"));
        }
        assertThat(surviving(topic).stream().collect(Collectors.groupingBy(value -> value, Collectors.counting())))
                .isEqualTo(Map.of("by the command", 6L, "by the console", 6L, "old", KEYS - 24L));
        assertThat(run("tail", topic, "--key=" + printed.get(6), "-o", "raw")).containsExactly("old", "by the console");

        String erased = "--key=" + printed.get(0);
        if (!type.equals("text")) {
            assertThat(run("stream", "erase", topic, erased, "--dry-run").get(0))
                    .contains("would erase 2 records");
            assertThat(exit("put", topic, "-", "--null", "-", erased)).isEqualTo(1);
            assertThat(command.err).contains("--key-format " + format);
        }
        if (client.equals("java")) {
            assertThat(run("stream", "erase", topic, erased, "--key-format", format)
                            .get(0))
                    .contains("erased 2 records");
            assertThat(cluster.streams().read(topic)).hasSize(KEYS + 24 - 2);
        }
        assertThat(run("stream", "erase", topic, erased, "--key-format", format, "--dry-run")
                        .get(0))
                .contains(client.equals("java") ? "erase 0 records" : "erase 2 records");
    }

    @Test
    void anErasureFindsOldKeysThatAreNotTextAndMessagesThatArePrintedAlike() throws Exception {
        create("rare", 1, Map.of());
        register("rare-key", "key.proto", PROTOBUF.replace("string item", "int64 customer"));
        run("put", "rare", "v", "--key", "0x6dfc", "--key-format", "hex");
        run("put", "rare", "v", "--key", "7", "--key-format", "int");
        byte[] second = key(
                "protobuf",
                cluster.client().registry().latest("rare-key").schema().id(),
                7);
        String prefix = HexFormat.of().formatHex(second, 0, 5);
        for (String message : List.of("00", "0202")) {
            run("put", "rare", "v", "--key", prefix + message + "0807", "--key-format", "hex");
        }
        command.input = "text\n".repeat(200);
        run("put", "rare", "--key", "k", "--key-format", "text");

        assertThat(run("stream", "erase", "rare", "--key", "k", "--key", "0x6dfc", "--dry-run"))
                .contains("  'k': 200 records", "  '0x6dfc': 1 record");
        assertThat(exit("stream", "erase", "rare", "--key", "7", "--dry-run")).isEqualTo(1);
        assertThat(command.out).contains("would erase 1 record");
        assertThat(command.err).contains("--key='{\"customer\":7}' --key-format schema");
        run("stream", "erase", "rare", "--key", "8", "--dry-run");
        assertThat(exit("put", "rare", "-", "--null", "-", "--key", "0x6dfc")).isEqualTo(1);
        assertThat(command.err).contains("--key-format hex");
        assertThat(exit("stream", "erase", "rare", "--key", "{\"customer\":7}", "--key-format", "schema"))
                .isNotZero();
        assertThat(command.err).contains("fits several messages");
        assertThat(cluster.streams().read("rare")).hasSize(204);

        command.input = "{\"key\":null,\"data\":null,\"headers\":[]}\n{\"Key\":\"a\",\"data\":\"x\"}\n";
        assertThat(exit("put", "rare", "--input", "json")).isEqualTo(1);
        assertThat(command.err).contains("without a copy", "write \"key\"");
    }

    @Test
    void anErasureCoversSoftDeletedVersionsAndKeysWithTheirSchemaInAHeader() throws Exception {
        create("versions", 2, Map.of());
        int first = register("versions-key", "key.avsc", AVRO);
        int second = register(
                "versions-key",
                "key.avsc",
                AVRO.replace("}]}", "},{\"name\":\"shop\",\"type\":\"int\",\"default\":0}]}"));
        cluster.client().registry().deleteVersion("versions-key", 1, false);
        byte[] old = key("avro", first, 7);
        byte[] prefix = Arrays.copyOf(old, 5);
        try (KafkaProducer<byte[], byte[]> producer = javaProducer()) {
            await(producer.send(new ProducerRecord<>("versions", old, prefix)));
            await(producer.send(new ProducerRecord<>(
                    "versions", null, new byte[] {14}, prefix, List.of(new RecordHeader("__key_schema_id", prefix)))));
            for (int shop = 0; shop < 2; shop++) {
                byte[] key = ByteBuffer.allocate(7)
                        .put(key("avro", second, 7))
                        .put((byte) (2 * shop))
                        .array();
                await(producer.send(new ProducerRecord<>("versions", key, prefix)));
            }
        }

        for (String key : List.of("{\"customer\":7}", "{\"customer\":7,\"shop\":0}")) {
            assertThat(run("stream", "erase", "versions", "--key", key, "--key-format", "schema", "--dry-run")
                            .get(0))
                    .contains("erase 3 records");
        }
        assertThat(exit("put", "versions", "x", "--key", "{\"customer\":7}", "--key-format", "schema"))
                .isEqualTo(1);
        assertThat(command.err).contains("1 (schema ID " + first + "), 2 (schema ID " + second + ")");
    }

    @Test
    @Needs(Tool.KCAT)
    void placementAgreesWithBothClientsAlsoAfterPartitionsAreAdded() throws IOException {
        Random random = new Random(1);
        List<byte[]> keys = Stream.generate(() -> {
                    byte[] key = new byte[1 + random.nextInt(20)];
                    random.nextBytes(key);
                    // kcat's input has these separators.
                    for (int i = 0; i < key.length; i++) {
                        key[i] = key[i] == '|' || key[i] == '~' ? 0 : key[i];
                    }
                    return key;
                })
                .limit(10_000)
                .toList();
        for (Partitioner partitioner : List.of(Partitioner.JAVA, Partitioner.CRC32)) {
            String topic = "grown-" + partitioner;
            create(topic, 3, Map.of());
            cluster.client().topics().grow(topic, 6);
            cluster.client().admin().awaitActive(topic, TIMEOUT);
            write(partitioner == Partitioner.JAVA ? "java" : "kcat", topic, keys);
            command.input = keys.stream()
                    .map(key -> "{\"keyBase64\":\"" + Base64.getEncoder().encodeToString(key) + "\",\"data\":null}\n")
                    .collect(Collectors.joining());

            run("put", topic, "--input", "json");

            assertThat(cluster.streams().read(topic)).hasSize(2 * keys.size());
            assertThat(surviving(topic)).isEmpty();
        }
    }

    private static List<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(n -> "k" + n).toList();
    }

    private static List<byte[]> bytes(List<String> keys) {
        return keys.stream().map(key -> key.getBytes(UTF_8)).toList();
    }

    private static Partitioner placement(String topic) {
        return cluster.client()
                .topics()
                .describe(topic)
                .placement()
                .orElseThrow()
                .partitioner();
    }

    private void putValues(String topic, List<String> keys, String... options) {
        command.input = tombstones(keys).replace("null", "\"put\"");
        run(Stream.concat(Stream.of("put", topic, "--input", "json"), Stream.of(options))
                .toArray(String[]::new));
    }

    @Test
    void theConsoleFindsKeysAndValuesInGluesFraming() throws Exception {
        create("glued", 1, Map.of());
        try (Producer producer = cluster.client().producer("glued")) {
            producer.send(new NewRecord(
                    glue("glued-key", "key-7").plain(), glue("glued", "avro").zlib(), List.of()));
        }

        JsonNode found = console("search", Map.of("stream", "glued", "key", "{\"id\":7}", "text", "\"note\":\"gift"));

        assertThat(found.path("records").findValuesAsText("key")).containsExactly("{\"id\":7,\"region\":\"eu\"}");
        assertThat(found.at("/records/0/text").asText()).as(found::toString).isEqualTo("{\"id\":7,\"note\":\"gift\"}");
    }

    private GlueSample glue(String subject, String name) throws IOException {
        GlueSample sample = GlueSample.named(name);
        register(subject, name + ".avsc", sample.schema());
        return sample.withId(
                cluster.client().registry().latest(subject).schema().guid());
    }

    private String consoleFailure(Map<String, String> request) throws Exception {
        return console("put", request).path("message").asText();
    }

    @Test
    void javasProducerOverwritesWhatPutAndTheConsoleWroteToAnEmptyTopic() throws Exception {
        create("first", 6, Map.of());
        putValues("first", keys(100));
        for (String key : keys(6)) {
            assertThat(consoleFailure(Map.of("stream", "first", "key", key, "data", "v", "headers", "h=1")))
                    .isEmpty();
        }
        write("java", "first", bytes(keys(100)));
        assertThat(surviving("first")).hasSize(100).containsOnly("old");

        run("put", "first", "-", "--null", "-", "--key", "k1", "--partition", "5");
        assertThat(run("get", "first", "-p", "5", "--offset", "-1").get(1)).contains("k1", "(null)");
        assertThat(exit("put", "first", "v", "--partition", "6")).isEqualTo(1);
    }

    @Test
    @Needs(Tool.KCAT)
    void aNamedPartitionerSetsThePlacementOfAnUnusedTopicAndIsRefusedIfItContradictsAWriter() throws Exception {
        create("named", 4, Map.of());
        putValues("named", keys(40), "--partitioner", "crc32");
        assertThat(command.err).contains("key.placement=crc32");
        write("kcat", "named", bytes(keys(40)));
        assertThat(surviving("named")).hasSize(40).containsOnly("old");

        create("taken", 4, Map.of());
        write("java", "taken", bytes(keys(40)));
        assertThat(exit("put", "taken", "v", "--key", "k1", "--partitioner", "md5"))
                .isNotZero();
        assertThat(command.err).contains("places keys with java", "key.placement=md5");
        assertThat(consoleFailure(Map.of("stream", "taken", "key", "k1", "data", "v", "partitioner", "crc32")))
                .contains("places keys with java");
        assertThat(placement("taken")).isEqualTo(Partitioner.JAVA);
        assertThat(surviving("taken")).hasSize(40).containsOnly("old");
    }

    @ParameterizedTest
    @CsvSource({"put", "console"})
    void aTombstoneFindsItsKeyAmongThoseOfACustomPartitioner(String way) throws Exception {
        String topic = "custom-" + way;
        create(topic, 4, Map.of());
        try (KafkaProducer<byte[], byte[]> producer = javaProducer()) {
            bytes(keys(12))
                    .forEach(key -> List.of(0, 3)
                            .forEach(partition ->
                                    await(producer.send(new ProducerRecord<>(topic, partition, key, key)))));
        }
        if (way.equals("put")) {
            assertThat(exit("put", topic, "v", "--key", "k1")).isNotZero();
            assertThat(command.err).contains("custom partitioner");
            run("put", topic, "without a key");
            command.input = tombstones(keys(12));
            run("put", topic, "--input", "json");
            assertThat(surviving(topic)).containsExactly("without a key");
            return;
        }
        assertThat(consoleFailure(Map.of("stream", topic, "key", "k1", "data", "v")))
                .contains("custom partitioner");
        for (String key : keys(12)) {
            assertThat(consoleFailure(Map.of("stream", topic, "key", key, "dataFormat", "null")))
                    .isEmpty();
        }
        assertThat(surviving(topic)).isEmpty();
    }

    @Test
    void putFollowsABarrierAndAddedPartitionsWhileItRunsAndSearchesFindEveryRecordOfAKey() throws Exception {
        String topic = "changing";
        create(topic, 3, Map.of());
        command.input = tombstones(keys(48)).replace("null", "\"first\"");
        command.laterInput = () -> {
            Await.until(
                    "the first values are stored",
                    () -> cluster.streams().read(topic).size() == 48);
            cluster.client().topics().configure(topic, Map.of("key.placement", "fnv1a"), List.of());
            cluster.client().admin().awaitActive(topic, TIMEOUT);
            cluster.client().topics().grow(topic, 6);
            cluster.client().admin().awaitActive(topic, TIMEOUT);
            return tombstones(keys(48)).replace("null", "\"second\"");
        };
        run("put", topic, "--input", "json");

        KeyPlacement partitions = KeyPlacement.of(
                cluster.client().topics().describe(topic),
                cluster.client().admin().listShards(topic));
        assertThat(placement(topic)).isEqualTo(Partitioner.FNV1A);
        List<String> lines = run("get", topic, "--grep", "second", "-o", "json");
        assertThat(lines).hasSize(48);
        for (String line : lines) {
            JsonNode record = JSON.readTree(line);
            assertThat(record.path("partition").asInt())
                    .isEqualTo(partitions.partition(
                            Partitioner.FNV1A, record.path("key").asText().getBytes(UTF_8)));
        }
        for (String key : keys(4)) {
            assertThat(run("get", topic, "--key", key, "-o", "raw")).containsExactly("first", "second");
            assertThat(run("tail", topic, "--key", key, "-o", "raw")).containsExactly("first", "second");
            assertThat(console("search", Map.of("stream", topic, "key", key)).path("records"))
                    .hasSize(2);
        }
        assertThat(run("stream", "erase", topic, "--key", "k0", "--key", "k1", "--key", "k2")
                        .get(0))
                .contains("erased 6 records");
    }

    private static String tombstones(List<String> keys) {
        return keys.stream()
                .map(key -> "{\"key\":\"" + key + "\",\"data\":null}\n")
                .collect(Collectors.joining());
    }

    @Test
    void aTopicWithStrayKeysThatCannotBeReadGetsAValueWithAWarningButNoTombstone() {
        create("unreadable", 3, Map.of("key.placement", "unchecked"));
        run("put", "unreadable", "first", "--key", "k");
        try (CommandLineHarness outage = CommandLineHarness.connectedWithHook("client", () -> {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "the tier is away");
        })) {
            assertThat(outage.run("put", "unreadable", "second", "--key", "k", "-q", "--endpoint", cluster.endpoint()))
                    .isZero();
            assertThat(outage.err).contains("Warning", "the tier is away");
            assertThat(outage.run(
                            "put", "unreadable", "-", "--null", "-", "--key", "k", "--endpoint", cluster.endpoint()))
                    .isEqualTo(1);
            assertThat(outage.err).contains("might miss", "the tier is away");
        }
        assertThat(surviving("unreadable")).containsExactly("second");
    }

    private List<String> places(String stream) throws IOException {
        List<String> places = new ArrayList<>();
        for (String line : run("get", stream, "-o", "json")) {
            JsonNode record = JSON.readTree(line);
            places.add(record.path("partitionKey") + " " + record.path("partition") + " "
                    + record.path("explicitHashKey"));
        }
        return places;
    }

    @Test
    void aReplayKeepsPartitionsAndHashKeysAndCanDropHeaders() throws Exception {
        List.of("custom", "custom-copy").forEach(topic -> create(topic, 4, Map.of()));
        create("custom-small", 2, Map.of());
        try (KafkaProducer<byte[], byte[]> producer = javaProducer()) {
            for (int n = 0; n < 20; n++) {
                await(producer.send(new ProducerRecord<>(
                        "custom",
                        n % 4,
                        n < 4 ? null : ("k" + n).getBytes(UTF_8),
                        new byte[1],
                        List.of(
                                new RecordHeader("retry_topic-attempts", new byte[] {4}),
                                new RecordHeader("trace", null)))));
            }
        }
        command.input = String.join("\n", run("get", "custom", "-o", "json"));
        assertThat(exit("put", "custom-small", "--input", "json", "--keep-partitions"))
                .isEqualTo(1);
        assertThat(command.err).contains("is from partition 3", "--drop-header retry_topic-");
        run("put", "custom-copy", "--input", "json", "--keep-partitions", "--drop-header", "kafka_dlt-,retry_topic-");
        assertThat(command.err).doesNotContain("Spring");
        assertThat(places("custom-copy")).containsExactlyInAnyOrderElementsOf(places("custom"));
        assertThat(contents("custom-copy")).allMatch(record -> record.endsWith("[tracenull]"));

        for (String stream : List.of("hashed", "hashed-copy", "hashed-export")) {
            run("stream", "create", stream, "--shards", "4");
        }
        cluster.client()
                .putRecords(
                        "hashed",
                        HashKeyRange.even(4).stream()
                                .map(range -> new UserRecord("k", range.start(), new byte[1]))
                                .toList());
        command.input = String.join("\n", run("get", "hashed", "-o", "json"));
        run("put", "hashed-copy", "--input", "json");
        command.input = console("export", Map.of("stream", "hashed", "format", "jsonl"))
                .path("text")
                .asText();
        run("put", "hashed-export", "--input", "json");
        assertThat(places("hashed"))
                .hasSize(4)
                .doesNotHaveDuplicates()
                .containsExactlyInAnyOrderElementsOf(places("hashed-copy"))
                .containsExactlyInAnyOrderElementsOf(places("hashed-export"));
    }

    @Test
    void aFilterSeesEveryJsonLineAndAZeroKeepsItsSign() throws Exception {
        create("lines", 1, Map.of());
        run("put", "lines", "{\"n\":1}\n7\n{\"n\":2}\n", "{\"n\":3}\nbroken");
        assertThat(run("get", "lines", "--where", ".n == 2", "-o", "json")).hasSize(1);
        assertThat(command.err).contains("could not check 1 record", "not JSON");

        register("zero-avro", "zero.avsc", AVRO.replace("long", "double"));
        register("zero-proto", "zero.proto", "syntax = \"proto3\"; message Zero { float customer = 1; }");
        for (String subject : List.of("zero-avro", "zero-proto")) {
            create(subject, 1, Map.of());
            run("put", subject, "{\"customer\":-0.0}", "--schema", subject);
            command.input = "{\"data\":{\"customer\":-0.0}}";
            run("put", subject, "--input", "json", "--schema", subject);
            assertThat(run("get", subject, "--decode", "-o", "raw"))
                    .containsExactly("{\"customer\":-0.0}", "{\"customer\":-0.0}");
        }
    }

    private static List<String> contents(String topic) {
        return cluster.streams().read(topic).stream()
                .map(record -> Arrays.toString(record.key())
                        + Arrays.toString(record.value())
                        + record.headers().stream()
                                .map(header -> header.name() + Arrays.toString(header.value()))
                                .toList())
                .toList();
    }

    @Test
    void aReplayRestoresNullEmptyAndBinaryKeysValuesAndHeaders() throws Exception {
        List.of("letters", "by-get", "by-export").forEach(topic -> create(topic, 1, Map.of()));
        create("compacted", 1, Map.of("cleanup.policy", "compact"));
        List<byte[]> parts = Arrays.asList(
                null,
                new byte[0],
                new byte[] {0, 1},
                new byte[] {-1},
                "é\n".repeat(200).getBytes(UTF_8));
        try (KafkaProducer<byte[], byte[]> producer = javaProducer()) {
            for (byte[] key : parts) {
                for (byte[] value : parts) {
                    await(producer.send(new ProducerRecord<>(
                            "letters",
                            0,
                            key,
                            value,
                            List.of(new RecordHeader("h", value), new RecordHeader("h", key)))));
                }
            }
        }
        List<String> expected = contents("letters");

        command.input = String.join("\r\n\r\n", run("get", "letters", "-o", "json"));
        run("put", "by-get", "--input", "json");
        assertThat(contents("by-get")).hasSize(25).isEqualTo(expected);

        assertThat(exit("put", "compacted", "--input", "json")).isEqualTo(1);
        assertThat(command.err).contains("has no key, which the compacted topic", "5 records of 25");
        assertThat(contents("compacted")).isNotEmpty();
        try (io.millrace.client.Producer producer = cluster.client().producer("compacted")) {
            assertThat(producer.sendTo(HashKeyRange.ALL.start(), null, new byte[1], List.of()))
                    .failsWithin(TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("has no key");
        }

        command.input = console("export", Map.of("stream", "letters", "format", "jsonl", "direction", "forward"))
                .path("text")
                .asText();
        run("put", "by-export", "--input", "json");
        assertThat(contents("by-export")).isEqualTo(expected);
    }

    @Test
    void decodedRecordsAreEncodedAgainOrRejected() throws Exception {
        create("typed", 1, Map.of());
        register("typed-key", "key.avsc", AVRO);
        register("typed-value", "value.avsc", AVRO.replace("Key", "Value"));
        console("put", Map.of("stream", "typed", "key", "{\"customer\":1}", "data", "{\"customer\":2}"));
        command.input = String.join("\n", run("get", "typed", "--decode", "-o", "json"));

        assertThat(exit("put", "typed", "--input", "json")).isEqualTo(1);
        assertThat(command.err).contains("was printed with --decode");
        run("put", "typed", "--input", "json", "--schema", "typed-value");
        run(
                "put",
                "typed",
                "-",
                "--null",
                "-",
                "--schema",
                "typed-value",
                "--key",
                "{\"customer\":1}",
                "--key-schema",
                "typed-key");

        List<String> records = contents("typed");
        assertThat(records).hasSize(3);
        assertThat(records.get(0)).isEqualTo(records.get(1)).endsWith(", 4][]");
        assertThat(surviving("typed")).isEmpty();
        assertThat(run("get", "typed", "--where", ".customer == 2", "--grep", "CUSTOMER", "-o", "json"))
                .hasSize(2);
    }

    /** A record arrives after the command has started, as when a replayed letter fails again. */
    @Test
    void getStopsAtTheEndsThatItSawFirst() {
        create("loop", 1, Map.of());
        cluster.streams().put("loop", "k", "first");
        AtomicInteger repeated = new AtomicInteger();
        try (CommandLineHarness echo = CommandLineHarness.connectedWithHook(() -> {
            repeated.incrementAndGet();
            cluster.streams().put("loop", "k", "again");
        })) {
            assertThat(echo.run("get", "loop", "-o", "raw", "--endpoint", cluster.endpoint()))
                    .isZero();
            assertThat(echo.outLines()).containsExactly("first");
        }
        assertThat(repeated).hasValue(1);
        assertThat(run("get", "loop", "-o", "raw")).containsExactly("first", "again");
    }
}
