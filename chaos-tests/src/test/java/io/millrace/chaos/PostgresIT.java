package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.Producer;
import io.millrace.client.RetriedErrors;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Orders go through a stream into PostgreSQL while servers are killed and the database crashes. Each is stored once.
 *
 * <p>Its regular counterparts are {@code PostgresRecipientIT} and {@code WholeProductIT}.
 */
@Needs(Tool.POSTGRESQL)
@Tag("long")
class PostgresIT {

    private static final String STREAM = "orders";
    private static final int BAD_EVERY = 500;

    private static final ObjectMapper JSON = new ObjectMapper();

    private final Steps steps = new Steps();

    @TempDir
    Path errors;

    @Test
    void eachOrderIsStoredOnce() {
        run("postgres", 1, 2_000);
    }

    @Test
    void eachOf100000OrdersIsStoredOnce() {
        run("postgres-long", 4, 25_000);
    }

    private void run(String name, int rounds, int ordersPerRound) {
        try (LocalPostgres postgres = new LocalPostgres();
                ClusterUnderTest cluster = ClusterUnderTest.of(ClusterUnderTest.builder(name)
                        .setting("roles", "[controller, node, delivery]")
                        .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                        .setting("delivery.places", "['" + errors + "']")
                        .start())) {
            postgres.sql("CREATE TABLE orders (id bigint, total numeric(10,2) CONSTRAINT positive CHECK (total > 0))");
            deliver(cluster, postgres);
            int count = rounds * ordersPerRound;
            for (int round = 0; round < rounds; round++) {
                int first = round * ordersPerRound;
                int server = (round + 2) % ClusterUnderTest.SERVERS;
                String before = postgres.sql("SELECT count(*) FROM orders");
                write(cluster, first, first + ordersPerRound / 2);
                Await.until(
                        "rows arrive",
                        () -> !postgres.sql("SELECT count(*) FROM orders").equals(before));
                cluster.server(server).kill();
                postgres.crash();
                write(cluster, first + ordersPerRound / 2, first + ordersPerRound);
                Await.until(
                        "the stall is shown",
                        () -> cluster.client()
                                .deliveries()
                                .describe("db")
                                .reason()
                                .contains("PostgreSQL at 127.0.0.1"));
                postgres.start();
                cluster.server(server).start();
                cluster.awaitLive(server);
                steps.done("server " + server + " and the database crashed and are back");
            }

            Await.until(
                    "everything is delivered",
                    Duration.ofMinutes(3),
                    () -> {
                        var lag = cluster.client().groups().groupLag("delivery.db");
                        return !lag.shards().isEmpty() && lag.problems().isEmpty() && lag.records() == 0;
                    },
                    () -> cluster.client().deliveries().describe("db").reason());
            assertStored(postgres, IntStream.range(0, count).filter(id -> cents(id) > 0));
            assertThat(rejected())
                    .containsExactlyInAnyOrderElementsOf(IntStream.range(0, count)
                            .filter(id -> cents(id) < 0)
                            .mapToObj(PostgresIT::order)
                            .toList());
            steps.done("all orders are there");

            postgres.sql("ALTER TABLE orders DROP CONSTRAINT positive");
            Optional<RetriedErrors> next = cluster.client().deliveries().retryErrors("db", "");
            while (next.isPresent()) {
                next = cluster.client()
                        .deliveries()
                        .retryErrors("db", next.get().object());
            }
            assertStored(postgres, IntStream.range(0, count));
            assertThat(rejected()).isEmpty();
        }
    }

    private static void deliver(ClusterUnderTest cluster, LocalPostgres postgres) {
        cluster.createStream(STREAM, 3);
        cluster.client().schemas().put(STREAM, "id integer, total decimal(10,2)");
        cluster.client()
                .deliveries()
                .create(new NewDelivery(
                        "db",
                        STREAM,
                        StartPosition.trimHorizon(),
                        DeliveryFormat.JSON,
                        STREAM,
                        new ObjectDestination("failed", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Optional.of(new PostgresDestination(
                                postgres.url(), "orders", LocalPostgres.USER, LocalPostgres.PASSWORD)),
                        Map.of()));
        Await.until(
                "the delivery is active",
                () -> cluster.client().deliveries().describe("db").status() == DeliveryDescription.Status.ACTIVE,
                () -> cluster.client().deliveries().describe("db").reason());
    }

    private static long cents(int id) {
        return id % BAD_EVERY == 7 ? -1 : 1 + id * 31L % 100_000;
    }

    private static String order(int id) {
        return "{\"id\":" + id + ",\"total\":" + BigDecimal.valueOf(cents(id), 2) + "}";
    }

    private static void write(ClusterUnderTest cluster, int from, int to) {
        try (Producer producer = cluster.client().producer(STREAM)) {
            var sent = IntStream.range(from, to)
                    .mapToObj(id -> producer.send("key-" + id, order(id).getBytes(StandardCharsets.UTF_8)))
                    .toList();
            producer.flush();
            sent.forEach(CompletableFuture::join);
        }
    }

    private static void assertStored(LocalPostgres postgres, IntStream ids) {
        LongSummaryStatistics cents = ids.mapToLong(PostgresIT::cents).summaryStatistics();
        assertThat(postgres.sql("SELECT count(*), count(DISTINCT id), sum(total) FROM orders"))
                .isEqualTo(cents.getCount() + "|" + cents.getCount() + "|" + BigDecimal.valueOf(cents.getSum(), 2));
    }

    /** Returns the records in the error output, without the unfinished files of killed servers. */
    private List<String> rejected() {
        List<String> records = new ArrayList<>();
        try (Stream<Path> files = Files.walk(errors)) {
            for (Path file : files.filter(Files::isRegularFile)
                    .filter(it -> it.getFileName().toString().startsWith("db-"))
                    .toList()) {
                for (String line : Files.readAllLines(file)) {
                    records.add(new String(JSON.readTree(line).path("rawData").binaryValue(), StandardCharsets.UTF_8));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return records;
    }
}
