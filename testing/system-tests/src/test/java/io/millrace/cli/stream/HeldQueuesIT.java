package io.millrace.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.millrace.cli.Commands;
import io.millrace.client.FunctionSettings;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewMessage;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queues and streams that keep records for two minutes, and whose servers were down for longer. */
class HeldQueuesIT {

    private static final Pattern BODY = Pattern.compile("job-[a-z]+");
    private static final Duration DOWNTIME = Duration.ofMinutes(5);
    private static final QueueSettings STANDALONE = QueueSettings.defaults().withRetention(Duration.ofMinutes(2));
    private static final QueueSettings ONE_RECEIVE = STANDALONE.withMaxReceiveCount(1);
    private static final ReceiveOptions BRIEFLY = ReceiveOptions.upTo(1).withVisibilityTimeout(Duration.ZERO);
    private static final Set<String> WORKING = ConcurrentHashMap.newKeySet();
    private static final Set<String> HANDLED = ConcurrentHashMap.newKeySet();

    private static HttpServer handler;
    private static TestCluster cluster;
    private static MillraceClient client;
    private static QueueClient queues;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        handler = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        handler.createContext("/", exchange -> {
            try (exchange) {
                String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
                boolean works = WORKING.contains(exchange.getRequestURI().getPath());
                if (works) {
                    BODY.matcher(body).results().forEach(found -> HANDLED.add(found.group()));
                }
                exchange.sendResponseHeaders(works ? 200 : 503, -1);
            }
        });
        handler.start();
        AtomicLong behindMillis = new AtomicLong(DOWNTIME.toMillis());
        cluster = TestCluster.builder(directory)
                .servers(3)
                .setting("retention.interval", "200ms")
                .environment(real -> new Behind(real, behindMillis))
                .start();
        client = cluster.client();
        queues = client.queues();
        fill();

        for (int server = 0; server < 3; server++) {
            cluster.stop(server);
        }
        behindMillis.set(0);
        for (int server = 0; server < 3; server++) {
            cluster.restart(server);
        }
        cluster.awaitReady();
        Await.until(
                "a stream with an ordinary queue has expired",
                () -> texts("unheld").isEmpty());
        Await.until("an ordinary queue has expired", () -> available("plain") == 0);
    }

    private static void fill() {
        for (String name : List.of("plain", "paused", "abandoned", "failed")) {
            queues.create(name, STANDALONE);
        }
        queues.create("limited", ONE_RECEIVE);
        queues.create("moving", ONE_RECEIVE.withDeadLetterQueue("failed"));
        sqs("CreateQueue", "'QueueName':'sqs-failed','Attributes':{'MessageRetentionPeriod':'120'}");
        queues.create("sqs", ONE_RECEIVE.withDeadLetterQueue("sqs-failed"));
        for (String name : List.of("unheld", "fed", "invoices")) {
            client.admin().createStream(name, 1, Duration.ZERO, 0, Map.of());
            client.admin().awaitActive(name, Await.LIMIT);
            client.topics().configure(name, Map.of("retention.ms", "120000"), List.of());
            queues.createOverStream(
                    name,
                    name,
                    StartPosition.latest(),
                    name.equals("invoices")
                            ? QueueSettings.defaults().withMaxReceiveCount(1)
                            : QueueSettings.defaults());
        }
        for (String name : List.of("paused", "abandoned", "fed")) {
            String url = "http://127.0.0.1:" + handler.getAddress().getPort() + "/" + name;
            client.functions()
                    .create(name, FunctionSettings.ofQueue(name).url(url).build());
            client.functions().pause(name);
        }
        for (String name : List.of("plain", "paused", "abandoned", "limited", "moving", "sqs")) {
            queues.send(name, NewMessage.of("job-" + name));
        }
        cluster.streams().put("unheld", "key", "job-unheld");
        cluster.streams().put("invoices", "key", "job-done");
        assertThat(queues.delete("invoices", List.of(receive("invoices").receiptHandle())))
                .containsExactly(true);
        cluster.streams().put("invoices", "key", "job-invoices");
        for (String name : List.of("limited", "moving", "sqs", "invoices")) {
            var unused = receive(name);
            assertThat(queues.receive(name, BRIEFLY)).isEmpty();
        }
        Await.until("the dead letters have moved", () -> available("failed") == 1 && available("sqs-failed") == 1);

        cluster.streams().put("fed", "key", "job-parent");
        client.admin().splitShard("fed", "shardId-000000000000", HashKeyRange.ALL.middle());
        client.admin().awaitActive("fed", Await.LIMIT);
        cluster.streams().put("fed", "key", "job-child");
    }

    @AfterAll
    static void stop() {
        cluster.close();
        handler.stop(0);
    }

    @Test
    void aPausedFunctionGetsTheMessagesOfAStandaloneQueue() {
        awaitFinding("Stream queue.paused keeps expired records for function.paused (1)");
        WORKING.add("/paused");
        client.functions().resume("paused");
        Await.until("it is handled", () -> HANDLED.contains("job-paused"));
        Await.until("nothing is held", () -> !status().contains("function.paused"));
    }

    @Test
    void aPausedFunctionGetsTheRecordsOfAQueueOverAStream() {
        awaitFinding("Stream fed keeps expired records for function.fed (2)");
        WORKING.add("/fed");
        client.functions().resume("fed");
        Await.until("both are handled", () -> HANDLED.containsAll(List.of("job-parent", "job-child")));
        Await.until("both have expired", () -> texts("fed").isEmpty());
    }

    @Test
    void theOwnerCanGiveAHoldUp() {
        assertThat(available("abandoned")).isEqualTo(1);
        assertThat(Commands.millrace(
                        cluster, "stream", "hold", "queue.abandoned", "function.abandoned", "off", "--yes"))
                .containsPattern("function.abandoned +off");
        Await.until("the message has expired", () -> available("abandoned") == 0);
    }

    @Test
    void deadLettersStayUntilTheyAreRedrivenAndDeleted() {
        awaitFinding("Stream queue.limited keeps expired records for dead-letters.limited (1). Redrive");
        awaitFinding("Stream invoices keeps expired records for dead-letters.invoices (1). Redrive");
        Await.until("what was processed has expired", () -> texts("invoices").equals(List.of("job-invoices")));

        for (String name : List.of("limited", "invoices")) {
            assertThat(queues.restoreAll(name)).isEqualTo(1);
            QueueMessage message = receive(name);
            assertThat(message.text()).isEqualTo("job-" + name);
            assertThat(queues.delete(name, List.of(message.receiptHandle()))).containsExactly(true);
        }
        Await.until("the record has expired", () -> texts("invoices").isEmpty());
    }

    @Test
    void aDeadLetterQueueKeepsItsMessagesUnlessAnSqsClientHasSetItsRetention() {
        Await.until("that of SQS has expired", () -> available("sqs-failed") == 0);
        awaitFinding("Stream queue.failed keeps expired records for dead-letters.failed (1)");
        assertThat(receive("failed").text()).isEqualTo("job-moving");

        sqs(
                "SetQueueAttributes",
                "'QueueUrl':'http://localhost/000000000000/failed','Attributes':{'MessageRetentionPeriod':'120'}");
        Await.until("it has expired", () -> available("failed") == 0);
    }

    @Test
    void onAFillingDiskOnlyAHeldQueueRejectsSendsAndARedriveEndsThat(@TempDir Path directory) {
        AtomicLong behindMillis = new AtomicLong(DOWNTIME.toMillis());
        try (TestCluster filling = TestCluster.builder(directory)
                .setting("retention.interval", "200ms")
                .setting("data.slow-at-percent", "10")
                .environment(real -> new Behind(real, behindMillis))
                .start()) {
            QueueClient own = filling.client().queues();
            own.create("other", QueueSettings.defaults());
            own.create("failed", STANDALONE);
            own.create("held", ONE_RECEIVE);
            own.create("moving", ONE_RECEIVE.withDeadLetterQueue("failed"));
            for (String name : List.of("held", "moving")) {
                own.send(name, NewMessage.of("poison"));
                assertThat(own.receive(name, BRIEFLY)).hasSize(1);
                assertThat(own.receive(name, BRIEFLY)).isEmpty();
            }
            Await.until("a dead letter has moved", () -> own.stats("failed").available() == 1);
            filling.stop(0);
            behindMillis.set(0);
            filling.restart(0);
            filling.awaitReady();

            Predicate<String> rejects = queue ->
                    filling.client().admin().describeRetention("queue." + queue).rejectsWrites();
            Await.until("sends are rejected", () -> rejects.test("held") && rejects.test("failed"));
            assertThatThrownBy(() -> own.send("held", NewMessage.of("more")))
                    .hasMessageContaining("millrace stream hold queue.held dead-letters.held off");
            own.send("other", NewMessage.of("job"));

            own.update("held", QueueSettings.defaults().withDeadLetterQueue("failed"));
            Await.until(
                    "the dead letter is rejected",
                    () -> own.stats("held").toString().contains("queue.failed rejects writes"));
            own.startMove("failed", "held", 0);
            Await.until("the redrive has arrived", () -> own.stats("held").available() == 1);
            Await.until("sends are accepted", () -> !rejects.test("held"));
            own.send("held", NewMessage.of("more"));
        }
    }

    private static QueueMessage receive(String queue) {
        return queues.receive(queue, BRIEFLY.withWaitTime(Duration.ofSeconds(20)))
                .getFirst();
    }

    private static long available(String queue) {
        return queues.stats(queue).available();
    }

    private static List<String> texts(String stream) {
        return cluster.streams().texts(stream);
    }

    private static void sqs(String operation, String members) {
        assertThat(cluster.kinesis().call("AmazonSQS." + operation, "{" + members.replace('\'', '"') + "}"))
                .doesNotContain("__type");
    }

    private static void awaitFinding(String text) {
        Await.until("the status says: " + text, () -> status().contains(text), HeldQueuesIT::status);
    }

    private static String status() {
        return Commands.millrace(cluster, "cluster", "status");
    }

    private record Behind(Environment real, AtomicLong millis) implements Environment, TimeSource {

        @Override
        public TimeSource time() {
            return this;
        }

        @Override
        public long wallMillis() {
            return real.time().wallMillis() - millis.get();
        }

        @Override
        public long monotonicNanos() {
            return real.time().monotonicNanos();
        }

        @Override
        public Timers timers() {
            return real.timers();
        }

        @Override
        public RandomSource random(String component) {
            return real.random(component);
        }
    }
}
