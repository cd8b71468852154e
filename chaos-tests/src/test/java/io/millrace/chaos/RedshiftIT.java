package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.DeliveryFormat;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.Producer;
import io.millrace.client.RedshiftDestination;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.RedshiftStandIn;
import io.millrace.testkit.RedshiftStandIn.Fault;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.Tool;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Orders go through S3 into the stand-in for Redshift, while responses are lost, each server freezes, and the stream is resharded. */
@Tag("long")
@Needs(Tool.POSTGRESQL)
class RedshiftIT {
    private static final String STREAM = "orders";
    private static final int BATCH = 1000;
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @TempDir
    Path objects;

    private int written;

    @Test
    void eachOrderIsLoadedOnce() throws Exception {
        Files.createDirectory(objects.resolve("staging"));
        try (LocalPostgres postgres = new LocalPostgres();
                RedshiftStandIn redshift =
                        new RedshiftStandIn(postgres, path -> Files.readAllBytes(objects.resolve(path)));
                S3Proxy store = S3Proxy.start(objects);
                ClusterUnderTest cluster = ClusterUnderTest.of(ClusterUnderTest.builder("redshift")
                        .jvmOptions(S3Proxy.CREDENTIALS.entrySet().stream()
                                .map(entry -> "-D" + entry)
                                .toArray(String[]::new))
                        .setting("roles", "[controller, node, delivery]")
                        .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                        .setting("delivery.places", "['staging=" + store.url() + "']")
                        .start())) {
            postgres.sql("CREATE TABLE orders (id int)");
            cluster.createStream(STREAM, 3);
            cluster.client()
                    .deliveries()
                    .create(new NewDelivery(
                            "db",
                            STREAM,
                            StartPosition.trimHorizon(),
                            DeliveryFormat.JSON,
                            "",
                            new ObjectDestination("staging", "", "", ObjectCompression.GZIP, Duration.ofSeconds(1)),
                            Optional.of(new RedshiftDestination(
                                    redshift.url(),
                                    STREAM,
                                    LocalPostgres.USER,
                                    LocalPostgres.PASSWORD,
                                    RedshiftStandIn.ROLE,
                                    "id",
                                    "JSON 'auto'")),
                            Map.of()));
            AtomicInteger loads = new AtomicInteger();
            for (int server = 0; server < ClusterUnderTest.SERVERS; server++) {
                // The server freezes when rows are committed, but no server knows that.
                redshift.beforeLoad(() -> Fault.LOST_RESPONSE);
                int before = written;
                write(cluster);
                awaitRows(cluster, postgres, before + 1);
                cluster.signal(server, "-STOP");
                try {
                    redshift.beforeLoad(() -> loads.incrementAndGet() % 3 == 0 ? Fault.LOST_RESPONSE : Fault.NONE);
                    write(cluster);
                    awaitRows(cluster, postgres, written);
                } finally {
                    cluster.signal(server, "-CONT");
                }
                cluster.awaitLive(server);
                cluster.client().admin().updateShardCount(STREAM, server % 2 == 0 ? 6 : 3);
                write(cluster);
                cluster.client().admin().awaitActive(STREAM, LIMIT);
                awaitCheckpoints(cluster);
            }
            assertThat(postgres.sql("SELECT count(*), count(DISTINCT id) FROM orders"))
                    .isEqualTo(written + "|" + written);
            assertThat(cluster.client().deliveries().retryErrors("db", "")).isEmpty();
        }
    }

    private void write(ClusterUnderTest cluster) {
        try (Producer producer = cluster.client().producer(STREAM)) {
            var sent = IntStream.range(written, written + BATCH)
                    .mapToObj(
                            id -> producer.send("key-" + id, ("{\"id\":" + id + "}").getBytes(StandardCharsets.UTF_8)))
                    .toList();
            sent.forEach(CompletableFuture::join);
        }
        written += BATCH;
    }

    private static void awaitRows(ClusterUnderTest cluster, LocalPostgres postgres, int count) {
        Await.until(
                count + " orders are loaded",
                LIMIT,
                () -> Integer.parseInt(postgres.sql("SELECT count(DISTINCT id) FROM orders")) >= count,
                () -> cluster.client().deliveries().describe("db").reason());
    }

    private static void awaitCheckpoints(ClusterUnderTest cluster) {
        Await.until(
                "everything is delivered",
                LIMIT,
                () -> {
                    var lag = cluster.client().groups().groupLag("delivery.db");
                    return !lag.shards().isEmpty() && lag.problems().isEmpty() && lag.records() == 0;
                },
                () -> cluster.client().deliveries().describe("db").reason());
    }
}
