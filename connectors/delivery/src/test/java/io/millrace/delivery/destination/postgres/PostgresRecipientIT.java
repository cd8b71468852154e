package io.millrace.delivery.destination.postgres;

import static io.millrace.delivery.format.TestRecords.kafka;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.Timers;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.DeadLetterLine;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.format.TestRecords;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.formats.value.Symbol;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.Tool;
import io.millrace.workers.http.AllowedHost;
import io.millrace.workers.http.AllowedHosts;
import io.millrace.workers.http.EndpointCaller;
import io.millrace.workers.http.EndpointException;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.hc.client5.http.impl.InMemoryDnsResolver;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Batches against a real database. */
@Needs(Tool.POSTGRESQL)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PostgresRecipientIT {

    /** Timers fire only when a test says so. Several threads set them, which the simulated environment does not allow. */
    private final Queue<Runnable> pending = new ConcurrentLinkedQueue<>();

    private final Timers timers = new Timers() {
        @Override
        public Timer after(Duration delay, Runnable task) {
            pending.add(task);
            return () -> pending.remove(task);
        }

        @Override
        public Timer every(Duration pause, Runnable task) {
            throw new UnsupportedOperationException();
        }
    };
    private final EndpointCaller caller = caller("http://127.0.0.1:*", "127.0.0.1:*");
    private LocalPostgres postgres;

    @BeforeAll
    void start() {
        postgres = new LocalPostgres();
    }

    @AfterAll
    void stop() {
        postgres.close();
    }

    @AfterEach
    void closeIdleConnections() {
        Stream.generate(pending::poll).takeWhile(Objects::nonNull).forEach(Runnable::run);
    }

    /** Every name resolves to loopback. */
    private EndpointCaller caller(String... allowed) {
        InMemoryDnsResolver names = new InMemoryDnsResolver();
        names.add("127.0.0.1", InetAddress.getLoopbackAddress());
        names.add("db.invalid", InetAddress.getLoopbackAddress());
        return new EndpointCaller(
                new AllowedHosts(Stream.of(allowed).map(AllowedHost::parse).toList()),
                names,
                timers,
                EndpointCaller.LONGEST_REQUEST,
                1);
    }

    private static PostgresRecipient recipient(
            String url, String password, String table, String columns, String... key) {
        return new PostgresRecipient(
                table,
                new Database(DatabaseUrl.parse(url).orElseThrow(), LocalPostgres.USER, password),
                Layout.of(Table.parse(table).orElseThrow(), Schema.parse(columns), List.of(key)));
    }

    private PostgresRecipient checked(String table, String columns, String... key) {
        PostgresRecipient recipient = recipient(postgres.url(), LocalPostgres.PASSWORD, table, columns, key);
        recipient.check(caller);
        return recipient;
    }

    /** Returns the reasons for the rejected records. */
    private List<String> send(PostgresRecipient recipient, String batchId, String... records) {
        return send(
                recipient,
                batchId,
                IntStream.range(0, records.length)
                        .mapToObj(i -> TestRecords.plain(i, records[i]))
                        .toList());
    }

    private List<String> send(PostgresRecipient recipient, String batchId, List<ConsumerRecord> records) {
        return send(recipient, batchId, records, OptionalLong.empty());
    }

    private List<String> send(
            PostgresRecipient recipient, String batchId, List<ConsumerRecord> records, OptionalLong sentSince) {
        ObjectBytes lines = new ObjectBytes();
        for (ConsumerRecord record : records) {
            RecordContents contents = RecordContents.of(
                    record, List.of(), recipient.payloads().orElseThrow(), new DeadLetterLine("arn", ""));
            assertThat(contents.isDeadLetter()).isFalse();
            lines.write(contents.pieces());
        }
        Recipient.Batch batch = new Recipient.Batch(
                batchId, MissingNode.getInstance(), lines, 1, sentSince, new Recipient.Source("id", false, List.of()));
        Receipt receipt = recipient.send(caller, batch, recipient.encode(batch, 0), () -> 0);
        return new BufferedReader(new InputStreamReader(receipt.refused().open(), StandardCharsets.UTF_8))
                .lines()
                .toList();
    }

    @Test
    void everyTypeArrivesWithItsValue() {
        PostgresRecipient recipient = checked(
                "types",
                "t text, i integer, n int, s tinyint, d double, f float, b boolean, at timestamp, day date, raw binary,"
                        + " m decimal(10,2), big decimal(38,9), o {name text, born date}, l [integer], k map<int,text>");

        assertThat(send(
                        recipient,
                        "types",
                        "{'T':'K\u00f6ln\\t\\\\N\\n\\\\.','i':'9223372036854775807','n':-1,'s':7,'d':'NaN','f':0.1,'b':'TRUE',"
                                + "'at':1700000000.5,'day':'2026-05-17','raw':'AP8=','m':12.5,'big':-1e-9,"
                                + "'o':{'name':'a\\\\b','x':1},'l':[1,null],'k':{'01':'v'},'unknown':1}",
                        "{'t':''}"))
                .isEmpty();

        assertThat(postgres.sql("SELECT * FROM types WHERE t <> ''"))
                .isEqualTo(
                        "K\u00f6ln\t\\N\n\\.|9223372036854775807|-1|7|NaN|0.1|t|2023-11-14 22:13:20.5+00|2026-05-17|\\x00ff|12.50"
                                + "|-0.000000001|{\"born\": null, \"name\": \"a\\\\b\"}|[1, null]|{\"1\": \"v\"}");
        assertThat(postgres.sql("SELECT count(*) FROM types WHERE t = '' AND i IS NULL AND o IS NULL"))
                .isEqualTo("1");
    }

    @Test
    void badRowsAreRejectedAloneAndARepeatedBatchLoadsNothing() {
        postgres.sql("CREATE TABLE parents (id int PRIMARY KEY); INSERT INTO parents VALUES (1);"
                + " CREATE TABLE strict (id bigint NOT NULL, t varchar(3) UNIQUE, extra serial,"
                + " parent int REFERENCES parents DEFERRABLE INITIALLY DEFERRED)");
        PostgresRecipient recipient = checked("strict", "id integer, t text, parent int");
        String[] records = {
            "{'id':1,'t':'a'}",
            "{'id':null}",
            "{'id':2,'t':'long'}",
            "{'id':3,'t':'a'}",
            "{'id':'x'}",
            "{'id':4,'t':'\\u0000'}",
            "{'id':5,'parent':2}",
            "{'id':6,'parent':1}"
        };

        assertThat(send(recipient, "strict", records))
                .zipSatisfy(
                        List.of("23502", "22001", "23505", "column 'id'", "U+0000", "23503"),
                        (line, reason) -> assertThat(line).contains(reason));
        assertThat(send(recipient, "strict", records)).hasSize(6);
        postgres.sql("INSERT INTO parents VALUES (2)");
        assertThat(send(recipient, "strict", records))
                .hasSize(6)
                .last()
                .asString()
                .contains("would fit now");

        assertThat(postgres.sql("SELECT id FROM strict ORDER BY id").lines()).containsExactly("1", "6");
    }

    @Test
    void holdersThatSendTheSameBatchAtOnceStoreItOnce() {
        PostgresRecipient recipient = checked("raced", "id integer");
        Stream.generate(() -> CompletableFuture.supplyAsync(
                        () -> send(recipient, "raced", "{'id':1}"), task -> new Thread(task).start()))
                .limit(4)
                .toList()
                .forEach(sent -> assertThat(sent.join()).isEmpty());

        assertThat(postgres.sql("SELECT count(*) FROM raced")).isEqualTo("1");
    }

    @Test
    void namesAreQuoted() {
        postgres.sql("CREATE SCHEMA \"My ? Shop\"");
        PostgresRecipient recipient = checked("My ? Shop.a\"; b {x}", "select text, \"a\\\") b\" integer");

        assertThat(send(recipient, "names", "{'select':'x'}")).isEmpty();

        assertThat(postgres.sql("SELECT \"select\", \"a\"\") b\" FROM \"My ? Shop\".\"a\"\"; b {x}\""))
                .isEqualTo("x|");
    }

    @Test
    void aFailureOfTheTableRejectsNoRows() {
        PostgresRecipient recipient = checked("changed", "id integer");
        postgres.sql("ALTER TABLE changed RENAME id TO other");
        assertThatThrownBy(() -> send(recipient, "changed", "{'id':1}"))
                .isInstanceOf(EndpointException.class)
                .hasMessageContaining("column \"id\" of relation \"changed\" does not exist");
        assertThatThrownBy(() -> recipient.check(caller)).hasMessageContaining("does not exist");

        postgres.sql("ALTER TABLE changed RENAME other TO id");
        assertThat(send(recipient, "changed", "{'id':1}")).isEmpty();
        assertThat(postgres.sql("SELECT id FROM changed")).isEqualTo("1");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            tsvector | a:1    | a:x
            ltree    | a.b    | a..b
            hstore   | a=>1   | =>
            """)
    void aValueThatOnlyTheDatabaseCanJudgeIsRejected(String type, String good, String bad) {
        postgres.sql("CREATE EXTENSION IF NOT EXISTS ltree; CREATE EXTENSION IF NOT EXISTS hstore;"
                + " CREATE TABLE of_" + type + " (id int NOT NULL, v " + type + ")");
        PostgresRecipient recipient = checked("of_" + type, "id int, v text");
        String wrong = "{'id':1,'v':'" + bad + "'}";

        assertThat(send(recipient, type + "1", wrong)).hasSize(1);
        assertThat(send(recipient, type + "2", wrong, "{'id':2,'v':'" + good + "'}", wrong))
                .hasSize(2);

        assertThat(postgres.sql("SELECT id FROM of_" + type)).isEqualTo("2");
    }

    private PostgresRecipient withTrigger(String table, String timing, String body) {
        postgres.sql("CREATE TABLE " + table + " (id int NOT NULL); CREATE FUNCTION " + table
                + "() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN " + body + "; RETURN NEW; END $$;"
                + " CREATE TRIGGER t " + timing + " INSERT ON " + table + " FOR EACH ROW EXECUTE FUNCTION " + table
                + "()");
        return checked(table, "id int");
    }

    @ParameterizedTest
    @ValueSource(strings = {"XY123", "40001", "42501"})
    void aTriggerMayRejectRowsWithAnySqlstate(String state) {
        String table = "own_" + state.toLowerCase(Locale.ROOT);
        PostgresRecipient recipient = withTrigger(
                table,
                "BEFORE",
                "IF coalesce(NEW.id, 1) % 2 = 1 THEN RAISE 'odd' USING ERRCODE = '" + state + "'; END IF");

        assertThat(send(recipient, table + "1", "{'id':1}"))
                .singleElement()
                .asString()
                .contains("odd", state);
        assertThat(send(recipient, table + "2", "{'id':2}", "{'id':3}")).hasSize(1);

        assertThat(postgres.sql("SELECT id FROM " + table)).isEqualTo("2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"BEFORE", "AFTER"})
    void aBrokenTriggerRejectsNoRows(String timing) {
        String table = "broken_" + timing.toLowerCase(Locale.ROOT);
        PostgresRecipient recipient = withTrigger(table, timing, "INSERT INTO audit_" + table + " VALUES (1)");
        assertThatThrownBy(() -> send(recipient, table, "{'id':1}", "{'id':2}"))
                .isInstanceOf(EndpointException.class)
                .hasMessageContaining("audit_" + table);

        postgres.sql("CREATE TABLE audit_" + table + " (n int)");
        assertThat(send(recipient, table, "{'id':1}", "{'id':2}")).isEmpty();
    }

    @Test
    void aFailureThatADefaultRowHasTooIsTheTables() {
        PostgresRecipient recipient = withTrigger("typo", "BEFORE", "EXECUTE 'SELEC 1'");
        assertThatThrownBy(() -> send(recipient, "typo", "{'id':1}")).hasMessageContaining("syntax error");
    }

    @Test
    void manyDuplicatesTakeFewStatements() {
        postgres.sql("CREATE TABLE repeats (id int PRIMARY KEY); INSERT INTO repeats SELECT generate_series(0, 999);"
                + " CREATE SEQUENCE copies; CREATE FUNCTION count_copies() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN"
                + " IF current_query() LIKE 'COPY%' THEN PERFORM nextval('copies'); END IF; RETURN NULL; END $$;"
                + " CREATE TRIGGER t BEFORE INSERT ON repeats EXECUTE FUNCTION count_copies()");
        String[] records = IntStream.rangeClosed(0, 1000)
                .mapToObj(id -> "{'id':" + id + "}")
                .toArray(String[]::new);

        assertThat(send(checked("repeats", "id int"), "repeats", records)).hasSize(1000);

        assertThat(postgres.sql("SELECT count(*) FROM repeats")).isEqualTo("1001");
        assertThat(Integer.parseInt(postgres.sql("SELECT last_value FROM copies")))
                .isLessThan(20);
    }

    @Test
    void theRowsBetweenBadOnesAreCopiedInBulk() {
        postgres.sql("CREATE TABLE sparse2 (id int CHECK (id % 100 <> 50), statement text DEFAULT current_query())");
        String[] records =
                IntStream.range(0, 2000).mapToObj(id -> "{'id':" + id + "}").toArray(String[]::new);

        assertThat(send(checked("sparse2", "id int"), "sparse2", records)).hasSize(20);

        assertThat(postgres.sql("SELECT count(*), count(DISTINCT id), bool_and(statement LIKE 'COPY%') FROM sparse2"))
                .isEqualTo("1980|1980|t");
    }

    /** COPY finds a failed check at once, a duplicate later, and a missing parent at the end, without its line. */
    @ParameterizedTest
    @CsvSource({"2, 1000", "10, 3000", "100, 3000", "5000, 24000"})
    void eachRowIsLoadedInOrderOrRejectedOnce(int oneIn, int count) {
        String table = "mixed" + oneIn;
        postgres.sql("CREATE TABLE " + table + " (id int PRIMARY KEY, n int CHECK (n >= 0), parent int REFERENCES "
                + table + " DEFERRABLE INITIALLY DEFERRED, position serial)");
        Random random = new Random(oneIn);
        List<String> records = new ArrayList<>();
        List<String> good = new ArrayList<>();
        for (int n = 0; n < count; n++) {
            int fault = n > 0 && random.nextInt(oneIn) == 0 ? random.nextInt(3) : -1;
            int id = fault == 0 ? Integer.parseInt(good.getLast()) : n;
            records.add("{'id':" + id + ",'n':" + (fault == 1 ? -1 : n) + ",'parent':" + (fault == 2 ? -1 : 0) + "}");
            if (fault < 0) {
                good.add(String.valueOf(n));
            }
        }

        assertThat(send(checked(table, "id int, n int, parent int"), table, records.toArray(String[]::new)))
                .isNotEmpty()
                .hasSize(count - good.size());

        assertThat(postgres.sql("SELECT n FROM " + table + " ORDER BY position")
                        .lines()
                        .toList())
                .isEqualTo(good);
    }

    @Test
    void listsFillArraysAndMissingMembersLeaveDefaults() {
        postgres.sql(
                "CREATE EXTENSION IF NOT EXISTS hstore; CREATE TABLE shapes (id int GENERATED ALWAYS AS IDENTITY,"
                        + " status text DEFAULT 'new', tags text[], grid int[][], raw bytea[], docs jsonb[], labels hstore, day date)");
        PostgresRecipient recipient = checked(
                "shapes",
                "id int, status text, tags [text], grid [[int]], raw [binary], docs text, labels map<text,text>, day date");

        assertThat(send(
                        recipient,
                        "shapes",
                        "{'tags':['a,b','NULL',null,'\\\\\\\"',''],'grid':[[1,2],[3,4]],'raw':['AP8='],'docs':[{'a':0.0000001}],"
                                + "'labels':{'k':'v','n':null},'day':'0000-03-15'}",
                        "{'status':null,'tags':[],'day':'infinity'}",
                        "{'id':9,'status':'paid'}"))
                .isEmpty();

        assertThat(postgres.sql(
                                "SELECT id, status, to_json(tags), grid, raw[1], docs[1], labels, day FROM shapes ORDER BY id")
                        .lines())
                .containsExactly(
                        "1|new|[\"a,b\",\"NULL\",null,\"\\\\\\\"\",\"\"]|{{1,2},{3,4}}|\\x00ff|{\"a\": 0.0000001}|\"k\"=>\"v\", \"n\"=>NULL|0001-03-15 BC",
                        "2||[]|||||infinity",
                        "9|paid||||||");
    }

    @Test
    void envelopesAreOpenedAndARecordWithoutColumnsIsRejected() {
        assertThat(send(
                        checked("wrapped", "id int, v text"),
                        "wrapped",
                        "{'schema':null,'payload':{'id':1,'v':0.0000001}}",
                        "{'before':null,'after':{'id':2},'op':'c'}",
                        "{'other':3}"))
                .singleElement()
                .asString()
                .contains("fills no column");

        assertThat(postgres.sql("SELECT * FROM wrapped ORDER BY id").lines()).containsExactly("1|0.0000001", "2|");
    }

    @Test
    void aBusyDeliveryKeepsItsConnectionAndAnIdleOneClosesIt() {
        postgres.sql("CREATE TABLE sessions (id int, pid int DEFAULT pg_backend_pid())");
        PostgresRecipient recipient = checked("sessions", "id int");
        send(recipient, "sessions1", "{'id':1}");
        send(recipient, "sessions2", "{'id':2}");
        assertThat(postgres.sql("SELECT count(DISTINCT pid) FROM sessions")).isEqualTo("1");

        postgres.sql("SELECT pg_terminate_backend(min(pid), 10000) FROM sessions");
        assertThat(send(recipient, "sessions3", "{'id':3}")).isEmpty();

        closeIdleConnections();
        Await.until(
                "the connection is closed",
                () -> postgres.sql("SELECT count(*) FROM pg_stat_activity WHERE pid IN (SELECT pid FROM sessions)")
                        .equals("0"));
    }

    @Test
    void metadataFillsColumnsAndSurvivesTheErrorOutput() {
        PostgresRecipient recipient = checked(
                "readings",
                "v int, device text from partition_key, at timestamp from timestamp, h map<text,text> from headers,"
                        + " k binary from key, o integer from offset");
        String line = send(checked("elsewhere", "other int"), "elsewhere", List.of(kafka(42, "k", "{'v':1}")))
                .get(0);

        assertThat(send(
                        recipient,
                        "readings",
                        List.of(FailedRecord.parse(line, new ErrorSource("s", 0), 1)
                                .record())))
                .isEmpty();

        assertThat(postgres.sql("SELECT * FROM readings"))
                .isEqualTo("1|sensors/7|1970-01-01 00:00:05+00|{\"none\": null, \"source\": \"till\"}|\\x6b|42");
    }

    @Test
    void everyFormOfAChangeIsApplied() {
        PostgresRecipient recipient = checked("current", "id int, v text, big text", "id");
        String unchanged = "'big':'__debezium_unavailable_value'";
        send(
                recipient,
                "current1",
                IntStream.rangeClosed(1, 8)
                        .mapToObj(id -> "{'id':" + id + ",'v':'a','big':'kept'}")
                        .toArray(String[]::new));

        assertThat(send(
                        recipient,
                        "current2",
                        List.of(
                                kafka(0, "1", null),
                                kafka(1, "{'schema':{'type':'struct'},'payload':{'id':2}}", null),
                                kafka(2, null, "{'before':{'id':3,'v':{}},'after':null,'op':'d'}"),
                                kafka(3, null, "{'id':4,'__deleted':'true'}"),
                                kafka(4, "{'id':5}", "{'v':'from key'}"),
                                kafka(5, null, "{'before':null,'after':{'id':6,'v':'b'," + unchanged + "},'op':'u'}"),
                                kafka(6, null, "{'before':{'id':7},'after':{'id':70,'v':'moved'},'op':'u'}"),
                                kafka(
                                        7,
                                        null,
                                        "{'before':{'id':8},'after':{'id':80,'v':'100%'," + unchanged + "},'op':'u'}"),
                                kafka(8, null, "{'after':{'id':9," + unchanged + "},'op':'c'}"),
                                kafka(9, "5", "{'v':'no key'}"),
                                kafka(10, null, null))))
                .zipSatisfy(
                        List.of("REPLICA IDENTITY FULL", "key column 'id'", "key column 'id'"),
                        (line, reason) -> assertThat(line).contains(reason));

        assertThat(postgres.sql("SELECT * FROM current ORDER BY id").lines())
                .containsExactly("5|from key|", "6|b|kept", "70|moved|", "80|100%|kept");
    }

    @Test
    void aRepeatedBatchDoesNotApplyARejectedChangeAfterLaterOnes() {
        postgres.sql("CREATE TABLE stale (id int PRIMARY KEY, v int CONSTRAINT small CHECK (v < 10))");
        PostgresRecipient recipient = checked("stale", "id int, v int", "id");
        String[] records = {"{'id':1,'v':99}", "{'id':1,'v':2}", "{'id':2,'v':99}", "{'id':3,'v':3}"};
        assertThat(send(recipient, "stale1", records)).hasSize(2);
        send(recipient, "stale2", "{'id':3,'v':4}");
        assertThat(send(recipient, "stale1", records)).hasSize(2).allMatch(line -> line.contains("23514"));

        postgres.sql("ALTER TABLE stale DROP CONSTRAINT small");
        assertThat(send(recipient, "stale1", records)).hasSize(2);

        assertThat(postgres.sql("SELECT * FROM stale ORDER BY id").lines()).containsExactly("1|2", "3|4");
    }

    @Test
    void aRestoredClusterAppliesOnlyTheChangesAfterThoseOfTheLostOne() {
        postgres.sql("CREATE TABLE restored (id int PRIMARY KEY, v int CONSTRAINT small CHECK (v < 10))");
        PostgresRecipient recipient = checked("restored", "id int, v int", "id");
        List<ConsumerRecord> records = List.of(
                kafka(0, null, "{'id':1,'v':99}"),
                kafka(1, null, "{'id':1,'v':1}"),
                kafka(2, null, "{'id':2,'v':99}"),
                kafka(3, null, "{'id':3,'v':3}"),
                kafka(4, null, "{'id':3,'v':4}"));
        send(recipient, "restored1", records.subList(0, 1));
        send(recipient, "restored2", records.subList(1, 4));
        postgres.sql("ALTER TABLE restored DROP CONSTRAINT small");

        assertThat(send(recipient, "restored1", records, OptionalLong.of(1))).hasSize(2);

        assertThat(postgres.sql("SELECT * FROM restored ORDER BY id").lines()).containsExactly("1|1", "3|4");
    }

    @Test
    void aKeyNeedsItsColumnsAndAUniqueIndex() {
        postgres.sql("CREATE TABLE loose (id int)");
        assertThatThrownBy(() -> checked("loose", "id int", "id"))
                .hasMessageContaining("no primary key or unique index");
        assertThatThrownBy(() -> checked("loose", "id int", "ID")).hasMessageContaining("no column 'ID'");
    }

    /**
     * Random changes, in batches that are repeated at random, give the table that applying each change once and in order
     * gives. One key has two spellings, and in some batches a check rejects changes.
     */
    @Test
    void randomChangesEndAsIfAppliedOneByOne() {
        postgres.sql("CREATE TABLE model (shop uuid, id int, v int CHECK (v >= 0), big text, PRIMARY KEY (shop, id))");
        PostgresRecipient recipient = checked("model", "shop text, id int, v int, big text", "shop", "id");
        Random random = new Random(Long.getLong("fuzz.seed", Seeds.shifted(1)));
        Map<Integer, String> bigs = new TreeMap<>();
        Map<Integer, Integer> values = new TreeMap<>();
        List<String[]> batches = new ArrayList<>();
        for (int round = 0; round < 40; round++) {
            String[] records = new String[1 + random.nextInt(random.nextBoolean() ? 12 : 700)];
            boolean isRough = random.nextInt(3) == 0;
            boolean hasSpellings = random.nextBoolean();
            for (int i = 0; i < records.length; i++) {
                int id = random.nextInt(records.length);
                String shop =
                        (hasSpellings && random.nextInt(4) == 0 ? "A" : "a") + "0000000-0000-0000-0000-000000000000";
                String key = "'shop':'" + shop + "','id':" + id;
                int v = isRough && random.nextInt(50) == 0 ? -1 : random.nextInt(1000);
                boolean keepsBig = isRough && random.nextInt(50) == 0;
                String big = keepsBig ? "__debezium_unavailable_value" : "b" + v;
                if (random.nextInt(3) == 0) {
                    records[i] = "{'before':{" + key + "},'op':'d'}";
                    values.remove(id);
                    continue;
                }
                records[i] = "{'after':{" + key + ",'v':" + v + ",'big':'" + big + "'},'op':'u'}";
                if (v >= 0 && (!keepsBig || values.containsKey(id))) {
                    values.put(id, v);
                    bigs.put(id, keepsBig ? bigs.getOrDefault(id, "") : big);
                }
            }
            batches.add(records);
            send(recipient, "model" + round, records);
            int repeated = random.nextInt(batches.size());
            send(recipient, "model" + repeated, batches.get(repeated));

            assertThat(postgres.sql("SELECT id, v, big FROM model ORDER BY id").lines())
                    .as("round %d", round)
                    .containsExactlyElementsOf(values.keySet().stream()
                            .map(id -> id + "|" + values.get(id) + "|" + bigs.get(id))
                            .toList());
        }
    }

    @Test
    void connectionsNeedThePasswordAnAllowedAddressAndTlsUnlessDisabled() {
        assertThatThrownBy(
                        () -> recipient(postgres.url(), "wrong", "t", "id int").check(caller))
                .hasMessageContaining("password authentication failed");
        String withTls = postgres.url().replace("?sslmode=disable", "");
        assertThatThrownBy(() -> recipient(withTls, LocalPostgres.PASSWORD, "t", "id int")
                        .check(caller))
                .hasMessageContaining("does not support SSL");

        PostgresRecipient named =
                recipient(postgres.url().replace("127.0.0.1", "db.invalid"), LocalPostgres.PASSWORD, "t", "id int");
        assertThatThrownBy(() -> named.check(caller("db.invalid:*", "127.0.0.1")))
                .hasMessageContaining("add http://db.invalid:");
        assertThatThrownBy(() -> named.check(caller("http://db.invalid:*"))).hasMessageContaining("not public");
        // The driver could not resolve this name itself.
        named.check(caller("http://db.invalid:*", "127.0.0.1"));
    }

    @Test
    void aTombstoneMayHaveABinaryIntegerAsItsKey() {
        PostgresRecipient recipient = checked("counted", "id integer", "id");
        send(recipient, "counted1", "{'id':1}", "{'id':2}", "{'id':3}", "{'id':1234}");
        assertThat(send(
                        recipient,
                        "counted2",
                        List.of(
                                kafka(0, "\0\0\0\1", null),
                                kafka(1, "\0".repeat(7) + "\2", null),
                                kafka(2, "1234", null),
                                kafka(3, "abcd", null))))
                .hasSize(2);
        assertThat(postgres.sql("SELECT id FROM counted ORDER BY id")).isEqualTo("3\n1234");
    }

    private PostgresRecipient ofSubject(String table, String columns) {
        return ofSubject(table, columns, PostgresRecipient.Changes.ADD_AND_WIDEN_COLUMNS);
    }

    private PostgresRecipient ofSubject(String table, String columns, PostgresRecipient.Changes changes) {
        PostgresRecipient recipient = new PostgresRecipient(
                table,
                new Database(
                        DatabaseUrl.parse(postgres.url()).orElseThrow(), LocalPostgres.USER, LocalPostgres.PASSWORD),
                Layout.of(Table.parse(table).orElseThrow(), Schema.parse(columns), List.of("id")),
                changes);
        recipient.check(caller);
        return recipient;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            a | integer      | double       | 1.5          | 1.5
            b | integer      | integer      | 5000000000   | 5000000000
            c | real         | double       | 0.1234567891 | 0.1234567891
            d | numeric(4,1) | decimal(6,3) | 1.255        | 1.255
            e | bigint       | text         | '7'          | 7
            g | text         | binary       | 'AP8='       |
            h | interval     | integer      | 90000000     |
            i | bigint       | timestamp    | '1971-01-01' |
            """)
    void aColumnFollowsItsSubjectOrStallsTheDelivery(
            String name, String column, String field, String value, String stored) {
        String table = "follows_" + name;
        postgres.sql("CREATE TABLE " + table + " (id int PRIMARY KEY, v " + column + ")");
        PostgresRecipient recipient = ofSubject(table, "id int, v " + field);
        String record = "{'id':1,'v':" + value + "}";
        if (stored == null) {
            assertThatThrownBy(() -> send(recipient, table, record))
                    .hasMessageContaining("'v' of type " + column + " cannot hold");
        } else {
            assertThat(send(recipient, table, record)).isEmpty();
            assertThat(postgres.sql("SELECT v FROM " + table)).isEqualTo(stored);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a | price         | MAIN  | its domain price
            b | list_price    | MAIN  | its domain list_price
            c | numeric(10,2) | PLAIN | its storage mode
            """)
    void aColumnIsNotWidenedIfThatRemovesWhatItsUserHasDefined(
            String name, String type, String storage, String reason) {
        String table = "kept_" + name;
        postgres.sql("DROP DOMAIN IF EXISTS price CASCADE; CREATE DOMAIN price AS numeric(10,2) CHECK (VALUE > 0);"
                + " CREATE DOMAIN list_price AS price; CREATE TABLE " + table + " (id int PRIMARY KEY, v " + type
                + "); ALTER TABLE " + table + " ALTER v SET STORAGE " + storage);
        PostgresRecipient recipient = ofSubject(table, "id int, v decimal(12,4)");
        assertThatThrownBy(() -> send(recipient, table, "{'id':1,'v':1.2345}"))
                .hasMessageContaining("numeric(12,4)")
                .hasMessageContaining("would remove " + reason);
        assertThat(send(recipient, table, "{'id':1,'v':1.23}")).isEmpty();
        assertThat(postgres.sql("SELECT v FROM " + table)).isEqualTo("1.23");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            a | boolean   | int   | 1          | t
            b | boolean[] | [int] | [0,1]      | {f,t}
            c | char(5)   | text  | 'abc  '    | abc
            d | time      | text  | '10:15 PM' | 22:15:00
            """)
    void aValueThatItsColumnKeepsInAnotherSpellingIsStored(
            String name, String column, String field, String json, String stored) {
        String table = "spelled_" + name;
        postgres.sql("CREATE TABLE " + table + " (id int PRIMARY KEY, v " + column + ")");
        assertThat(send(
                        ofSubject(table, "id int, v " + field, PostgresRecipient.Changes.KEEP_EXACT),
                        table,
                        "{'id':1,'v':" + json + "}"))
                .isEmpty();
        assertThat(postgres.sql("SELECT v FROM " + table).strip()).isEqualTo(stored);
    }

    @Test
    void aWidenedColumnKeepsItsCheck() {
        postgres.sql("CREATE TABLE checks (id int PRIMARY KEY, v numeric(10,2) CHECK (v > 0))");
        assertThat(send(
                        ofSubject("checks", "id int, v decimal(12,4)"),
                        "checks",
                        "{'id':1,'v':1.2345}",
                        "{'id':2,'v':-5}"))
                .hasSize(1);
        assertThat(postgres.sql("SELECT v FROM checks")).isEqualTo("1.2345");
    }

    @Test
    void namesThatDifferOnlyInCaseHaveTheirOwnColumns() {
        postgres.sql("CREATE TABLE trades (id int PRIMARY KEY, t int)");
        send(
                ofSubject("trades", "id int, T int, t int, k {e int, E int}"),
                "trades",
                "{'id':1,'t':2,'T':3,'k':{'e':4,'E':5}}");
        assertThat(postgres.sql("SELECT t, \"T\", k FROM trades")).isEqualTo("2|3|{\"E\": 5, \"e\": 4}");
    }

    @Test
    void debeziumsBitsFillAColumnOfBits() {
        postgres.sql("CREATE TABLE flags (v bit(10))");
        String record =
                "{'schema':{'type':'struct','fields':[{'field':'v','name':'io.debezium.data.Bits'}]},'payload':{'v':'%s'}}";
        assertThat(send(checked("flags", "v binary"), "flags", record.formatted("AwE="), record.formatted("AAQ=")))
                .hasSize(1);
        assertThat(postgres.sql("SELECT v FROM flags")).isEqualTo("0100000011");
    }

    @Test
    void aColumnIsFoundInAnyLetterCaseAndIsNotAddedTwice() {
        postgres.sql("CREATE TABLE people (id int PRIMARY KEY, customerName text)");
        String columns = "id int, customerName text, ssn text";
        send(ofSubject("people", columns), "people", "{'id':1,'customerName':'Ann','ssn':'x'}");
        assertThat(postgres.sql("SELECT * FROM people")).isEqualTo("1|Ann|x");
        postgres.sql("ALTER TABLE people DROP ssn");
        assertThatThrownBy(() -> ofSubject("people", columns)).hasMessageContaining("'ssn' was renamed or dropped");
    }

    @ParameterizedTest
    @ValueSource(strings = {"integer", "real", "numeric", "boolean"})
    void aStringThatDoesNotFitIsRejectedButAnEnumStalls(String column) throws UnprocessableException {
        String table = "strings_" + column;
        postgres.sql("CREATE TABLE " + table + " (id int PRIMARY KEY, v " + column + ")");
        PostgresRecipient recipient = ofSubject(table, "id int, v text");
        assertThat(send(recipient, table, "{'id':1,'v':'unknown'}", "{'id':2,'v':'1'}"))
                .singleElement()
                .asString()
                .contains("unknown");
        assertThat(postgres.sql("SELECT id FROM " + table)).isEqualTo("2");

        ConsumerRecord record = TestRecords.plain(2, "");
        ObjectBytes rows = new ObjectBytes();
        rows.write(((RowEncoder) recipient.payloads().orElseThrow())
                .pieces(
                        JsonNodeFactory.instance.objectNode().put("id", 3).set("v", new Symbol("PAID", 1)),
                        record,
                        record));
        assertThatThrownBy(() -> recipient.send(
                        caller,
                        new Recipient.Batch(
                                "enum",
                                MissingNode.getInstance(),
                                rows,
                                1,
                                OptionalLong.empty(),
                                new Recipient.Source("id", false, List.of())),
                        rows,
                        () -> 0))
                .hasMessageContaining("cannot hold");
    }
}
