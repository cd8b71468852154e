package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.ReadRecord;
import io.millrace.client.RecordsPage;
import io.millrace.client.ShardDescription;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Real clocks of one server, then of all, are wrong for {@code chaos.wrong-clocks} seconds while records are put: none is lost, each has the right
 * time, and the server is named. A quarter of an hour in which all are wrong is followed, and deletes nothing either; it is left out when
 * they are wrong for less than a minute each.
 *
 * <p>Its regular counterpart is {@code ClockSimTest}.
 */
class WrongClocksIT {

    private static final String STREAM = "clocks";
    private static final int SHARDS = 6;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration DAY = Duration.ofDays(1);
    private static final List<Duration> JUMPS = List.of(DAY.negated(), Duration.ofHours(1), DAY.multipliedBy(400));

    private final AtomicInteger stored = new AtomicInteger();

    @Test
    @Tag("long")
    void deleteNothing() {
        Duration wrong = Duration.ofSeconds(Long.getLong("chaos.wrong-clocks", 60));
        try (ContainerCluster cluster =
                        ContainerCluster.start(HistoryDirectory.emptied("wrong-clocks"), Layout.COMBINED, true);
                MillraceClient client = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .plaintext()
                        .build()) {
            client.admin().createStream(STREAM, SHARDS);
            client.admin().awaitActive(STREAM, TIMEOUT);
            putFor(client, Duration.ofSeconds(5));
            List<ChaosServer> all = cluster.servers();
            for (List<ChaosServer> whose : List.of(all.subList(0, 1), all)) {
                for (Duration jump : JUMPS) {
                    whose.forEach(server -> server.clock(jump.toMillis(), 1));
                    putFor(client, wrong);
                    whose.forEach(server -> assertThat(clockOffset(server))
                            .as("%s names itself", server.id())
                            .isBetween(jump.toSeconds() - 10.0, jump.toSeconds() + 10.0));
                    if (whose.size() == 1) {
                        assertThat(cluster.status().getProblemsList())
                                .anyMatch(problem -> problem.contains(
                                        "clock of node " + all.get(0).id()));
                    }
                    checkAll(client);
                    whose.forEach(ChaosServer::healDevices);
                    putFor(client, Duration.ofSeconds(5));
                    checkAll(client);
                }
            }
            if (wrong.compareTo(Duration.ofMinutes(1)) >= 0) {
                followed(client, cluster);
            }
        }
    }

    private void followed(MillraceClient client, ContainerCluster cluster) {
        cluster.servers().forEach(server -> server.clock(DAY.multipliedBy(400).toMillis(), 1));
        Await.until(
                "the cluster's time follows its clocks",
                Duration.ofMinutes(11),
                ContainerCluster.POLL,
                () -> metric(cluster.servers().get(0), "millrace_clock_followed_seconds") > 0,
                cluster::logs);
        putFor(client, Duration.ofSeconds(30));
        awaitAll(client);
        cluster.servers().forEach(ChaosServer::healDevices);
        Await.until(
                "it follows them back",
                Duration.ofMinutes(11),
                ContainerCluster.POLL,
                () -> Math.abs(clockOffset(cluster.servers().get(0))) < 10,
                cluster::logs);
        // Retention runs every ten seconds, and corrects the shards' times.
        putFor(client, Duration.ofSeconds(30));
        checkAll(client);
    }

    private void putFor(MillraceClient client, Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (int i = 0; System.nanoTime() < end; i++) {
            client.put(STREAM, "key-" + i % 100, new byte[100]);
            stored.incrementAndGet();
        }
    }

    /** All records are there, and the last has the time of this machine. */
    private void checkAll(MillraceClient client) {
        client.put(STREAM, "last", new byte[1]);
        stored.incrementAndGet();
        long last = awaitAll(client).stream()
                .filter(record -> record.partitionKey().equals("last"))
                .mapToLong(ReadRecord::arrivalMillis)
                .max()
                .orElseThrow();
        assertThat(Math.abs(System.currentTimeMillis() - last)).isLessThan(10_000);
    }

    /** Any replica answers a reader, also one that has not applied the newest records yet. */
    private List<ReadRecord> awaitAll(MillraceClient client) {
        AtomicReference<List<ReadRecord>> records = new AtomicReference<>(List.of());
        Await.until("all records are read", () -> {
            records.set(read(client));
            return records.get().size() == stored.get();
        });
        return records.get();
    }

    private static List<ReadRecord> read(MillraceClient client) {
        List<ReadRecord> records = new ArrayList<>();
        for (ShardDescription shard : client.admin().listShards(STREAM)) {
            Optional<String> next =
                    Optional.of(client.getShardIterator(STREAM, shard.shardId(), StartPosition.trimHorizon()));
            RecordsPage page;
            do {
                page = client.getRecords(next.orElseThrow(), 10_000, Duration.ZERO);
                records.addAll(page.records());
                next = page.nextShardIterator();
            } while (!page.records().isEmpty() && next.isPresent());
        }
        return records;
    }

    private static double clockOffset(ChaosServer server) {
        return metric(server, "millrace_clock_offset_seconds");
    }

    private static double metric(ChaosServer server, String name) {
        try {
            return server.metrics()
                    .lines()
                    .filter(line -> line.startsWith(name + " "))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                    .findFirst()
                    .orElse(0);
        } catch (IOException notNow) {
            return 0;
        }
    }
}
