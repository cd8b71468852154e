package io.millrace.cli.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.agent.Agent;
import io.millrace.agent.AgentCommand;
import io.millrace.agent.config.AgentConfigReader;
import io.millrace.client.ReadRecord;
import io.millrace.client.StreamReader;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The agent between a real Mosquitto and a real server. */
@Needs(Tool.MOSQUITTO)
class AgentMqttIT {

    private static final int TOPICS = 50;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @SharedCluster
    private static TestCluster cluster;

    @TempDir
    private Path directory;

    private final int metricsPort = TestPorts.next();
    private final List<ReadRecord> records = new ArrayList<>();

    @Test
    void messagesSurviveKillsOfTheAgentAndTheBroker() throws IOException {
        survivesKills("short", 6_000);
    }

    @Test
    @Tag("long")
    void aHundredThousandMessagesSurviveKills() throws IOException {
        survivesKills("long", 90_000, 10_000); // the first backlog exceeds the 65,535 packet identifiers
    }

    /** In each round, the agent and then the broker are killed while the agent works through a backlog. */
    private void survivesKills(String stream, int... backlogs) throws IOException {
        cluster.streams().create(stream, 4);
        try (Mosquitto broker = new Mosquitto(directory, "");
                StreamReader reader = cluster.client().reader(stream);
                AgentProcess agent = new AgentProcess(
                        directory, config(flow(broker, "sensors/#", stream, ", 'maxInFlightMessages': 100")))) {
            Supplier<String> logs = () -> records.size() + " records" + agent.logTail() + broker.logTail();
            agent.start();
            Await.until("the agent has subscribed", () -> agent.output().contains("Subscribed to"), logs);
            BitSet seen = new BitSet();
            for (int backlog : backlogs) {
                int first = seen.length();
                int middle = first + backlog * 3 / 4;
                int last = first + backlog - 1;
                agent.kill();
                publish(broker, first, middle);
                agent.start();
                readInOrder(reader, seen, first + 1, logs);
                agent.kill();

                publish(broker, middle, last);
                broker.save();
                agent.start();
                readInOrder(reader, seen, middle + 1, logs);
                broker.kill();

                broker.start();
                publish(broker, last, last + 1); // only a new connection can deliver this one
                readInOrder(reader, seen, last + 1, logs);
            }
            assertThat(seen.nextClearBit(0)).isEqualTo(Arrays.stream(backlogs).sum());
            assertThat(agent.output()).contains("No connection to").doesNotContain("no longer has the session");
        }
    }

    private static void publish(Mosquitto broker, int from, int to) throws IOException {
        try (MqttDevice device = new MqttDevice(broker.port())) {
            for (int n = from; n < to; n++) {
                device.publish("sensors/" + n % TOPICS, String.valueOf(n));
            }
        }
    }

    /** Checks that each message is a redelivery or the next one of its topic. */
    private void readInOrder(StreamReader reader, BitSet seen, int distinct, Supplier<String> logs) {
        BooleanSupplier hasEnough = () -> {
            for (ReadRecord record : reader.poll(Duration.ofMillis(20))) {
                records.add(record);
                int n = Integer.parseInt(new String(record.data(), UTF_8));
                assertThat(record.partitionKey()).isEqualTo("sensors/" + n % TOPICS);
                assertThat(n < TOPICS || seen.get(n - TOPICS))
                        .as("message %d follows its predecessor", n)
                        .isTrue();
                seen.set(n);
            }
            return seen.cardinality() >= distinct;
        };
        Await.until(distinct + " messages are stored", TIMEOUT, hasEnough, logs);
    }

    /** The agent has a heap of 256 MiB, and the broker may send all of these messages at once. */
    @Test
    @Tag("long")
    void aBacklogLargerThanTheHeapIsStored() throws IOException {
        cluster.streams().create("images", 1);
        try (Mosquitto broker = new Mosquitto(directory, "");
                AgentProcess agent = new AgentProcess(directory, config(flow(broker, "#", "images", "")))) {
            agent.start();
            awaitStatus("subscribed as images");
            agent.stop();
            String image = "i".repeat(1_000_000);
            try (MqttDevice device = new MqttDevice(broker.port())) {
                for (int n = 0; n < 300; n++) {
                    device.publish("camera", image);
                }
            }
            agent.start();
            Await.until(
                    "the backlog is stored",
                    TIMEOUT,
                    () -> status().contains("300 messages received and 300 stored"),
                    () -> status() + agent.logTail());
        }
    }

    /** Mosquitto 2.0.11 exceeds a limit on unacknowledged messages, after which the client library would disconnect. */
    @Test
    void aBurstAndABacklogAreStoredOnce() throws IOException {
        cluster.streams().create("burst", 1);
        try (Mosquitto broker = new Mosquitto(directory, "")) {
            for (int round = 0; round < 2; round++) {
                try (Agent agent = start(flow(broker, "sensors/#", "burst", ""))) {
                    awaitStatus("subscribed as burst");
                    publish(broker, round * 10_000, round * 10_000 + 7_000);
                    int received = round == 0 ? 7_000 : 10_000;
                    readUntil("burst", String.valueOf(round * 10_000 + 6_999));
                    assertThat(records.size()).isEqualTo(round * 10_000 + 7_000);
                    awaitStatus(received + " messages received and " + received + " stored");
                    assertThat(metrics()).containsPattern("broker_failures_total\\{.*} 0\n");
                }
                publish(broker, round * 10_000 + 7_000, round * 10_000 + 10_000);
            }
        }
    }

    @Test
    void badMessagesDoNotStopTheOthers() throws IOException {
        cluster.streams().create("odd", 1);
        try (Mosquitto broker = new Mosquitto(directory, "");
                Agent agent = start(flow(broker, "#", "odd", ""))) {
            awaitStatus("subscribed as odd");
            try (MqttDevice device = new MqttDevice(broker.port())) {
                device.publish("empty", "");
                device.publish("küche/\uD83D\uDE00", "emoji");
                device.publish("x".repeat(300), "long topic");
                device.publish("large", "y".repeat(2 << 20));
                device.publish("after", "after");
            }
            readUntil("odd", "after");
            assertThat(records)
                    .extracting(record -> record.partitionKey().replaceAll("x{223}#\\p{XDigit}{32}", "hashed") + " "
                            + record.data().length)
                    .containsExactly(
                            "empty 0",
                            "küche/\uD83D\uDE00 5",
                            "hashed 10",
                            "large#1/3 1047552",
                            "large#2/3 1047552",
                            "large#3/3 2048",
                            "after 5");
            assertThat(metrics()).containsPattern("records_cut_off_total\\{.*} 1\n");

            try (MqttDevice device = new MqttDevice(broker.port())) {
                device.publishMalformed("faulty", "malformed");
                for (int n = 0; n < 50; n++) {
                    device.publish("more", "more " + n);
                }
            }
            readUntil("odd", "more 49");
            assertThat(payloads()).contains("malformed", "more 0");
            assertThat(broker.logTail()).as("a connection with MQTT 3.1.1").contains("as odd (p2");
            assertThat(agent.ended()).isNotDone();
        }
        Await.until(
                "no connection has left a thread behind",
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().startsWith("millrace-agent-mqtt")));
    }

    /** The first message fits into the default heap of 256 MiB, and the second only into that of this JVM. */
    @Test
    void aHugeMessageIsStoredOrElseStallsTheFlowUntilTheHeapIsLarger() throws IOException {
        cluster.streams().create("huge", 1);
        try (Mosquitto broker = new Mosquitto(directory, "")) {
            String flow = flow(broker, "#", "huge", "");
            try (AgentProcess agent = new AgentProcess(directory, config(flow))) {
                agent.start();
                awaitStatus("subscribed as huge");
                try (MqttDevice device = new MqttDevice(broker.port())) {
                    device.publish("first", "y".repeat(17 << 20));
                    device.publish("second", "z".repeat(33 << 20));
                    device.publish("after", "after");
                }
                awaitStatus("next message has more than 3\\d MiB.*-Xmx.*; 1 messages received and 18 stored");
                agent.stop();
            }
            try (Agent agent = start(flow)) {
                awaitStatus("2 messages received and 35 stored");
                assertThat(agent.ended()).isNotDone();
            }
        }
    }

    @Test
    void aChangedFilterReplacesTheOldOneAndKeepsItsQueue() throws IOException {
        cluster.streams().create("moved", 1);
        try (Mosquitto broker = new Mosquitto(directory, "")) {
            try (MqttDevice device = new MqttDevice(broker.port())) {
                device.publishRetained("old/state", "retained");
            }
            try (Agent agent = start(flow(broker, "old/#", "moved", ""))) {
                awaitStatus("subscribed as moved; 1 messages received and 1 stored");
            }
            try (Agent agent = start(flow(broker, "old/#", "moved", ""))) {
                awaitStatus("subscribed as moved");
            }
            try (MqttDevice device = new MqttDevice(broker.port())) {
                device.publish("old/a", "queued");
            }
            try (Agent agent = start(flow(broker, "new/#", "moved", ""))) {
                awaitStatus("subscribed as moved");
                try (MqttDevice device = new MqttDevice(broker.port())) {
                    device.publish("old/a", "unwanted");
                    device.publish("new/a", "wanted");
                }
                readUntil("moved", "wanted");
            }
            assertThat(payloads()).containsExactly("retained", "queued", "wanted");
        }
    }

    @Test
    void tlsPasswordsAndClientCertificatesWorkAndTheirFailuresAreExplained() throws Exception {
        cluster.streams().create("secure", 1);
        TestAuthority authority = new TestAuthority("devices");
        Instant until = Instant.parse("2099-01-01T00:00:00Z");
        Files.writeString(directory.resolve("ca.pem"), authority.certificate());
        Files.writeString(directory.resolve("other.pem"), new TestAuthority("other").certificate());
        // The BoringSSL that gRPC brings would fail with both kinds of keys.
        KeyPairGenerator p521 = KeyPairGenerator.getInstance("EC");
        p521.initialize(521);
        KeyPair ed25519 = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        authority
                .certify("broker", p521.generateKeyPair(), Instant.EPOCH, until)
                .write(directory.resolve("broker.pem"), directory.resolve("broker.key"));
        authority
                .certify("agent", ed25519, Instant.EPOCH, until)
                .write(directory.resolve("agent.pem"), directory.resolve("agent.key"));
        Mosquitto.run(directory, "mosquitto_passwd", "-c", "-b", "users", "ada", "hunter2");
        Files.writeString(directory.resolve("password"), "hunter3\n");
        int port = TestPorts.next();
        String listener = """
                listener %d %s
                cafile ca.pem
                certfile broker.pem
                keyfile broker.key
                require_certificate true
                password_file users
                """;
        String url = ", 'mqttBroker': 'mqtts://127.0.0.1:" + port + "'";
        String identity = ", 'tls.certificate': '%1$s/agent.pem', 'tls.key': '%1$s/agent.key'".formatted(directory);
        String anonymous = url + ", 'username': 'ada', 'tls.ca': '" + directory + "/ca.pem'";
        String valid = anonymous + identity + ", 'password': 'hunter2'";
        try (Mosquitto broker = new Mosquitto(
                        directory, listener.formatted(port, "127.0.0.1") + listener.formatted(port, "127.0.0.2"));
                AgentProcess agent = new AgentProcess(
                        directory,
                        config(
                                flow(broker, "v3", "secure", valid + ", 'mqttVersion': '3.1.1', 'clientId': 'v3'"),
                                flow(
                                        broker,
                                        "v5",
                                        "secure",
                                        anonymous + identity + ", 'passwordFile': '" + directory + "/password'"),
                                flow(
                                        broker,
                                        "nocert",
                                        "secure",
                                        anonymous + ", 'password': 'hunter2', 'clientId': 'a'"),
                                flow(
                                        broker,
                                        "ca",
                                        "secure",
                                        valid + ", 'tls.ca': '" + directory + "/other.pem', 'clientId': 'b'"),
                                flow(
                                        broker,
                                        "host",
                                        "secure",
                                        valid + url.replace(".0.1:", ".0.2:") + ", 'clientId': 'c'")))) {
            agent.start();
            awaitStatus("/v3 to secure\n  subscribed as v3");
            awaitStatus("/v5 to secure\n.*NOT_AUTHORIZED; check username and password");
            awaitStatus("/nocert to secure\n  not subscribed .*certificate");
            awaitStatus("/ca to secure\n.*the broker's certificate was rejected");
            awaitStatus("/host to secure\n.*the broker's certificate was rejected.*127.0.0.2");
            String refused = status();

            Files.writeString(directory.resolve("password"), "hunter2\r\n");
            awaitStatus("/v5 to secure\n  subscribed as secure");
            try (MqttDevice device = new MqttDevice(broker.port())) {
                device.publish("v3", "three");
                device.publish("v5", "five");
            }
            readUntil("secure", "three");
            readUntil("secure", "five");
            assertThat(metrics())
                    .containsPattern("broker_failures_total\\{.*/ca\"} [1-9]")
                    .containsPattern("stalled_seconds\\{.*/v3\",reason=\"broker\"} 0\n");
            assertThat(refused + status() + metrics() + agent.output()).doesNotContain("hunter");
        }
    }

    private static String flow(Mosquitto broker, String filter, String stream, String more) {
        return """
                {'mqttBroker': 'mqtt://127.0.0.1:%d', 'topicFilter': '%s', 'kinesisStream': '%3$s', 'clientId': '%3$s',
                 'retryMaxBackoffMillis': 1000%4$s}
                """.formatted(broker.port(), filter, stream, more);
    }

    private String config(String... flows) {
        return """
                {'endpoint': '%s', 'checkpointFile': '%s/checkpoints', 'metrics.port': %d, 'log.level': 'DEBUG',
                 'flows': [%s]}
                """.formatted(cluster.endpoint(), directory, metricsPort, String.join(",", flows))
                .replace('\'', '"');
    }

    /** Starts an agent in this JVM. */
    private Agent start(String flow) throws IOException {
        return Agent.start(
                AgentConfigReader.read(Files.writeString(directory.resolve("agent.json"), config(flow)), Map.of()));
    }

    /** Reads the stream from its beginning. */
    private void readUntil(String stream, String payload) {
        records.clear();
        try (StreamReader reader = cluster.client().reader(stream)) {
            Await.until(
                    payload + " is stored",
                    () -> records.addAll(reader.poll(Duration.ofMillis(100)))
                            && payloads().contains(payload),
                    this::status);
        }
    }

    private List<String> payloads() {
        return records.stream().map(record -> new String(record.data(), UTF_8)).toList();
    }

    private void awaitStatus(String pattern) {
        Await.until(
                "the status shows " + pattern,
                () -> Pattern.compile(pattern).matcher(status()).find(),
                this::status);
    }

    private String status() {
        StringWriter out = new StringWriter();
        new CommandLine(new AgentCommand())
                .setOut(new PrintWriter(out))
                .execute("status", "--config", directory.resolve("agent.json").toString());
        return out.toString();
    }

    private String metrics() throws IOException {
        try (InputStream page = URI.create("http://127.0.0.1:" + metricsPort + "/metrics")
                .toURL()
                .openStream()) {
            return new String(page.readAllBytes(), UTF_8);
        }
    }
}
