package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.millrace.cli.ManualPage.Block;
import io.millrace.client.MillraceClient;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StreamDescription;
import io.millrace.client.StreamReader;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.RedshiftStandIn;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every example of the manual, as it stands. The commands of a page are typed one after the other in one shell, against a server in this
 * JVM; only addresses and absolute paths are those of the test. {@link OperatorManualIT} has the pages that need several machines.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ManualIT {

    /** Their Java is compiled by GuideSnippetsTest and, with Amazon's libraries, by KinesisPageIT. */
    private static final List<String> COMPILED = List.of(
            "docs/build/client-sdk.md",
            "docs/build/sdk-consumer-groups.md",
            "docs/build/sdk-exactly-once.md",
            "docs/operate/scaling.md",
            "docs/reference/java-sdk.md",
            "docs/build/kinesis.md",
            "docs/build/kcl.md");

    private static final String POSTGRESQL_PAGE = "docs/build/postgresql.md";
    private static final String REDSHIFT_PAGE = "docs/build/redshift.md";
    private static final String ICEBERG_PAGE = "docs/build/iceberg.md";
    /** They need Flink, so SqlManualIT runs them in the module of SQL. */
    private static final List<String> SQL_PAGES =
            List.of("docs/build/sql.md", "docs/build/sql-tables.md", "docs/build/sql-anomalies.md");

    /** ConnectIT runs it, with Kafka Connect. */
    private static final String DEBEZIUM_PAGE = "docs/build/debezium.md";

    /** MigrationIT and KclMoveIT run them, with Kafka and kinesalite. */
    private static final List<String> MIGRATION_PAGES = List.of(
            "docs/start/migrate-from-kafka.md",
            "docs/start/migrate-kafka-users.md",
            "docs/start/migrate-from-kinesis.md");

    /** Needs Docker, so MillraceContainerIT tests what it describes. */
    private static final String CONTAINER_PAGE = "docs/start/test-container.md";

    private static final String TRANSACTIONS_PAGE = "docs/build/transactions.md";

    private static final String MIRROR_PAGE = "docs/operate/disaster-recovery.md";

    private static final Pattern OTHER_CLIENTS =
            Pattern.compile("^(?:\\w+\\(\\) \\{ )?(?:aws|python3|node|kcat) ", Pattern.MULTILINE);

    private final SystemEnvironment environment = new SystemEnvironment();
    private Path directory;
    private ManualCluster cluster;
    private ManualNeighbours neighbours;
    private ManualShell shell;
    private MillraceClient client;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        this.directory = directory;
        // The guides assume `millrace dev`, which has this setting.
        cluster = new ManualCluster(
                directory, environment, List.of("n1"), List.of(), Map.of("registry.writes", "anonymous"));
        neighbours = new ManualNeighbours(cluster::systemctl);
        shell = new ManualShell(directory, neighbours.url());
        cluster.awaitReady();
        client = MillraceClient.builder().endpoint(cluster.endpoint("n1")).build();
    }

    /** Each page begins with an empty cluster. */
    @AfterEach
    void deleteStreams() {
        client.deliveries().list().forEach(delivery -> client.deliveries().forceDelete(delivery.name()));
        Await.until("there are no deliveries", () -> client.deliveries().list().isEmpty());
        client.queues().list().forEach(queue -> client.queues().deleteQueue(queue.name()));
        for (StreamDescription stream : client.admin().listStreams()) {
            client.admin().deleteStream(stream.name());
            client.admin().awaitDeleted(stream.name(), Duration.ofSeconds(30));
        }
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        shell.close();
        neighbours.close();
        cluster.close();
        environment.close();
    }

    @Test
    void everyBlockIsRun() throws IOException {
        List<String> forgotten = new ArrayList<>();
        for (ManualPage page : ManualPage.all()) {
            boolean isAfterCommands = false;
            for (Block block : page.blocks()) {
                boolean isRun = switch (block.language()) {
                    case "sh", "yaml" -> true;
                    case "java" -> !block.file().isEmpty() || COMPILED.contains(page.name());
                    case "text" ->
                        isAfterCommands
                                || !block.file().isEmpty()
                                || block.text().contains("┌");
                    default -> !block.file().isEmpty();
                };
                if (!isRun && !page.name().equals(CONTAINER_PAGE)) {
                    forgotten.add(page.name() + ":" + block.line());
                }
                isAfterCommands = block.isTyped();
            }
        }
        assertThat(forgotten).as("blocks that nothing runs; ManualIT says how").isEmpty();
    }

    @Test
    void serversTakeTheSettings() throws IOException {
        for (ManualPage page : ManualPage.all()) {
            for (Block block : page.blocks()) {
                if (block.language().equals("yaml")) {
                    String place = page.name().replace('/', '-') + "-" + block.line() + ".yaml";
                    assertThat(ConfigLoader.load(Files.writeString(directory.resolve(place), block.text()), Map.of())
                                    .warnings())
                            .as(place)
                            .isEmpty();
                }
            }
        }
    }

    static List<ManualPage> ownPages() throws IOException {
        return pages(false);
    }

    static List<ManualPage> pagesWithOtherClients() throws IOException {
        return pages(true);
    }

    private static List<ManualPage> pages(boolean withOtherClients) throws IOException {
        return ManualPage.all().stream()
                .filter(page -> page.blocks().stream().anyMatch(Block::isTyped))
                .filter(page -> !OperatorManualIT.PAGES.contains(page.name()))
                .filter(page -> !page.name().equals(POSTGRESQL_PAGE))
                .filter(page -> !page.name().equals(REDSHIFT_PAGE))
                .filter(page -> !page.name().equals(ICEBERG_PAGE))
                .filter(page -> !SQL_PAGES.contains(page.name()))
                .filter(page -> !page.name().equals(DEBEZIUM_PAGE))
                .filter(page -> !MIGRATION_PAGES.contains(page.name()))
                .filter(page -> !page.name().equals(MIRROR_PAGE))
                .filter(page -> !page.name().equals(CONTAINER_PAGE))
                .filter(page -> !page.name().equals(TRANSACTIONS_PAGE))
                .filter(page -> OTHER_CLIENTS.matcher(page.script()).find() == withOtherClients)
                .toList();
    }

    @ParameterizedTest
    @MethodSource("ownPages")
    void commandsWork(ManualPage page) throws Exception {
        assumeSelected(page.name());
        shell.type(page, cluster.login("n1"), places());
        Path agent = directory.resolve("agent.pid");
        if (Files.exists(agent)) {
            Await.until("the agent has sent the line", this::hasOrders);
            ProcessHandle.of(Long.parseLong(Files.readString(agent).strip())).ifPresent(ProcessHandle::destroy);
            Files.delete(agent);
        }
    }

    private boolean hasOrders() {
        try (StreamReader reader =
                client.reader("orders", ReaderOptions.polling().untilTip())) {
            return !reader.poll(Duration.ofSeconds(1)).isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource("pagesWithOtherClients")
    @Needs({Tool.AWS_CLI, Tool.BOTO3, Tool.KCAT, Tool.NODE})
    void commandsWorkWithOtherClients(ManualPage page) throws Exception {
        assumeSelected(page.name());
        Path clients = ManualPage.ROOT.resolve("endpoints/gateway/src/it/clients/node");
        shell.run("npm", Map.of(), List.of("bash", clients.resolve("install.sh").toString()));
        shell.link("node_modules", clients.resolve("node_modules"));
        shell.type(page, cluster.login("n1"), places());
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void commandsWorkWithPostgresql() throws Exception {
        assumeSelected(POSTGRESQL_PAGE, ICEBERG_PAGE);
        try (LocalPostgres database = new LocalPostgres()) {
            Map<String, String> places = places();
            places.put("postgresql://db.example.com:5432/shop", "'" + database.url() + "'");
            places.put("the password of writer", LocalPostgres.PASSWORD);
            shell.type(ManualPage.read(POSTGRESQL_PAGE), cluster.login("n1"), places);
            places.put("postgresql://127.0.0.1:5432/shop?sslmode=disable", "'" + database.url() + "'");
            shell.type(ManualPage.read(ICEBERG_PAGE), cluster.login("n1"), places);
            assertThat(database.sql("SELECT count(*) FROM orders")).isEqualToIgnoringWhitespace("0");
        }
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void commandsWorkWithTheStandInForRedshift(@TempDir Path objects) throws Exception {
        assumeSelected(REDSHIFT_PAGE);
        Files.createDirectory(objects.resolve("staging"));
        Map<String, String> before = new HashMap<>();
        S3Proxy.CREDENTIALS.forEach((name, value) -> before.put(name, System.setProperty(name, value)));
        try (LocalPostgres database = new LocalPostgres();
                RedshiftStandIn redshift =
                        new RedshiftStandIn(database, path -> Files.readAllBytes(objects.resolve(path)));
                S3Proxy store = S3Proxy.start(objects);
                ManualCluster loader = new ManualCluster(
                        directory,
                        environment,
                        List.of("loader"),
                        List.of(),
                        Map.of("delivery.places", "['staging=" + store.url() + "']"))) {
            database.sql("CREATE TABLE orders (id int)");
            loader.awaitReady();
            Map<String, String> places = new LinkedHashMap<>();
            places.put("redshift://cluster.example.com:5439/shop", "'" + redshift.url() + "'");
            places.put("the password of loader", LocalPostgres.PASSWORD);
            places.put("--user loader", "--user " + LocalPostgres.USER);
            shell.type(ManualPage.read(REDSHIFT_PAGE), loader.login("loader"), places);
            assertThat(database.sql("SELECT count(*) FROM pg_tables WHERE tablename LIKE 'millrace_loads_%'"))
                    .isEqualToIgnoringWhitespace("1");
        } finally {
            before.forEach((name, value) -> System.getProperties().compute(name, (key, current) -> value));
        }
    }

    @Test
    @Needs(Tool.CONFLUENT_KAFKA)
    void commandsWorkWithTransactions() throws Exception {
        assumeSelected(TRANSACTIONS_PAGE);
        Map<String, String> places = places();
        // Debian installs the client only for its own Python.
        places.put("python3 ", "/usr/bin/python3 ");
        shell.type(ManualPage.read(TRANSACTIONS_PAGE), cluster.login("n1"), places);
    }

    @Test
    void commandsWorkWithTwoClusters() throws Exception {
        assumeSelected(MIRROR_PAGE);
        // Neither is the shared cluster, whose groups and schemas other pages have left.
        try (ManualCluster east = new ManualCluster(directory, environment, List.of("east"), List.of(), Map.of());
                ManualCluster west = new ManualCluster(directory, environment, List.of("west"), List.of(), Map.of())) {
            east.awaitReady();
            west.awaitReady();
            Map<String, String> places = new LinkedHashMap<>();
            places.put("--endpoint", "--timeout 2m --endpoint");
            places.put("east:7400", east.endpoint("east"));
            places.put("west:7400", west.endpoint("west"));
            shell.type(ManualPage.read(MIRROR_PAGE), east.login("east"), places);
        }
    }

    /** {@code .ci/quick} selects the changed pages, separated by commas. */
    private static void assumeSelected(String... pages) {
        String selected = System.getProperty("manual.pages");
        assumeTrue(
                selected == null || !Collections.disjoint(List.of(selected.split(",", -1)), List.of(pages)),
                "The page is not in -Dmanual.pages.");
    }

    private Map<String, String> places() {
        Map<String, String> places = cluster.places();
        places.put("/backups/", directory.resolve("backups") + "/");
        places.put("https://search.example.com:9200", neighbours.url());
        places.put("https://splunk.example.com:8088", neighbours.url());

        return places;
    }
}
