package io.millrace.flink.values;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Bytes;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.IcebergDestination;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.Producer;
import io.millrace.client.RecordDecoding;
import io.millrace.client.RemoteDestination;
import io.millrace.client.StartPosition;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaSource;
import io.millrace.common.error.MillraceException;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.flink.json.JsonRowReader;
import io.millrace.flink.json.JsonTimes;
import io.millrace.formats.compatibility.Compatibility;
import io.millrace.formats.compatibility.Side;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.ClusterRegistry;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same random records, in each format and through each destination, read back as the official library reads them, or are
 * reported. Avro and Protobuf records are read with a later version, which has random changes that the registry accepts.
 */
@Needs(Tool.POSTGRESQL)
class TypedValuesIT {
    private static final int FIELDS = 72;
    private static final int RECORDS = 200;
    private static final List<String> DESTINATIONS = List.of("parquet", "iceberg", "postgres");
    /** The records from here on have one extreme value each. */
    private static final int ORDINARY = 60;

    /** @param expected the rows by their first column, which is their position; empty if the library rejects the record */
    private record Sample(String name, StoredRows stored, List<List<String>> expected) {}

    @TempDir
    Path directory;

    private LocalPostgres postgres;
    private MillraceClient client;

    @Test
    void noValueIsSilentlyDifferent() throws IOException {
        Map<String, String> settings = new HashMap<>(Map.of(
                "roles",
                "controller, node, delivery",
                "limits.profile",
                "unlimited",
                "delivery.allowed-hosts",
                "http://127.0.0.1:*",
                "delivery.places",
                Files.createDirectory(directory.resolve("lake")).toString()));
        try (LocalPostgres database = new LocalPostgres()) {
            settings.putAll(Map.of(
                    "delivery.iceberg.catalog",
                    database.url(),
                    "delivery.iceberg.user",
                    LocalPostgres.USER,
                    "delivery.iceberg.access-key",
                    LocalPostgres.PASSWORD));
            try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                            .settings(settings)
                            .start();
                    MillraceClient connected = MillraceClient.builder()
                            .endpoint(cluster.endpoint())
                            .build()) {
                postgres = database;
                client = connected;
                for (int seed = 1; seed <= Integer.getInteger("values.seeds", 1); seed++) {
                    run(Seeds.shifted(seed));
                }
            }
        }
    }

    private void run(int seed) throws IOException {
        Random random = new Random(seed);
        List<SampleField> fields =
                IntStream.range(0, FIELDS).mapToObj(i -> field(i, seed)).toList();
        List<List<Object>> records = IntStream.range(0, RECORDS)
                .mapToObj(id -> record(id, fields, random))
                .toList();
        List<Sample> samples = new ArrayList<>();
        for (SampleFormat format : SampleFormat.values()) {
            samples.add(write(
                    format.name().toLowerCase(Locale.ROOT) + seed,
                    format,
                    fields,
                    fields.stream().map(field -> changed(field, format, random)).toList(),
                    records));
        }
        for (SampleFormat format : List.of(SampleFormat.AVRO, SampleFormat.PROTOBUF)) {
            samples.add(
                    writeAcrossChange("live" + format.name().toLowerCase(Locale.ROOT) + seed, format, fields, records));
        }
        for (Sample sample : samples) {
            for (String destination : DESTINATIONS) {
                verifyDelivery(sample, sample.name() + destination);
            }
        }
    }

    /** Every kind gets every shape, except that a Protobuf map cannot declare the scale of its decimals. */
    private static SampleField field(int index, int seed) {
        ValueKind kind = ValueKind.values()[index % ValueKind.values().length];
        SampleField.Shape shape =
                SampleField.Shape.values()[Math.floorMod(index + seed, SampleField.Shape.values().length)];
        boolean isPlain = index == 0 || (kind == ValueKind.DECIMAL && shape == SampleField.Shape.MAP);
        return new SampleField(index + 1, kind, isPlain ? SampleField.Shape.PLAIN : shape, false);
    }

    private static List<Object> record(int id, List<SampleField> fields, Random random) {
        List<Object> values = new ArrayList<>(List.of(id));
        for (SampleField field : fields.subList(1, FIELDS)) {
            values.add(
                    field.shape() != SampleField.Shape.LIST
                                    && field.shape() != SampleField.Shape.MAP
                                    && random.nextInt(10) == 0
                            ? null
                            : field.kind().value(random, id >= ORDINARY && id % FIELDS == field.number() - 1));
        }
        return values;
    }

    /** Leaves out the changes after which no ordinary value has a meaning or fits, such as that of a text to a decimal. */
    private static SampleField changed(SampleField field, SampleFormat format, Random random) {
        if (!format.evolves() || field.number() == 1) {
            return field;
        }
        Side writer = new Side("writer", format.schema(List.of(field)));
        List<SampleField> accepted = Stream.of(ValueKind.values())
                .filter(kind -> kind == field.kind()
                        || (kind != ValueKind.DECIMAL
                                && field.kind() != ValueKind.DURATION
                                && (field.kind().connect.isEmpty()
                                        || (kind.connect.isEmpty() && kind != ValueKind.TEXT))))
                .filter(kind -> kind != ValueKind.FLOAT || field.kind() != ValueKind.TIMESTAMP)
                .map(kind -> new SampleField(field.number(), kind, field.shape(), random.nextBoolean()))
                .filter(later -> Compatibility.problems(new Side("reader", format.schema(List.of(later))), writer)
                        .isEmpty())
                .toList();
        // Each kind has six fields, which take turns so that every accepted change occurs.
        return accepted.get((field.number() - 1) / ValueKind.values().length % accepted.size());
    }

    private Sample write(
            String name,
            SampleFormat format,
            List<SampleField> fields,
            List<SampleField> later,
            List<List<Object>> records)
            throws IOException {
        ParsedSchema writer = format.schema(fields);
        ParsedSchema reader = format.schema(later);
        byte[] prefix = ByteBuffer.allocate(5)
                .put((byte) 0)
                .putInt(register(name + "-value", writer))
                .array();
        register(name + "-value", reader);
        client.admin().createStream(name, 1);
        client.admin().awaitActive(name, Await.LIMIT);
        Sample sample = new Sample(name, new StoredRows(later, format == SampleFormat.AVRO), new ArrayList<>());
        List<byte[]> payloads = new ArrayList<>();
        for (List<Object> values : records) {
            byte[] data = format.write(writer, fields, values);
            // Every other JSON record names a JSON Schema.
            payloads.add(
                    format.evolves() || (format == SampleFormat.JSON && payloads.size() % 2 == 0)
                            ? Bytes.concat(prefix, data)
                            : data);
            try {
                sample.expected()
                        .add(format.read(writer, reader, data, values).stream()
                                .map(ValueKind::text)
                                .toList());
            } catch (IOException rejected) {
                sample.expected().add(List.of());
            }
        }
        try (Producer producer = client.producer(name)) {
            payloads.forEach(payload -> producer.send("key", payload));
        }
        client.schemas()
                .put(
                        name,
                        SampleFormat.joined(
                                later,
                                ",",
                                field -> field.name() + " "
                                        + field.shaped(field.kind().column, "[?]", "{v ?}", "map<text, ?>")));
        deliver(name, format.evolves() ? name + "-value" : name);
        verifySql(sample, reader, payloads);
        return sample;
    }

    /** The tables have rows of the first version before the second one widens their integers and adds the other half of the fields. */
    private Sample writeAcrossChange(
            String name, SampleFormat format, List<SampleField> fields, List<List<Object>> records) throws IOException {
        List<SampleField> narrow = fields.subList(0, FIELDS / 2).stream()
                .map(it -> it.kind() == ValueKind.LONG
                        ? new SampleField(it.number(), ValueKind.INT, it.shape(), false)
                        : it)
                .toList();
        Sample sample = new Sample(name, new StoredRows(fields, format == SampleFormat.AVRO), new ArrayList<>());
        client.admin().createStream(name, 1);
        client.admin().awaitActive(name, Await.LIMIT);
        append(sample, format, narrow, records.subList(0, ORDINARY / 2));
        deliver(name, name + "-value");
        DESTINATIONS.forEach(destination -> awaitDelivered(name + destination));
        append(sample, format, fields, records.subList(ORDINARY / 2, RECORDS));
        return sample;
    }

    private void append(Sample sample, SampleFormat format, List<SampleField> fields, List<List<Object>> records)
            throws IOException {
        ParsedSchema schema = format.schema(fields);
        byte[] prefix = ByteBuffer.allocate(5)
                .putInt(1, register(sample.name() + "-value", schema))
                .array();
        try (Producer producer = client.producer(sample.name())) {
            for (List<Object> record : records) {
                List<Object> values = IntStream.range(0, fields.size())
                        .mapToObj(i -> fields.get(i).kind() == ValueKind.INT && record.get(i) instanceof Long wide
                                ? wide.intValue()
                                : record.get(i))
                        .toList();
                byte[] data = format.write(schema, fields, values);
                producer.send("key", Bytes.concat(prefix, data));
                sample.expected()
                        .add(Stream.concat(
                                        format.read(schema, schema, data, values).stream(), Stream.generate(() -> null))
                                .limit(FIELDS)
                                .map(ValueKind::text)
                                .toList());
            }
        }
    }

    private void deliver(String name, String schema) {
        deliver(name, "parquet", schema, Optional.empty());
        deliver(
                name,
                "iceberg",
                schema,
                Optional.of(new IcebergDestination(IcebergDestination.Catalog.DEFAULT, "shop." + name, List.of(), "")));
        deliver(
                name,
                "postgres",
                schema,
                Optional.of(new PostgresDestination(
                        postgres.url(), name, LocalPostgres.USER, LocalPostgres.PASSWORD, List.of())));
    }

    private int register(String subject, ParsedSchema schema) {
        return client.registry()
                .register(
                        subject,
                        new SchemaSource(SchemaFormat.valueOf(schema.type().name()), schema.text()))
                .schema()
                .id();
    }

    private void deliver(String stream, String destination, String schema, Optional<RemoteDestination> remote) {
        client.deliveries()
                .create(new NewDelivery(
                                stream + destination,
                                stream,
                                StartPosition.trimHorizon(),
                                remote.isEmpty() ? DeliveryFormat.PARQUET : DeliveryFormat.JSON,
                                schema,
                                new ObjectDestination(
                                        stream + destination, "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                                remote,
                                Map.of())
                        .withDecoding(RecordDecoding.BUILT_IN));
    }

    private void verifySql(Sample sample, ParsedSchema reader, List<byte[]> payloads) {
        RecordDecoder decoder = new RecordDecoder(
                new ClusterRegistry(client::registry), client.environment().time(), reader, "", writer -> {});
        JsonRowReader table = new JsonRowReader(sample.stored().sqlType(), 0, JsonTimes.UTC);
        List<List<String>> rows = new ArrayList<>();
        List<String> errors = new ArrayList<>();
        for (byte[] payload : payloads) {
            try {
                Optional<JsonNode> value = decoder.value(payload, List.of());
                rows.add(sample.stored()
                        .sql((value.isPresent()
                                        ? table.read(value.get())
                                        : table.read(payload).get(0))
                                .after()));
            } catch (IOException | BadRecordException e) {
                errors.add(e.getMessage());
            }
        }
        verify(sample, sample.name() + " in SQL", rows, errors);
    }

    private void awaitDelivered(String delivery) {
        Await.until(
                delivery + " has delivered everything",
                Duration.ofMinutes(2),
                () -> hasNoLag(delivery),
                () -> client.deliveries().describe(delivery).reason());
    }

    private void verifyDelivery(Sample sample, String delivery) throws IOException {
        awaitDelivered(delivery);
        client.deliveries().delete(delivery);
        List<Path> files;
        try (Stream<Path> all = Files.walk(directory.resolve("lake").resolve(delivery))) {
            files = all.filter(Files::isRegularFile)
                    .filter(file -> !file.getFileName().toString().startsWith("."))
                    .toList();
        }
        List<String> errors = new ArrayList<>();
        for (Path file : files) {
            if (directory.relativize(file).toString().matches(".*-(failed|errors)/.*")) {
                for (String line : Files.readAllLines(file)) {
                    errors.add(FailedRecord.reason(line));
                }
            }
        }
        verify(
                sample,
                delivery,
                delivery.endsWith("postgres")
                        ? sample.stored().postgres(postgres, sample.name())
                        : sample.stored()
                                .parquet(files.stream()
                                        .filter(file -> file.toString().endsWith(".parquet"))
                                        .toList()),
                errors);
    }

    private boolean hasNoLag(String delivery) {
        try {
            var lag = client.groups().groupLag("delivery." + delivery);
            return !lag.shards().isEmpty() && lag.problems().isEmpty() && lag.records() == 0;
        } catch (MillraceException notStarted) {
            return false;
        }
    }

    private static void verify(Sample sample, String place, List<List<String>> rows, List<String> errors) {
        for (List<String> row : rows) {
            List<String> expected = sample.expected().get(Integer.parseInt(row.get(0)));
            assertThat(row).as(place).hasSameSizeAs(expected);
            for (int i = 0; i < FIELDS; i++) {
                assertThat(row.get(i))
                        .as(
                                "%s, record %s, %s",
                                place, row.get(0), sample.stored().fields().get(i))
                        .isEqualTo(expected.get(i));
            }
        }
        assertThat(rows.stream().map(row -> Integer.valueOf(row.get(0))))
                .as("%s, with the errors %s", place, errors)
                .doesNotHaveDuplicates()
                .hasSize(RECORDS - errors.size())
                .containsAll(IntStream.range(0, ORDINARY).boxed().toList());
    }
}
