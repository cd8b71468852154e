package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.cli.dev.DevCertificate;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.EncryptionClient;
import io.millrace.client.FunctionSettings;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.client.NewDelivery;
import io.millrace.client.NewMessage;
import io.millrace.client.ObjectDestination;
import io.millrace.client.Producer;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.kpl.KplAggregator;
import io.millrace.common.env.Timers;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * The console in a real browser, against three servers with the demo's web log. console.mjs does it; each thing that it tries is a test.
 */
@Needs({Tool.NODE, Tool.CHROMIUM})
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsoleIT {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String STREAM = "access";
    private static final String RESHARDED = "resharded";
    private static final String ADMIN = "operator";
    private static final String SECRET = "a-secret-of-at-least-16";
    private static final int SHARDS = 4;
    /** The one with most lines in the log. */
    private static final String BUSY_CLIENT = "66.249.73.135";

    /** What a group of the identity provider may do: look, and create streams with certain names. */
    private static final String SHOPS = """
            {"Version": "2012-10-17", "Statement": [
              {"Effect": "Allow", "Action": "kinesis:CreateStream", "Resource": "arn:aws:kinesis:*:*:stream/shop-*"}]}
            """;

    /** May list and describe streams, but not measure or read them. */
    private static final String OUTSIDER = """
            {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Resource": "*",
              "Action": ["kinesis:ListStreams", "kinesis:ListShards", "kinesis:DescribeStreamSummary"]}]}
            """;

    private static final Duration TIMEOUT = Duration.ofMinutes(20);

    private final List<AutoCloseable> open = new ArrayList<>();
    private LocalIdentityProvider provider;
    private TestCluster cluster;
    private MillraceClient client;
    private NewAccessKey reader;
    private NewAccessKey outsider;
    private String sequence;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        TestClusterBuilder builder = TestCluster.builder(directory).servers(3);
        provider = LocalIdentityProvider.start(DevCertificate.in(directory), builder.consoleUrl());
        Map<String, String> settings = new HashMap<>(provider.settings());
        settings.put("security.oidc.client-id", "console");
        settings.put("security.oidc.client-secret", "console");
        settings.put("security.oidc.scopes", "openid, groups");
        settings.put("security.authentication", "required");
        // Several people read the same shards at once here.
        settings.put("limits.shard-read-bytes", "64MiB");
        settings.put("cluster.secret", SECRET);
        settings.put("gateway.access-keys", ADMIN + ":" + SECRET);
        cluster = builder.settings(settings).start();
        client = MillraceClient.builder()
                .endpoints(cluster.endpoints())
                .accessKey(ADMIN, SECRET)
                .build();
        client.admin().createStream(STREAM, SHARDS);
        client.admin().createStream(RESHARDED, 2);
        client.admin().awaitActive(STREAM, Duration.ofSeconds(60));
        client.access().putPolicy("shops", SHOPS);
        client.access().putIdentity(new IdentityDescription("group/shops", List.of("ReadOnly", "shops"), List.of()));
        client.access().putIdentity(new IdentityDescription("user/guest", List.of("ReadOnly"), List.of()));
        reader = client.access().createAccessKey("guest", "only looks");
        client.access().putPolicy("outsider", OUTSIDER);
        client.access().putIdentity(new IdentityDescription("user/outsider", List.of("outsider"), List.of()));
        outsider = client.access().createAccessKey("outsider", "only lists");
        stretchThePassphrase();
        fill();

        ConsoleData.create(client, directory.resolve("delivered"));
        fillQueues();
        provider.awaitReady();
    }

    /**
     * The first encryption stretches the keyring's passphrase. That takes a server a second, but a busy test JVM, which has no
     * optimizing compiler, can need longer than the console waits.
     */
    private void stretchThePassphrase() {
        try (MillraceClient patient = MillraceClient.builder()
                .endpoints(cluster.endpoints())
                .accessKey(ADMIN, SECRET)
                .requestTimeout(TIMEOUT)
                .adminTimeout(TIMEOUT)
                .build()) {
            patient.admin().awaitActive(RESHARDED, TIMEOUT);
            patient.encryption().start(RESHARDED, EncryptionClient.DEFAULT_KEY_ID);
            patient.admin().awaitActive(RESHARDED, TIMEOUT);
            patient.encryption().stop(RESHARDED);
        }
    }

    /** The demo's log, records that are special in some way, a delivery, a group that reads, and two that have stopped. */
    private void fill() throws IOException {
        open.add(group("reading"));
        try (ConsumerGroup behind = group("behind-on-purpose");
                ConsumerGroup forgotten = group("forgotten")) {
            awaitLeases(List.of("reading", "behind-on-purpose", "forgotten"));
        }
        client.deliveries()
                .create(new NewDelivery(
                        "to-archive",
                        STREAM,
                        StartPosition.trimHorizon(),
                        DeliveryFormat.TEXT,
                        ObjectDestination.bucket("archive"),
                        Map.of()));
        TestHandlers handlers = new TestHandlers();
        open.add(handlers);
        client.functions()
                .create(
                        "stuck",
                        FunctionSettings.ofStream(STREAM)
                                .url(handlers.serve(
                                        "stuck",
                                        (event, attempt) -> new TestHandlers.Reply(500, "<b>out of order</b>")))
                                .build());
        List<String> log = log();
        Producer producer = client.producer(STREAM);
        open.add(producer);
        log.forEach(line -> producer.send(clientOf(line), bytes(line)));
        UserRecord aggregate = aggregate();
        producer.put(aggregate.partitionKey(), aggregate.data());
        producer.put("markup", bytes("<img src=x onerror=alert(1)> <b>bold</b>"));
        sequence = producer.put("number", bytes("known by its number"))
                .sequenceNumber()
                .toString();
        // While the browser looks, more of the log comes in, and one client stands out.
        Iterator<String> more = Stream.generate(() -> log).flatMap(List::stream).iterator();
        Timers.Timer timer = cluster.environment().timers().every(Duration.ofSeconds(1), () -> {
            for (int i = 0; i < 50; i++) {
                String line = more.next();
                producer.send(clientOf(line), bytes(line));
                producer.send(BUSY_CLIENT, bytes(line.replaceFirst("^\\S+", BUSY_CLIENT)));
            }
        });
        open.add(timer::cancel);
    }

    /** A backlog, and one dead letter each in a queue itself and in a dead-letter queue. */
    private void fillQueues() {
        QueueClient queues = client.queues();
        QueueSettings failing = QueueSettings.defaults().withMaxReceiveCount(1).withVisibilityTimeout(Duration.ZERO);
        queues.create("backlog", QueueSettings.defaults().withVisibilityTimeout(Duration.ZERO));
        queues.create("dead", QueueSettings.defaults());
        queues.create("keeps-dead", failing);
        queues.create("moves-dead", failing.withDeadLetterQueue("dead"));
        for (String queue : List.of("backlog", "backlog", "backlog", "keeps-dead", "moves-dead")) {
            queues.send(queue, NewMessage.of(bytes("<b>poison</b>")));
        }
        ReceiveOptions one = ReceiveOptions.upTo(1).withWaitTime(Duration.ZERO);
        // The SDK repeats a slow receive, so one call may hide two messages or none. Only the change hides one here.
        Await.until(
                "one message is in flight",
                () -> queues.receive("backlog", one).stream()
                        .anyMatch(message -> queues.changeVisibility(
                                        "backlog", List.of(message.receiptHandle()), Duration.ofHours(1))
                                .contains(true)));
        Await.until("both messages are dead letters", () -> {
            queues.receive("keeps-dead", one);
            queues.receive("moves-dead", one);
            return queues.stats("keeps-dead").deadLetters() == 1
                    && queues.stats("dead").available() == 1;
        });
    }

    private ConsumerGroup group(String name) {
        return client.consumerGroup(name).stream(STREAM).workerId(name + "-1").start(record -> {});
    }

    private void awaitLeases(List<String> groups) {
        Await.until(
                groups + " hold their shards",
                () -> client.groups().listGroups().stream()
                                .filter(one -> groups.contains(one.name()) && one.heldLeases() == SHARDS)
                                .count()
                        == groups.size());
    }

    private static UserRecord aggregate() {
        KplAggregator aggregator = new KplAggregator();
        for (String place : List.of("first", "second", "third")) {
            aggregator.add(new UserRecord("part-of-an-aggregate", null, bytes(place + " of the aggregate")));
        }
        return aggregator.take().orElseThrow();
    }

    /** The lines of the demo's web log. */
    private static List<String> log() throws IOException {
        try (InputStream in = ConsoleIT.class.getResourceAsStream("/io/millrace/examples/apache-access-10k.log")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        }
    }

    private static String clientOf(String line) {
        return line.substring(0, line.indexOf(' '));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @AfterAll
    void stop() throws Exception {
        Collections.reverse(open);
        for (AutoCloseable one : open) {
            one.close();
        }
        client.close();
        cluster.close();
        provider.close();
    }

    @TestFactory
    List<DynamicTest> aPersonWithABrowser() throws IOException {
        return Stream.concat(
                        BrowserScript.checks("console", task()).stream(),
                        Stream.of(dynamicTest("a password from the console works", this::signInAsKim)))
                .toList();
    }

    private void signInAsKim() throws Exception {
        Map<String, String> login = Map.of(
                "security.protocol", "SASL_PLAINTEXT",
                "sasl.mechanism", "SCRAM-SHA-512",
                "sasl.jaas.config",
                        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"kim\" password=\"correct hörse\";");
        try (var kafka = cluster.kafka().admin(login)) {
            assertThat(kafka.describeCluster().nodes().get()).isNotEmpty();
        }
    }

    private String address() {
        return cluster.consoleUrl();
    }

    private ObjectNode task() {
        ObjectNode task = JSON.createObjectNode();
        task.put("url", address());

        task.putObject("admin").put("id", ADMIN).put("secret", SECRET);
        task.putObject("reader").put("id", reader.key().id()).put("secret", reader.secret());
        task.putObject("outsider").put("id", outsider.key().id()).put("secret", outsider.secret());
        task.put("stream", STREAM);
        task.put("resharded", RESHARDED);
        task.put("busy", BUSY_CLIENT);
        task.put("sequence", sequence);
        task.put("provider", provider.name());

        return task;
    }
}
