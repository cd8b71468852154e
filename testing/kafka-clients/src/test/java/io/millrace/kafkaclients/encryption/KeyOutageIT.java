package io.millrace.kafkaclients.encryption;

import static io.millrace.cli.Commands.millrace;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.FunctionSettings;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.Producer;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.FakeVault;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.KinesisRequests;
import io.millrace.testkit.cluster.TestCluster;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.function.IntSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Servers that restart while a master key is unavailable. {@link KeyServicesIT} uses a real Vault. */
class KeyOutageIT {
    @TempDir
    Path directory;

    @Test
    void aRollingRestartStopsAtTheFirstServerWithoutKeys() throws Exception {
        try (FakeVault vault = new FakeVault("millrace");
                TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .servers(3)
                        .unlimited()
                        .failover()
                        .settings(vault.settings(directory.resolve("token")))
                        .start()) {
            cluster.streams().create("orders");
            cluster.kinesis().startEncryption("orders", "alias/aws/kinesis");
            cluster.kinesis().put("orders", "before");

            vault.sealed = true;
            restart(cluster, 0);
            Await.until(
                    "the status names the server",
                    () -> millrace(cluster, "cluster", "status").contains("Vault is sealed"),
                    () -> millrace(cluster, "cluster", "status"));
            assertThat(millrace(cluster, "cluster", "status"))
                    .startsWith("1: ")
                    .contains("Node dev-1 lacks data keys of stream orders");
            assertThat(cluster.readiness(0)).contains("not ready", "data keys of stream orders");
            assertThat(millrace(cluster, "cluster", "can-stop", "dev-2"))
                    .startsWith("1: ")
                    .contains("dev-1 lacks data keys of stream orders");

            restart(cluster, 1);
            Await.until("the last server with keys leads", () -> leaderPort(cluster) == kafkaPort(cluster, 2));
            cluster.client().put("orders", "key", "during".getBytes(UTF_8));

            restart(cluster, 2);
            // No server can do better, and the other streams need the servers to be ready.
            cluster.awaitReady();
            assertThat(millrace(cluster, "cluster", "status")).startsWith("1: ");

            vault.sealed = false;
            Await.until(
                    "the cluster has recovered",
                    () -> millrace(cluster, "cluster", "status").startsWith("0: "));
            assertThat(cluster.kinesis().get("orders")).containsExactly("before*", "during*");
        }
    }

    @Test
    void aRotationDoesNotPassOverAStreamThatWaitsForItsFirstKey() throws Exception {
        try (FakeVault vault = new FakeVault("millrace");
                TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .unlimited()
                        .settings(vault.settings(directory.resolve("token")))
                        .setting("encryption.encrypt-new-streams", "true")
                        .start()) {
            vault.afterDecryption = () -> vault.sealed = true;
            cluster.streams().create("orders");
            assertThat(cluster.client().encryption().status().streams())
                    .singleElement()
                    .matches(stream -> stream.dataKeys() == 0);

            assertThat(millrace(cluster, "encryption", "rotate", "--rewrap-only"))
                    .startsWith("1: ")
                    .contains("Not rotated: stream orders");
        }
    }

    @Test
    void kafkaProducersGetAStorageError() throws Exception {
        try (FakeVault vault = new FakeVault("millrace");
                TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .unlimited()
                        .settings(vault.settings(directory.resolve("token")))
                        .start()) {
            cluster.streams().create("orders");
            cluster.kinesis().startEncryption("orders", "alias/aws/kinesis");
            try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
                producer.send(new ProducerRecord<>("orders", "before")).get();
            }
            vault.sealed = true;
            restart(cluster, 0);
            cluster.awaitReady();

            try (KafkaProducer<String, String> producer =
                    cluster.kafka().producer(Map.of("retries", "0", "enable.idempotence", "false"))) {
                assertThatThrownBy(() -> producer.send(new ProducerRecord<>("orders", "rejected"))
                                .get())
                        .hasCauseInstanceOf(KafkaStorageException.class);
            }
        }
    }

    @Test
    @Tag("long")
    void aTransactionCommitsWithoutItsKeyAndTheUploadWaitsForIt() throws Exception {
        Path tier = Files.createDirectory(directory.resolve("tier"));
        try (FakeVault vault = new FakeVault("millrace")) {
            Map<String, String> settings = new HashMap<>(vault.settings(directory.resolve("token")));
            settings.putAll(
                    Map.of("tier.place", tier.toString(), "tier.local-retention", "1s", "retention.interval", "1s"));
            try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                            .unlimited()
                            .settings(settings)
                            .start();
                    var producer = cluster.kafka()
                            .producer(Map.of("transactional.id", "billing", "transaction.timeout.ms", 600_000))) {
                cluster.streams().create("orders");
                cluster.kinesis().startEncryption("orders", "alias/aws/kinesis");
                producer.initTransactions();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("orders", "secret")).get();
                vault.sealed = true;
                restart(cluster, 0);
                cluster.awaitReady();

                producer.commitTransaction();
                Await.until(
                        "the report of the upload",
                        () -> millrace(cluster, "cluster", "status").contains("upload of"));
                assertThat(KinesisRequests.errorOf(() -> cluster.kinesis().get("orders")))
                        .isNotEqualTo("none");

                vault.sealed = false;
                Await.until(
                        "the upload",
                        () -> cluster.metrics(0)
                                .lines()
                                .anyMatch(line -> line.matches("millrace_tier_uploaded_bytes_total [1-9].*")));
                Await.until(
                        "the key",
                        () -> KinesisRequests.errorOf(() -> cluster.kinesis().get("orders"))
                                .equals("none"));
                assertThat(cluster.kinesis().get("orders")).containsExactly("secret*");
            }
        }
        assertThat(FileSearch.filesWith(tier, "secret")).isEmpty();
    }

    @Test
    void aPartitionMovesWithoutItsKey() throws Exception {
        try (FakeVault vault = new FakeVault("millrace")) {
            Map<String, String> settings = new HashMap<>(vault.settings(directory.resolve("token")));
            settings.put("cluster.groups-per-three-nodes", "2");
            try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                    .unlimited()
                    .settings(settings)
                    .start()) {
                cluster.streams().create("orders");
                cluster.kinesis().startEncryption("orders", "alias/aws/kinesis");
                cluster.kinesis().put("orders", "before");
                IntSupplier group = () ->
                        cluster.client().admin().listShards("orders").get(0).group();
                int other = 3 - group.getAsInt();
                vault.sealed = true;
                restart(cluster, 0);
                cluster.awaitReady();

                Await.until(
                        "the move begins",
                        () -> millrace(cluster, "cluster", "move", "orders", "0", "--to-group", "" + other)
                                .startsWith("0:"));
                Await.until(
                        "the move ends",
                        () -> cluster.client().operations().balance().moves().isEmpty(),
                        () -> millrace(cluster, "cluster", "balance"));
                assertThat(group.getAsInt()).isEqualTo(other);

                vault.sealed = false;
                Await.until(
                        "the key",
                        () -> KinesisRequests.errorOf(() -> cluster.kinesis().get("orders"))
                                .equals("none"));
                assertThat(cluster.kinesis().get("orders")).containsExactly("before*");
            }
        }
    }

    @Test
    void aMasterKeyCanBeDeletedAfterItsStreamsHaveMoved() throws Exception {
        try (FakeVault vault = new FakeVault("old", "new");
                TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .unlimited()
                        .settings(vault.settings(directory.resolve("token")))
                        .start()) {
            cluster.streams().create("orders");
            cluster.kinesis().startEncryption("orders", "old");
            cluster.kinesis().put("orders", "first");
            cluster.kinesis().startEncryption("orders", "new");
            cluster.kinesis().put("orders", "second");

            assertThat(millrace(cluster, "encryption", "rotate", "--rewrap-only"))
                    .contains("vault:new@")
                    .doesNotContain("vault:old@");
            vault.keys.remove("old");
            restart(cluster, 0);
            cluster.awaitReady();

            assertThat(cluster.kinesis().get("orders")).containsExactly("first*", "second*");
        }
    }

    @Test
    void aDeliveryAndAFunctionWaitForTheKeyAndSkipNothing() throws Exception {
        List<String> events = new CopyOnWriteArrayList<>();
        HttpServer handler = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        handler.createContext("/", call -> {
            events.add(new String(call.getRequestBody().readAllBytes(), UTF_8));
            call.sendResponseHeaders(200, -1);
            call.close();
        });
        handler.start();
        String url = "http://127.0.0.1:" + handler.getAddress().getPort();
        try (FakeVault vault = new FakeVault("millrace")) {
            Map<String, String> settings = new HashMap<>(vault.settings(directory.resolve("token")));
            settings.put("delivery.allowed-hosts", url);
            try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                    .unlimited()
                    .settings(settings)
                    .start()) {
                cluster.streams().create("orders");
                cluster.kinesis().startEncryption("orders", "alias/aws/kinesis");
                try (Producer producer = cluster.client().producer("orders")) {
                    producer.send("key", "secret".getBytes(UTF_8)).get();
                }
                vault.sealed = true;
                restart(cluster, 0);
                cluster.awaitReady();

                ObjectDestination bucket =
                        new ObjectDestination("archive", "", "", ObjectCompression.NONE, Duration.ofSeconds(1));
                cluster.client()
                        .deliveries()
                        .create(new NewDelivery(
                                "archive",
                                "orders",
                                StartPosition.trimHorizon(),
                                DeliveryFormat.TEXT,
                                bucket,
                                Map.of()));
                cluster.client()
                        .functions()
                        .create(
                                "handler",
                                FunctionSettings.ofStream("orders")
                                        .url(url)
                                        .start(StartPosition.trimHorizon())
                                        .maxRetries(0)
                                        .build());
                Await.until(
                        "both have the shard",
                        () -> cluster.client().groups().listGroups().stream()
                                        .flatMap(group ->
                                                cluster.client().groups().groupLag(group.name()).shards().stream())
                                        .filter(shard -> shard.worker().isPresent() && shard.records() == 1)
                                        .count()
                                == 2);
                assertThat(events).isEmpty();

                vault.sealed = false;
                Await.until("the function's call", () -> !events.isEmpty());
                Await.until(
                        "both have caught up",
                        () -> cluster.client().groups().listGroups().stream()
                                .allMatch(group -> cluster.client()
                                                .groups()
                                                .groupLag(group.name())
                                                .records()
                                        == 0));
                assertThat(events.get(0)).contains(Base64.getEncoder().encodeToString("secret".getBytes(UTF_8)));
                assertThat(FileSearch.filesWith(directory.resolve("data/delivered/archive"), "secret"))
                        .hasSize(1);
            }
        } finally {
            handler.stop(0);
        }
    }

    private static void restart(TestCluster cluster, int server) {
        cluster.stop(server);
        cluster.restart(server);
    }

    private static int kafkaPort(TestCluster cluster, int server) {
        return Integer.parseInt(cluster.bootstrap().split(",", -1)[server].replaceFirst(".*:", ""));
    }

    private static int leaderPort(TestCluster cluster) {
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            var leader = admin.describeTopics(List.of("orders"))
                    .allTopicNames()
                    .get()
                    .get("orders")
                    .partitions()
                    .get(0)
                    .leader();
            return leader == null ? -1 : leader.port();
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException(e);
        }
    }
}
