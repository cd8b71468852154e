package io.millrace.delivery.destination.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.postgres.PostgresRecipient.Changes;
import io.millrace.delivery.format.DeadLetterLine;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.format.TestRecords;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.Tool;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointRequest;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Values of every type go into every type that PostgreSQL's catalog lists, with precisions, and as arrays and domains. Their records have
 * fields with the names that envelopes use. Each value reads back equal, or is rejected, counted or stalls the delivery.
 *
 * <p>A run tries a seeded part of the pairs whose values the database accepts, and {@code -Dvalues.share=1} all of them.
 */
@Needs(Tool.POSTGRESQL)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CatalogTypesIT {
    private static final String TYPES = """
            SELECT format_type(oid, NULL), typmodin <> 0, typarray <> 0 FROM pg_type
            WHERE typtype IN ('b', 'e', 'r', 'm') AND oid NOT IN (SELECT typarray FROM pg_type) ORDER BY oid
            """;
    private static final List<String> MODIFIERS = List.of("(0)", "(3)", "(10,2)", "(5,-1)", " minute");

    /** Fields that Debezium's and Kafka Connect's envelopes also have, with a type and a value like theirs. */
    private static final List<List<String>> ENVELOPE_FIELDS = List.of(
            List.of("op", "text", "'u'"),
            List.of("before", "{id int}", "{'id': 8}"),
            List.of("after", "{id int}", "{'id': 9}"),
            List.of("source", "{app text}", "{'app': 'web'}"),
            List.of("ts_ms", "integer", "5"),
            List.of("schema", "{type text}", "{'type': 'struct'}"),
            List.of("payload", "{id int}", "{'id': 7}"));

    /** A value in JSON, and the other ways in which PostgreSQL may spell exactly the same. */
    private record Sample(String json, List<String> spellings) {
        Sample(String json, String... spellings) {
            this(json, List.of(spellings));
        }

        String plain() {
            return json.replace("'", "");
        }
    }

    private static final Map<String, List<Sample>> SAMPLES = new TreeMap<>(Map.of(
            "int", List.of(new Sample("1", "true"), new Sample("-7"), new Sample("10"), new Sample("16777217")),
            "integer", List.of(new Sample("20260517"), new Sample("9007199254740993"), new Sample("120")),
            "decimal(20,4)", List.of(new Sample("1.2345"), new Sample("20.0000"), new Sample("1234567890123456.7891")),
            "double", List.of(new Sample("1.5"), new Sample("0.1234567891"), new Sample("1.0E-5"), new Sample("20.0")),
            "boolean", List.of(new Sample("true", "t")),
            "date",
                    List.of(new Sample(
                            "'2026-05-17'", "'2026-05-17'", "2026-05-17 00:00:00+00", "2026-05-17 00:00:00")),
            "timestamp",
                    List.of(
                            new Sample(
                                    "'2026-05-17T23:59:59.600Z'", "2026-05-17 23:59:59.6+00", "2026-05-17 23:59:59.6"),
                            new Sample(
                                    "'2026-05-17T00:00:00Z'",
                                    "2026-05-17 00:00:00+00",
                                    "2026-05-17 00:00:00",
                                    "2026-05-17")),
            "binary", List.of(new Sample("'AP8='", "\\x00ff")),
            "text",
                    List.of(
                            new Sample("'1.2345'", "00:00:01.2345"),
                            new Sample("'ab    '", "ab", "ab        "),
                            new Sample("'" + "long".repeat(20) + "'"),
                            new Sample("'23:59:59.6'", "23:59:59.6+00"),
                            new Sample("'2026-05-17 12:00:00.5+02'", "2026-05-17 10:00:00.5+00"),
                            new Sample("'PT1M30S'", "00:01:30"))));

    /** Reading these, a string is a little program, whose result the samples cannot spell. */
    private static final Pattern LANGUAGES = Pattern.compile("tsvector|tsquery|jsonpath|bytea");

    private final EndpointCalls loopback = new EndpointCalls() {
        @Override
        public EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
            throw new UnsupportedOperationException();
        }

        @Override
        public List<InetAddress> addresses(URI url) {
            return List.of(InetAddress.getLoopbackAddress());
        }

        @Override
        public void closeLater(Duration delay, Runnable close) {
            // The connection is reused until the database stops.
        }
    };

    private final Random random = new Random(Seeds.shifted(1));
    private final Map<String, Integer> outcomes = new TreeMap<>();
    private final List<String> silent = new ArrayList<>();
    private LocalPostgres postgres;
    private Connection connection;
    private Database database;
    private int tables;

    @BeforeAll
    void start() throws SQLException {
        postgres = new LocalPostgres();
        postgres.sqlAsAdmin("ALTER SYSTEM SET fsync = off; SELECT pg_reload_conf()");
        postgres.sql("CREATE EXTENSION hstore; CREATE EXTENSION citext; CREATE TYPE mood AS ENUM ('10', 'true')");
        database = new Database(
                DatabaseUrl.parse(postgres.url()).orElseThrow(), LocalPostgres.USER, LocalPostgres.PASSWORD);
        connection = DriverManager.getConnection("jdbc:" + postgres.url(), LocalPostgres.USER, LocalPostgres.PASSWORD);
        Database.execute(connection, "SET TIME ZONE 'UTC'; CREATE TEMPORARY TABLE trial ()");
    }

    @BeforeEach
    void reset() {
        outcomes.clear();
        silent.clear();
    }

    @AfterAll
    void stop() throws SQLException {
        connection.close();
        postgres.close();
    }

    private boolean succeeds(String sql) {
        try {
            Database.execute(connection, sql);
            return true;
        } catch (SQLException e) {
            return false;
        }
    }

    private List<List<String>> query(String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            List<List<String>> rows = new ArrayList<>();
            while (row.next()) {
                List<String> values = new ArrayList<>();
                for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
                    values.add(row.getString(i));
                }
                rows.add(values);
            }
            return rows;
        }
    }

    @Test
    void eachValueReadsBackEqualOrIsReported() throws SQLException {
        double share = Double.parseDouble(System.getProperty("values.share", "0.1"));
        for (List<String> entry : query(TYPES)) {
            for (String type : withModifiers(entry.get(0), entry.get(1).equals("t"))) {
                for (String field : SAMPLES.keySet()) {
                    if (!accepts(type, field)
                            || (field.equals("text") && LANGUAGES.matcher(type).matches())) {
                        continue;
                    }
                    for (String shape :
                            entry.get(2).equals("t") ? List.of("T", "T[]", "D", "D[]") : List.of("T", "D")) {
                        if (random.nextDouble() < share) {
                            deliver(field, type, shape, Changes.values()[random.nextInt(Changes.values().length)]);
                        }
                    }
                }
            }
        }
        assertThat(silent).isEmpty();
        assertThat(outcomes).containsKeys("equal", "rejected", "counted");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            decimal(20,4) | numeric(10,2)  | T[] | stalled
            decimal(20,4) | money          | T   | stalled
            timestamp     | timestamptz(0) | T   | stalled
            timestamp     | timestamp(0)   | D[] | stalled
            text          | numeric(10,2)  | D   | rejected
            """)
    void roundingStopsOnlyADeliveryWithExactColumns(String field, String type, String shape, String outcome)
            throws SQLException {
        for (Changes changes : Changes.values()) {
            outcomes.clear();
            deliver(field, type, shape, changes);
            assertThat(outcomes).containsKey(changes == Changes.KEEP_EXACT ? outcome : "counted");
            assertThat(outcomes).doesNotContainKey(changes == Changes.KEEP_EXACT ? "counted" : "stalled");
        }
        assertThat(silent).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            timestamp | timestamp(3)   | D[]
            date      | timestamptz(0) | T
            int       | money          | T[]
            double    | varchar(30)    | T[]
            """)
    void aValueThatReadsBackIsNotReported(String field, String type, String shape) throws SQLException {
        deliver(field, type, shape, Changes.KEEP_EXACT);
        assertThat(outcomes).containsOnlyKeys("equal");
    }

    private List<String> withModifiers(String type, boolean hasModifiers) {
        // In SQL, a precision comes before the words about the time zone.
        return Stream.concat(
                        Stream.of(type),
                        MODIFIERS.stream()
                                .filter(modifier -> hasModifiers)
                                .map(modifier -> type.replaceFirst("( with.*)?$", modifier + "$1")))
                .filter(name -> succeeds("ALTER TABLE trial ADD v " + name + "; ALTER TABLE trial DROP v"))
                .toList();
    }

    private boolean accepts(String type, String field) {
        return SAMPLES.get(field).stream()
                .map(sample -> field.equals("binary") ? sample.spellings().get(0) : sample.plain())
                .anyMatch(text -> succeeds("SELECT '" + text + "'::" + type));
    }

    /** @param shape T for the type itself or D for a domain over a domain over it, with brackets for an array */
    private void deliver(String field, String type, String shape, Changes changes) throws SQLException {
        String table = "t" + tables++;
        boolean isArray = shape.endsWith("[]");
        List<List<String>> others = new ArrayList<>(ENVELOPE_FIELDS);
        Collections.shuffle(others, random);
        String name = others.remove(0).get(0);
        others.subList(0, random.nextInt(3)).clear();
        Schema schema = Schema.parse("id int, " + name + " " + (isArray ? "[" + field + "]" : field)
                + joined(others, other -> ", " + other.get(0) + " " + other.get(1)));
        assertThat(SubjectColumns.rowOfEvent(schema.columns(), RecordEnvelope.AUTO, SubjectColumns.Rules.EXACT))
                .isEmpty();
        Database.execute(
                connection,
                "CREATE DOMAIN T_0 AS %s; CREATE DOMAIN T_1 AS T_0; CREATE TABLE T_2 (id int, \"%s\" %s%s%s)"
                        .formatted(
                                type,
                                name,
                                shape.startsWith("D") ? "T_1" : type,
                                isArray ? "[]" : "",
                                joined(others, other -> ", \"" + other.get(0) + "\" jsonb")
                                        .replace("\"op\" jsonb", "op text"))
                        .replace("T_2", table)
                        .replace("T_", table + "_"));
        List<Sample> samples = SAMPLES.get(field);
        PostgresRecipient recipient = new PostgresRecipient(
                table, database, Layout.of(Table.parse(table).orElseThrow(), schema, List.of()), changes);
        new Ledger(Table.parse(table).orElseThrow()).createIfMissing(connection);
        for (int id = 0; id < samples.size(); id++) {
            String value = samples.get(id).json();
            String outcome = send(
                    recipient,
                    table + "-" + id,
                    "{'id':" + id + ",'" + name + "':" + (isArray ? "[" + value + "]" : value)
                            + joined(others, other -> ",'" + other.get(0) + "':" + other.get(2)) + "}");
            List<List<String>> rows = query("SELECT \"" + name + "\"" + (isArray ? "[1]" : "") + "::text"
                    + joined(others, other -> ", \"" + other.get(0) + "\"") + " FROM " + table + " WHERE id = " + id);
            String place = changes + ": " + field + " " + value + " in " + type + " as " + shape;
            assertThat(rows).as(place).hasSize(outcome.matches("equal|counted") ? 1 : 0);
            for (List<String> row : rows) {
                assertThat(row.subList(1, row.size()).stream().map(it -> it.replace("\"", "")))
                        .as(place)
                        .containsExactlyElementsOf(others.stream()
                                .map(it -> it.get(2).replace("'", ""))
                                .toList());
                if (outcome.equals("equal") && !isEqual(samples.get(id), row.get(0))) {
                    silent.add(place + " became " + row.get(0));
                }
            }
            outcomes.merge(outcome, 1, Integer::sum);
        }
    }

    private static String joined(List<List<String>> fields, Function<List<String>, String> text) {
        return fields.stream().map(text).collect(Collectors.joining());
    }

    /** Returns what the delivery says has become of a record. */
    private String send(PostgresRecipient recipient, String batch, String json) {
        ObjectBytes lines = new ObjectBytes();
        lines.write(RecordContents.of(
                        TestRecords.plain(0, json),
                        List.of(),
                        recipient.payloads().orElseThrow(),
                        new DeadLetterLine("arn", ""))
                .pieces());
        try {
            Receipt receipt = recipient.send(
                    loopback,
                    new Recipient.Batch(
                            batch,
                            MissingNode.getInstance(),
                            lines,
                            1,
                            OptionalLong.empty(),
                            new Recipient.Source("id", false, List.of())),
                    lines,
                    () -> 0);
            return receipt.refusedCount() > 0 ? "rejected" : receipt.losses().isEmpty() ? "equal" : "counted";
        } catch (EndpointException e) {
            assertThat(e).hasMessageContaining("cannot hold the subject's");
            return "stalled";
        }
    }

    private static boolean isEqual(Sample sample, String stored) {
        if (stored.equals(sample.plain()) || sample.spellings().contains(stored)) {
            return true;
        }
        try {
            return new BigDecimal(stored.replaceAll("[$,]", "")).compareTo(new BigDecimal(sample.plain())) == 0;
        } catch (NumberFormatException notNumbers) {
            return false;
        }
    }
}
