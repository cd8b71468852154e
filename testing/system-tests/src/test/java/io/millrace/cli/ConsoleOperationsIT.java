package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import io.millrace.cli.kinesis.KinesisConnections;
import io.millrace.client.DeliveryDescription;
import io.millrace.client.FailedRecords;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.Producer;
import io.millrace.client.RetryDescription;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The pages about deliveries, functions, queues and access, and all pages as restricted users see them. operator.mjs has the checks. */
@Needs({Tool.NODE, Tool.CHROMIUM})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsoleOperationsIT {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final int SERVERS = 3;
    private static final String STREAM = "secret-orders";
    private static final String DELIVERY = "secret-hose";

    /** The IDs of the requests that the endpoint has got since it stopped rejecting them. */
    private final List<String> requests = new CopyOnWriteArrayList<>();

    private final CompletableFuture<Void> release = new CompletableFuture<>();
    private volatile boolean rejects = true;
    private TestHandlers handlers;
    private TestCluster cluster;
    private MillraceClient client;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        handlers = new TestHandlers();
        cluster = TestCluster.builder(directory)
                .servers(SERVERS)
                .secured()
                .defaultRetentionGrace()
                .setting("delivery.allowed-hosts", "http://127.0.0.1:*")
                .start();
        client = cluster.client();
        client.admin().createStream(STREAM, 1);
        client.admin().awaitActive(STREAM, TIMEOUT);
        String url = handlers.serveRaw("endpoint", this::receive);
        try (var firehose = KinesisConnections.firehoseBuilder(
                        cluster.gateway(0), TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET)
                .build()) {
            String role = "arn:aws:iam::000000000000:role/unused";
            firehose.createDeliveryStream(r -> r.deliveryStreamName(DELIVERY)
                    .deliveryStreamType("KinesisStreamAsSource")
                    .kinesisStreamSourceConfiguration(s ->
                            s.roleARN(role).kinesisStreamARN("arn:aws:kinesis:us-east-1:000000000000:stream/" + STREAM))
                    .httpEndpointDestinationConfiguration(h -> h.endpointConfiguration(e -> e.url(url))
                            .bufferingHints(b -> b.intervalInSeconds(0).sizeInMBs(1))
                            .retryOptions(o -> o.durationInSeconds(0))
                            .s3Configuration(s -> s.roleARN(role).bucketARN("arn:aws:s3:::failed"))));
        }
        Await.until(
                "the delivery is active",
                () -> client.deliveries().describe(DELIVERY).status() == DeliveryDescription.Status.ACTIVE);
        try (Producer producer = client.producer(STREAM)) {
            List.of("first", "second", "third").forEach(text -> producer.put("key-" + text, text.getBytes(UTF_8)));
        }
        Await.until(
                "all records have failed",
                () -> client.deliveries().countErrors(DELIVERY).equals(Optional.of(new FailedRecords(3, false))));
        rejects = false;
    }

    private void receive(HttpExchange exchange) throws IOException {
        String id = JSON.readTree(exchange.getRequestBody()).path("requestId").asText();
        if (rejects) {
            reply(exchange, 400, Map.of("requestId", id, "errorMessage", "not today"));
            return;
        }
        requests.add(id);
        release.join();
        reply(exchange, 200, Map.of("requestId", id));
    }

    private static void reply(HttpExchange exchange, int status, Object json) throws IOException {
        byte[] body = JSON.writeValueAsBytes(json);
        exchange.getResponseHeaders().set("Content-Type", "application/json");
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
    }

    @AfterAll
    void stop() {
        release.complete(null);
        cluster.close();
        handlers.close();
    }

    @TestFactory
    List<DynamicTest> anOperatorWithABrowser() throws IOException {
        int runner = interruptARetry();
        ObjectNode task = JSON.createObjectNode()
                .put(
                        "url",
                        "http://127.0.0.1:" + cluster.config(runner).console().port())
                .put("stream", STREAM)
                .put("delivery", DELIVERY)
                .put(
                        "handler",
                        handlers.serve(
                                "handler",
                                (event, attempt) -> TestHandlers.payloads(event).contains("third")
                                        ? TestHandlers.Reply.ERROR
                                        : TestHandlers.Reply.OK))
                .put("control", handlers.serveRaw("control", exchange -> control(exchange, runner)));
        task.putObject("admin").put("id", TestCluster.OPERATOR).put("secret", TestCluster.OPERATOR_SECRET);
        NewAccessKey stranger = cluster.key("stranger");
        task.putObject("stranger").put("id", stranger.key().id()).put("secret", stranger.secret());
        return BrowserScript.checks("operator", task);
    }

    /** Restarts the server of a retry, which must not count as its end. Returns the number of that server. */
    private int interruptARetry() {
        RetryDescription retry = client.deliveries().startRetry(DELIVERY);
        Await.until("the endpoint has a request", () -> !requests.isEmpty());
        assertThat(client.deliveries().startRetry(DELIVERY).id()).isEqualTo(retry.id());
        assertThatThrownBy(() -> client.deliveries().retryErrors(DELIVERY, ""))
                .hasMessageContaining("already retrying");
        int runner = number(retry.server());
        cluster.stop(runner);
        // It also gets a console, which the browser can then use while the leader is lost.
        cluster.restart(runner, Map.of("console.port", String.valueOf(TestPorts.next())));
        cluster.awaitReady();
        assertThat(client.deliveries().describeRetry(DELIVERY, retry.id()))
                .map(RetryDescription::state)
                .contains(RetryDescription.State.INTERRUPTED);
        assertThat(requests).hasSize(1);
        requests.clear();
        return runner;
    }

    private int number(String server) {
        return IntStream.range(0, SERVERS)
                .filter(i -> cluster.config(i).node().id().value().equals(server))
                .findFirst()
                .orElseThrow();
    }

    /** Does what the script asks for in the query, and responds with the endpoint's requests. */
    private void control(HttpExchange exchange, int runner) throws IOException {
        switch (exchange.getRequestURI().getQuery()) {
            case "lose-leader" -> {
                // The restart has taken the leadership from the runner, which must go on.
                int leader =
                        number(client.admin().clusterStatus().controllerLeader().orElseThrow());
                cluster.stop(leader == runner ? (runner + 1) % SERVERS : leader);
            }
            case "await-request" -> Await.until("the endpoint has a request", () -> !requests.isEmpty());
            case "release" -> release.complete(null);
            default -> {}
        }
        reply(exchange, 200, requests);
    }
}
