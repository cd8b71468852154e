package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerGroup;
import io.millrace.client.FunctionSettings;
import io.millrace.client.MillraceClient;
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
import io.millrace.testkit.cluster.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers start at LATEST while the clock is ahead, and get their first record after the cluster's time has gone back. */
class TimeGoesBackIT {

    private static final Duration AHEAD = Duration.ofDays(400);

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
