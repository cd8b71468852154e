package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.dev.DevSettings;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.server.Server;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes whose only controller, on a server of its own, has stopped. */
class ControllerOutageIT {

    private static final int NODES = 3;
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final SystemEnvironment environment = new SystemEnvironment();
    private final List<Server> servers = new ArrayList<>();
    private final int firstPort = TestPorts.row(4 * (NODES + 1));

    @TempDir
    private Path directory;

    @AfterEach
    void stop() {
        servers.parallelStream().forEach(Server::close);
        environment.close();
    }

    @Test
    void newClientsWriteAndReadWithinTheirPermissions() throws Exception {
        startServers();
        NewAccessKey key = userOfOrders();
        try (Admin admin = Admin.create(client("operator", "password"))) {
            admin.createTopics(List.of(new NewTopic("orders", 1, (short) 3), new NewTopic("hidden", 1, (short) 3)))
                    .all()
                    .get();
            assertThat(admin.describeMetadataQuorum().quorumInfo().get().leaderId())
                    .isEqualTo(1_000_000);
            Await.until(
                    "every node knows the topics",
                    () -> admin
                            .describeLogDirs(List.of(1, 2, 3))
                            .allDescriptions()
                            .toCompletionStage()
                            .toCompletableFuture()
                            .join()
                            .values()
                            .stream()
                            .allMatch(directories -> directories
                                            .values()
                                            .iterator()
                                            .next()
                                            .replicaInfos()
                                            .size()
                                    == 2));
            admin.listOffsets(Map.of(ORDERS, OffsetSpec.latest())).all().get();
        }
        Map<String, Object> client = client(key.key().id(), key.secret());

        servers.get(0).close();

        List<Server> running = new ArrayList<>(servers.subList(1, NODES + 1));
        List<String> values = new ArrayList<>();
        try (var producer = new KafkaProducer<>(client, new StringSerializer(), new StringSerializer());
                var consumer = new KafkaConsumer<>(client, new StringDeserializer(), new StringDeserializer())) {
            producer.send(new ProducerRecord<>("orders", "first")).get();
            int leaderPort = producer.partitionsFor("orders").get(0).leader().port();
            Server leader = running.stream()
                    .filter(server -> server.config().kafka().port() == leaderPort)
                    .findAny()
                    .orElseThrow();
            running.remove(leader);
            // A broker cannot tell an outage from a cut link of its own, so it must not name itself.
            int port = running.get(0).config().kafka().port();
            try (RawClient raw = RawClient.authenticated(port, "operator", "password")) {
                FindCoordinatorResponseData found =
                        raw.call(new FindCoordinatorRequestData().setKey("g"), 3, FindCoordinatorResponseData.class);
                assertThat(found.port()).isPositive().isNotEqualTo(port);
            }
            leader.close();
            producer.send(new ProducerRecord<>("orders", "after an election")).get();

            consumer.assign(List.of(ORDERS));
            consumer.seekToBeginning(List.of(ORDERS));
            Await.until("both records are read", () -> {
                consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
                return values.size() >= 2;
            });
            assertThat(values).containsExactly("first", "after an election");
            assertThat(consumer.listTopics()).containsOnlyKeys("orders");
            assertThatThrownBy(() -> consumer.partitionsFor("hidden")).isInstanceOf(TopicAuthorizationException.class);
        }
        try (Admin admin = Admin.create(client)) {
            assertThatThrownBy(() -> admin.describeTopics(List.of("orders-2"))
                            .allTopicNames()
                            .get())
                    .hasCauseInstanceOf(LeaderNotAvailableException.class);
        }

        running.remove(0).close();
        Server last = running.get(0);
        try (RawClient raw =
                RawClient.authenticated(last.config().kafka().port(), key.key().id(), key.secret())) {
            Await.until(
                    "a broker that is cut off sends its clients away",
                    () -> raw.send(Requests.metadata(false, "orders"), 13).isEmpty());
        }
    }

    private void startServers() {
        for (int i = 0; i <= NODES; i++) {
            int port = firstPort + 4 * i;
            Map<String, String> settings = new HashMap<>(DevSettings.FRUGAL);
            settings.remove("gateway.authentication");
            settings.putAll(TestSettings.FAILOVER);
            settings.putAll(Map.of(
                    "cluster.controllers", "s0@127.0.0.1:" + firstPort + ":" + (firstPort + 1),
                    "cluster.secret", "a secret of at least 16",
                    "security.authentication", "required",
                    "gateway.access-keys", "operator:password"));
            settings.putAll(Map.of(
                    "roles", i == 0 ? "controller" : "node",
                    "node.id", "s" + i,
                    "node.zone", "zone-" + i,
                    "data.dir", directory.resolve("s" + i).toString(),
                    "listen.grpc-port", String.valueOf(port),
                    "listen.raft-port", String.valueOf(port + 1),
                    "listen.admin-port", String.valueOf(port + 2),
                    "kafka.port", String.valueOf(i == 0 ? 0 : port + 3),
                    "console.port", "0"));
            servers.add(new Server(ConfigLoader.of(settings), TestClusterBuilder.context(environment)));
        }
        servers.parallelStream().forEach(Server::start);
        Await.until(
                "the servers are ready",
                Duration.ofSeconds(90),
                () -> servers.stream().allMatch(server -> server.readiness().isReady()),
                () -> servers.stream().map(Server::readiness).toList().toString());
    }

    private NewAccessKey userOfOrders() {
        try (MillraceClient operator = MillraceClient.builder()
                .endpoint("127.0.0.1:" + (firstPort + 4))
                .accessKey("operator", "password")
                .build()) {
            operator.access().putPolicy("orders", """
                    {"Version": "2012-10-17", "Statement":
                      {"Effect": "Allow", "Action": "kinesis:*", "Resource": "arn:aws:kinesis:*:*:stream/orders*"}}""");
            operator.access().putIdentity(new IdentityDescription("user/shop", List.of("orders"), List.of()));
            return operator.access().createAccessKey("shop", "");
        }
    }

    private Map<String, Object> client(String id, String secret) {
        return Map.of(
                "bootstrap.servers",
                servers.stream()
                        .skip(1)
                        .map(server -> "127.0.0.1:" + server.config().kafka().port())
                        .toList(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "SCRAM-SHA-256",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
                        .formatted(id, secret),
                "delivery.timeout.ms",
                40_000);
    }
}
