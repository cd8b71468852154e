package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.FunctionDescription.Counts;
import io.millrace.client.FunctionSettings;
import io.millrace.client.FunctionSettings.OnFailure;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.StartPosition;
import io.millrace.common.hash.HashKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.TestHandlers.Reply;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** All servers are killed between two attempts of a record, and its shard is split before the last one. */
class FunctionIT {

    private static final int KEYS = 8;
    private static final String POISON = "poison";

    private final List<String> accepted = Collections.synchronizedList(new ArrayList<>());
    private final List<Integer> failedAttempts = new CopyOnWriteArrayList<>();
    private final AtomicBoolean thirdAttemptAllowed = new AtomicBoolean();
    private final AtomicInteger postponed = new AtomicInteger();
    private final List<String> expected = new ArrayList<>();
    private int written;

    /** Status 503 keeps the record between its second and third attempt for as long as the test needs. */
    private Reply handle(JsonNode event, int attempt) {
        List<String> payloads = TestHandlers.payloads(event);
        if (!payloads.contains(POISON)) {
            accepted.addAll(payloads);
            return Reply.OK;
        }
        if (payloads.size() == 1 && failedAttempts.size() == 2 && !thirdAttemptAllowed.get()) {
            postponed.incrementAndGet();
            return new Reply(503, "");
        }
        if (payloads.size() == 1) {
            failedAttempts.add(attempt);
        }
        return Reply.ERROR;
    }

    @Test
    void attemptsCountsAndOrderSurviveACrashAndASplit() throws IOException {
        try (TestHandlers handlers = new TestHandlers();
                ClusterUnderTest cluster = ClusterUnderTest.of(ClusterUnderTest.builder("function")
                        .setting("roles", "[controller, node, delivery]")
                        .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                        .start())) {
            MillraceClient client = cluster.client();
            cluster.createStream("orders", 1);
            cluster.createStream("failed", 1);
            write(client, 200);
            client.put("orders", "key-0", POISON.getBytes(StandardCharsets.UTF_8));
            write(client, 200);
            client.functions()
                    .create(
                            "orders",
                            FunctionSettings.ofStream("orders")
                                    .url(handlers.serve("orders", this::handle))
                                    .start(StartPosition.trimHorizon())
                                    .batchSize(20)
                                    .parallelization(3)
                                    .bisect(true)
                                    .maxRetries(2)
                                    .filters(List.of("{\"data\": [{\"anything-but\": \"noise\"}]}"))
                                    .onFailure(new OnFailure(OnFailure.Kind.STREAM, "failed"))
                                    .build());
            Await.until("two attempts have failed", () -> postponed.get() > 0, cluster::logs);

            IntStream.range(0, ClusterUnderTest.SERVERS)
                    .forEach(i -> cluster.server(i).kill());
            IntStream.range(0, ClusterUnderTest.SERVERS)
                    .forEach(i -> cluster.server(i).launch());
            IntStream.range(0, ClusterUnderTest.SERVERS)
                    .forEach(i -> cluster.server(i).awaitReady());
            client.admin().splitShard("orders", "shardId-000000000000", new HashKey(Long.MIN_VALUE, 0));
            client.admin().awaitActive("orders", Await.LIMIT);
            write(client, 200);
            Await.until(
                    "the shard is reported as stalled",
                    () -> !client.functions().describe("orders").stalled().isEmpty(),
                    cluster::logs);
            assertThat(client.functions().describe("orders").stalled().get(0).reason())
                    .contains("after 2 attempts");
            assertThat(IntStream.range(0, ClusterUnderTest.SERVERS)
                            .mapToObj(i -> DeliveryRun.metrics(cluster.server(i))))
                    .anyMatch(page -> page.contains("millrace_function_stalled_seconds{function=\"orders\""));
            thirdAttemptAllowed.set(true);

            Counts all = new Counts(written + 1, written - expected.size(), expected.size(), 1, 0, 0);
            Await.until(
                    "every record is accounted for",
                    () -> client.functions().describe("orders").counts().equals(all),
                    () -> client.functions().describe("orders") + cluster.logs());
            assertThat(failedAttempts).containsExactly(1, 2, 3);
            for (int key = 0; key < KEYS; key++) {
                String prefix = "key-" + key + " ";
                assertThat(accepted.stream().filter(it -> it.startsWith(prefix)).distinct())
                        .containsExactlyElementsOf(expected.stream()
                                .filter(it -> it.startsWith(prefix))
                                .toList());
            }
            assertThat(client.getRecords(
                                    client.getShardIterator(
                                            "failed", "shardId-000000000000", StartPosition.trimHorizon()),
                                    10,
                                    Duration.ZERO)
                            .records())
                    .flatMap(record -> TestHandlers.failedPayloads(record.data()))
                    .containsExactly(POISON);
        }
    }

    private void write(MillraceClient client, int count) {
        try (Producer producer = client.producer("orders")) {
            for (int i = 0; i < count; i++) {
                String key = "key-" + written % KEYS;
                String payload = ++written % 7 == 0 ? "noise" : key + " " + written;
                if (!payload.equals("noise")) {
                    expected.add(payload);
                }
                var unused = producer.send(key, payload.getBytes(StandardCharsets.UTF_8));
            }
            producer.flush();
        }
    }
}
