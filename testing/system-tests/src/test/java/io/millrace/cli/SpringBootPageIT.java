package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.dev.DevCertificate;
import io.millrace.client.DeadLetter;
import io.millrace.client.GroupDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.ShardDescription;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestStreams;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Maven builds the files of the page as they stand. The service then runs in several processes against three servers with TLS. */
@Needs(Tool.POSTGRESQL)
class SpringBootPageIT {

    private static final String PAGE = "docs/build/spring-boot.md";
    private static final Pattern REPLACEMENT = Pattern.compile("(?m)^\\| `([^`]+)` \\| `([^`]+)` \\|$");
    private static final int CUSTOMERS = 16;
    private static final String NOT_AN_ORDER = "{\"id\": ";
    private static final int ENDED_BY_SIGTERM = 143;
    private static final Duration BETWEEN_ORDERS = Duration.ofMillis(100);

    /** Records each insert with the process that made it, including the repeated ones that the table ignores. */
    private static final String AUDIT = """
            CREATE TABLE inserts (position bigserial, id bigint, customer text, process text);
            CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO inserts (id, customer, process) VALUES (NEW.id, NEW.customer, current_setting('application_name'));
                RETURN NEW;
            END $$;
            CREATE TRIGGER audit BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION audit();
            """;

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final List<Service> services = new ArrayList<>();
    private final Set<String> writtenShards = new HashSet<>();

    @TempDir
    private Path directory;

    private LocalPostgres database;
    private MillraceClient client;
    private List<String> command;
    /** The process that takes the orders. */
    private Service front;

    private int placed;

    private record Service(String name, int port, Program program) {}

    @Test
    void theServiceMissesAndReordersNothing() throws IOException {
        run(files(), "4.2.0");
    }

    @Test
    @Tag("long")
    void theSameHoldsForSpringBoot3() throws IOException {
        Map<String, String> files = files();
        for (MatchResult row : REPLACEMENT
                .matcher(Files.readString(ManualPage.ROOT.resolve(PAGE)))
                .results()
                .toList()) {
            files.replaceAll((name, text) -> text.replace(row.group(1), row.group(2)));
        }
        files.merge(
                "src/main/resources/application.properties",
                "management.endpoint.health.probes.enabled=true",
                String::concat);
        run(files, "3.5.16");
    }

    private static Map<String, String> files() throws IOException {
        Map<String, String> files = new HashMap<>();
        ManualPage.read(PAGE).blocks().stream()
                .filter(block -> !block.isTyped())
                .forEach(block -> files.put(block.file(), block.text()));
        return files;
    }

    private void run(Map<String, String> files, String springBoot) throws IOException {
        Path project = directory.resolve("project");
        assertThat(new ApplicationProject(project, files).maven("package", "-DargLine=-XX:TieredStopAtLevel=1"))
                .contains("Tests run: 2, Failures: 0, Errors: 0, Skipped: 0");

        DevCertificate tls = DevCertificate.in(directory);
        try (LocalPostgres postgres = new LocalPostgres();
                TestCluster cluster = TestCluster.builder(directory)
                        .servers(3)
                        .secured()
                        .setting("tls.certificate", tls.certificate().toString())
                        .setting("tls.private-key", tls.privateKey().toString())
                        .setting("tls.trusted-certificates", tls.certificate().toString())
                        .start();
                MillraceClient operator = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .tls(tls.certificate())
                        .accessKey(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET)
                        .build()) {
            database = postgres;
            client = operator;
            database.sql(files.get("schema.sql") + AUDIT);
            TestStreams streams = new TestStreams(client);
            streams.create("orders", 2);
            streams.create("orders-dead");
            command = List.of(
                    "env",
                    "MILLRACE_ACCESS_KEY_ID=" + TestCluster.OPERATOR,
                    "MILLRACE_SECRET_ACCESS_KEY=" + TestCluster.OPERATOR_SECRET,
                    "SPRING_DATASOURCE_USERNAME=" + LocalPostgres.USER,
                    "SPRING_DATASOURCE_PASSWORD=" + LocalPostgres.PASSWORD,
                    ApplicationProject.JAVA,
                    "-Xmx256m",
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    // Verifying Spring's classes would only slow each start. ShadedSdkIT verifies ours.
                    "-XX:+UnlockDiagnosticVMOptions",
                    "-XX:-BytecodeVerificationRemote",
                    "-jar",
                    project.resolve("target/order-service-1.jar").toString(),
                    "--server.address=127.0.0.1",
                    "--millrace.endpoint=" + String.join(",", cluster.endpoints()),
                    "--millrace.trusted-certificates=" + tls.certificate());
            try {
                front = start("first");
                awaitHealthy(front);
                assertThat(front.program().output()).contains("(v" + springBoot + ")");
                streams.put("orders", "customer-0", NOT_AN_ORDER);
                whileOrdersArrive("every customer has an order", () -> count("orders") > CUSTOMERS);

                splitAShardDuringAnOutage();
                deploy();

                assertThat(database.sql("SELECT id FROM orders ORDER BY id").lines())
                        .containsExactlyElementsOf(IntStream.rangeClosed(1, placed)
                                .mapToObj(String::valueOf)
                                .toList());
                assertThat(database.sql("""
                        SELECT id FROM (
                            SELECT id, lag(id) OVER (PARTITION BY customer ORDER BY min(position)) AS previous
                            FROM inserts GROUP BY id, customer) AS firsts
                        WHERE previous > id
                        """)).as("reordered orders").isEmpty();
                assertThat(streams.read("orders-dead"))
                        .extracting(record ->
                                new String(DeadLetter.parse(record.data()).data(), UTF_8))
                        .containsExactly(NOT_AN_ORDER);
            } finally {
                services.forEach(service -> service.program().close());
            }
        }
    }

    /** The children get orders while their parent still holds earlier ones of the same customers. */
    private void splitAShardDuringAnOutage() {
        database.crash();
        whileOrdersArrive(
                "the health check shows the outage",
                () -> health(front, "billing").contains("\"DOWN\""));
        assertThat(health(front, "billing")).contains("shardId-").doesNotContain("customer-");
        assertThat(List.of(health(front, "liveness"), health(front, "readiness")))
                .allMatch(probe -> probe.contains("\"UP\""));

        ShardDescription parent = client.admin().listShards("orders").get(0);
        client.admin().splitShard("orders", parent.shardId(), parent.range().middle());
        whileOrdersArrive("the parent and both children have orders", () -> writtenShards.size() == 4);
        assertThat(health(front, "billing")).contains("\"DOWN\"");

        database.start();
        awaitStored();
        awaitHealthy(front);
    }

    /** The third process only consumes, so nothing but Spring's keep-alive prevents its exit. */
    private void deploy() {
        int before = placed;
        Service first = front;
        Service second = start("second");
        Service third = start("third", "--spring.main.web-application-type=none");
        awaitWorking(second);
        awaitWorking(third);
        awaitHealthy(second);
        front = second;
        terminate(first);
        terminate(third);
        awaitStored();

        assertThat(database.sql("SELECT id FROM inserts WHERE id > " + before + " GROUP BY id HAVING count(*) > 1"))
                .as("orders that the deployment repeated")
                .isEmpty();
    }

    /** A worker that had not left the group would remain in it for the failover time. */
    private void terminate(Service service) {
        int workers = group().workers().size();
        await("every worker holds a shard", () -> group().workers().stream().allMatch(worker -> worker.leases() > 0));
        services.remove(service);
        try (Program program = service.program()) {
            IntStream.range(0, CUSTOMERS).forEach(customer -> placeOrder());
            program.terminate();
            whileOrdersArrive(service.name() + " has ended", () -> !program.isAlive());
            assertThat(program.exitCode(Await.LIMIT)).as(program::logTail).isEqualTo(ENDED_BY_SIGTERM);
            assertThat(group().workers()).as(program::logTail).hasSize(workers - 1);
        }
    }

    private Service start(String name, String... settings) {
        int port = TestPorts.next();
        List<String> words = new ArrayList<>(command);
        words.add("--server.port=" + port);
        words.add("--spring.datasource.url=jdbc:" + database.url() + "&ApplicationName=" + name);
        words.addAll(List.of(settings));
        Service service = new Service(name, port, Program.start(directory.resolve(name + ".log"), directory, words));
        services.add(service);
        return service;
    }

    private void awaitWorking(Service service) {
        whileOrdersArrive(
                service.name() + " has stored an order",
                () -> count("inserts WHERE process = '" + service.name() + "'") > 0);
    }

    private void awaitStored() {
        await("all orders are stored", () -> count("orders") == placed);
    }

    private void awaitHealthy(Service service) {
        await(service.name() + " is healthy", () -> health(service, "billing").contains("\"UP\""));
    }

    private void whileOrdersArrive(String what, BooleanSupplier condition) {
        await(what, () -> {
            placeOrder();
            return condition.getAsBoolean();
        });
    }

    private void await(String what, BooleanSupplier condition) {
        Await.until(
                what,
                Await.LIMIT,
                BETWEEN_ORDERS,
                () -> {
                    assertThat(services)
                            .withFailMessage(() -> "a process has ended" + logs())
                            .allMatch(service -> service.program().isAlive());
                    return condition.getAsBoolean();
                },
                this::logs);
    }

    private String logs() {
        return services.stream().map(service -> service.program().logTail()).collect(Collectors.joining());
    }

    private void placeOrder() {
        placed++;
        String order =
                "{\"id\": %d, \"customer\": \"customer-%d\", \"cents\": 450}".formatted(placed, placed % CUSTOMERS);
        HttpResponse<String> response = http.sendAsync(
                        request(front, "/orders")
                                .header("Content-Type", "application/json")
                                .POST(HttpRequest.BodyPublishers.ofString(order))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
        assertThat(response.statusCode()).as(this::logs).isEqualTo(200);
        writtenShards.add(response.body());
    }

    /** Returns the error instead if the process does not listen yet. */
    private String health(Service service, String component) {
        return http.sendAsync(
                        request(service, "/actuator/health/" + component).build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(HttpResponse::body)
                .exceptionally(Throwable::toString)
                .join();
    }

    private static HttpRequest.Builder request(Service service, String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + service.port() + path))
                .timeout(Await.LIMIT);
    }

    private int count(String rows) {
        return Integer.parseInt(database.sql("SELECT count(*) FROM " + rows));
    }

    private GroupDescription group() {
        return client.groups().describeGroup("billing");
    }
}
