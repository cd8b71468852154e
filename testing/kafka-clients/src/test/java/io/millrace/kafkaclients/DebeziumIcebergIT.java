package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.IcebergDestination;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.StartPosition;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.zip.GZIPInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Debezium copies a changing table into Iceberg tables with a primary key, in format versions 2 and 3. Meanwhile, the server merges
 * files, and Spark deletes rows and compacts. PyIceberg and Spark then read the source's rows, except for those that
 * Spark has deleted. Its regular counterparts are {@code IcebergKeysTest} and {@code IcebergSimTest}.
 */
@Tag("external-tools")
@Needs({Tool.POSTGRESQL, Tool.PYICEBERG})
class DebeziumIcebergIT {

    private static final Duration LIMIT = Duration.ofMinutes(6);
    private static final String TOPIC = "shop.public.things";
    /** The first one is partitioned, and is upgraded in the end, when it has delete files of version 2. */
    private static final List<String> TABLES = List.of("v2", "v3");

    /** Every 50th row has values so large that PostgreSQL leaves them out of the log when an update does not change them. */
    private static final String INSERT = """
            INSERT INTO things SELECT n, 'r\u00e9gion-' || n % 3, n * -1.25, timestamptz '2026-05-17 10:00+02' + n * interval '1.000001 s',
                ARRAY['a', n::text],
                CASE WHEN n % 50 = 0 THEN (SELECT string_agg(md5(i::text), '') FROM generate_series(n, n + 400) i) ELSE '' END,
                CASE WHEN n % 50 = 0 THEN (SELECT array_agg(hashint4(i)) FROM generate_series(n, n + 3000) i) ELSE ARRAY[n] END
            FROM generate_series(FIRST, LAST) n;
            """;

    /** Rows whose ID ends in 1 never change, so Spark may delete them from the files that they share with the others. */
    private static final String CHANGES = """
            UPDATE things SET price = price + 0.01, tags = ARRAY['b', 'ROUND'] WHERE id % 10 <> 1 AND (id % 7 = ROUND % 7 OR id % 200 = 0);
            DELETE FROM things WHERE id % 10 <> 1 AND id % 97 = ROUND % 97;
            UPDATE things SET id = id + 1000000 WHERE id = FIRST + 2;
            UPDATE things SET region = 'moved' WHERE id = FIRST + 3;
            """;

    private static final String READER = """
            import hashlib, sys
            from datetime import datetime, timedelta, timezone
            from urllib.parse import quote
            from pyiceberg.catalog.sql import SqlCatalog

            port, user, password = sys.argv[1:4]
            uri = f"postgresql+psycopg2://{user}:{quote(password, safe='')}@127.0.0.1:{port}/shop"
            md5 = lambda text: hashlib.md5(text.encode()).hexdigest()
            for name in sys.argv[4:]:
                table = SqlCatalog("millrace", uri=uri).load_table("shop." + name)
                print("version", name, table.metadata.format_version)
                for row in table.scan().to_arrow().to_pylist():
                    micros = (row["sent"] - datetime(1970, 1, 1, tzinfo=timezone.utc)) // timedelta(microseconds=1)
                    print(name, row["id"], md5(row["region"]), row["price"], micros, ",".join(row["tags"]), md5(row["notes"]),
                          md5(",".join(map(str, row["samples"]))), sep="|")
            """;

    @TempDir
    Path directory;

    @AutoClose
    private final LocalPostgres source = new LocalPostgres();

    @AutoClose
    private final LocalPostgres catalog = new LocalPostgres();

    private MillraceClient client;
    private Spark spark;
    private int round;
    private String lastVersion = "";
    /** The condition for the rows that Spark has deleted. */
    private String deleted = "false";

    @Test
    void pyicebergAndSparkReadTheRowsOfTheSource() throws Exception {
        source.allowLogicalReplication();
        source.sql("CREATE TABLE things (id bigint, region text, price numeric(10,2), sent timestamptz, tags text[],"
                + " notes text, samples int[], PRIMARY KEY (region, id))");
        try (Spark session = new Spark(directory.resolve("spark"), catalog);
                LocalCluster cluster = startCluster();
                MillraceClient opened =
                        MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
            client = opened;
            spark = session;
            String bootstrap =
                    cluster.servers().stream().map(LocalServer::kafkaEndpoint).collect(Collectors.joining(","));
            createDeliveries(bootstrap);
            try (Program connect = DebeziumCopyIT.startConnect(directory, bootstrap, source)) {
                set("v3", "'format-version' = '3', 'write.delete.mode' = 'merge-on-read'");
                set("v2", "'write.delete.mode' = 'merge-on-read', 'write.delete.granularity' = 'partition'");
                source.sql(INSERT.replace("FIRST", "1").replace("LAST", "1000"));
                Await.until(
                        "the server has merged files of each table",
                        LIMIT,
                        () -> {
                            changeAfterCommit();
                            return TABLES.stream().allMatch(this::hasRewrite);
                        },
                        () -> state() + connect.logTail());
                delete("id % 40 = 1 AND id <= 1000");
                assertThatBothRead(2, 3);

                for (String table : TABLES) {
                    String rewrite = "CALL system.rewrite_data_files(table => 'shop." + table
                            + "', options => map('rewrite-all', 'true'))";
                    assertThat(duringChanges(rewrite).getFirst()).doesNotStartWith("0|");
                }
                set("v3", "'write.delete.mode' = 'copy-on-write'");
                delete("id % 40 = 11 AND id <= 1000");
                change();
                assertThatBothRead(2, 3);

                set("v2", "'format-version' = '3'");
                change();
                assertThatBothRead(3, 3);
            }
        }
    }

    private String metadataLocation(String table) {
        return catalog.sql("SELECT metadata_location FROM iceberg_tables WHERE table_name = '" + table + "'");
    }

    private boolean hasRewrite(String table) {
        try (InputStream file =
                new GZIPInputStream(Files.newInputStream(Path.of(URI.create(metadataLocation(table)))))) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8).contains("\"replace\"");
        } catch (NoSuchFileException outdated) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private LocalCluster startCluster() throws IOException {
        return ServerProcesses.builder(directory.resolve("data"))
                .servers(1)
                .shortLived()
                .kafka()
                .setting("limits.profile", "unlimited")
                .setting("roles", "[controller, node, delivery]")
                .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                .setting("delivery.places", "lake=" + Files.createDirectory(directory.resolve("lake")))
                .setting("delivery.iceberg.catalog", catalog.url())
                .setting("delivery.iceberg.user", LocalPostgres.USER)
                .setting("delivery.iceberg.access-key", LocalPostgres.PASSWORD)
                .start();
    }

    private void createDeliveries(String bootstrap) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, 3, (short) 1))).all().get();
        }
        client.schemas()
                .put(
                        "things",
                        "id integer, region text, price decimal(10,2), sent timestamp, tags [text], notes text, samples [int]");
        for (String table : TABLES) {
            List<String> partitions = table.equals("v2") ? List.of("region") : List.of();
            client.deliveries()
                    .create(new NewDelivery(
                            table,
                            TOPIC,
                            StartPosition.trimHorizon(),
                            DeliveryFormat.JSON,
                            "things",
                            new ObjectDestination("lake", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                            Optional.of(new IcebergDestination(
                                            IcebergDestination.Catalog.DEFAULT, "shop." + table, partitions, "")
                                    .withPrimaryKey("region", "id")),
                            Map.of()));
        }
        Await.until(
                "the tables exist",
                LIMIT,
                () -> TABLES.stream()
                        .allMatch(it -> client.deliveries().describe(it).status() == DeliveryDescription.Status.ACTIVE),
                this::state);
    }

    private String state() {
        return TABLES.stream().map(client.deliveries()::describe).toList().toString();
    }

    private void set(String table, String property) {
        spark.sql("ALTER TABLE shop." + table + " SET TBLPROPERTIES (" + property + ")");
    }

    private void change() {
        int first = 1001 + 10 * round;
        source.sql((INSERT + CHANGES)
                .replace("FIRST", Integer.toString(first))
                .replace("LAST", Integer.toString(first + 9))
                .replace("ROUND", Integer.toString(round++)));
    }

    private void delete(String condition) {
        for (String table : TABLES) {
            duringChanges("DELETE FROM shop." + table + " WHERE " + condition);
        }
        deleted += " OR " + condition;
    }

    /** Runs a statement while the source changes. If it loses against those changes, it runs once they and their merges are over. */
    private List<String> duringChanges(String statement) {
        List<List<String>> results = new ArrayList<>();
        lastVersion = "";
        spark.unlessInConflict(statement, this::changeAfterCommit).ifPresent(results::add);
        System.out.println((results.isEmpty() ? "Conflict: " : "Committed: ") + statement);
        Await.until(
                "Spark has committed " + statement,
                LIMIT,
                () -> {
                    if (results.isEmpty() && hasNoLag()) {
                        spark.unlessInConflict(statement, () -> {}).ifPresent(results::add);
                    }
                    return !results.isEmpty();
                },
                this::state);
        return results.getFirst();
    }

    /** Makes one round of changes for each new version of a table, so that the deliveries set the pace. */
    private void changeAfterCommit() {
        String version = metadataLocation("v2");
        if (!version.equals(lastVersion)) {
            change();
        }
        lastVersion = version;
    }

    private boolean hasNoLag() {
        return TABLES.stream()
                .map(table -> client.groups().groupLag("delivery." + table))
                .allMatch(lag -> !lag.shards().isEmpty() && lag.problems().isEmpty() && lag.records() == 0);
    }

    private void assertThatBothRead(int... versions) throws IOException {
        // Debezium sends changes in their order, so the topic has all others once the tables have this one.
        int last = -round;
        source.sql(INSERT.replace("FIRST", Integer.toString(last)).replace("LAST", Integer.toString(last)));
        for (String table : TABLES) {
            Await.until(
                    table + " has the last change",
                    LIMIT,
                    () -> hasNoLag()
                            && !spark.sql("SELECT 1 FROM shop." + table + " WHERE id = " + last)
                                    .isEmpty()
                            && hasNoLag(),
                    this::state);
        }
        List<String> expected = source.sql(
                        "SELECT concat_ws('|', id, md5(region), price, (extract(epoch FROM sent) * 1e6)::bigint,"
                                + " array_to_string(tags, ','), md5(notes), md5(array_to_string(samples, ','))) FROM things WHERE NOT ("
                                + deleted + ")")
                .lines()
                .toList();
        List<String> python = readWithPyiceberg();
        for (int i = 0; i < versions.length; i++) {
            String table = TABLES.get(i);
            assertThat(spark.sql("SELECT id, md5(region), price, unix_micros(sent), array_join(tags, ','), md5(notes),"
                            + " md5(array_join(samples, ',')) FROM shop." + table))
                    .as("Spark's rows of " + table)
                    .containsExactlyInAnyOrderElementsOf(expected);
            assertThat(python).contains("version " + table + " " + versions[i]);
            assertThat(python.stream()
                            .filter(line -> line.startsWith(table + "|"))
                            .map(line -> line.substring(table.length() + 1)))
                    .as("PyIceberg's rows of " + table)
                    .containsExactlyInAnyOrderElementsOf(expected);
            System.out.println(table + " has " + expected.size() + " rows after " + round + " rounds: "
                    + client.deliveries().describeTable(table));
        }
        assertThat(directory.resolve("lake/iceberg-failed")).doesNotExist();
    }

    private List<String> readWithPyiceberg() throws IOException {
        List<String> command = new ArrayList<>(List.of(
                "python3", "-c", READER, Integer.toString(catalog.port()), LocalPostgres.USER, LocalPostgres.PASSWORD));
        command.addAll(TABLES);
        try (Program reader = Program.start(Files.createTempFile(directory, "reader", ".log"), directory, command)) {
            assertThat(reader.exitCode(LIMIT)).as(reader::logTail).isZero();
            return reader.output().lines().toList();
        }
    }
}
