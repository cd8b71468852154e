package io.millrace.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.NewRecord;
import io.millrace.client.Producer;
import io.millrace.client.kpl.KplAggregator;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaSource;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.Await;
import io.millrace.testkit.GlueSample;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The command, run in this JVM against a real server. */
class SqlIT {
    private static final String SKIP = "SET 'millrace.on-bad-record' = 'skip';";
    private static final Path LOG =
            Path.of("../../tools/examples/src/main/resources/io/millrace/examples/apache-access-10k.log");

    @SharedCluster
    private static TestCluster server;

    @BeforeAll
    static void start() {
        server.streams().create("orders", 1);
        server.client().schemas().put("orders", "id integer, total decimal(6,2)");
        put("orders", Stream.of("{\"id\":1,\"total\":2.5}", "{\"id\":\"two\"}", "not JSON", "{\"ID\":3}"));
    }

    private static void put(String stream, Stream<String> records) {
        try (Producer producer = server.client().producer(stream)) {
            records.forEach(record -> producer.send(record.substring(0, 4), record.getBytes(UTF_8)));
        }
    }

    private static Sql ok(String statements, String... options) {
        return new Sql(server, statements, options).succeeds();
    }

    private static String error(String statements, String... options) {
        return new Sql(server, statements, options).fails();
    }

    @Test
    void readsAndWritesTheRecordsOfSubjects() {
        String sale = """
                {"type": "record", "name": "Sale", "fields": [{"name": "id", "type": "int"},
                 {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}},
                 {"name": "total", "type": {"type": "bytes", "logicalType": "decimal", "precision": 6, "scale": 2}}%s]}""";
        server.streams().create("sales", 1);
        server.streams().create("copies", 1);
        server.client().registry().register("sales-value", new SchemaSource(SchemaFormat.AVRO, sale.formatted("")));
        ok("INSERT INTO sales (id, `at`, total) VALUES (1, TO_TIMESTAMP_LTZ(1000, 3), 2.5)");
        // The schema's ID, 1, 1000 and 250, as Avro encodes them.
        assertThat(HexFormat.of()
                        .formatHex(server.streams().read("sales").get(0).data()))
                .matches("00\\w{8}02d00f0400fa");
        server.streams().put("sales", "k", "not Avro");
        String added = ", {\"name\": \"currency\", \"type\": \"string\", \"default\": \"GBP\"}";
        server.client().registry().register("sales-value", new SchemaSource(SchemaFormat.AVRO, sale.formatted(added)));
        String copy = "syntax = 'proto3'; message Copy { string currency = 1; double total = 2; }";
        server.client().registry().register("copies", new SchemaSource(SchemaFormat.PROTOBUF, copy));

        Sql copied = ok(
                SKIP + "INSERT INTO copies (currency, total) SELECT currency, total FROM sales",
                "--once",
                "--no-state");

        assertThat(copied.err()).contains("it has no schema ID");
        // The first message of the file, the default of the added field, and 2.5.
        assertThat(server.streams().read("copies"))
                .singleElement()
                .satisfies(record -> assertThat(HexFormat.of().formatHex(record.data()))
                        .endsWith("00" + "0a03474250" + "110000000000000440"));
    }

    @Test
    void readsGluesFraming() {
        server.streams().create("glued", 1);
        GlueSample order = GlueSample.named("protobuf");
        SchemaSource source = new SchemaSource(SchemaFormat.PROTOBUF, order.schema());
        server.client().registry().register("shop/glued", source);
        UUID guid =
                server.client().registry().register("glued", source).schema().guid();
        KplAggregator aggregator = new KplAggregator();
        for (byte[] data : List.of(order.withId(guid).zlib(), order.withId(guid).plain())) {
            assertThat(aggregator.add(new UserRecord("k", null, data))).isTrue();
        }
        server.client().put("glued", "k", aggregator.take().orElseThrow().data());

        assertThat(ok("SELECT id, counts['a'] AS a, due FROM glued", "-o", "json")
                        .out())
                .hasSize(2)
                .containsOnly("{\"id\":7,\"a\":2,\"due\":\"2026-05-18\"}");
        assertThat(ok(
                                "CREATE TABLE notes (note STRING) WITH ('stream' = 'glued', 'subject' = 'shop/glued'); SELECT * FROM notes",
                                "-o",
                                "json")
                        .out())
                .hasSize(2)
                .containsOnly("{\"note\":\"gift\"}");
    }

    @Test
    void findsTheMostRequestedPathsOfAStreamWithoutASchema() throws IOException {
        List<String> lines = Files.readAllLines(LOG);
        server.streams().create("web-log", 2);
        put("web-log", lines.stream().limit(5000));
        server.client().admin().updateShardCount("web-log", 3);
        put("web-log", lines.stream().skip(5000));
        List<String> expected = lines.stream()
                .collect(Collectors.groupingBy(line -> line.split(" ", -1)[6], Collectors.counting()))
                .entrySet()
                .stream()
                .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                .limit(10)
                .map(entry -> "{\"path\":\"" + entry.getKey() + "\",\"n\":" + entry.getValue() + "}")
                .toList();
        assertThat(ok(
                                "SELECT path, COUNT(*) AS n FROM (SELECT SPLIT_INDEX(data, ' ', 6) AS path FROM `web-log`) GROUP BY path ORDER BY n DESC LIMIT 10",
                                "-o",
                                "json",
                                "-p",
                                "2")
                        .out())
                .isEqualTo(expected);
    }

    @Test
    void badRecordsFailTheQueryUnlessTheyAreToBeSkipped() {
        Sql result = ok(SKIP + "SELECT id, total FROM orders");
        assertThat(result.out()).containsExactly("id  total", "1   2.50", "3   NULL");
        assertThat(result.err())
                .contains("column 'id': \"two\" is not a number", "Skipped 2 bad records of stream orders in total");
        assertThat(error("SELECT id FROM orders"))
                .contains("column 'id'", "shardId-000000000000", "Set 'on-bad-record' to 'skip'");
    }

    @Test
    void errorsShowTheirPositionInTheScript() {
        assertThat(error("SHOW TABLES;\nSELECT id total x FROM orders"))
                .contains("line 2, column 17", "\n  SELECT id total x FROM orders\n  " + " ".repeat(16) + "^");
        assertThat(error("SELECT nothing FROM orders")).contains("Column 'nothing' not found", "line 1, column 8");
        assertThat(error("SELECT * FROM ordres")).contains("SHOW TABLES");
        assertThat(error("INSERT INTO orders SELECT id, SUM(total) FROM orders GROUP BY id"))
                .contains("debezium-json");
        assertThat(error("DROP TABLE orders")).contains("SQL cannot change");
    }

    @Test
    void aQueryReadsTheChangesThatAJoinHasWritten() {
        server.streams().create("totals", 2);
        server.client().schemas().put("totals", "name text, orders integer");
        String changes = "totals /*+ OPTIONS('format' = 'debezium-json') */";
        ok(
                SKIP + "INSERT INTO " + changes + " SELECT name, COUNT(*) FROM orders"
                        + " JOIN (VALUES (1, 'odd'), (3, 'odd')) AS kinds (id, name) USING (id) GROUP BY name",
                "--once",
                "--no-state");

        assertThat(ok("SELECT name, orders FROM " + changes, "-o", "json").out())
                .containsExactly(
                        "{\"name\":\"odd\",\"orders\":1}",
                        "{\"$op\":\"-D\",\"name\":\"odd\",\"orders\":1}",
                        "{\"name\":\"odd\",\"orders\":2}");
    }

    @Test
    void aWindowClosesOnAQuietStream() {
        server.streams().create("quiet", 3);
        put("quiet", Stream.of("only"));
        PrintStream closing = new PrintStream(
                new ByteArrayOutputStream() {
                    @Override
                    public void flush() throws IOException {
                        if (toString(UTF_8).contains("{\"n\":1}")) {
                            throw new IOException("the reader has seen enough");
                        }
                    }
                },
                true,
                UTF_8);
        Assertions.assertTimeoutPreemptively(
                Await.LIMIT,
                () -> assertThat(
                                SqlMain.run(
                                        closing,
                                        System.err,
                                        "--endpoint",
                                        server.endpoint(),
                                        "--follow",
                                        "-o",
                                        "json",
                                        "-p",
                                        "4",
                                        "-e",
                                        "SELECT COUNT(*) AS n FROM TUMBLE(TABLE quiet, DESCRIPTOR(arrival), INTERVAL '1' SECOND) GROUP BY window_start, window_end"))
                        .isZero());
    }

    @Test
    void aFinishedInsertWithStateIsNotRepeated(@TempDir Path state) {
        server.streams().create("ids", 2);
        server.client().schemas().put("ids", "id integer");
        for (int run = 0; run < 2; run++) {
            ok(
                    SKIP + "CREATE VIEW v AS SELECT id FROM orders; INSERT INTO ids SELECT * FROM v",
                    "--once",
                    "--state",
                    state.toString());
        }
        assertThat(server.streams().read("ids"))
                .extracting(record -> new String(record.data(), UTF_8))
                .containsExactlyInAnyOrder("{\"id\":1}", "{\"id\":3}");
    }

    @Test
    void theForestFindsPlantedOutliersAcrossASnapshot() {
        server.streams().create("readings", 1);
        server.client().schemas().put("readings", "id integer, v double");
        Random random = new Random(1);
        put(
                "readings",
                IntStream.range(0, 1500)
                        .mapToObj(i -> "{\"id\":" + i + ",\"v\":"
                                + (i == 700 ? 90 : i == 1400 ? -90 : random.nextDouble()) + "}"));
        assertThat(ok(
                                "SELECT id FROM RANDOM_CUT_FOREST(input => TABLE readings, features => DESCRIPTOR(v), number_of_trees => 30) WHERE anomaly_score > 3",
                                "-o",
                                "json")
                        .out())
                .containsExactly("{\"id\":700}", "{\"id\":1400}");
    }

    @Test
    void thePartitionKeyIsNeverWrittenToADataColumnByAccident() {
        server.streams().create("ord", 1, "id integer, item text");
        server.streams().create("wider", 1, "id integer, item text, note text");
        server.streams().put("ord", "customer-7", "{\"id\":1,\"item\":\"tea\"}");
        for (String insert : List.of(
                "INSERT INTO wider SELECT * FROM ord",
                "INSERT INTO wider SELECT id, item, partition_key FROM ord",
                "INSERT INTO wider SELECT *, 'a note' FROM ord",
                "INSERT INTO wider (id, item, note) SELECT * FROM ord",
                "EXECUTE STATEMENT SET BEGIN INSERT INTO wider TABLE ord; END")) {
            assertThat(error(insert, "--once")).contains("partition_key", "column 'note'");
        }
        assertThat(server.streams().read("wider")).isEmpty();

        ok("""
                EXECUTE STATEMENT SET BEGIN
                  INSERT INTO wider SELECT id * 2, partition_key, 'a; b' FROM ord;
                  INSERT INTO wider (id, item, partition_key) SELECT * FROM ord;
                END""", "--once", "--no-state");
        assertThat(server.streams().texts("wider"))
                .containsExactlyInAnyOrder(
                        "{\"id\":2,\"item\":\"customer-7\",\"note\":\"a; b\"}",
                        "{\"id\":1,\"item\":\"tea\",\"note\":null}");
    }

    @Test
    void localTimesHaveTheOffsetOfTheSession() {
        server.streams().create("tokyo", 1);
        server.streams()
                .put(
                        "tokyo",
                        "k",
                        "{\"t\":\"2026-05-17T10:05:03Z\",\"wall\":\"2026-05-17 19:05:03\"}",
                        "{\"t\":\"2026-05-17T10:05:04Z\",\"wall\":\"2026-05-17T10:05:03Z\"}");
        assertThat(ok("""
                        SET 'table.local-time-zone' = 'Asia/Tokyo';
                        CREATE TABLE v (t TIMESTAMP_LTZ(3), wall TIMESTAMP(3)) WITH ('stream' = 'tokyo');
                        SELECT window_start, wall, COUNT(*) AS n FROM TUMBLE(TABLE v, DESCRIPTOR(t), INTERVAL '1' MINUTE)
                        GROUP BY window_start, window_end, wall""", "-o", "json").out())
                .containsExactly(
                        "{\"window_start\":\"2026-05-17T19:05:00+09:00\",\"wall\":\"2026-05-17T19:05:03+09:00\",\"n\":2}");
    }

    @Test
    void aValueThatCannotBeComputedIsABadRecordOfItsOwnInsertOnly() {
        server.streams().create("sizes", 1);
        server.streams().create("numbers", 1, "n integer");
        server.streams().create("texts", 1);
        server.streams().put("sizes", "k", "5", "-", "7");
        Sql result = ok(SKIP + """
                EXECUTE STATEMENT SET BEGIN
                  INSERT INTO numbers (n) SELECT CAST(data AS BIGINT) FROM sizes;
                  INSERT INTO texts (data) SELECT data FROM sizes;
                END""", "--once", "--no-state");
        String record = "record " + server.streams().read("sizes").get(1).sequenceNumber() + " in shardId-000000000000";
        assertThat(result.err()).contains("Skipped " + record, "'-'");
        assertThat(server.streams().texts("numbers")).containsExactly("{\"n\":5}", "{\"n\":7}");
        assertThat(server.streams().texts("texts")).containsExactly("5", "-", "7");
        assertThat(error("SELECT SUM(CAST(data AS BIGINT)) FROM sizes")).contains(record, "TRY_CAST");
    }

    @Test
    void quietShardsDoNotHoldWindowsOpenWithTheTablesOwnWatermark() {
        server.streams().create("sparse", 16);
        server.streams().create("minutes", 1, "opened timestamp, n integer");
        server.streams()
                .put(
                        "sparse",
                        "k",
                        "{\"t\":\"2026-05-17 10:05:03\"}",
                        "{\"other\":1}",
                        "{\"t\":null}",
                        "{\"t\":\"2026-05-17 10:07:00\"}");
        try (Sql query = new Sql(server, """
                CREATE TABLE v (t TIMESTAMP(3), WATERMARK FOR t AS t)
                WITH ('stream' = 'sparse', 'scan.idle-timeout' = '1 s', 'on-bad-record' = 'skip');
                INSERT INTO minutes
                SELECT window_start, COUNT(*) FROM TUMBLE(TABLE v, DESCRIPTOR(t), INTERVAL '1' MINUTE)
                GROUP BY window_start, window_end""", "-p", "2", "--no-state")) {
            query.await(
                    "the first window closes",
                    () -> !server.streams().read("minutes").isEmpty());
            assertThat(server.streams().texts("minutes"))
                    .containsExactly("{\"opened\":\"2026-05-17T10:05:00Z\",\"n\":1}");
        }
    }

    @Test
    void aRestartRepeatsNoOutputOfAnInsertWithoutState(@TempDir Path directory) throws IOException {
        server.streams().create("digits", 1, "n integer");
        server.streams().create("retried", 1, "n integer");
        server.streams().put("digits", "k", "{\"n\":1}");
        server.client().admin().updateShardCount("digits", 2);
        server.client().admin().awaitActive("digits", Await.LIMIT);
        // The child's record is read after the checkpoint that stores the output of the parent.
        server.streams().put("digits", "k", "{\"n\":10}");
        Path request = Files.createFile(directory.resolve("fail"));

        Sql result = ok(
                "CREATE FUNCTION fail AS 'io.millrace.sql.FailOnRequest'; INSERT INTO retried (n) SELECT fail(n, '"
                        + request + "') FROM digits",
                "--once",
                "--no-state");

        assertThat(result.err()).contains("A task failed");
        assertThat(server.streams().texts("retried")).containsExactly("{\"n\":1}", "{\"n\":10}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--follow", "--once"})
    void anInsertThatAppendsAsItReadsNeedsState(String mode) {
        String stream = "endless_" + mode.substring(2);
        server.streams().create(stream, 1);
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        PrintStream printer = new PrintStream(err, true, UTF_8);

        int status = SqlMain.run(
                printer,
                printer,
                "--endpoint",
                server.endpoint(),
                mode,
                "-e",
                "INSERT INTO " + stream + " (data) SELECT data FROM " + stream);

        assertThat(status).as(() -> err.toString(UTF_8)).isEqualTo(SqlFailure.USAGE);
        assertThat(err.toString(UTF_8)).contains("--state DIR");
    }

    @Test
    void anInsertChangesNoBinaryRecordOrTombstoneUnlessThatIsAccepted() {
        Stream.of("gzipped", "deleted", "as-text")
                .forEach(stream -> server.streams().create(stream, 1));
        server.streams().put("gzipped", "k", "valid \uFFFD");
        server.client().put("gzipped", "k", new byte[] {0x1f, (byte) 0x8b});
        server.streams().put("deleted", "k", "value", null);
        String copy = "INSERT INTO `as-text` SELECT * FROM ";

        assertThat(error(copy + "deleted", "--once", "--no-state")).contains("it is a tombstone", "scan.lossy-text");
        assertThat(error(copy + "gzipped", "--once", "--no-state")).contains("not UTF-8", "'raw'");
        ok("SELECT * FROM gzipped");
        ok(copy + "gzipped /*+ OPTIONS('on-bad-record' = 'skip') */", "--once", "--no-state");
        assertThat(server.streams().texts("as-text"))
                .isSubsetOf("value", "valid \uFFFD")
                .contains("valid \uFFFD");
        ok("SET 'millrace.scan.lossy-text' = 'true'; " + copy + "gzipped", "--once", "--no-state");
        assertThat(server.streams().texts("as-text")).endsWith("\u001f\uFFFD");
    }

    @Test
    void aResultThatLacksLateRowsIsAFailure() throws IOException {
        server.streams().create("tardy", 1);
        server.streams().create("counted", 1, "n integer");
        server.streams().put("tardy", "k", "{\"t\":\"2026-05-17 10:07:00\"}", "{\"t\":\"2026-05-17 10:05:03\"}");
        String insert = """
                CREATE TABLE v (t TIMESTAMP(3), WATERMARK FOR t AS t)
                WITH ('stream' = 'tardy', 'scan.watermark.emit.strategy' = 'on-event');
                INSERT INTO counted (n)
                SELECT COUNT(*) FROM TUMBLE(TABLE v, DESCRIPTOR(t), INTERVAL '1' MINUTE) GROUP BY window_start, window_end""";

        assertThat(error(insert, "--once", "--no-state"))
                .contains("lacks 1 of them", "--drop-late-rows", "another run would repeat");
        try (ServerSocket flink = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            System.setProperty("millrace.sql.connector", "target/connector/millrace-flink-connector.jar");
            assertThat(new Sql(server, insert, "--once", "--flink", "127.0.0.1:" + flink.getLocalPort())
                            .fails(SqlFailure.USAGE))
                    .contains("only the metrics of the Flink cluster", "--drop-late-rows");
        } finally {
            System.clearProperty("millrace.sql.connector");
        }
        ok(insert, "--once", "--no-state", "--drop-late-rows");
        assertThat(server.streams().texts("counted"))
                .as("the last window of each run")
                .containsExactly("{\"n\":1}", "{\"n\":1}");
    }

    @Test
    void theLateRowsOfAWindowJoinFailEveryRunWithItsState(@TempDir Path state) {
        String insert = tardyTable("joined") + """
                INSERT INTO `joined-out` (t) SELECT a.t
                FROM (SELECT * FROM TUMBLE(TABLE v, DESCRIPTOR(t), INTERVAL '1' MINUTE)) a
                JOIN (SELECT * FROM TUMBLE(TABLE v, DESCRIPTOR(t), INTERVAL '1' MINUTE)) b
                ON a.window_start = b.window_start AND a.window_end = b.window_end""";

        assertThat(error(insert, "--once", "--state", state.toString())).contains("lacks 2 of them");
        assertThat(error(insert, "--once", "--state", state.toString())).contains("lacks 2 of them");
        ok(insert, "--once", "--state", state.toString(), "--drop-late-rows");
        assertThat(server.streams().texts("joined-out")).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {
                "sorted; SELECT t FROM v ORDER BY t",
                "paired; SELECT a.t FROM v a JOIN v b ON a.t BETWEEN b.t - INTERVAL '1' SECOND AND b.t"
            })
    void lateRowsThatFlinkDoesNotCountMustBeAccepted(String stream, String query) {
        String insert = tardyTable(stream) + "INSERT INTO `" + stream + "-out` (t) " + query;

        ok(insert, "--once", "--no-state", "--drop-late-rows");
        assertThat(server.streams().texts(stream + "-out")).hasSize(2);
        assertThat(new Sql(server, insert, "--once", "--no-state").fails(SqlFailure.USAGE))
                .contains("does not count them", "--drop-late-rows");
    }

    /** Defines the table {@code v}, whose third row is late. */
    private static String tardyTable(String stream) {
        server.streams().create(stream, 1);
        server.streams().create(stream + "-out", 1, "t timestamp");
        Stream.of("10:07", "10:08", "10:05")
                .forEach(time -> server.streams().put(stream, "k", "{\"t\":\"2026-05-17 " + time + ":00\"}"));
        return """
                CREATE TABLE v (t TIMESTAMP(3), WATERMARK FOR t AS t - INTERVAL '1' SECOND)
                WITH ('stream' = '%s', 'scan.watermark.emit.strategy' = 'on-event');
                """.formatted(stream);
    }

    @Test
    void aSchemaNamesUnitsAndMetadata() {
        server.streams()
                .create(
                        "mqtt",
                        1,
                        "at timestamp(micros), born date(days), device text from partition_key, n integer from offset");
        server.streams().put("mqtt", "first", "{\"unrelated\":1}");
        try (Producer producer = server.client().producer("mqtt")) {
            producer.send(NewRecord.of("hall/7", "{\"at\":31536000000000,\"born\":365}".getBytes(UTF_8))
                    .withHeader("unit", "C"));
        }
        Sql result = ok(
                SKIP
                        + "SELECT `at`, born, device, n, record_key, record_headers, record_timestamp > `at` AS later FROM mqtt",
                "-o",
                "json");
        assertThat(result.out())
                .containsExactly(
                        "{\"at\":\"1971-01-01T00:00:00Z\",\"born\":\"1971-01-01\",\"device\":\"hall/7\",\"n\":1,"
                                + "\"record_key\":\"hall/7\",\"record_headers\":{\"unit\":\"C\"},\"later\":true}");
        assertThat(result.err()).contains("'unrelated'");
    }

    private static String event(String operation, String before, String after) {
        return "{\"before\":%s,\"after\":%s,\"source\":{\"connector\":\"postgresql\"},\"op\":\"%s\"}"
                .formatted(before, after, operation)
                .replace('\'', '"');
    }

    /** An update has no earlier row, and a delete has only the key. */
    private static void putEventsOfTheDefaultReplicaIdentity(String stream, String firstKey, String secondKey) {
        server.streams().create(stream, 2, "id integer, amount integer, note text");
        server.streams()
                .put(
                        stream,
                        firstKey,
                        event("c", "null", "{'id':1,'amount':10,'note':'long'}"),
                        event("u", "null", "{'id':1,'amount':15,'note':'__debezium_unavailable_value'}"));
        server.streams()
                .put(
                        stream,
                        secondKey,
                        event("r", "null", "{'id':2,'amount':100}"),
                        event("d", "{'id':2,'amount':0}", "null"),
                        null);
    }

    @Test
    void aDebeziumUpdateIsAnotherRowOnlyOnRequest() {
        server.streams().create("balances", 1, "id integer, amount integer");
        server.streams()
                .put(
                        "balances",
                        "{\"id\":1}",
                        event("c", "null", "{'id':1,'amount':10}"),
                        event("u", "null", "{'id':1,'amount':15}"));
        String sum = "SELECT SUM(amount) AS n FROM balances";

        assertThat(error(sum)).contains("'format' = 'debezium-json'", "'scan.envelope'");
        assertThat(error(SKIP + sum)).contains("'format' = 'debezium-json'");
        assertThat(ok(sum + " /*+ OPTIONS('scan.envelope' = 'debezium') */", "-o", "json")
                        .out())
                .containsExactly("{\"n\":25}");
    }

    @Test
    void debeziumEventsGiveTheRightSumWithTheDefaultReplicaIdentity() {
        putEventsOfTheDefaultReplicaIdentity("accounts", "{\"id\":1}", "{\"id\":2}");
        putEventsOfTheDefaultReplicaIdentity("rekeyed", "same", "same");
        String sum = "SELECT SUM(amount) AS n, MAX(note) AS note FROM ";
        for (String query : List.of(
                sum + "accounts /*+ OPTIONS('format' = 'debezium-json') */",
                "CREATE TABLE v (id BIGINT PRIMARY KEY NOT ENFORCED, amount BIGINT, note STRING)"
                        + " WITH ('stream' = 'rekeyed', 'format' = 'debezium-json');" + sum + "v")) {
            assertThat(ok(query, "-o", "json").out()).last().asString().endsWith("\"n\":15,\"note\":\"long\"}");
        }
        assertThat(error(sum + "rekeyed /*+ OPTIONS('format' = 'debezium-json') */"))
                .contains("PRIMARY KEY", "REPLICA IDENTITY FULL");
    }

    @Test
    void updatingResultsReachATopicAsKeyedRowsInKafkasPartitions() {
        server.streams().create("visits", 1);
        server.streams().put("visits", "k", "a", "b", "c", "d", "e", "f", "a", "b", "b");
        server.client().topics().create("rare", 3, Map.of());
        server.client().admin().awaitActive("rare", Await.LIMIT);
        String table = "CREATE TABLE v (page STRING PRIMARY KEY NOT ENFORCED, n BIGINT)"
                + " WITH ('stream' = 'rare', 'format' = 'upsert-json');";
        ok(
                table + "EXECUTE STATEMENT SET BEGIN"
                        + " INSERT INTO v SELECT data, COUNT(*) FROM visits GROUP BY data HAVING COUNT(*) < 3; END",
                "--once");

        assertThat(server.streams().read("rare"))
                .filteredOn(record -> record.partitionKey().equals("{\"page\":\"b\"}"))
                .extracting(record -> record.value() == null ? null : new String(record.value(), UTF_8))
                .containsExactly("{\"page\":\"b\",\"n\":1}", "{\"page\":\"b\",\"n\":2}", null);
        assertThat(ok(table + "SELECT SUM(n) AS n FROM v", "-o", "json").out())
                .last()
                .asString()
                .endsWith("\"n\":6}");

        ok("INSERT INTO rare SELECT data, data FROM visits", "--once", "--no-state");
        assertThat(server.streams().read("rare"))
                .hasSize(18)
                .allSatisfy(record -> assertThat(record.shardId())
                        .isEqualTo("shardId-00000000000" + Utils.toPositive(Utils.murmur2(record.key())) % 3));
    }

    @Test
    void anAmbiguousKeyDeletesNoRow() {
        server.streams().create("twins", 1);
        try (Producer producer = server.client().producer("twins")) {
            for (int id : new int[] {1234, 0x31323334}) {
                producer.send(new NewRecord(
                        ByteBuffer.allocate(4).putInt(id).array(), ("{\"id\":" + id + "}").getBytes(UTF_8), List.of()));
            }
            producer.send(new NewRecord("1234".getBytes(UTF_8), null, List.of()));
        }
        String query =
                "CREATE TABLE t (id INT PRIMARY KEY NOT ENFORCED) WITH ('stream' = 'twins', 'format' = 'upsert-json'%s); SELECT SUM(id) AS n FROM t";

        Sql detected = ok(SKIP + query.formatted(""), "-o", "json");
        assertThat(detected.err()).contains("set 'scan.key-format' to integer or text");
        assertThat(detected.out()).last().asString().endsWith(":825374726}");
        assertThat(ok(query.formatted(", 'scan.key-format' = 'integer'"), "-o", "json")
                        .out())
                .last()
                .asString()
                .endsWith(":1234}");
    }

    @Test
    void anotherMessageIsReadButReplacesNoRow() {
        server.streams().create("steps", 1);
        int id = server.client()
                .registry()
                .register(
                        "steps",
                        new SchemaSource(
                                SchemaFormat.PROTOBUF,
                                "syntax = 'proto3'; message Placed { int32 id = 1; int32 total = 2; } message Shipped { int32 id = 1; }"))
                .schema()
                .id();
        try (Producer producer = server.client().producer("steps")) {
            for (String message : List.of("0008011009", "02020801")) {
                producer.send("k", HexFormat.of().parseHex("00%08x%s".formatted(id, message)));
            }
        }

        assertThat(ok("SELECT id, total FROM steps", "-o", "json").out()).hasSize(2);
        Sql keyed = ok(SKIP + "SELECT id, total FROM steps /*+ OPTIONS('format' = 'upsert-json') */", "-o", "json");
        assertThat(keyed.out()).singleElement().asString().endsWith("\"total\":9}");
        assertThat(keyed.err()).contains("without the field 'total'");
    }

    @Test
    void anAuditRecordKeepsItsOwnFields() {
        server.streams().create("audit", 1);
        String schema = "{'properties':{'actor':{'type':'string'},'op':{'type':'string'},'source':{'type':'string'},"
                + "'before':{'properties':{'n':{'type':'integer'}}},'after':{'properties':{'n':{'type':'integer'}}}}}";
        var unused = server.client()
                .registry()
                .register("audit", new SchemaSource(SchemaFormat.JSON, schema.replace('\'', '"')));
        try (Producer producer = server.client().producer("audit")) {
            String record = "{'actor':'ann','op':'u','source':'web','before':{'n':1},'after':{'n':2}}";
            producer.send("k", record.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
        }

        assertThat(ok("SELECT actor, a.`after`.n FROM audit a", "-o", "json").out())
                .containsExactly("{\"actor\":\"ann\",\"n\":2}");
        assertThat(ok(
                                "CREATE TABLE later (n INT) WITH ('stream' = 'audit', 'scan.envelope' = 'debezium'); SELECT n FROM later",
                                "-o",
                                "json")
                        .out())
                .containsExactly("{\"n\":2}");
    }
}
