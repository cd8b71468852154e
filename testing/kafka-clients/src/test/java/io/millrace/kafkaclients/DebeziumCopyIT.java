package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.DeliveryFormat;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.StartPosition;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Debezium, with its default settings, copies a changing table into another database while a server is killed. */
@Tag("external-tools")
@Needs(Tool.POSTGRESQL)
class DebeziumCopyIT {

    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final String TOPIC = "shop.public.things";

    private static final String TABLE = """
            CREATE TABLE things (id bigint PRIMARY KEY, name varchar(40) NOT NULL, born date, seen timestamp,
                ends timestamp(3), sent timestamptz, opens time, lasts interval, price numeric(10,2), exact numeric,
                ratio float8, ok boolean, tag uuid, raw bytea, tags text[], counts int[], prices numeric(6,2)[],
                days date[], doc jsonb, notes text, samples int[])
            """;

    private static final String SCHEMA = """
            id integer, name text, born date, seen timestamp, ends timestamp, sent timestamp, opens text, lasts text,
            price decimal(10,2), exact text, ratio double, ok boolean, tag text, raw binary, tags [text], counts [int],
            prices [decimal(6,2)], days [date], doc json, notes text, samples [int]
            """;

    /** Every 50th row has values so large that PostgreSQL leaves them out of the log when an update does not change them. */
    private static final String INSERT = """
            INSERT INTO things SELECT n, E'K\\u00f6ln\\t"' || n, date '1969-12-01' + n, timestamp '1971-01-01' + n * interval '1.000001 s',
                '9999-12-31 23:59:59.999', timestamptz '2026-05-17 10:00+02' + n * interval '1 ms', time '23:00' + n * interval '1.5 s',
                n * interval '61 min', n * -1.25, n * 0.0000001 + (n % 2) * 1e40, n / 7.0, n % 2 = 0, md5(n::text)::uuid,
                decode(md5(n::text), 'hex'), ARRAY['a,b', NULL, 'NULL', n::text], ARRAY[n, NULL], ARRAY[1.5, -n / 100.0],
                ARRAY[date '1900-01-01' + n], jsonb_build_object('n', n, 'tiny', 0.0000001, 'list', ARRAY['"', '\\']),
                CASE WHEN n % 50 = 0 THEN (SELECT string_agg(md5(i::text), '') FROM generate_series(n, n + 400) i) END,
                CASE WHEN n % 50 = 0 THEN (SELECT array_agg(hashint4(i)) FROM generate_series(n, n + 3000) i) END
            FROM generate_series(FIRST, FIRST + 299) n;
            """;

    private static final String EDGES = """
            INSERT INTO things (id, name, born, seen, sent, opens, tags, doc) VALUES
                (-FIRST - 1, '', 'infinity', 'infinity', 'infinity', '24:00', '{}', 'null'),
                (-FIRST - 2, '', '-infinity', '-infinity', '-infinity', '00:00', NULL, '"text"'),
                (-FIRST - 3, '', '0001-01-01', '1582-10-10 01:02:03', '1883-11-18 12:00+00', NULL, NULL, '[]');
            """;

    private static final String CHANGES = """
            UPDATE things SET price = price + 0.01, tags = tags || 'x'::text WHERE id % 2 = 0;
            UPDATE things SET born = NULL, doc = doc || '{"paid": true}' WHERE id % 5 = 0;
            DELETE FROM things WHERE id > 0 AND id % 7 = FIRST % 7;
            UPDATE things SET id = id + 100000 WHERE id = FIRST + 2;
            """;

    @TempDir
    Path directory;

    @Test
    void theTablesEndEqual() throws Exception {
        Path errors = Files.createDirectory(directory.resolve("errors"));
        try (LocalPostgres source = new LocalPostgres();
                LocalPostgres copy = new LocalPostgres();
                LocalCluster cluster = ServerProcesses.builder(directory.resolve("data"))
                        .shortLived()
                        .kafka()
                        .setting("limits.profile", "unlimited")
                        .setting("roles", "[controller, node, delivery]")
                        .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                        .setting("delivery.places", "errors=" + errors)
                        .start();
                MillraceClient client =
                        MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
            String bootstrap =
                    cluster.servers().stream().map(LocalServer::kafkaEndpoint).collect(Collectors.joining(","));
            source.allowLogicalReplication();
            source.sql(TABLE + ";" + (INSERT + EDGES).replace("FIRST", "1"));
            copy.sql(TABLE);
            deliver(client, bootstrap, copy);

            try (Program connect = startConnect(directory, bootstrap, source)) {
                awaitEqual(source, copy, connect, errors);
                source.sql((INSERT + EDGES + CHANGES).replace("FIRST", "1001"));
                Await.until(
                        "changes arrive",
                        LIMIT,
                        () -> !copy.sql("SELECT count(*) FROM things WHERE id > 1000")
                                .equals("0"),
                        connect::logTail);
                source.sql((INSERT + CHANGES).replace("FIRST", "2001"));
                cluster.server(1).kill();
                source.sql((INSERT + CHANGES).replace("FIRST", "3001"));
                awaitEqual(source, copy, connect, errors);
            }
            assertThat(textBelow(errors)).isEmpty();
            assertThat(copy.sql("SELECT count(*) FROM things WHERE length(notes) > 10000"))
                    .isNotEqualTo("0");

            copy.sql("ALTER TABLE things ADD CONSTRAINT named CHECK (name <> 'stale')");
            assertThatARejectedChangeIsNotRetried(client, copy, errors);
        }
    }

    private static void assertThatARejectedChangeIsNotRetried(MillraceClient client, LocalPostgres copy, Path errors) {
        var unused = client.put(TOPIC, "key", "{\"id\":-9,\"name\":\"stale\"}".getBytes(StandardCharsets.UTF_8));
        Await.until("the change is rejected", () -> textBelow(errors).contains("named"));
        copy.sql("ALTER TABLE things DROP CONSTRAINT named");

        assertThat(client.deliveries().retryErrors("copy", "").orElseThrow().reason())
                .contains("overwrite newer ones");

        assertThat(copy.sql("SELECT count(*) FROM things WHERE id = -9")).isEqualTo("0");
    }

    private static void deliver(MillraceClient client, String bootstrap, LocalPostgres copy) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, 3, (short) 3))).all().get();
        }
        client.schemas().put("things", SCHEMA);
        client.deliveries()
                .create(new NewDelivery(
                        "copy",
                        TOPIC,
                        StartPosition.trimHorizon(),
                        DeliveryFormat.JSON,
                        "things",
                        new ObjectDestination("errors", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Optional.of(new PostgresDestination(
                                copy.url(), "things", LocalPostgres.USER, LocalPostgres.PASSWORD, List.of("id"))),
                        Map.of()));
    }

    /** Sets only what has no default, and the decoder that PostgreSQL comes with. */
    static Program startConnect(Path directory, String bootstrap, LocalPostgres source) throws IOException {
        DebeziumRecipe.installConnector(directory);
        Files.write(
                directory.resolve("worker.properties"),
                List.of(
                        "bootstrap.servers=" + bootstrap,
                        "listeners=http://127.0.0.1:" + TestPorts.next(),
                        "offset.storage.file.filename=offsets",
                        "plugin.path=plugins",
                        "plugin.discovery=service_load",
                        "key.converter=org.apache.kafka.connect.json.JsonConverter",
                        "value.converter=org.apache.kafka.connect.json.JsonConverter"));
        Files.write(
                directory.resolve("connector.properties"),
                List.of(
                        "name=shop",
                        "connector.class=io.debezium.connector.postgresql.PostgresConnector",
                        "database.hostname=127.0.0.1",
                        "database.port=" + source.port(),
                        "database.dbname=shop",
                        "database.user=" + LocalPostgres.USER,
                        "database.password=" + LocalPostgres.PASSWORD,
                        "plugin.name=pgoutput",
                        "topic.prefix=shop"));
        // Only a superuser may create the publication for all tables that Debezium would create.
        source.sql("CREATE PUBLICATION dbz_publication FOR TABLE things");
        return Program.start(
                directory.resolve("connect.log"),
                directory,
                MavenLibraries.java(
                        "kafka-4",
                        "org.apache.kafka.connect.cli.ConnectStandalone",
                        "worker.properties",
                        "connector.properties"));
    }

    private static void awaitEqual(LocalPostgres source, LocalPostgres copy, Program connect, Path errors) {
        List<String> expected = rows(source);
        Await.until(
                "the tables are equal",
                LIMIT,
                () -> {
                    assertThat(textBelow(errors)).isEmpty();
                    return rows(copy).equals(expected);
                },
                () -> "missing: " + firstOnlyIn(expected, rows(copy)) + "\nunexpected: "
                        + firstOnlyIn(rows(copy), expected) + connect.logTail());
    }

    private static List<String> firstOnlyIn(List<String> rows, List<String> others) {
        List<String> only = new ArrayList<>(rows);
        only.removeAll(others);
        return only.stream().limit(3).toList();
    }

    /** Debezium removes the trailing zeros of a numeric without a fixed scale. */
    private static List<String> rows(LocalPostgres database) {
        return database.sql(
                        "SELECT id, name, born, seen, ends, sent, opens, lasts, price, trim_scale(exact), ratio, ok, tag, raw,"
                                + " tags, counts, prices, days, doc, md5(notes), md5(samples::text) FROM things ORDER BY id")
                .lines()
                .toList();
    }

    /** Returns the beginnings of the lines of the error output. */
    private static String textBelow(Path errors) {
        try (Stream<Path> files = Files.walk(errors)) {
            StringBuilder text = new StringBuilder();
            for (Path file : files.filter(it -> it.getFileName().toString().startsWith("copy-"))
                    .toList()) {
                Files.readAllLines(file).stream()
                        .limit(5)
                        .forEach(line -> text.append(line, 0, Math.min(line.length(), 300))
                                .append('\n'));
            }
            return text.toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
