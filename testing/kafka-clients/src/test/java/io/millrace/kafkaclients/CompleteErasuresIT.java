package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import io.millrace.cli.CommandLineHarness;
import io.millrace.client.ReadRecord;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.formats.search.HeldBack;
import io.millrace.formats.search.ShardCalls;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** An erasure or a search is complete, or says that it is not. */
class CompleteErasuresIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final ObjectMapper JSON = new ObjectMapper();

    @SharedCluster(SharedCluster.Kind.PLAIN)
    private static TestCluster cluster;

    @TempDir
    private Path directory;

    /** Runs once, when a command asks for the name of a transaction that is in its way. */
    private final AtomicReference<Runnable> whenHeldBack = new AtomicReference<>(() -> {});

    private final CommandLineHarness command = CommandLineHarness.connectedWithHook(
            "transactions", () -> whenHeldBack.getAndSet(() -> {}).run());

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

    private static void create(String topic, int partitions) {
        cluster.client().topics().create(topic, partitions, Map.of());
        cluster.client().admin().awaitActive(topic, TIMEOUT);
    }

    /** Returns the prefix of the schema's keys. */
    private byte[] register(String subject, String file, String schema) throws IOException {
        run(
                "schema",
                "put",
                subject,
                Files.writeString(directory.resolve(file), schema).toString());
        return Bytes.concat(
                new byte[1],
                Ints.toByteArray(
                        cluster.client().registry().latest(subject).schema().id()));
    }

    private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(more);
        settings.put("bootstrap.servers", cluster.bootstrap());
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Begins a transaction with a record in each of some partitions. */
    private static KafkaProducer<byte[], byte[]> begin(String id, String topic, int partitions, byte[] key) {
        KafkaProducer<byte[], byte[]> producer = producer(Map.of("transactional.id", id));
        producer.initTransactions();
        producer.beginTransaction();
        for (int partition = 0; partition < partitions; partition++) {
            assertThat(producer.send(new ProducerRecord<>(topic, partition, key, key)))
                    .succeedsWithin(TIMEOUT);
        }
        return producer;
    }

    private static void write(String topic, Collection<byte[]> keys) {
        try (KafkaProducer<byte[], byte[]> producer = producer(Map.of())) {
            keys.stream()
                    .map(key -> producer.send(new ProducerRecord<>(topic, key, key)))
                    .toList()
                    .forEach(result -> assertThat(result).succeedsWithin(TIMEOUT));
        }
    }

    private static void write(String topic, String... keys) {
        write(topic, Stream.of(keys).map(key -> key.getBytes(UTF_8)).toList());
    }

    private static List<String> hex(Stream<byte[]> keys) {
        return keys.map(HexFormat.of()::formatHex).toList();
    }

    private static List<String> keys(String topic) {
        return cluster.streams().read(topic).stream()
                .map(record -> new String(record.key(), UTF_8))
                .toList();
    }

    static IntStream seeds() {
        return IntStream.rangeClosed(1, Seeds.count("erasure.seeds", 4, 4)).map(Seeds::shifted);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void anErasureRemovesWhatGetFindsAndNothingElse(int seed) throws IOException {
        Random random = new Random(seed * 0x9e3779b97f4a7c15L);
        String topic = "property-" + seed;
        int partitions = 1 + random.nextInt(4);
        create(topic, partitions);
        byte[] avro = register(topic + "-old", "key.avsc", "\"long\"");
        byte[] json = register(
                topic + "-key",
                "key.json",
                "{\"$schema\":\"http://json-schema.org/draft-07/schema#\",\"type\":\"integer\"}");
        List<IntFunction<byte[]>> formats = List.of(
                n -> String.valueOf(n).getBytes(UTF_8),
                Ints::toByteArray,
                Longs::toByteArray,
                n -> Bytes.concat(avro, new byte[] {(byte) (2 * n)}),
                n -> Bytes.concat(json, (" ".repeat(1 + random.nextInt(3)) + n + "  ").getBytes(UTF_8)));
        int erased = 1 + random.nextInt(5);
        List<byte[]> kept = new ArrayList<>();
        Supplier<List<byte[]>> someKeys = () -> random.ints(40, 1, 6)
                .mapToObj(n -> {
                    byte[] key = formats.get(random.nextInt(formats.size())).apply(n);
                    if (n != erased) {
                        kept.add(key);
                    }
                    return key;
                })
                .toList();
        write(topic, someKeys.get());
        if (random.nextBoolean()) {
            partitions += 1 + random.nextInt(3);
            cluster.client().topics().forceGrow(topic, partitions);
            cluster.client().admin().awaitActive(topic, TIMEOUT);
        }
        // These resemble the key, and differ from it.
        List<byte[]> similar = Stream.of("0" + erased, erased + " ", "{\"id\":" + erased + "}")
                .filter(key -> random.nextInt(3) == 0)
                .map(key -> key.getBytes(UTF_8))
                .toList();
        kept.addAll(similar);
        byte[] uncommitted = formats.get(random.nextInt(formats.size())).apply(erased);
        try (KafkaProducer<byte[], byte[]> open = begin(topic, topic, 1 + random.nextInt(partitions), uncommitted)) {
            write(topic, someKeys.get());
            write(topic, similar);
            whenHeldBack.set(seed % 2 == 0 ? open::commitTransaction : open::abortTransaction);

            assertThat(exit("stream", "erase", topic, "--key", "" + erased, "--key", "absent"))
                    .as(() -> command.err)
                    .isEqualTo(similar.isEmpty() ? 0 : 1);
        }

        assertThat(command.err).contains("Waiting, because");
        assertThat(command.outLines()).contains("  'absent': no records");
        assertThat(run("get", topic, "--key", "" + erased)).isEmpty();
        assertThat(hex(cluster.streams().read(topic).stream().map(ReadRecord::key)))
                .containsExactlyInAnyOrderElementsOf(hex(kept.stream()));
        assertThat(run("stream", "erase", topic, "--key", "" + erased, "--exact")
                        .get(0))
                .contains("erased 0 records");
    }

    @Test
    void aTopicThatGrowsDuringATransactionIsSearchedCompletely() {
        create("growing", 2);
        try (KafkaProducer<byte[], byte[]> open = begin("growing", "growing", 2, "ann".getBytes(UTF_8))) {
            cluster.client().topics().forceGrow("growing", 3);
            write("growing", "ann", "bea", "cy");
            assertThat(exit("get", "growing")).isEqualTo(1);
            assertThat(command.err).contains("the open transaction 'growing'");

            whenHeldBack.set(open::commitTransaction);
            assertThat(run("stream", "erase", "growing", "--key", "ann")).contains("  'ann': 3 records");
        }
        assertThat(keys("growing")).containsExactlyInAnyOrder("bea", "cy");
    }

    @Test
    void aSimilarKeyIsShownAndNeverErased() {
        create("similar", 2);
        String envelope = "{\"schema\":{\"type\":\"struct\"},\"payload\":{\"id\":7}}";
        write("similar", "{\"id\": 7}", envelope, "ann", "Ann");

        assertThat(exit("stream", "erase", "similar", "--key", "{\"id\":7}", "-q"))
                .isEqualTo(1);
        assertThat(command.err)
                .contains("--key='{\"id\": 7}' --key-format text", "--key='" + envelope + "'", "--exact");
        run("stream", "erase", "similar", "--key", "{\"id\":7}", "--exact", "--dry-run");
        run("stream", "erase", "similar", "--key", "{\"id\": 7}", "--key", envelope, "--key", "ann");
        assertThat(command.err).contains("--key='Ann'");
        assertThat(keys("similar")).containsExactly("Ann");
    }

    @Test
    void aRecordThatRemainsFailsTheErasure() {
        create("busy", 1);
        write("busy", "ann");
        AtomicInteger calls = new AtomicInteger();
        // The second search begins by waiting for transactions, for which it needs the client.
        try (CommandLineHarness busy = CommandLineHarness.connectedWithHook("client", () -> {
            if (calls.incrementAndGet() == 2) {
                write("busy", "ann");
            }
        })) {
            assertThat(busy.run("stream", "erase", "busy", "--key", "ann", "--endpoint", cluster.endpoint()))
                    .isEqualTo(1);
            assertThat(busy.err).contains("still found 1 record");
        }
    }

    @Test
    void aCallerThatMayNotReadErasesPlainKeysAndFails() throws IOException {
        create("blind", 1);
        write("blind", "ann", "bea");
        try (CommandLineHarness blind = CommandLineHarness.connectedWithHook(() -> {
            throw new MillraceException(ErrorCode.ACCESS_DENIED, "Reading is denied.");
        })) {
            assertThat(blind.run(
                            "stream", "erase", "blind", "--key", "ann", "-o", "json", "--endpoint", cluster.endpoint()))
                    .isEqualTo(1);
            assertThat(JSON.readTree(blind.out).path("complete").asBoolean(true))
                    .isFalse();
            assertThat(blind.err).contains("other spellings");
            assertThat(blind.run(
                            "stream",
                            "erase",
                            "blind",
                            "--key",
                            "ann",
                            "--key-format",
                            "text",
                            "--exact",
                            "--endpoint",
                            cluster.endpoint()))
                    .isZero();
            register("blind-key", "key.avsc", "\"string\"");
            assertThat(blind.run("stream", "erase", "blind", "--key", "bea", "--endpoint", cluster.endpoint()))
                    .isEqualTo(1);
            assertThat(blind.err).contains("Reading is denied", "--key-format");
        }
        assertThat(keys("blind")).containsExactly("bea");
    }

    @Test
    void aCallerThatMayNotReadErasesNothingThatMayBeAnotherKey() {
        create("guessed", 1);
        write("guessed", "ann", "\"ann\"", "bea", "1111");
        try (CommandLineHarness blind = CommandLineHarness.connectedWithHook(() -> {
            throw new MillraceException(ErrorCode.ACCESS_DENIED, "Reading is denied.");
        })) {
            for (String list : List.of("\"ann\"", "bea,Bea Example", "825307441")) {
                blind.input = list;
                assertThat(blind.run(
                                "stream", "erase", "guessed", "--keys-file", "-", "--endpoint", cluster.endpoint()))
                        .as(list)
                        .isEqualTo(1);
                assertThat(blind.err).contains("nothing was erased");
            }
        }
        assertThat(keys("guessed")).hasSize(4);
    }

    @Test
    void aNumberDoesNotEraseOtherKeysThatHaveItsBytes() throws IOException {
        create("numbers", 1);
        byte[] foreign = Bytes.concat(register("numbers-foreign", "key.avsc", "\"string\""), "\4c7".getBytes(UTF_8));
        write("numbers", List.of(foreign, Ints.toByteArray(0xd76df8e7)));
        write("numbers", "825307441", "1111", "123456");

        assertThat(exit("stream", "erase", "numbers", "--key", "825307441")).isEqualTo(1);
        assertThat(command.err).contains("the same bytes as '1111'", "--key-format");
        assertThat(exit("stream", "erase", "numbers", "--key", "c7")).isEqualTo(1);
        assertThat(command.err).contains("the same bytes as '" + Longs.fromByteArray(foreign) + "'");
        run("stream", "erase", "numbers", "--key", "123456");
        run("stream", "erase", "numbers", "--key", "825307441", "--key-format", "text");
        assertThat(keys("numbers")).hasSize(3).contains("1111");

        run("stream", "erase", "numbers", "--key", "absent", "--dry-run");
        assertThat(command.err).contains("No record has such a key", "in the format schema");
    }

    private int dryRun(String list, String... options) throws IOException {
        Path file = Files.writeString(directory.resolve("keys.csv"), list);
        return exit(Stream.concat(
                        Stream.of("stream", "erase", "lists", "--dry-run", "--keys-file", file.toString()),
                        Stream.of(options))
                .toArray(String[]::new));
    }

    @Test
    void aListOfKeysGivesTheRightResultOrNamesTheCause() throws IOException {
        create("lists", 2);
        write("lists", "ann", "Doe, Bea", "c7        ", "007", "both", "both ", "{\"n\":1}");
        for (String list : List.of(
                "ann\nDoe, Bea\nc7        \n",
                "\uFEFFsep=;\r\n\"ann\";;\r\n;;\r\n\"Doe, Bea\"\r\n\"c7        \"",
                " ann,\rDoe, Bea\t\r\rc7        ")) {
            assertThat(dryRun(list)).as(command.err).isZero();
            assertThat(command.out).as(list).contains("would erase 3 records");
        }
        String table = "Name;Key\nA;\"ann\"\nB;Doe, Bea\n";
        assertThat(dryRun(table, "--skip", "1", "--key-field", "2", "-d", ";")).isZero();
        assertThat(command.outLines()).contains("  'ann': 1 record", "  'Doe, Bea': 1 record");

        Map.of(
                        table,
                        "add --key-field",
                        "c7",
                        "--key='c7        '",
                        "7",
                        "--key='007'",
                        "{\"n\":1}\tAnn",
                        "add --key-field",
                        "1e+05",
                        "rounded",
                        "both ",
                        "the stream has both keys",
                        "ann\n1.23457E+11",
                        "line 2 has 1.23457E+11, a number that a spreadsheet has rounded")
                .forEach((list, cause) -> assertThat(list).satisfies(it -> {
                    assertThat(dryRun(list)).isNotZero();
                    assertThat(command.err).contains(cause);
                }));
        assertThat(dryRun(table, "--key-field", "2")).isNotZero();
        assertThat(command.err).contains("line 1", "--delimiter ';'");
        assertThat(dryRun("ann;12,50\n007;3,10\n", "--key-field", "1")).isNotZero();
        assertThat(command.err).contains("both ',' and ';'");
        assertThat(dryRun("id\n7", "--key-format", "int")).isNotZero();
        assertThat(command.err).contains("line 1", "--skip");
        assertThat(dryRun("both ", "--exact")).isZero();
        assertThat(command.outLines()).contains("  'both ': 1 record");
        assertThat(dryRun(IntStream.range(1000, 6000).mapToObj(n -> n + "\n").collect(Collectors.joining()) + "ann"))
                .isZero();
        assertThat(command.out).contains("would erase 1 record ");
    }

    private static JsonNode search(String request) throws Exception {
        return JSON.readTree(HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create(cluster.consoleUrl()).resolve("/api/search"))
                                .header("origin", cluster.consoleUrl().replaceFirst("/$", ""))
                                .header("content-type", "application/json")
                                .POST(HttpRequest.BodyPublishers.ofString(request))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body());
    }

    @Test
    void aSearchNamesTheTransactionAtWhichItStopsAndCanWaitForIt() throws Exception {
        List.of("held", "elsewhere").forEach(topic -> create(topic, 1));
        write("held", "before");
        try (KafkaProducer<byte[], byte[]> other = begin("unrelated", "elsewhere", 1, new byte[1]);
                KafkaProducer<byte[], byte[]> open = begin("billing-1", "held", 1, "inside".getBytes(UTF_8))) {
            write("held", Collections.nCopies(10, "after").toArray(String[]::new));
            String reason = "the open transaction 'billing-1' holds back about 11 records";

            assertThat(exit("get", "held", "-o", "raw", "-q")).isEqualTo(1);
            assertThat(command.outLines()).containsExactly("before");
            assertThat(command.err).contains(reason, "--wait");
            run("tail", "held");
            assertThat(command.err).contains(reason);
            run("get", "held", "--limit", "1");
            assertThat(command.err).isEmpty();
            assertThat(exit("get", "held", "--wait", "--wait-timeout", "1ms")).isEqualTo(1);
            assertThat(command.err).contains(reason, "transaction abort");

            JsonNode held = search("{\"stream\":\"held\"}").path("held");
            assertThat(held.path("reason").asText()).isEqualTo(reason);
            String again = "{\"stream\":\"held\",\"awaited\":" + held.path("ends") + "}";
            assertThat(search(again).path("end").asText()).isEqualTo("WAITING");

            ClusterCalls calls = ClusterCalls.of(cluster.client());
            ShardCalls released = new ShardCalls(
                    "held",
                    request -> calls.call(StreamServiceGrpc.getGetShardIteratorMethod(), request).toBuilder()
                            .clearEnd()
                            .build(),
                    request -> calls.call(StreamServiceGrpc.getGetRecordsMethod(), request));
            assertThat(HeldBack.in(released, List.of("shardId-000000000000")).shards())
                    .containsExactly(new HeldBack.Range("shardId-000000000000", 1, 12, OptionalLong.empty()));

            whenHeldBack.set(open::commitTransaction);
            assertThat(run("get", "held", "-o", "raw", "--wait")).hasSize(12);
            assertThat(search(again).path("records")).hasSize(12);
            other.abortTransaction();
        }
    }
}
