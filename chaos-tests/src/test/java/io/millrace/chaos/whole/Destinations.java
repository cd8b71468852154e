package io.millrace.chaos.whole;

import static io.millrace.chaos.accounting.Guarantee.COMPLETE;
import static io.millrace.chaos.accounting.Guarantee.ORDERED;
import static io.millrace.chaos.accounting.Guarantee.SURVIVES_RESTORE;
import static io.millrace.chaos.accounting.Guarantee.UNIQUE;

import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.FunctionDescription;
import io.millrace.client.FunctionSettings;
import io.millrace.client.IcebergDestination;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.RemoteDestination;
import io.millrace.client.StartPosition;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** Creates a function and two deliveries for each tiered stream, and watches what arrives. For one thread. */
final class Destinations implements AutoCloseable {
    private static final Duration FRESHNESS = Duration.ofSeconds(4);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final Services services;
    private final Cluster cluster;
    private final Journal journal;
    private final Waits waits;
    private final Loops loops;
    private final int icebergPort = TestPorts.next();

    Destinations(Services services, Cluster cluster, Journal journal, Waits waits) {
        this.services = services;
        this.cluster = cluster;
        this.journal = journal;
        this.waits = waits;
        loops = new Loops(journal);
    }

    void startFunctions() throws IOException {
        TestHandlers handlers = loops.own(new TestHandlers());
        for (String stream : Streams.TIERED) {
            Tap tap = journal.tap("function", stream, COMPLETE, ORDERED)
                    .reportedBy(() -> cluster.client().functions().describe(stream).stalled().stream()
                            .map(FunctionDescription.Blocked::reason)
                            .collect(Collectors.joining(" ")));
            String url = handlers.serve(stream, (event, attempt) -> {
                TestHandlers.payloads(event).forEach(json -> tap.saw(json, ""));
                return TestHandlers.Reply.OK;
            });
            FunctionSettings settings = FunctionSettings.ofStream(stream)
                    .url(url)
                    .start(StartPosition.trimHorizon())
                    .build();
            waits.create(
                    "function " + stream, () -> cluster.client().functions().create(stream, settings));
        }
    }

    void startPostgres() throws SQLException {
        LocalPostgres postgres = services.postgres();
        Connection database = loops.own(
                DriverManager.getConnection("jdbc:" + postgres.url(), LocalPostgres.USER, LocalPostgres.PASSWORD));
        for (String stream : Streams.TIERED) {
            postgres.sql("CREATE TABLE " + stream + " (id integer, note text, seen boolean DEFAULT false)");
            Tap tap = deliver(
                    "postgres",
                    stream,
                    new PostgresDestination(postgres.url(), stream, LocalPostgres.USER, LocalPostgres.PASSWORD));
            loops.repeat("postgres " + stream, PAUSE, () -> readNewRows(database, stream, tap));
        }
    }

    private static void readNewRows(Connection database, String table, Tap tap) {
        try (Statement statement = database.createStatement();
                ResultSet rows = statement.executeQuery(
                        "UPDATE " + table + " SET seen = true WHERE NOT seen RETURNING id, note")) {
            while (rows.next()) {
                tap.saw(Draft.json(rows.getInt(1), rows.getString(2)), "");
            }
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    void startIceberg() {
        loops.own(Jvm.start(
                services.directory().resolve("iceberg.log"),
                List.of(),
                List.of(
                        // The last scan returns a whole table in one response.
                        "-Xmx2g",
                        "@" + Path.of("target", "iceberg.args").toAbsolutePath(),
                        Path.of("src", "test", "iceberg", "RowServer.java")
                                .toAbsolutePath()
                                .toString(),
                        "jdbc:" + services.postgres().url(),
                        LocalPostgres.USER,
                        LocalPostgres.PASSWORD,
                        Integer.toString(icebergPort))));
        Map<String, Tap> taps = new HashMap<>();
        for (String stream : Streams.TIERED) {
            taps.put(
                    stream,
                    deliver(
                            "iceberg",
                            stream,
                            new IcebergDestination(
                                    IcebergDestination.Catalog.DEFAULT, "shop." + stream, List.of(), "")));
        }
        taps.forEach((stream, tap) -> {
            waits.until(
                    "iceberg-" + stream + " is active",
                    () -> cluster.client()
                                    .deliveries()
                                    .describe("iceberg-" + stream)
                                    .status()
                            == DeliveryDescription.Status.ACTIVE);
            AtomicLong snapshot = new AtomicLong();
            loops.repeat(
                    "iceberg " + stream,
                    PAUSE,
                    () -> waits.accepted(
                            "table " + stream + " is read",
                            () -> snapshot.set(readTable(stream, snapshot.get(), tap))));
        });
    }

    /** Reads the whole Iceberg tables, because a later commit could have dropped rows that were seen before. */
    void scanIceberg() {
        for (String stream : Streams.TIERED) {
            Tap tap = journal.tap("iceberg scan", stream, COMPLETE, UNIQUE, SURVIVES_RESTORE);
            tap.cutOff(journal.now());
            readTable(stream, 0, tap);
        }
    }

    /** Reads the rows that were appended after a snapshot, or all rows after 0, and returns the current snapshot. */
    private long readTable(String table, long after, Tap tap) {
        List<String> lines =
                Pages.get(icebergPort, "/" + table + "?" + after).lines().toList();
        lines.stream()
                .skip(1)
                .map(line -> line.split(" ", 2))
                .forEach(row -> tap.saw(Draft.json(Integer.parseInt(row[0]), row[1]), ""));
        return Long.parseLong(lines.get(0));
    }

    private Tap deliver(String kind, String stream, RemoteDestination destination) {
        String name = kind + "-" + stream;
        ObjectDestination bucket = new ObjectDestination(kind, "", "", ObjectCompression.NONE, FRESHNESS);
        NewDelivery delivery = new NewDelivery(
                name,
                stream,
                StartPosition.trimHorizon(),
                DeliveryFormat.JSON,
                name,
                bucket,
                Optional.of(destination),
                Map.of());
        waits.accepted(name + " has a schema", () -> cluster.client().schemas().put(name, Draft.COLUMNS));
        waits.create(name, () -> cluster.client().deliveries().create(delivery));
        return journal.tap(kind, stream, COMPLETE, UNIQUE, SURVIVES_RESTORE)
                .reportedBy(() -> cluster.client().deliveries().describe(name).reason());
    }

    @Override
    public void close() {
        loops.close();
    }
}
