package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.DeliveryClient;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.IcebergDestination;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.Producer;
import io.millrace.client.RecordDecoding;
import io.millrace.client.RetriedErrors;
import io.millrace.client.StartPosition;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.iceberg.Schema;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableMetadataParser;
import org.apache.iceberg.expressions.Literal;
import org.apache.iceberg.types.Types;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Orders go through a stream into an Iceberg table while servers are killed, the stream is resharded and the schema changes.
 * Other programs, each in a process of its own, then find every order once.
 *
 * <p>With the external tools, PyIceberg and Spark read the table, after a frozen server and a rewrite by Spark too. Its
 * regular counterparts are {@code IcebergSimTest} and {@code WholeProductIT}.
 */
@Needs(Tool.POSTGRESQL)
class IcebergIT {

    private static final String STREAM = "orders";
    private static final String EVENTS = "events";
    private static final int KEYS = 100;
    private static final int ORDERS_PER_ROUND = 300;
    /** This order's total has too many digits until the schema changes. */
    private static final int LARGE_ORDER = 7;

    private static final String COLUMNS =
            "id %s, total decimal(%d,2), placed timestamp, day date, region text, small smallint,"
                    + " ratio float, paid boolean, raw binary, items [{sku text, tags map<text,double>}]";

    private final Steps steps = new Steps();
    private final List<String> expected = new ArrayList<>();
    private LocalPostgres postgres;
    private ClusterUnderTest cluster;
    private boolean hasNotes;

    @TempDir
    Path directory;

    @BeforeEach
    void start() {
        postgres = new LocalPostgres();
        cluster = ClusterUnderTest.of(ClusterUnderTest.builder("iceberg")
                .setting("roles", "[controller, node, delivery]")
                .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                .setting("delivery.places", "['" + directory + "']")
                .setting("delivery.iceberg.catalog", postgres.url())
                .setting("delivery.iceberg.user", LocalPostgres.USER)
                .setting("delivery.iceberg.access-key", LocalPostgres.PASSWORD)
                .start());
        cluster.createStream(STREAM, 3);
        cluster.client().schemas().put(STREAM, COLUMNS.formatted("int", 19));
        create(delivery(STREAM, "day(_millrace.arrival)", "region"));
    }

    /** The delivery, its stream, its schema and its table have one name. */
    private static NewDelivery delivery(String name, String... partitionBy) {
        return new NewDelivery(
                name,
                name,
                StartPosition.trimHorizon(),
                DeliveryFormat.JSON,
                name,
                new ObjectDestination("lake", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                Optional.of(new IcebergDestination(
                        IcebergDestination.Catalog.DEFAULT, "shop." + name, List.of(partitionBy), "")),
                Map.of());
    }

    private void create(NewDelivery delivery) {
        DeliveryClient deliveries = cluster.client().deliveries();
        deliveries.create(delivery);
        Await.until(
                "the delivery is active",
                () -> deliveries.describe(delivery.name()).status() == DeliveryDescription.Status.ACTIVE,
                () -> deliveries.describe(delivery.name()).reason());
    }

    @AfterEach
    void stop() {
        try {
            cluster.close();
        } finally {
            postgres.close();
        }
    }

    @Test
    @Tag("long")
    void theJavaReaderFindsEachOrderOnce() throws Exception {
        cluster.createStream(EVENTS, 1);
        writeAvro("{'name': 'id', 'type': 'int'}", new byte[] {2});
        create(delivery(EVENTS).withDecoding(RecordDecoding.BUILT_IN));
        writeUntilCommit();
        awaitDelivery(EVENTS);
        cluster.server(2).kill();
        writeAvro(
                "{'name': 'id', 'type': 'long'}, {'name': 'note', 'type': 'string', 'default': ''}",
                new byte[] {-128, -128, -128, -128, 32, 2, 'x'});
        split();
        changeSchema();
        writeUntilCommit();
        awaitDelivery(STREAM);
        awaitDelivery(EVENTS);
        String output = run(java("JavaReader.java"));
        assertRows(output);
        assertThat(lines(output, "event ")).containsExactlyInAnyOrder("1 null", "4294967296 x");
    }

    /** Registers the next version of the events' schema, and writes a record of it in Confluent's framing. */
    private void writeAvro(String fields, byte[] encoded) {
        String schema = ("{'type': 'record', 'name': 'Event', 'fields': [" + fields + "]}").replace('\'', '"');
        int id = cluster.client()
                .registry()
                .register(EVENTS, new SchemaSource(SchemaFormat.AVRO, schema))
                .schema()
                .id();
        try (Producer producer = cluster.client().producer(EVENTS)) {
            producer.send(
                            "key",
                            ByteBuffer.allocate(5 + encoded.length)
                                    .put((byte) 0)
                                    .putInt(id)
                                    .put(encoded)
                                    .array())
                    .join();
        }
    }

    @Test
    @Tag("external-tools")
    @Needs({Tool.POSTGRESQL, Tool.PYICEBERG})
    void pyicebergAndSparkFindEachOrderOnce() throws Exception {
        for (int server = 0; server < Integer.getInteger("iceberg.kills", ClusterUnderTest.SERVERS); server++) {
            writeUntilCommit();
            cluster.server(server).kill();
            write();
            cluster.server(server).start();
            cluster.awaitLive(server);
        }
        split();
        changeSchema();
        writeUntilCommit();
        cluster.signal(1, "-STOP");
        try {
            writeUntilCommit();
            Await.until(
                    "the other servers have delivered everything",
                    Duration.ofMinutes(3),
                    () -> {
                        try {
                            return hasNoLag(STREAM);
                        } catch (MillraceException sentToTheFrozenServer) {
                            return false;
                        }
                    },
                    () -> "the delivery still has a lag");
        } finally {
            cluster.signal(1, "-CONT");
        }
        steps.done("a frozen server's shards have moved");
        String view = Files.readString(Path.of("..", "docs", "build", "iceberg.md"))
                .replaceAll("(?s).*```sql(.*?)```.*", "$1")
                .replace("shop.sales", "shop.orders");
        String spark;
        try (Program program = start(java("SparkReader.java"), view)) {
            // Each commit triggers the next write, so that commits continue for as long as Spark compacts.
            Await.until(
                    "Spark has compacted the table",
                    Duration.ofMinutes(5),
                    () -> {
                        writeUntilCommit();
                        return program.output().contains("rewritten ") || !program.isAlive();
                    },
                    program::logTail);
            writeUntilCommit();
            awaitDelivery(STREAM);
            Files.createFile(directory.resolve("delivered"));
            spark = output(program);
        }
        assertThat(spark).containsPattern("rewritten [1-9]");
        String python = run(List.of("python3", source("read.py")));
        steps.done(expected.size() + " orders are read");
        for (String output : List.of(python, spark)) {
            assertRows(output);
            List<Integer> files = lines(output, "files ").map(Integer::valueOf).toList();
            assertThat(files.get(1)).as("files read for one order").isPositive().isLessThan(files.get(0));
            steps.done("a filter reads " + files.get(1) + " of " + files.get(0) + " files");
        }
        assertThat(lines(spark, "latest ")).containsExactly(KEYS + " " + (expected.size() - KEYS));
    }

    @Test
    @Tag("external-tools")
    @Needs({Tool.POSTGRESQL, Tool.PYICEBERG})
    void pyicebergFindsEachOrderOnceBeforeAndAfterAnUpgradeToVersion3() throws Exception {
        cluster.client().schemas().put(STREAM, COLUMNS.formatted("int", 24) + ", note text");
        Await.until("the table has the new column", () -> !metadata().contains("/00000-"));
        writeUntilCommit();
        awaitDelivery(STREAM);
        String before = run(List.of("python3", source("read.py")));
        assertRows(before);
        assertThat(lines(before, "version ")).containsExactly("2");

        write();
        Await.until("the table is upgraded between two commits", this::upgrade);
        writeUntilCommit();
        cluster.server(2).kill();
        write();
        awaitDelivery(STREAM);
        String after = run(List.of("python3", source("read.py")));
        assertRows(after);
        assertThat(lines(after, "version ")).containsExactly("3");
        assertThat(lines(after, "channel ").filter("web"::equals).count())
                .isBetween(2L * ORDERS_PER_ROUND, 3L * ORDERS_PER_ROUND);
    }

    /** Also adds a column with a default, as another engine would. Returns false if a commit came first. */
    private boolean upgrade() {
        String location = metadata();
        Path file = Path.of(URI.create(location));
        try {
            TableMetadata base = TableMetadataParser.read(org.apache.iceberg.Files.localInput(file.toFile()))
                    .upgradeToFormatVersion(3);
            List<Types.NestedField> columns = new ArrayList<>(base.schema().columns());
            columns.add(Types.NestedField.optional("channel")
                    .withId(base.lastColumnId() + 1)
                    .ofType(Types.StringType.get())
                    .withWriteDefault(Literal.of("web"))
                    .build());
            Path next = Files.writeString(
                    file.resolveSibling("09000-upgraded.metadata.json"),
                    TableMetadataParser.toJson(base.updateSchema(new Schema(columns))));
            return postgres.sql("UPDATE iceberg_tables SET metadata_location = 'file://" + next
                            + "' WHERE metadata_location = '" + location + "' RETURNING table_name")
                    .contains(STREAM);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void split() {
        cluster.client().admin().splitShard(STREAM, "shardId-000000000000", new HashKey(1L << 60, 0));
    }

    private void changeSchema() {
        cluster.client().schemas().put(STREAM, COLUMNS.formatted("integer", 24) + ", note text");
        // A worker that has not seen the schema yet would leave the new member out, so all of them are stopped first.
        cluster.client().deliveries().pause(STREAM);
        Await.until(
                "the workers have stopped",
                () -> cluster.client()
                        .groups()
                        .describeGroup("delivery." + STREAM)
                        .workers()
                        .isEmpty());
        cluster.client().deliveries().resume(STREAM);
        hasNotes = true;
        steps.done("the schema has changed");
    }

    private String metadata() {
        return postgres.sql("SELECT metadata_location FROM iceberg_tables WHERE table_name = 'orders'");
    }

    private void writeUntilCommit() {
        String before = metadata();
        write();
        Await.until("rows are committed", () -> !metadata().equals(before));
    }

    private void write() {
        try (Producer producer = cluster.client().producer(STREAM)) {
            List<CompletableFuture<?>> sent = new ArrayList<>();
            for (int i = 0; i < ORDERS_PER_ROUND; i++) {
                int id = expected.size();
                String total = id == LARGE_ORDER
                        ? "1" + "0".repeat(20) + ".00"
                        : BigDecimal.valueOf(id - 500, 2).toPlainString();
                String note = hasNotes ? "n" + id : null;
                String order = """
                        {"id": %d, "total": %s, "note": %s, "placed": 1700000000, "day": "2026-01-01", "region": %s, "small": 1,
                         "ratio": 0.5, "paid": true, "raw": "AP8=", "items": [{"sku": "é", "tags": {"a": "NaN"}}, null]}""".formatted(
                                id, total, note == null ? null : '"' + note + '"', id % 2 == 0 ? "\"a/b\"" : null);
                sent.add(producer.send("key-" + id % KEYS, order.getBytes(StandardCharsets.UTF_8)));
                expected.add(id + " " + total + " " + note);
            }
            producer.flush();
            sent.forEach(CompletableFuture::join);
        }
    }

    private boolean hasNoLag(String name) {
        var lag = cluster.client().groups().groupLag("delivery." + name);
        return !lag.shards().isEmpty() && lag.problems().isEmpty() && lag.records() == 0;
    }

    private void awaitDelivery(String name) {
        Await.until(
                "everything is delivered",
                Duration.ofMinutes(3),
                () -> hasNoLag(name),
                () -> cluster.client().deliveries().describe(name).reason());
        for (Optional<RetriedErrors> next = cluster.client().deliveries().retryErrors(name, "");
                next.isPresent();
                next = cluster.client()
                        .deliveries()
                        .retryErrors(name, next.get().object())) {
            assertThat(next.get().reason()).isEmpty();
        }
        steps.done("all " + name + " are delivered");
    }

    private void assertRows(String output) {
        assertThat(lines(output, "row ").sorted().toList())
                .isEqualTo(expected.stream().sorted().toList());
    }

    private static Stream<String> lines(String output, String prefix) {
        return output.lines().filter(line -> line.startsWith(prefix)).map(line -> line.substring(prefix.length()));
    }

    /** The build writes the class path of the program to a file in {@code target}. */
    private static List<String> java(String program) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED",
                "--add-opens=java.base/sun.util.calendar=ALL-UNNAMED",
                "@" + Path.of("target", "iceberg.args").toAbsolutePath(),
                source(program));
    }

    private static String source(String name) {
        return Path.of("src", "test", "iceberg", name).toAbsolutePath().toString();
    }

    private Program start(List<String> program, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(program);
        command.addAll(List.of("jdbc:" + postgres.url(), LocalPostgres.USER, LocalPostgres.PASSWORD));
        command.addAll(List.of(arguments));
        return Program.start(Files.createTempFile(directory, "reader", ".log"), directory, command);
    }

    private String run(List<String> program, String... arguments) throws IOException {
        try (Program reader = start(program, arguments)) {
            return output(reader);
        }
    }

    private static String output(Program program) {
        assertThat(program.exitCode(Duration.ofMinutes(5))).as(program::logTail).isZero();
        return program.output();
    }
}
