package io.millrace.kafkaclients;

import static io.millrace.kafkaclients.RawShareConsumer.ACCEPT;
import static io.millrace.kafkaclients.RawShareConsumer.REJECT;
import static io.millrace.kafkaclients.RawShareConsumer.RELEASE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.GroupPartition;
import io.millrace.client.MillraceClient;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.cluster.KafkaClients;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Share groups on three processes through kills, moves, compaction, an outage of the tier and a restore. One group sends single
 * requests, so that the time of each delivery is known. The other uses Kafka's consumer.
 */
@Tag("long")
class ShareHistoryIT {
    private static final Duration LIMIT = Duration.ofMinutes(4);
    private static final String GROUP = "workers";
    private static final List<String> TOPICS = List.of("plain", "compacted", "tiered");
    private static final Pattern LOCKED = Pattern.compile("(\\d+)-(\\d+)#");

    private final Random random = new Random(Seeds.shifted(1));
    private final Map<String, ShareLedger> ledgers =
            TOPICS.stream().collect(Collectors.toMap(topic -> topic, topic -> new ShareLedger()));
    private final Set<String> seenByJava = ConcurrentHashMap.newKeySet();
    private final Map<String, Set<Long>> discarded = new HashMap<>();
    private final List<CompletableFuture<?>> threads = new ArrayList<>();
    private volatile boolean running;
    private volatile boolean writing;
    private LocalCluster cluster;
    private KafkaClients kafka;

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void eachRecordIsAcceptedOrDiscardedAndNoConfirmedOneReturns(@TempDir Path directory) throws Exception {
        Path tier = Files.createDirectory(directory.resolve("tier"));
        String backups = directory.resolve("backups").toString();
        cluster = ServerProcesses.builder("share-history")
                .shortLived()
                .readyTimeout(LIMIT)
                .groups(2)
                .kafka()
                .profile("unlimited")
                .setting("tier.place", tier.toString())
                .setting("cleaner.interval", "500ms")
                .setting("retention.interval", "1s")
                .start();
        kafka = new KafkaClients(
                cluster.servers().stream().map(LocalServer::kafkaEndpoint).collect(Collectors.joining(",")));
        try {
            Map<String, Long> backupStart;
            Map<String, Long> backupEnd;
            try (MillraceClient client = connect()) {
                prepare(client);
                startWithoutTheTier(client, tier);
                faults(client, 3);
                backupStart = times();
                assertThat(Commands.run(
                                "cluster",
                                "backup",
                                "--config",
                                cluster.server(0).configFile().toString(),
                                "--to",
                                backups))
                        .startsWith("0:");
                backupEnd = times();
                faults(client, 1);
                finish(client);
                for (GroupPartition partition : client.groups().groupPartitions(GROUP)) {
                    GroupPartition.Share counts = partition.share().orElseThrow();
                    assertThat(counts.exhausted()).isPositive();
                    assertThat(counts.rejected() + counts.exhausted())
                            .isEqualTo(discarded.get(partition.stream()).size());
                }
            }
            restore(backups);
            ledgers.forEach((topic, ledger) -> ledger.restore(backupStart.get(topic), backupEnd.get(topic)));
            try (MillraceClient client = connect()) {
                startClients();
                faults(client, 1);
                finish(client);
            }
        } finally {
            running = false;
            cluster.close();
        }
    }

    private void prepare(MillraceClient client) {
        Await.until("the tier", () -> client.operations().tier().enabled());
        Map.of(
                        "plain",
                        Map.<String, String>of(),
                        "compacted",
                        CompactionIT.EAGER,
                        "tiered",
                        Map.of("local.retention.ms", "1000"),
                        "failed",
                        Map.of("errors.deadletterqueue.group.enable", "true"))
                .forEach((topic, configs) -> {
                    client.topics().create(topic, 1, configs);
                    client.admin().awaitActive(topic, LIMIT);
                });
        ShareRequests.setConfigs(
                port(0),
                GROUP,
                "share.auto.offset.reset=earliest",
                "share.record.lock.duration.ms=5000",
                "errors.deadletterqueue.topic.name=failed");
        ShareRequests.setConfigs(port(0), "java", "share.auto.offset.reset=earliest");
        for (String topic : TOPICS) {
            try (RawShareConsumer member = new RawShareConsumer(new RawClient(port(0)), GROUP, topic)) {
                member.join();
            }
        }
        try (var producer = kafka.producer(Map.of())) {
            IntStream.range(0, 1000).forEach(i -> producer.send(new ProducerRecord<>("tiered", "old")));
        }
        await(
                "the eviction",
                () -> client.operations().tier().streams().stream()
                        .anyMatch(stream -> stream.name().equals("tiered")
                                && stream.tieredBytes() > 0
                                && stream.localBytes() == 0));
    }

    private void startWithoutTheTier(MillraceClient client, Path tier) throws IOException {
        Path away = Files.move(tier, tier.resolveSibling("away"));
        Files.createFile(tier);
        startClients();
        await("the other topics", () -> ledgers.get("plain").confirmations() > 1000 && seenByJava.size() > 1000);
        assertThat(ledgers.get("tiered").confirmations()).isZero();
        assertThat(client.groups().groupLag(GROUP).records()).isGreaterThan(1000);
        Files.delete(tier);
        Files.move(away, tier);
    }

    /** Each round begins a move, and kills a server while it runs. */
    private void faults(MillraceClient client, int rounds) {
        int first = random.nextInt(3);
        for (int round = 0; round < rounds; round++) {
            awaitProgress();
            String topic = TOPICS.get(round % TOPICS.size());
            int target = 3 - client.admin().listShards(topic).get(0).group();
            await("the handover", () -> {
                if (client.operations().balance().moves().isEmpty()
                        && client.admin().listShards(topic).get(0).group() != target) {
                    client.operations().movePartition(topic, 0, target);
                }
                return client.admin().listShards(topic).get(0).group() == target;
            });
            LocalServer victim = cluster.server((first + round) % 3);
            victim.kill();
            awaitProgress();
            victim.start();
            await(
                    "the end of the move",
                    () -> client.operations().balance().moves().isEmpty());
        }
    }

    private void restore(String backups) throws IOException {
        cluster.servers().forEach(LocalServer::kill);
        for (LocalServer server : cluster.servers()) {
            LocalCluster.deleteTree(server.dataDir());
            assertThat(Commands.run(
                            "cluster",
                            "restore",
                            "--config",
                            server.configFile().toString(),
                            "--from",
                            backups))
                    .startsWith("0:");
        }
        cluster.servers().forEach(LocalServer::launch);
        cluster.servers().forEach(LocalServer::awaitReady);
    }

    private void startClients() {
        running = true;
        writing = true;
        start(this::write);
        start(this::consumeWithJava);
        for (String topic : TOPICS) {
            for (int i = 0; i < 2; i++) {
                Random choices = new Random(random.nextLong());
                start(() -> work(topic, choices));
            }
        }
    }

    private void start(Runnable client) {
        threads.add(CompletableFuture.runAsync(client, task -> new Thread(task, "share-history").start()));
    }

    private void write() {
        try (var producer = kafka.producer(Map.of("linger.ms", 30, "delivery.timeout.ms", (int) LIMIT.toMillis()))) {
            for (int number = 0; running && writing; ) {
                List<Future<?>> sends = new ArrayList<>();
                for (int i = 0; i < 10; i++, number++) {
                    for (String topic : TOPICS) {
                        sends.add(producer.send(new ProducerRecord<>(topic, "k" + (i < 5 ? i : number), "v")));
                    }
                }
                for (Future<?> send : sends) {
                    send.get();
                }
            }
        } catch (InterruptedException | ExecutionException e) {
            throw new AssertionError("A write has failed.", e);
        }
    }

    private void consumeWithJava() {
        try (var consumer = kafka.shareConsumer("java", TOPICS, Map.of())) {
            while (running) {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> seenByJava.add(record.topic() + record.offset()));
            }
        }
    }

    /** Tries one server after another, and stays with one until it fails or the consumer crashes. */
    private void work(String topic, Random choices) {
        for (int server = 0; running; server++) {
            try (RawShareConsumer consumer = new RawShareConsumer(new RawClient(port(server % 3)), GROUP, topic)) {
                boolean usable = true;
                while (running && usable) {
                    usable = step(consumer, ledgers.get(topic), choices);
                }
            } catch (NoSuchElementException disconnected) {
                // The server was killed.
            }
        }
    }

    private static boolean step(RawShareConsumer consumer, ShareLedger ledger, Random choices) {
        long requested = ledger.now();
        String response = consumer.send(consumer.fetch(1 + choices.nextInt(200)));
        Map<Long, Integer> types = new TreeMap<>();
        LOCKED.matcher(response)
                .results()
                .flatMapToLong(
                        range -> LongStream.rangeClosed(Long.parseLong(range.group(1)), Long.parseLong(range.group(2))))
                .forEach(offset -> {
                    ledger.delivered(offset, requested);
                    types.put(
                            offset,
                            offset % 97 == 0 || choices.nextInt(20) == 0
                                    ? RELEASE
                                    : offset % 53 == 0 ? REJECT : ACCEPT);
                });
        if (types.isEmpty() || choices.nextInt(100) == 0) {
            return response.isEmpty();
        }
        types.keySet().stream().filter(offset -> types.get(offset) == ACCEPT).forEach(ledger::accepting);
        var ranges = types.keySet().stream()
                .map(offset -> RawShareConsumer.range(offset, offset, types.get(offset)))
                .toArray(ShareAcknowledgeRequestData.AcknowledgementBatch[]::new);
        if (consumer.send(consumer.acknowledgment(ranges)).equals("NONE")) {
            types.keySet().stream()
                    .filter(offset -> types.get(offset) != RELEASE)
                    .forEach(ledger::confirmed);
        }
        return true;
    }

    private void finish(MillraceClient client) {
        writing = false;
        threads.get(0).join();
        await(
                "no lag",
                () -> Stream.of(GROUP, "java")
                        .map(client.groups()::groupLag)
                        .allMatch(lag -> lag.problems().isEmpty() && lag.records() == 0));
        running = false;
        threads.forEach(CompletableFuture::join);
        threads.clear();
        for (var letter : read("failed")) {
            discarded
                    .computeIfAbsent(header(letter, "topic"), topic -> new HashSet<>())
                    .add(Long.parseLong(header(letter, "offset")));
        }
        ledgers.forEach((topic, ledger) -> {
            Set<Long> stored = read(topic).stream().map(ConsumerRecord::offset).collect(Collectors.toSet());
            System.out.printf(
                    "%s: %d stored, %d confirmed, %d discarded%n",
                    topic,
                    stored.size(),
                    ledger.confirmations(),
                    discarded.get(topic).size());
            ledger.check(stored, discarded.get(topic));
            assertThat(stored.stream().filter(offset -> !seenByJava.contains(topic + offset)))
                    .isEmpty();
        });
    }

    private static String header(ConsumerRecord<String, String> letter, String name) {
        return new String(letter.headers().lastHeader("__dlq.errors." + name).value(), UTF_8);
    }

    private List<ConsumerRecord<String, String>> read(String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = kafka.consumer(Map.of())) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            await("the end of " + topic, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                return consumer.position(partition) >= end;
            });
        }
        return records;
    }

    private void awaitProgress() {
        ledgers.forEach((topic, ledger) -> {
            int before = ledger.confirmations();
            await("progress in " + topic, () -> ledger.confirmations() > before + 100);
        });
    }

    private void await(String what, BooleanSupplier condition) {
        Await.until(
                what,
                LIMIT,
                Duration.ofMillis(100),
                () -> {
                    threads.stream().filter(CompletableFuture::isDone).forEach(CompletableFuture::join);
                    return condition.getAsBoolean();
                },
                () -> "");
    }

    private Map<String, Long> times() {
        return TOPICS.stream()
                .collect(Collectors.toMap(
                        topic -> topic, topic -> ledgers.get(topic).now()));
    }

    private int port(int server) {
        return Integer.parseInt(cluster.server(server).kafkaEndpoint().replaceFirst(".*:", ""));
    }

    private MillraceClient connect() {
        return MillraceClient.builder()
                .endpoints(cluster.endpoints())
                .plaintext()
                .build();
    }
}
