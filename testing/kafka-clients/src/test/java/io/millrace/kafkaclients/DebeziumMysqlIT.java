package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.IcebergDestination;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.RemoteDestination;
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
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Debezium copies the types that only MySQL has into PostgreSQL and Iceberg, from its snapshot and from the binary log.
 *
 * <p>Its regular counterparts are {@code CatalogTypesIT} and {@code ParquetEnvelopesTest}.
 */
@Tag("external-tools")
@Needs({Tool.MYSQL, Tool.POSTGRESQL, Tool.PYICEBERG})
class DebeziumMysqlIT {
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String TOPIC = "db.shop.things";

    private static final String TABLE = """
            CREATE DATABASE shop;
            CREATE TABLE shop.things (id int PRIMARY KEY, tiny tinyint unsigned, small smallint unsigned,
                medium mediumint unsigned, plain int unsigned, big bigint unsigned, born date, seen datetime(6), sent timestamp(3) NULL,
                due date NOT NULL, size enum('S','M','L'), tags set('a','b','c'), flag bit(1), mask bit(10), wide bit(64),
                made year, lasts time(6), price decimal(30,10), doc json);
            """;

    private static final String COLUMNS = """
            id int, tiny smallint, small int, medium int, plain integer, big decimal(20,0), born date, seen timestamp, sent timestamp,
            due date, size text, tags text, flag boolean, mask %s, wide decimal(20,0), made int, lasts text, price decimal(30,10), doc text
            """;

    private static final String ROWS = """
            INSERT INTO shop.things VALUES
                (FIRST + 1, 255, 65535, 16777215, 4294967295, 18446744073709551615, '1000-01-01', '9999-12-31 23:59:59.999999',
                 '2038-01-19 03:14:07.999', '2026-05-17', 'L', 'a,c', 1, b'0100000011', 0xFFFFFFFFFFFFFFFE, 2155, '-838:59:58.5',
                 -12345678901234567890.0123456789, '[1.5]'),
                (FIRST + 2, 0, 0, 0, 0, 0, '0000-00-00', '0000-00-00 00:00:00', '0000-00-00 00:00:00', '0000-00-00', 'S', '', 0, 0, 0,
                 1901, '00:00:00', 0, NULL);
            """;

    /** Debezium writes null for a zero date, or 1970-01-01 if the column is NOT NULL. */
    private static final String LARGEST =
            "|255|65535|16777215|4294967295|18446744073709551615|1000-01-01|9999-12-31 23:59:59.999999+00"
                    + "|2038-01-19 03:14:07.999+00|2026-05-17|L|a,c|t|0100000011|18446744073709551614|2155|-838:59:58.5"
                    + "|-12345678901234567890.0123456789|[1.5]";

    private static final String ZEROS = "|0|0|0|0|0||||1970-01-01|S||f|0000000000|0|1901|00:00:00|0.0000000000|";

    /** Prints the rows in the notation of psql. */
    private static final String READER = """
            import datetime, decimal, sys
            from urllib.parse import quote
            from pyiceberg.catalog.sql import SqlCatalog

            def text(name, value):
                if value is None: return ""
                if name == "mask": return format(value, "010b")
                if isinstance(value, bool): return "t" if value else "f"
                if isinstance(value, decimal.Decimal): return format(value, "f")
                if isinstance(value, datetime.datetime): return value.strftime("%Y-%m-%d %H:%M:%S.%f").rstrip("0") + "+00"
                return str(value)

            port, user, password = sys.argv[1:]
            catalog = SqlCatalog("millrace", uri=f"postgresql+psycopg2://{user}:{quote(password, safe='')}@127.0.0.1:{port}/shop")
            for row in catalog.load_table("shop.things").scan().to_arrow().to_pylist():
                print("row " + "|".join(text(name, value) for name, value in row.items() if name != "_millrace"))
            """;

    @TempDir
    Path directory;

    @Test
    void everyValueArrives() throws Exception {
        Path lake = Files.createDirectory(directory.resolve("lake"));
        try (LocalMysql source = new LocalMysql(directory);
                LocalPostgres copy = new LocalPostgres();
                LocalCluster cluster = ServerProcesses.builder(directory.resolve("data"))
                        .shortLived()
                        .kafka()
                        .setting("limits.profile", "unlimited")
                        .setting("roles", "[controller, node, delivery]")
                        .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                        .setting("delivery.places", "lake=" + lake)
                        .start();
                MillraceClient client =
                        MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
            String bootstrap =
                    cluster.servers().stream().map(LocalServer::kafkaEndpoint).collect(Collectors.joining(","));
            source.sql(TABLE + ROWS.replace("FIRST", "0"));
            copy.sql("""
                    CREATE TYPE size AS ENUM ('S', 'M', 'L');
                    CREATE TABLE things (id int PRIMARY KEY, tiny smallint, small int, medium int, plain bigint, big numeric(20), born date,
                        seen timestamptz, sent timestamptz(3), due date, size size, tags text, flag boolean, mask bit(10), wide numeric(20),
                        made smallint, lasts interval, price numeric(30,10), doc jsonb)
                    """);
            try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
                admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 3)))
                        .all()
                        .get();
            }
            deliver(
                    client,
                    "copy",
                    COLUMNS.formatted("binary"),
                    new PostgresDestination(
                            copy.url(), "things", LocalPostgres.USER, LocalPostgres.PASSWORD, List.of("id")));
            deliver(
                    client,
                    "history",
                    COLUMNS.formatted("int") + "op text",
                    new IcebergDestination(
                            new IcebergDestination.Catalog(
                                    copy.url(), LocalPostgres.USER, LocalPostgres.PASSWORD, "", "", ""),
                            "shop.things"));

            try (Program connect = startConnect(bootstrap, source)) {
                awaitRows(copy, connect, 1 + LARGEST, 2 + ZEROS);
                source.sql(ROWS.replace("FIRST", "2")
                        + "UPDATE shop.things SET size = 'M' WHERE id = 2; DELETE FROM shop.things WHERE id = 1");
                awaitRows(copy, connect, 2 + ZEROS.replace('S', 'M'), 3 + LARGEST, 4 + ZEROS);
                Await.until(
                        "the history is complete", LIMIT, () -> history(copy).size() >= 6, connect::logTail);
            }
            assertThat(history(copy))
                    .containsExactlyInAnyOrder(
                            1 + LARGEST + "|r",
                            2 + ZEROS + "|r",
                            3 + LARGEST + "|c",
                            4 + ZEROS + "|c",
                            2 + ZEROS.replace('S', 'M') + "|u",
                            1 + LARGEST + "|d");
            assertThat(client.deliveries().list())
                    .extracting(DeliveryDescription::reason)
                    .containsOnly("");
        }
    }

    private static void deliver(MillraceClient client, String name, String columns, RemoteDestination table) {
        client.schemas().put(name, columns);
        client.deliveries()
                .create(new NewDelivery(
                        name,
                        TOPIC,
                        StartPosition.trimHorizon(),
                        DeliveryFormat.JSON,
                        name,
                        new ObjectDestination("lake", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Optional.of(table),
                        Map.of()));
    }

    private Program startConnect(String bootstrap, LocalMysql source) throws IOException {
        DebeziumRecipe.installConnector(directory, "debezium-mysql");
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
                        "connector.class=io.debezium.connector.mysql.MySqlConnector",
                        "database.hostname=127.0.0.1",
                        "database.port=" + source.port(),
                        "database.user=root",
                        "database.password=",
                        "database.server.id=7",
                        "database.include.list=shop",
                        "topic.prefix=db",
                        "include.schema.changes=false",
                        "schema.history.internal.kafka.bootstrap.servers=" + bootstrap,
                        "schema.history.internal.kafka.topic=db-history",
                        "bigint.unsigned.handling.mode=precise"));
        return Program.start(
                directory.resolve("connect.log"),
                directory,
                MavenLibraries.java(
                        "kafka-4",
                        "org.apache.kafka.connect.cli.ConnectStandalone",
                        "worker.properties",
                        "connector.properties"));
    }

    private static void awaitRows(LocalPostgres copy, Program connect, String... expected) {
        Supplier<List<String>> rows =
                () -> copy.sql("SELECT * FROM things ORDER BY id").lines().toList();
        Await.until(
                "the copy has " + List.of(expected),
                LIMIT,
                () -> rows.get().equals(List.of(expected)),
                () -> rows.get() + connect.logTail());
    }

    private List<String> history(LocalPostgres catalog) {
        List<String> command = List.of(
                "python3", "-c", READER, Integer.toString(catalog.port()), LocalPostgres.USER, LocalPostgres.PASSWORD);
        try (Program reader = Program.start(directory.resolve("reader.log"), directory, command)) {
            assertThat(reader.exitCode(LIMIT)).as(reader::logTail).isZero();
            return reader.output()
                    .lines()
                    .filter(line -> line.startsWith("row "))
                    .map(line -> line.substring("row ".length()))
                    .toList();
        }
    }
}
