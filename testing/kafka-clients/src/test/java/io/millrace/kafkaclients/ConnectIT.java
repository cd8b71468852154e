package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ClassicGroupState;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kafka Connect in distributed mode against three servers.
 *
 * <p>The regular test starts one worker. With the external tools, two workers run the Debezium recipe of the manual.
 */
class ConnectIT {

    private static final int ROWS = 300;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** Prints the rows of a query as psql does. */
    private static final String DUCKDB = """
            const { DuckDBInstance } = require(process.argv[1] + '/node_modules/@duckdb/node-api');
            DuckDBInstance.create().then((it) => it.connect()).then((it) => it.runAndReadAll(process.argv[2]))
                .then((result) => result.getRows().forEach((row) => console.log(row.map(String).join('|'))));
            """;

    private Path directory;
    private TestCluster cluster;
    private Admin admin;

    @BeforeEach
    void start(@TempDir Path directory) {
        this.directory = directory;
        cluster = TestCluster.builder(directory)
                .servers(3)
                .setting("cleaner.interval", "1s")
                .start();
        admin = cluster.kafka().admin(Map.of());
    }

    @AfterEach
    void stop() {
        admin.close();
        cluster.close();
    }

    @Test
    void aWorkerCreatesItsTopicsAndFormsAGroup() throws Exception {
        int port = TestPorts.next();
        try (DebeziumRecipe recipe = new DebeziumRecipe(cluster, directory);
                Program worker = recipe.startWorker(port, List.of())) {
            awaitWorkers(1, worker);
            Await.until("the worker is healthy", LIMIT, () -> isHealthy(port), worker::logTail);

            assertThat(admin.describeClassicGroups(List.of("connect"))
                            .all()
                            .get()
                            .get("connect")
                            .protocol())
                    .isEqualTo("connect");
            assertThat(admin.listTopics().names().get())
                    .contains("connect-configs", "connect-offsets", "connect-status");
        }
    }

    @Test
    @Tag("long")
    void aWorkerStartsFromCleanedTopics() throws Exception {
        int port = TestPorts.next();
        try (DebeziumRecipe recipe = new DebeziumRecipe(cluster, directory);
                MillraceClient client =
                        MillraceClient.builder().endpoint(cluster.endpoint()).build();
                var producer = cluster.kafka().producer(Map.of())) {
            for (String topic : List.of("connect-configs", "connect-offsets", "connect-status")) {
                client.topics().create(topic, 1, CompactionIT.EAGER);
                client.admin().awaitActive(topic, LIMIT);
            }
            for (int i = 0; i < 50; i++) {
                producer.send(new ProducerRecord<>(
                        "connect-configs",
                        "connector-copy",
                        "{\"properties\":{\"name\":\"copy\",\"version\":\"v" + i + "\"}}"));
                producer.send(new ProducerRecord<>(
                        "connect-offsets", "[\"copy\",{\"file\":\"a\"}]", "{\"position\":" + i + "}"));
            }
            producer.flush();
            Await.until(
                    "the topics are cleaned",
                    () -> Stream.of("connect-configs", "connect-offsets")
                            .allMatch(topic -> new SdkReads()
                                            .apply(cluster.endpoint(), topic)
                                            .get(0)
                                            .size()
                                    == 1));

            try (Program worker = recipe.startWorker(port, List.of())) {
                awaitWorkers(1, worker);
                Await.until("the worker is healthy", LIMIT, () -> isHealthy(port), worker::logTail);
                try (InputStream config = URI.create("http://127.0.0.1:" + port + "/connectors/copy/config")
                        .toURL()
                        .openStream()) {
                    assertThat(config).asString(StandardCharsets.UTF_8).contains("v49");
                }
            }
        }
    }

    private static boolean isHealthy(int port) {
        try {
            URI.create("http://127.0.0.1:" + port + "/health")
                    .toURL()
                    .openStream()
                    .close();
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    private void awaitWorkers(int count, Program worker) {
        Await.until(
                count + " workers form a group",
                LIMIT,
                () -> {
                    assertThat(worker.isAlive()).as(worker::logTail).isTrue();
                    return admin.describeClassicGroups(List.of("connect"))
                            .all()
                            .toCompletionStage()
                            .toCompletableFuture()
                            .handle((groups, missing) -> missing == null
                                    && groups.get("connect").state() == ClassicGroupState.STABLE
                                    && groups.get("connect").members().size() == count)
                            .join();
                },
                worker::logTail);
    }

    @Test
    @Tag("external-tools")
    @Needs({Tool.POSTGRESQL, Tool.NODE})
    void theDebeziumRecipeKeepsTheChangesOfEachRowInOrderWhenAWorkerIsKilled() throws Exception {
        try (LocalPostgres database = new LocalPostgres();
                DebeziumRecipe recipe = new DebeziumRecipe(cluster, directory)) {
            database.allowLogicalReplication();
            recipe.run(database);
            awaitEqualTables(database, () -> "");
            assertThat(history("id <= 2")).containsExactly("1|r new,d", "2|c new,u paid");

            List<String> login = List.of(
                    "PGHOST=127.0.0.1",
                    "PGPORT=" + database.port(),
                    "PGUSER=" + LocalPostgres.USER,
                    "PGPASSWORD=" + LocalPostgres.PASSWORD);
            try (Program second = recipe.startWorker(TestPorts.next(), login)) {
                awaitWorkers(2, second);
                database.sql("INSERT INTO orders SELECT n, 'new', n FROM generate_series(101, " + (100 + ROWS) + ") n;"
                        + "UPDATE orders SET status = 'paid' WHERE id > 100;");
                awaitEqualTables(database, second::logTail);
                recipe.killFirstWorker();
                database.sql("UPDATE orders SET status = 'sent', total = total + 0.25 WHERE id > 100;"
                        + "DELETE FROM orders WHERE id > 100 AND id % 3 = 0;");
                awaitEqualTables(database, second::logTail);
            }

            assertThat(history("id > 100"))
                    .containsExactlyElementsOf(IntStream.rangeClosed(101, 100 + ROWS)
                            .mapToObj(id -> id + "|c new,u paid,u sent" + (id % 3 == 0 ? ",d" : ""))
                            .toList());
        }
    }

    private void awaitEqualTables(LocalPostgres database, Supplier<String> log) throws IOException {
        List<String> expected = database.sql("SELECT id, status, total FROM orders ORDER BY id")
                .lines()
                .toList();
        String query = Files.readString(directory.resolve("current.sql"));
        Await.until(
                "the page's query returns the table",
                LIMIT,
                () -> query(query).equals(expected),
                () -> query(query) + log.get());
        Await.until(
                "the copy equals the table",
                LIMIT,
                () -> database.sql("SELECT id, status, total FROM orders_copy ORDER BY id")
                        .lines()
                        .toList()
                        .equals(expected),
                log);
    }

    /** Returns each row's changes in the order in which they first appear in the files. */
    private List<String> history(String rows) {
        return query("""
                SELECT id, string_agg(if(op = 'd', 'd', op || ' ' || status), ',' ORDER BY filename, file_row_number)
                FROM (SELECT * FROM read_parquet('delivered/lake/**/*.parquet', filename = true, file_row_number = true)
                      QUALIFY row_number() OVER (PARTITION BY id, source.lsn, op ORDER BY filename, file_row_number) = 1)
                """ + "WHERE " + rows + " GROUP BY id ORDER BY id");
    }

    private List<String> query(String sql) {
        List<String> command = List.of(
                "node",
                "-e",
                DUCKDB,
                NpmPackage.install("parquet-readers").toAbsolutePath().toString(),
                sql);
        try (Program node = Program.start(directory.resolve("duckdb.log"), directory, command)) {
            node.exitCode(LIMIT);
            return node.output().lines().toList();
        }
    }
}
