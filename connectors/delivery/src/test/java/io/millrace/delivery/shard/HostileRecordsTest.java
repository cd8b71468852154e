package io.millrace.delivery.shard;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.http.HttpRecipient;
import io.millrace.delivery.destination.search.SearchIndex;
import io.millrace.delivery.destination.search.SearchRecipient;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.RecordStep.Kind;
import io.millrace.delivery.name.DeliveryStreamNames;
import io.millrace.delivery.parquet.ParquetContents;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.delivery.sink.Places;
import io.millrace.delivery.sink.ReservedFolders;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Arbitrary bytes and hostile JSON through every processor, format, compression and destination. Each record is delivered, dropped or in the error
 * output, and only one of those; the metrics add up; the last record arrives; memory is given back. A seed decides everything.
 */
class HostileRecordsTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int RECORDS = 60;
    private static final long MEMORY = 1 << 20;

    private static final String COLUMNS = """
            id text
            k text
            t timestamp
            day date
            n integer
            x double
            price decimal(10,2)
            ok boolean
            items [integer]
            customer {a {b [text]}}
            """;

    private static final List<String> QUERIES = List.of(
            "{k: .k}",
            "{k: (.k | tostring)}",
            "{k: (.t | strftime(\"%Y/%m\"))}",
            "{k: (if .n then .n / 100 | floor else .k end)}",
            "{k: (.k | ascii_downcase | .[0:200])}");

    private static final List<String> PREFIXES = List.of("data/KEY/", "data/k=KEY/!{timestamp:yyyy}/", "data/KEY-");

    private enum Destination {
        BYTES,
        TEXT,
        JSON_LINES,
        PARQUET,
        ENDPOINT,
        INDEX
    }

    static LongStream few() {
        return LongStream.range(0, 24);
    }

    static LongStream many() {
        return LongStream.range(24, 600).map(Seeds::shifted);
    }

    @ParameterizedTest
    @MethodSource("few")
    void everyRecordIsAccountedFor(long seed, @TempDir Path directory) throws IOException {
        new Run(seed, directory.toString()).check();
    }

    @Tag("long")
    @ParameterizedTest
    @MethodSource("many")
    void everyRecordIsAccountedForWithManySeeds(long seed, @TempDir Path directory) throws IOException {
        new Run(seed, directory.toString()).check();
    }

    /** One delivery with its records. */
    private static final class Run {

        private final SimulatedEnvironment environment;
        private final Random random;
        private final HostilePayloads payloads;
        private final TestShard shard = new TestShard(0);
        private final Destination destination;
        private final Target target;

        /** Marks by the bytes of their stored record, which may be compressed. */
        private final Map<String, List<String>> put = new HashMap<>();

        private final List<String> delivered = new ArrayList<>();
        private final List<String> dropped = new ArrayList<>();

        Run(long seed, String place) {
            environment = new SimulatedEnvironment(seed);
            random = new Random(seed * 0x9E3779B97F4A7C15L);
            payloads = new HostilePayloads(random);
            destination = Destination.values()[(int) (seed % Destination.values().length)];
            target = target();
            shard.sink = new Places(
                            List.of(Place.parse("archive=" + place)),
                            () -> ReservedFolders.NONE,
                            environment.random("sinks"))
                    .sink("archive");
            shard.functions = this::function;
            shard.calls = destination == Destination.INDEX ? this::index : shard.endpoint;
        }

        private Target target() {
            boolean isBucket = destination != Destination.ENDPOINT && destination != Destination.INDEX;
            List<RecordStep> steps = new ArrayList<>();
            String key = "all";
            if (random.nextInt(3) == 0) {
                steps.add(new RecordStep(Kind.DECOMPRESS_GZIP, ""));
            }
            if (random.nextBoolean()) {
                steps.add(payloads.any(
                        List.of(new RecordStep(Kind.SPLIT_JSON, ""), new RecordStep(Kind.SPLIT_DELIMITED, "\n"))));
            }
            if (random.nextInt(3) == 0) {
                steps.add(RecordStep.function("clean", 0, 4096));
                key = isBucket ? "!{partitionKeyFromLambda:k}" : key;
            }
            if (isBucket && random.nextBoolean()) {
                steps.add(RecordStep.keys(payloads.any(QUERIES)));
                key = "!{partitionKeyFromQuery:k}";
            }
            if (random.nextBoolean()) {
                steps.add(new RecordStep(Kind.APPEND_DELIMITER, "\n"));
            }
            // The bucket of an endpoint has only what was not delivered.
            String prefix = isBucket ? payloads.any(PREFIXES).replace("KEY", key) : "bad/refused/";
            return new Target(
                    "d",
                    "d-1",
                    "arn:aws:firehose:eu-1:123456789012:deliverystream/d",
                    steps,
                    new Route(
                            switch (destination) {
                                case BYTES -> new Output.Plain(RecordFormat.BYTES);
                                case TEXT -> new Output.Plain(RecordFormat.TEXT);
                                case JSON_LINES -> new Output.Plain(RecordFormat.JSON);
                                case PARQUET -> new Output.Parquet(Schema.parse(COLUMNS));
                                case ENDPOINT ->
                                    new Output.Remote(
                                            new HttpRecipient(Endpoint.of(URI.create("https://a.example"))),
                                            Duration.ZERO);
                                case INDEX ->
                                    new Output.Remote(
                                            SearchRecipient.of(
                                                    "https://a.example",
                                                    "",
                                                    "",
                                                    false,
                                                    new SearchIndex("logs", SearchIndex.Rotation.DAY, "", true)),
                                            Duration.ZERO);
                            },
                            "archive",
                            new DeliveryStreamNames(
                                    "d",
                                    "d-1",
                                    1,
                                    FirehosePrefix.ofRecords(prefix),
                                    FirehosePrefix.ofErrors("bad/", prefix),
                                    ZoneOffset.UTC,
                                    "",
                                    ""),
                            ObjectStore.Traits.NONE,
                            payloads.any(
                                    destination == Destination.PARQUET
                                            ? List.of(
                                                    Compression.NONE,
                                                    Compression.GZIP,
                                                    Compression.ZSTD,
                                                    Compression.SNAPPY)
                                            : List.of(Compression.values())),
                            TestShard.FRESHNESS,
                            payloads.any(List.of(8L << 10, Output.MAX_OBJECT_BYTES)),
                            Optional.empty()));
        }

        /** Drops and fails some records, and gives the others hostile partition keys. */
        private EndpointAnswer function(Endpoint endpoint, EndpointRequest request) {
            try (InputStream in = request.body().open()) {
                ObjectNode answer = JSON.createObjectNode();
                ArrayNode results = answer.putArray("records");
                for (JsonNode given : JSON.readTree(in).path("records")) {
                    byte[] data = given.path("data").binaryValue();
                    String text = new String(data, ISO_8859_1);
                    int fate = Math.floorMod(text.hashCode(), 8);
                    boolean isGood = text.contains("\"good\"");
                    String result = isGood || fate > 1 ? "Ok" : fate == 0 ? "Dropped" : "ProcessingFailed";
                    if (result.equals("Dropped")) {
                        dropped.addAll(marks(text));
                    }
                    results.addObject()
                            .put("recordId", given.path("recordId").asText())
                            .put("result", result)
                            .put("data", data)
                            .putObject("metadata")
                            .putObject("partitionKeys")
                            .set(
                                    "k",
                                    JSON.readTree(
                                            "\"" + (isGood ? "good" : payloads.any(HostilePayloads.TEXTS)) + "\""));
                }
                return new EndpointAnswer(200, "application/json", "", answer.toString());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Refuses long documents, one by one. */
        private EndpointAnswer index(Endpoint endpoint, EndpointRequest request) {
            try (InputStream in = request.body().open()) {
                String[] lines = new String(in.readAllBytes(), ISO_8859_1).split("\n", -1);
                List<String> items = new ArrayList<>();
                for (int i = 1; i < lines.length; i += 2) {
                    assertThat(JSON.readTree(lines[i - 1]).has("index")).isTrue();
                    boolean isTaken = lines[i].length() < 1000;
                    delivered.addAll(isTaken ? marks(lines[i]) : List.of());
                    items.add("{\"index\":{\"status\":" + (isTaken ? 201 : 400) + "}}");
                }
                return new EndpointAnswer(200, "application/json", "", "{\"items\":" + items + "}");
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private static List<String> marks(String text) {
            return HostilePayloads.MARK
                    .matcher(text)
                    .results()
                    .map(MatchResult::group)
                    .toList();
        }

        void check() throws IOException {
            byte[] good = payloads.good();
            deliver(good);
            assertThat(shard.unread()).as("records behind the checkpoint").isEmpty();
            assertThat(shard.budget.held()).isZero();

            readDelivered();
            assertThat(delivered).containsAll(marks(new String(good, ISO_8859_1)));
            assertThat(Stream.of(delivered, dropped, failed())
                            .flatMap(List::stream)
                            .sorted()
                            .toList())
                    .isEqualTo(
                            put.values().stream().flatMap(List::stream).sorted().toList());
            assertThat(Stream.of("records", "failed_records", "dropped_records")
                            .mapToDouble(name -> shard.count("millrace_delivery_" + name + "_total"))
                            .sum())
                    .isEqualTo(RECORDS);
        }

        private void deliver(byte[] good) {
            boolean isCompressed = target.steps().stream().anyMatch(step -> step.kind() == Kind.DECOMPRESS_GZIP);
            ShardDelivery delivery = shard.hold(environment, target, Steps.NONE, MEMORY);
            for (int i = 1; i <= RECORDS; i++) {
                byte[] plain = i == RECORDS ? good : payloads.hostile();
                byte[] data = !isCompressed
                        ? plain
                        : i == RECORDS ? HostilePayloads.compressed(plain) : payloads.badlyCompressed(plain);
                put.put(new String(data, ISO_8859_1), marks(new String(plain, ISO_8859_1)));
                ConsumerRecord record = TestShard.record(i, 0, "").withData(data);
                shard.records.add(record);
                assertThat(delivery.take(record)).as("record %d finds room", i).isTrue();
                assertThat(shard.budget.held()).isLessThanOrEqualTo(MEMORY);
                environment.runFor(Duration.ofSeconds(1));
                assertThat(delivery.stall()).isEmpty();
            }
            delivery.cutEarly();
            assertThat(delivery.stall()).isEmpty();
        }

        private void readDelivered() throws IOException {
            shard.endpoint.payloads().forEach(payload -> delivered.addAll(marks(payload)));
            for (String key : shard.sink.list("data/", "", 10_000)) {
                if (destination == Destination.PARQUET) {
                    ParquetContents.rows(plain(key, Compression.NONE)).stream()
                            .filter(row -> row.getFieldRepetitionCount("id") > 0)
                            .forEach(row -> delivered.add(row.getString("id", 0)));
                } else {
                    delivered.addAll(marks(new String(plain(key, target.route().compression()), ISO_8859_1)));
                }
            }
        }

        private List<String> failed() throws IOException {
            List<String> failed = new ArrayList<>();
            for (String key : shard.sink.list("bad/", "", 10_000)) {
                for (String line : new String(plain(key, target.errorCompression()), UTF_8)
                        .lines()
                        .toList()) {
                    String raw = new String(JSON.readTree(line).path("rawData").binaryValue(), ISO_8859_1);
                    failed.addAll(put.getOrDefault(raw, marks(raw)));
                }
            }
            return failed;
        }

        private byte[] plain(String key, Compression compression) throws IOException {
            try (InputStream in = compression.plain(shard.sink.read(key).orElseThrow())) {
                return in.readAllBytes();
            }
        }
    }
}
