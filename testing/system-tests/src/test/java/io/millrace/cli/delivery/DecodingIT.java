package io.millrace.cli.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.millrace.cli.CommandLineHarness;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewRecord;
import io.millrace.client.Producer;
import io.millrace.client.kpl.KplAggregator;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaSource;
import io.millrace.common.record.UserRecord;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.RecordEncoder;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.GlueSample;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Avro and Protobuf records from {@code put} to deliveries, filters and {@code get}. In texts, ' stands for ". */
class DecodingIT {

    private static final String PASSWORD = "password-of-the-registry";
    private static final String SALE = "{'type':'record','name':'Sale','fields':[{'name':'id','type':'int'},"
            + "{'name':'total','type':{'type':'bytes','logicalType':'decimal','precision':8,'scale':2}}%s]}";

    private static Path directory;
    private static TestCluster cluster;
    private static MillraceClient client;

    /** Another registry, and the handler of a function. */
    private static HttpServer outside;

    private static volatile boolean isRegistryUp;
    private static final List<String> EVENTS = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        outside = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        outside.createContext("/schemas/ids/7", exchange -> {
            String expected = "Basic " + Base64.getEncoder().encodeToString(("ann:" + PASSWORD).getBytes(UTF_8));
            boolean isKnown = expected.equals(exchange.getRequestHeaders().getFirst("Authorization"));
            respond(
                    exchange,
                    !isRegistryUp ? 503 : isKnown ? 200 : 401,
                    "{\"schemaType\":\"PROTOBUF\",\"schema\":\"syntax='proto3'; message M { int32 n = 1; }\"}");
        });
        outside.createContext("/handler", exchange -> {
            EVENTS.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
            respond(exchange, 200, "{}");
        });
        outside.start();
        Map<String, String> settings = Map.of(
                "roles", "controller, node, delivery",
                "delivery.allowed-hosts", "http://127.0.0.1:*",
                "delivery.places", "lake=" + Files.createDirectory(directory.resolve("lake")));
        cluster = TestCluster.builder(directory.resolve("data"))
                .settings(settings)
                .start();
        client = MillraceClient.builder().endpoint(cluster.endpoint()).build();
    }

    private static void respond(HttpExchange exchange, int status, String body) throws IOException {
        exchange.sendResponseHeaders(status, body.length());
        exchange.getResponseBody().write(body.getBytes(UTF_8));
        exchange.close();
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
        outside.stop(0);
    }

    private static String run(String command) {
        return run(0, command);
    }

    private static String run(int status, String command) {
        List<String> arguments =
                new ArrayList<>(List.of(command.replace('\'', '"').split(" ")));
        arguments.addAll(List.of("--endpoint", cluster.endpoint()));
        try (CommandLineHarness cli = CommandLineHarness.connected()) {
            assertThat(cli.run(arguments.toArray(String[]::new)))
                    .as(() -> cli.out + cli.err)
                    .isEqualTo(status);
            return (cli.out + cli.err).replace('"', '\'');
        }
    }

    private static int register(String subject, String avro) {
        return client.registry()
                .register(subject, new SchemaSource(SchemaFormat.AVRO, avro.replace('\'', '"')))
                .schema()
                .id();
    }

    private static void put(String stream, NewRecord... records) {
        try (Producer producer = client.producer(stream)) {
            Stream.of(records).forEach(producer::send);
        }
    }

    private static NewRecord withKey(byte[] key, byte[] value) {
        return new NewRecord(key, value, List.of());
    }

    private static NewRecord hex(String data) {
        return NewRecord.of("k", HexFormat.of().parseHex(data));
    }

    /** The contents of the delivered objects whose names contain a text. */
    private static String files(String part) {
        try (Stream<Path> paths = Files.walk(directory.resolve("lake"))) {
            StringBuilder text = new StringBuilder();
            for (Path file : paths.filter(Files::isRegularFile).sorted().toList()) {
                if (directory.relativize(file).toString().contains(part)) {
                    text.append(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
                }
            }
            return text.toString().replace('"', '\'');
        } catch (IOException | UncheckedIOException renamedMeanwhile) {
            return "";
        }
    }

    private static String toPostgres(LocalPostgres postgres) throws IOException {
        return " --bucket lake --from trim-horizon --freshness 1s --postgres " + postgres.url() + " --user "
                + LocalPostgres.USER + " --access-key-file "
                + Files.writeString(directory.resolve("database"), LocalPostgres.PASSWORD);
    }

    private static void awaitRows(LocalPostgres postgres, String delivery, String query, String expected) {
        Await.until(
                query + " gives " + expected,
                () -> postgres.sql(query).equals(expected),
                () -> postgres.sql(query) + run("delivery describe " + delivery) + files(""));
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void aTableFollowsItsSubjectAndABadRecordStopsNothing() throws IOException, BadRecordException {
        try (LocalPostgres postgres = new LocalPostgres()) {
            run("stream create sales --shards 1");
            String first = SALE.formatted("");
            int firstId = register("sales-value", first);
            assertThat(run("delivery create sales --stream sales --schema sales-value --error-prefix bad/"
                            + toPostgres(postgres)))
                    .contains("ACTIVE");
            run("put sales {'id':1,'total':2.50} --schema sales-value");
            assertThat(run(1, "put sales {'id':1,'total':2.505} --schema sales-value"))
                    .contains("record 1 does not match the schema: field 'total': 2.505 is not a decimal(8,2)");
            awaitRows(postgres, "sales", "SELECT * FROM sales", "1|2.50");

            register(
                    "sales-value",
                    SALE.formatted(",{'name':'day','type':{'type':'int','logicalType':'date'},'default':0}"));
            put("sales", hex("00000000ff02"));
            run("put sales {'id':2,'total':1,'day':'2026-05-17'} --schema sales-value");
            put("sales", NewRecord.of("k", encode(firstId, first, "{'id':3,'total':0.05}")));

            awaitRows(postgres, "sales", "SELECT count(*) FROM sales", "3");
            assertThat(postgres.sql("SELECT * FROM sales ORDER BY id").lines())
                    .containsExactly("1|2.50|", "2|1.00|2026-05-17", "3|0.05|1970-01-01");
            Await.until("the bad record is written", () -> files("bad").contains("names schema 255"), () -> files(""));
            assertThat(run("get sales --decode -o raw"))
                    .contains("{'id':2,'total':1.00,'day':'2026-05-17'}", "is printed as it is");
            assertThat(run("get sales")).contains("--decode prints them as JSON");
            run("delivery delete sales");
        }
    }

    private static GlueSample registerGlue(String subject, String name) {
        GlueSample sample = GlueSample.named(name);
        SchemaSource source = new SchemaSource(SchemaFormat.valueOf(sample.type()), sample.schema());
        return sample.withId(
                client.registry().register(subject, source).schema().guid());
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void recordsInGluesFramingAreDeliveredAndPrinted() throws IOException {
        run("stream create glued --shards 1");
        GlueSample first = registerGlue("shop/glued", "avro");
        GlueSample key = registerGlue("shop/keys", "key-7");
        ByteArrayOutputStream bomb = new ByteArrayOutputStream();
        bomb.write(first.zlib(), 0, 18);
        try (OutputStream out = new DeflaterOutputStream(bomb)) {
            out.write(new byte[11 << 20]);
        }
        put("glued", NewRecord.of("k", bomb.toByteArray()), NewRecord.of("k", first.zlib()));
        try (LocalPostgres postgres = new LocalPostgres()) {
            run("delivery create glued --stream glued --schema shop/glued --primary-key id --error-prefix unglued/"
                    + toPostgres(postgres));
            awaitRows(postgres, "glued", "SELECT * FROM glued", "7|gift");

            GlueSample second = GlueSample.named("avro-2");
            client.registry()
                    .importGuid(
                            "shop/glued", new SchemaSource(SchemaFormat.AVRO, second.schema()), second.versionId(), 2);
            put("glued", NewRecord.of("k", second.plain()), withKey(key.zlib(), null));

            awaitRows(postgres, "glued", "SELECT * FROM glued", "8||Rome");
            KplAggregator aggregator = new KplAggregator();
            for (byte[] data : List.of(second.zlib(), first.plain())) {
                assertThat(aggregator.add(new UserRecord("k", null, data))).isTrue();
            }
            client.put("glued", "k", aggregator.take().orElseThrow().data());
            awaitRows(postgres, "glued", "SELECT * FROM glued ORDER BY id", "7|gift|Oslo\n8||Rome");
            Await.until("the bomb is written", () -> files("unglued").contains("more than 10 MiB"), () -> files(""));
            run("delivery delete glued");
        }
        assertThat(run("get glued --decode")).contains("{'id':7,'note':'gift'}", "{'id':7,'region':'eu'}");
        assertThat(run("get glued --decode -o raw")).contains("'Rome'}\n{'id':7,'note':'gift'}\n");
        assertThat(run("get glued")).contains("--decode prints them as JSON");
    }

    @Test
    void anErasureFindsAKeyInGluesFramingOrFails() {
        run("topic create people --partitions 1");
        GlueSample seven = registerGlue("shop/people", "key-7");
        GlueSample eight = GlueSample.named("key-8");
        byte[] value = {1};
        put(
                "people",
                withKey(seven.zlib(), value),
                withKey(eight.withId(seven.versionId()).plain(), value));
        String erase = "stream erase people --yes --key {'id':7}";

        assertThat(run(1, erase + " --dry-run")).contains("similar keys");
        assertThat(run(1, "stream erase people --dry-run --key {'id':9}")).contains("not in the subject people-key");
        assertThat(run(erase + " --key-schema shop/people")).contains("erased 1 record ");
        assertThat(run("get people --decode")).contains("{'id':8,").doesNotContain("{'id':7,");

        put("people", withKey(eight.plain(), value));
        assertThat(run(1, erase + " --exact"))
                .contains("cannot be decoded with its schema version " + eight.versionId());
    }

    private static byte[] encode(int id, String avro, String json) throws BadRecordException {
        return new RecordEncoder(id, SchemaParser.parse(SchemaType.AVRO, avro.replace('\'', '"'), Map.of()), "")
                .encode(json.replace('\'', '"').getBytes(UTF_8));
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void debeziumEventsAndTombstonesWithAvroKeysKeepATableCurrent() throws IOException, BadRecordException {
        String key = "{'type':'record','name':'Key','fields':[{'name':'id','type':'int'}]}";
        String event = "{'type':'record','name':'Envelope','fields':[{'name':'before','type':['null',"
                + SALE.formatted("") + "]},{'name':'after','type':['null','Sale']},{'name':'op','type':'string'},"
                + "{'name':'source','type':{'type':'map','values':'string'},'default':{}}]}";
        int keyId = register("changes-key", key);
        int eventId = register("changes-value", event);
        run("stream create changes --shards 1");
        for (int id = 1; id <= 2; id++) {
            byte[] value = encode(eventId, event, "{'op':'c','after':{'id':" + id + ",'total':1.25}}");
            put("changes", withKey(encode(keyId, key, "{'id':" + id + "}"), value));
        }
        put("changes", withKey(encode(keyId, key, "{'id':1}"), null));
        try (LocalPostgres postgres = new LocalPostgres()) {
            run("delivery create changes --stream changes --schema changes-value --primary-key id"
                    + toPostgres(postgres));
            awaitRows(postgres, "changes", "SELECT * FROM changes", "2|1.25");
            run("delivery delete changes");
        }
    }

    @Test
    void deliveriesAndFiltersWaitForAnotherRegistry() throws IOException {
        String url = "http://127.0.0.1:" + outside.getAddress().getPort();
        String registry = " --registry " + url + " --registry-user ann --registry-password-file "
                + Files.writeString(directory.resolve("password"), PASSWORD);
        run("stream create counts --shards 1");
        put("counts", hex("0000000007000801"), hex("0000000007000802"));
        String create = "delivery create %s --stream counts --bucket lake --from trim-horizon --freshness 1s";
        run(create.formatted("counts") + registry);
        run("function create twos --stream counts --from trim-horizon --filter {'data':{'n':[2]}} --url " + url
                + "/handler" + registry);
        for (String waiting : List.of("delivery describe counts", "function describe twos")) {
            Await.until(
                    waiting + " names the cause",
                    () -> run(waiting).contains("the schema registry is unavailable: 127.0.0.1 responded"),
                    () -> run(waiting));
        }
        assertThat(files("counts")).isEmpty();

        isRegistryUp = true;

        Await.until("the records are written", () -> files("counts").contains("{'n':1}\n{'n':2}\n"), () -> files(""));
        Await.until("the handler is called", () -> !EVENTS.isEmpty(), () -> run("function describe twos"));
        assertThat(String.join("", EVENTS)).contains("AAAAAAcACAI=").doesNotContain("AAAAAAcACAE=");
        assertThat(run("get counts -o raw" + registry)).isEqualTo("{'n':1}\n{'n':2}\n");

        assertThat(FileSearch.filesWith(directory.resolve("data"), PASSWORD)).isEmpty();
        assertThat(client.deliveries()
                        .describe("counts")
                        .decoding()
                        .orElseThrow()
                        .password())
                .isEqualTo("***");
        assertThat(run(1, "delivery update counts --registry http://127.0.0.1:1"))
                .contains("specify its password again");
        assertThat(run(1, create.formatted("elsewhere") + " --registry https://registry.invalid"))
                .contains("delivery.allowed-hosts");
        assertThat(run(1, create.formatted("unknown") + " --decode --schema none"))
                .contains("there is no schema none");
    }

    private static void register(String subject, SchemaFormat format, String text) {
        client.registry().register(subject, new SchemaSource(format, text.replace('\'', '"')));
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void aDeliveryHasOneProtobufMessage() throws IOException {
        String order = "syntax='proto3'; package shop; message Order { int32 id = 1; string customer = 2; }";
        register("two", SchemaFormat.PROTOBUF, order.replace("message", "message OrderKey { int32 id = 1; } message"));
        register("grown", SchemaFormat.PROTOBUF, order);
        register(
                "grown",
                SchemaFormat.PROTOBUF,
                order + " message OrderBatch { int32 id = 1; repeated Order orders = 2; }");
        run("stream create orders --shards 1");
        run("put orders {'id':1,'customer':'Ann'} --schema two --message Order");
        run("put orders {'id':1} --schema two --message OrderKey");
        run("put orders {'id':2,'customer':'Bob'} --schema grown --message Order");
        try (LocalPostgres postgres = new LocalPostgres()) {
            String create =
                    "delivery create %1$s --table %1$s --stream orders --primary-key id --error-prefix other/ --schema %2$s"
                            + toPostgres(postgres);
            assertThat(run(create.formatted("unsure", "two").replace("other/", "unsure/")))
                    .contains("is ACTIVE", "shop.OrderKey, shop.Order. The first one is delivered", "--message");
            awaitRows(postgres, "unsure", "SELECT * FROM unsure", "1");
            run("delivery delete unsure");
            assertThat(run(create.formatted("named", "two --message Order"))).doesNotContain("--message");
            run(create.formatted("grown", "grown"));
            for (String name : List.of("named", "grown")) {
                awaitRows(postgres, name, "SELECT * FROM " + name + " ORDER BY id", "1|Ann\n2|Bob");
            }
            Await.until(
                    "the other message is reported", () -> files("other").contains("it is the message shop.OrderKey"));
            run("delivery pause grown");
            run("schema delete grown 1");
            run("schema delete grown 1 --permanent");
            run("delivery resume grown");
            run("put orders {'id':3,'customer':'Cy'} --schema grown --message Order");
            awaitRows(postgres, "grown", "SELECT * FROM grown WHERE id = 3", "3|Cy");
            run("delivery delete named");
            run("delivery delete grown");
        }
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void anAuditRecordIsNoEnvelopeUnlessItsUserSaysSo() throws IOException {
        register(
                "audit",
                "{'type':'record','name':'Audit','fields':[{'name':'id','type':'int'},{'name':'op','type':'string'},"
                        + "{'name':'source','type':{'type':'record','name':'Source','fields':[{'name':'app','type':'string'}]}},"
                        + "{'name':'before','type':['null',{'type':'record','name':'Row','fields':[{'name':'n','type':'int'}]}]},"
                        + "{'name':'after','type':['null','Row']}]}");
        run("stream create audit --shards 1");
        run("put audit {'id':1,'op':'u','source':{'app':'web'},'before':{'n':2},'after':{'n':3}} --schema audit");
        try (LocalPostgres postgres = new LocalPostgres()) {
            String create = "delivery create %1$s --table %1$s --stream audit --schema audit" + toPostgres(postgres);
            run(create.formatted("whole"));
            run(create.formatted("opened") + " --envelope debezium");
            awaitRows(postgres, "whole", "SELECT id, op, before -> 'n', after -> 'n' FROM whole", "1|u|2|3");
            awaitRows(postgres, "opened", "SELECT * FROM opened", "3|u");
            awaitNotice("opened", "members beside 'before' and 'after' are left out");
            assertThat(cluster.metrics(0)).containsPattern("inexact_values_total\\{delivery=\"opened\".*} 1");

            run("delivery update opened --envelope none");
            assertThat(run("delivery describe opened"))
                    .containsPattern("envelope +NONE")
                    .doesNotContain("left out");
            run("put audit {'id':4,'op':'d','source':{'app':'web'},'before':{'n':3},'after':null} --schema audit");
            awaitRows(postgres, "opened", "SELECT id FROM opened WHERE op = 'd'", "4");
            assertThat(run("delivery describe whole")).doesNotContain("exactly");
            run("delivery delete whole");
            run("delivery delete opened");
        }
        assertThat(run(1, "delivery create lines --stream audit --bucket lake --envelope none"))
                .contains("only for FORMAT_PARQUET");
    }

    private static void awaitNotice(String delivery, String text) {
        Await.until(
                "the status has a notice",
                () -> run("delivery describe " + delivery).contains(text),
                () -> run("delivery describe " + delivery));
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void roundingIsShownForAColumnListAndStallsASubject() throws IOException {
        register("prices", SALE.formatted(",{'name':'t','type':'int'},{'name':'T','type':'int'}"));
        client.schemas().put("listed", "total decimal(8,2), t int, T int");
        run("stream create prices --shards 1");
        run("put prices {'id':1,'total':1.25,'t':2,'T':3} --schema prices");
        try (LocalPostgres postgres = new LocalPostgres()) {
            postgres.sql(
                    "CREATE TABLE listed (total numeric(8,1)); CREATE TABLE exact (total varchar(8), t oid, \"T\" \"char\")");
            String create =
                    "delivery create %1$s --table %1$s --stream prices --decode --schema %2$s" + toPostgres(postgres);
            run(create.formatted("listed", "listed"));
            run(create.formatted("exact", "prices"));
            awaitRows(postgres, "listed", "SELECT * FROM listed", "1.3|2|3");
            awaitRows(postgres, "exact", "SELECT * FROM exact", "1.25|2|3|1");
            awaitNotice("listed", "column 'total' of type numeric(8,1) changes values");
            run("put prices {'id':2,'total':1,'t':2,'T':34} --schema prices");
            awaitNotice("exact", "cannot hold the subject's int exactly");
            postgres.sql("ALTER TABLE exact ALTER \"T\" TYPE text");
            awaitRows(postgres, "exact", "SELECT \"T\" FROM exact WHERE id = 2", "34");
            run("delivery delete listed");
            run("delivery delete exact");
        }
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void noFieldVanishes() throws IOException {
        Random random = new Random(1);
        String wide = Stream.generate(
                        () -> ",{'name':'c" + Long.toHexString(random.nextLong()) + "','type':'int','default':0}")
                .limit(400)
                .collect(Collectors.joining());
        run("stream create backlog --shards 1");
        for (String name : List.of("amt", "stray", "amount")) {
            String subject = name.equals("stray") ? name : "backlog";
            register(subject, SALE.formatted(wide + ",{'name':'" + name + "','type':['null','int'],'default':null}"));
            run("put backlog {'id':" + name.length() + ",'total':1,'" + name + "':7} --schema " + subject);
        }
        String object = "{'type':'object','additionalProperties':false,'properties':{'id':{'type':'integer'}%s}}";
        register("plain", SchemaFormat.JSON, object.formatted(""));
        run("stream create plain --shards 1");
        run("put plain {'id':1}");
        try (LocalPostgres postgres = new LocalPostgres()) {
            run("delivery create backlog --stream backlog --schema backlog" + toPostgres(postgres));
            run("delivery create plain --stream plain --schema plain" + toPostgres(postgres));
            awaitRows(postgres, "plain", "SELECT * FROM plain", "1");
            register("plain", SchemaFormat.JSON, object.formatted(",'note':{'type':'string'}"));
            run("put plain {'id':2,'note':'new'}");
            awaitRows(postgres, "plain", "SELECT * FROM plain ORDER BY id", "1|\n2|new");
            awaitRows(postgres, "backlog", "SELECT count(*) FROM backlog", "3");
            assertThat(postgres.sql("SELECT amt, amount, to_json(b) -> 'stray' FROM backlog b ORDER BY id")
                            .lines())
                    .containsExactly("7||", "||", "|7|");
            run("delivery delete backlog");
            run("delivery delete plain");
        }
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    @Tag("long")
    void aRejectedRecordKeepsItsTypesForTheRetry() throws IOException {
        register("retried", SALE.formatted(",{'name':'state','type':'string'}"));
        run("stream create retried --shards 1");
        run("put retried {'id':1,'total':1,'state':'paid'} --schema retried");
        try (LocalPostgres postgres = new LocalPostgres()) {
            postgres.sql("CREATE TABLE retried (id int, state varchar(2))");
            run("delivery create retried --stream retried --schema retried --error-prefix again/"
                    + toPostgres(postgres));
            Await.until("the record is rejected", () -> files("again").contains("22001"));
            run("delivery pause retried");
            register("retried", SALE.formatted(",{'name':'state','type':'bytes'}"));
            postgres.sql("ALTER TABLE retried ALTER state TYPE bytea USING state::bytea");
            run("delivery retry-errors retried");
            assertThat(postgres.sql("SELECT state FROM retried")).isEqualTo("\\x70616964");
            run("delivery delete retried");
        }
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void aKeyThatNamesTwoRowsDeletesOneOnlyIfItsFormatIsKnown() throws IOException, BadRecordException {
        byte[] key = encode(register("numbers", "'long'"), "'long'", "10000");
        long binary = ByteBuffer.wrap(key).getLong();
        register("twins-value", "{'type':'record','name':'Twin','fields':[{'name':'id','type':'long'}]}");
        run("stream create twins --shards 1");
        run("put twins {'id':10000}");
        run("put twins {'id':" + binary + "}");
        put("twins", withKey(key, null));
        run("put twins {'id':1}");
        try (LocalPostgres postgres = new LocalPostgres()) {
            String create =
                    "delivery create %1$s --table %1$s --stream twins --schema twins-value --primary-key id --error-prefix twins/"
                            + toPostgres(postgres);
            Map<String, String> left =
                    Map.of("auto", "1\n10000\n" + binary, "integer", "1\n10000", "schema", "1\n" + binary);
            left.keySet().forEach(format -> run(create.formatted("by_" + format) + " --key-format " + format));
            left.forEach((format, ids) ->
                    awaitRows(postgres, "by_" + format, "SELECT id FROM by_" + format + " ORDER BY id", ids));
            Await.until("the key is reported", () -> files("twins").contains("set --key-format to integer or schema"));

            register("twins-key", "'long'");
            run(create.formatted("by_subject"));
            awaitRows(postgres, "by_subject", "SELECT id FROM by_subject ORDER BY id", "1\n" + binary);
            Stream.of("auto", "integer", "schema", "subject")
                    .forEach(name -> client.deliveries().delete("by_" + name));
        }
    }
}
