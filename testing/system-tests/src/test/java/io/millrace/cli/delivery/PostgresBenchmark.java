package io.millrace.cli.delivery;

import io.millrace.client.DeliveryFormat;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.Producer;
import io.millrace.client.StartPosition;
import io.millrace.local.LocalCluster;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import java.io.BufferedWriter;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Loads the same rows with a delivery and with psql's {@code \copy}, and prints both rates. The arguments are an empty
 * directory that all users can read, and the tables to load in turn: {@code plain}, {@code indexed} or {@code keyed}.
 */
public final class PostgresBenchmark {

    private static final int ROWS = 1_000_000;
    private static final String COLUMNS =
            "id bigint, customer text, total numeric(10,2), placed timestamptz, paid boolean";

    private PostgresBenchmark() {}

    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        try (LocalPostgres postgres = new LocalPostgres();
                LocalCluster cluster = LocalCluster.builder()
                        .servers(1)
                        .dataDir(directory.resolve("data"))
                        .setting("limits.profile", "unlimited")
                        .setting("roles", "[controller, node, delivery]")
                        .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                        .setting("delivery.places", "errors=" + Files.createDirectory(directory.resolve("errors")))
                        .start();
                MillraceClient client = MillraceClient.builder()
                        .endpoint(cluster.server(0).endpoint())
                        .build()) {
            Path file = directory.resolve("orders.tsv");
            write(client, file);
            client.schemas().put("orders", COLUMNS);
            for (int round = 1; round < arguments.length; round++) {
                String kind = arguments[round];
                String table = kind + round;
                postgres.sql("CREATE TABLE " + table + " (" + COLUMNS
                        + (kind.equals("plain") ? ")" : ", PRIMARY KEY (id))"));
                double copy = copy(postgres, table, file);
                double delivery = deliver(client, postgres, table, kind.equals("keyed"));
                System.out.printf(
                        "%-8s \\copy %,9.0f rows/s, delivery %,9.0f rows/s: %.0f%%%n",
                        kind, copy, delivery, 100 * delivery / copy);
            }
        }
    }

    private static void write(MillraceClient client, Path file) throws IOException {
        client.admin().createStream("orders", 1);
        client.admin().awaitActive("orders", Await.LIMIT);
        try (Producer producer = client.producer("orders");
                BufferedWriter lines = Files.newBufferedWriter(file)) {
            for (int id = 0; id < ROWS; id++) {
                String customer = "customer-" + id % 5000;
                BigDecimal total = BigDecimal.valueOf(id * 31L % 100_000, 2);
                Instant placed = Instant.ofEpochMilli(1_780_000_000_000L + id * 137L);
                boolean paid = id % 3 == 0;
                lines.write(id + "\t" + customer + "\t" + total + "\t" + placed + "\t" + paid + "\n");
                String json = "{\"id\":" + id + ",\"customer\":\"" + customer + "\",\"total\":" + total
                        + ",\"placed\":\"" + placed + "\",\"paid\":" + paid + "}";
                var unused = producer.send(customer, json.getBytes(StandardCharsets.UTF_8));
            }
            producer.flush();
        }
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    }

    private static double copy(LocalPostgres postgres, String table, Path file) {
        String seconds = postgres.sql("SELECT clock_timestamp() AS began \\gset\n\\copy " + table + " FROM '" + file
                + "'\nSELECT extract(epoch FROM clock_timestamp() - :'began'); TRUNCATE " + table);
        return ROWS / Double.parseDouble(seconds);
    }

    /**
     * Measures from the start of the first batch to the start of the last but one. That leaves out the start of the delivery,
     * and the last batch's wait for further records.
     */
    private static double deliver(MillraceClient client, LocalPostgres postgres, String table, boolean keyed) {
        PostgresDestination database = new PostgresDestination(
                postgres.url(), table, LocalPostgres.USER, LocalPostgres.PASSWORD, keyed ? List.of("id") : List.of());
        client.deliveries()
                .create(new NewDelivery(
                        table,
                        "orders",
                        StartPosition.trimHorizon(),
                        DeliveryFormat.JSON,
                        "orders",
                        new ObjectDestination("errors", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Optional.of(database),
                        Map.of()));
        String batches = " FROM millrace_batches WHERE delivery = '" + table + "'";
        Await.until(
                "the delivery has loaded all rows",
                Duration.ofMinutes(2),
                () -> {
                    // Frequent polls would disturb the measurement.
                    LockSupport.parkNanos(Duration.ofSeconds(2).toNanos());
                    return !postgres.sql("SELECT to_regclass('millrace_batches')")
                                    .isEmpty()
                            && postgres.sql("SELECT max(loaded_at) < now() - interval '2 s'" + batches)
                                    .equals("t")
                            && postgres.sql("SELECT count(*) FROM " + table).equals(Integer.toString(ROWS));
                },
                () -> client.deliveries().describe(table).reason());
        String rows = postgres.sql("SELECT sum(n) FROM (SELECT count(*) n FROM " + table
                + " GROUP BY xmin::text ORDER BY min(id) DESC OFFSET 2) earlier");
        String seconds =
                postgres.sql("SELECT extract(epoch FROM max(loaded_at) - min(loaded_at)) FROM (SELECT loaded_at"
                        + batches + " ORDER BY 1 DESC OFFSET 1) earlier");
        return Double.parseDouble(rows) / Double.parseDouble(seconds);
    }
}
