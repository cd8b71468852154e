package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.AdminClient;
import io.millrace.client.NewMessage;
import io.millrace.client.Producer;
import io.millrace.client.PutResult;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueStats;
import io.millrace.client.StartPosition;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import io.millrace.common.hash.HashKey;
import io.millrace.proto.api.v1.GroupStatus;
import io.millrace.testkit.Await;
import io.millrace.testkit.QueueHistory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Senders and worker processes use queues while workers and the queues' leaders are killed with SIGKILL. {@link QueueHistory}
 * judges what the workers saw.
 *
 * <p>The leader of a queue is killed three times under load, and 64 workers process 200,000 ordered records across a split
 * and a merge. Its regular counterparts are {@code QueueSimTest} and {@code WholeProductIT}.
 */
@Tag("long")
class QueueHistoryIT {

    private static final Duration VISIBILITY = Duration.ofSeconds(4);
    private static final QueueSettings SETTINGS =
            QueueSettings.defaults().withVisibilityTimeout(VISIBILITY).withMaxReceiveCount(0);
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final int SENDERS = 8;
    private static final int KEYS = 500;

    private final ClusterUnderTest cluster = ClusterUnderTest.shared();
    private final QueueClient queues = cluster.client().queues();

    @TempDir
    Path directory;

    @Test
    void aFifoQueueSurvivesAKilledServerAndAKilledWorker() throws IOException {
        sendUnderFire("history.fifo", true, 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aQueueSurvivesTheDeathOfEachServer(boolean ordered) throws IOException {
        sendUnderFire("history-" + ordered, ordered, ClusterUnderTest.SERVERS);
    }

    @Test
    void everyKeyStaysInOrderAcrossASplitAndAMerge() throws IOException {
        String stream = "queued-orders";
        cluster.createStream(stream, 2);
        queues.createOverStream("orders", stream, StartPosition.trimHorizon(), SETTINGS.withOrdered(true));
        AdminClient admin = cluster.client().admin();
        Set<String> sent = new HashSet<>();
        try (QueueWorkers workers = new QueueWorkers(cluster, "orders", 4, 16, directory);
                Producer producer = cluster.client().producer(stream)) {
            put(producer, sent, 60_000);
            workers.killOne();
            admin.splitShard(stream, "shardId-000000000000", new HashKey(1L << 62, 0));
            put(producer, sent, 70_000);
            admin.awaitActive(stream, LIMIT);
            workers.killOne();
            admin.mergeShards(stream, "shardId-000000000003", "shardId-000000000001");
            put(producer, sent, 70_000);
            admin.awaitActive(stream, LIMIT);
            workers.killOne();
            cluster.server(leaderOf("orders")).kill();
            restartServers();
            judge("orders", sent, workers, true, true);
        }
        assertThat(sent).hasSize(200_000);
        assertThat(admin.listShards(stream)).hasSize(5);
    }

    private static void put(Producer producer, Set<String> sent, int count) {
        List<CompletableFuture<PutResult>> results = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            String key = "k" + sent.size() % KEYS;
            String body = QueueHistory.body(key, sent.size() / KEYS);
            sent.add(body);
            results.add(producer.send(key, body.getBytes(StandardCharsets.UTF_8)));
        }
        results.forEach(CompletableFuture::join);
    }

    private void sendUnderFire(String queue, boolean ordered, int kills) throws IOException {
        queues.create(queue, SETTINGS.withOrdered(ordered));
        Set<String> sent = ConcurrentHashMap.newKeySet();
        AtomicBoolean stop = new AtomicBoolean();
        ExecutorService threads = Executors.newFixedThreadPool(SENDERS);
        try (QueueWorkers workers = new QueueWorkers(cluster, queue, 2, 8, directory)) {
            List<CompletableFuture<Void>> senders = IntStream.range(0, SENDERS)
                    .mapToObj(sender ->
                            CompletableFuture.runAsync(() -> send(queue, ordered, sender, sent, stop), threads))
                    .toList();
            for (int kill = 0; kill < kills; kill++) {
                workers.killOne();
                cluster.server(leaderOf(queue)).kill();
                int before = sent.size();
                Await.until("sends go on", LIMIT, () -> sent.size() > before + 500, cluster::logs);
                stop.set(kill == kills - 1);
                restartServers();
            }
            senders.forEach(CompletableFuture::join);
            judge(queue, sent, workers, ordered, ordered);
        } finally {
            stop.set(true);
            threads.shutdown();
        }
    }

    /** Repeats a batch until it is acknowledged. Each batch of an ordered queue also repeats the one before. */
    private void send(String queue, boolean ordered, int sender, Set<String> sent, AtomicBoolean stop) {
        List<NewMessage> previous = List.of();
        for (int number = 0; !stop.get(); number++) {
            List<NewMessage> batch = new ArrayList<>();
            for (int group = 0; group < 5; group++) {
                String key = "s" + sender + "g" + group;
                String body = QueueHistory.body(key, number);
                batch.add(
                        ordered ? NewMessage.of(body).withGroupId(key).withDeduplicationId(body) : NewMessage.of(body));
            }
            List<NewMessage> call =
                    Stream.concat(previous.stream(), batch.stream()).toList();
            Await.until("a send is acknowledged", LIMIT, () -> trySend(queue, call), cluster::logs);
            batch.forEach(message -> sent.add(new String(message.body(), StandardCharsets.UTF_8)));
            previous = ordered ? batch : List.of();
        }
    }

    private boolean trySend(String queue, List<NewMessage> messages) {
        try {
            assertThat(queues.send(queue, messages))
                    .allMatch(result -> result.failure().isEmpty());
            return true;
        } catch (MillraceException e) {
            assertThat(e.code().retry()).as(e.getMessage()).isNotEqualTo(Retry.NEVER);
            return false;
        }
    }

    /** Only the leader of a queue reports its metrics. */
    private int leaderOf(String queue) {
        String series = "millrace_queue_retention_seconds{queue=\"" + queue + "\"";
        AtomicReference<List<Integer>> reporting = new AtomicReference<>(List.of());
        Await.until(
                "one server reports the queue",
                LIMIT,
                Duration.ofMillis(200),
                () -> {
                    reporting.set(IntStream.range(0, ClusterUnderTest.SERVERS)
                            .filter(i -> QueueMetricsPage.of(cluster, i).contains(series))
                            .boxed()
                            .toList());
                    return reporting.get().size() == 1;
                },
                cluster::logs);
        return reporting.get().get(0);
    }

    private void restartServers() {
        for (int i = 0; i < ClusterUnderTest.SERVERS; i++) {
            if (!cluster.server(i).isAlive()) {
                cluster.server(i).start();
                cluster.awaitLive(i);
            }
        }
    }

    private void judge(String queue, Set<String> sent, QueueWorkers workers, boolean ordered, boolean once)
            throws IOException {
        Await.until(
                "the queue is empty",
                LIMIT,
                Duration.ofMillis(500),
                () -> {
                    QueueStats stats = queues.stats(queue);
                    return stats.available() + stats.inFlight() == 0;
                },
                () -> queues.stats(queue) + cluster.logs());
        QueueHistory history = new QueueHistory(workers.deliveries(), VISIBILITY.minusMillis(250));
        System.out.println(queue + ": " + sent.size() + " sent, " + history.redeliveries() + " delivered again");
        assertThat(history.violations(sent, ordered, once).stream().limit(20)).isEmpty();
        cluster.awaitHealthy();
        List<ServerProbe> probes = IntStream.range(0, ClusterUnderTest.SERVERS)
                .mapToObj(cluster::probe)
                .toList();
        for (GroupStatus group : cluster.probe(0).status().getGroupsList()) {
            assertThat(ReplicaDigests.atOneIndex(probes, group.getGroup(), List.of(), 0).stream()
                            .distinct())
                    .as("the hashes of group %d", group.getGroup())
                    .hasSize(1);
        }
    }
}
