package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerGroup;
import io.millrace.client.FunctionSettings;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewMessage;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.common.clock.ClockRule;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.cluster.FormerProducers;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers and writers of a server whose cluster time follows its clock ahead and back. */
class TimeGoesBackIT {

    private static final Duration AHEAD = Duration.ofDays(400);
    private static final List<String> QUEUES = List.of("plain", "keyed");

    /** A shard keeps its latest 1,000 producers regardless of their age. */
    private static final int PRODUCERS = 1_100;

    private static final int ENTRIES_UNTIL_A_SWEEP = 251;

    private record Sent(String id, List<String> messageIds) {}

    private final AtomicLong aheadMillis = new AtomicLong(AHEAD.toMillis());
    private final AtomicLong passedMillis = new AtomicLong();
    private final Set<String> seen = ConcurrentHashMap.newKeySet();

    @Test
    void noReaderSkipsTheNewRecord(@TempDir Path directory) throws Exception {
        try (TestHandlers handlers = new TestHandlers();
                TestCluster cluster = TestCluster.builder(directory)
                        .servers(1)
                        .unlimited()
                        .setting("delivery.allowed-hosts", "http://127.0.0.1:*")
                        .environment(this::withWrongClock)
                        .start();
                MillraceClient client =
                        MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
            cluster.streams().create("orders");
            String url = handlers.serve("function", (event, attempt) -> {
                seen.add("function");
                return TestHandlers.Reply.OK;
            });
            client.functions()
                    .create(
                            "function",
                            FunctionSettings.ofStream("orders").url(url).build());
            client.queues().createOverStream("queue", "orders", StartPosition.latest(), QueueSettings.defaults());
            try (ConsumerGroup group = join(client)) {
                Await.until("the group has a lease", () -> !group.shards().isEmpty());
            }
            Await.until(
                    "the function has a lease",
                    () -> client.groups().listGroups().stream().anyMatch(group -> group.heldLeases() > 0));
            var unused = client.functions().pause("function");
            Await.until(
                    "the leases are released",
                    () -> client.groups().listGroups().stream().allMatch(group -> group.workerCount() == 0));

            aheadMillis.set(0);
            Instant between = Instant.now().plus(AHEAD.dividedBy(2));
            Await.until("the time has gone back", () -> {
                passedMillis.addAndGet(ClockRule.TIMEOUT.toMillis() / 20);
                return client.functions().describe("function").created().isBefore(between);
            });
            client.put("orders", "key", "new".getBytes(StandardCharsets.UTF_8));

            assertThat(client.queues().receive("queue", ReceiveOptions.upTo(1)))
                    .map(QueueMessage::text)
                    .containsExactly("new");
            unused = client.functions().resume("function");
            try (ConsumerGroup group = join(client)) {
                Await.until(
                        "all have the record",
                        () -> seen.containsAll(Set.of("function", "group")),
                        () -> seen + " " + group.shards());
            }
        }
    }

    @Test
    void noRetryIsStoredTwice(@TempDir Path directory) throws Exception {
        aheadMillis.set(0);
        try (TestCluster cluster = TestCluster.builder(directory)
                        .servers(1)
                        .unlimited()
                        .setting("cluster.secret", TestCluster.SECRET)
                        .environment(this::withWrongClock)
                        .start();
                Admin admin = cluster.kafka().admin(Map.of())) {
            QueueClient queues = cluster.client().queues();
            QUEUES.forEach(name -> queues.create(name, QueueSettings.defaults().withOrdered(true)));
            cluster.kinesis().call("AmazonSQS.SetQueueAttributes", """
                    {"QueueUrl": "keyed", "Attributes": {"SqsManagedSseEnabled": "true"}}""");
            cluster.streams().createTopic("topic", 1);
            Await.until(
                    "the partition has a leader", () -> partitions(admin).get(0).leader() != null);
            FormerProducers producers = new FormerProducers(PRODUCERS);
            producers.write("topic", partitions(admin));

            for (Duration ahead : List.of(AHEAD, Duration.ZERO)) {
                Sent last = sendUntilTheTimeJumps(queues, ahead);
                assertThat(send(queues, last.id())).isEqualTo(last);
                passedMillis.addAndGet(Duration.ofMinutes(6).toMillis());
                assertThat(send(queues, last.id()).messageIds()).doesNotContainAnyElementsOf(last.messageIds());

                try (var producer = cluster.kafka().producer(Map.of("linger.ms", 0))) {
                    for (int i = 0; i < ENTRIES_UNTIL_A_SWEEP; i++) {
                        producer.send(new ProducerRecord<>("topic", "filler")).get();
                    }
                }
                producers.write("topic", partitions(admin));
                assertThat(Collections.frequency(cluster.streams().texts("topic"), "former"))
                        .isEqualTo(PRODUCERS);
            }
        }
    }

    /** Returns the last messages before the jump. The wait for it is longer than the deduplication window. */
    private Sent sendUntilTheTimeJumps(QueueClient queues, Duration ahead) {
        aheadMillis.set(ahead.toMillis());
        Instant between = Instant.now().plus(AHEAD.dividedBy(2));
        List<Sent> before = new ArrayList<>();
        Await.until("the time has jumped", () -> {
            String id = ahead + "-" + before.size();
            Sent sent = send(queues, id);
            Instant now = queues.create(id, QueueSettings.defaults()).created();
            queues.deleteQueue(id);
            boolean jumped = now.isBefore(between) == ahead.isZero();
            if (!jumped) {
                before.add(sent);
                passedMillis.addAndGet(ClockRule.TIMEOUT.toMillis() / 20);
            }
            return jumped;
        });
        return before.get(before.size() - 1);
    }

    private static Sent send(QueueClient queues, String id) {
        NewMessage message = NewMessage.of("body").withGroupId("group").withDeduplicationId(id);
        return new Sent(
                id, QUEUES.stream().map(name -> queues.send(name, message)).toList());
    }

    private static List<TopicPartitionInfo> partitions(Admin admin) {
        return admin.describeTopics(List.of("topic"))
                .allTopicNames()
                .thenApply(topics -> List.copyOf(topics.values()).get(0).partitions())
                .toCompletionStage()
                .toCompletableFuture()
                .join();
    }

    private ConsumerGroup join(MillraceClient client) {
        return client.consumerGroup("group").stream("orders", StartPosition.latest())
                .start(record -> seen.add("group"));
    }

    private Environment withWrongClock(Environment real) {
        TimeSource time = new TimeSource() {
            @Override
            public long wallMillis() {
                return real.time().wallMillis() + aheadMillis.get() + passedMillis.get();
            }

            @Override
            public long monotonicNanos() {
                return real.time().monotonicNanos() + TimeUnit.MILLISECONDS.toNanos(passedMillis.get());
            }
        };
        return new Environment() {
            @Override
            public TimeSource time() {
                return time;
            }

            @Override
            public Timers timers() {
                return real.timers();
            }

            @Override
            public RandomSource random(String name) {
                return real.random(name);
            }
        };
    }
}
