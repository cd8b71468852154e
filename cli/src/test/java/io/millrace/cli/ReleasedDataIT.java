package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.client.NewMessage;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.ReceiveOptions;
import io.millrace.common.encryption.Keyring;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.PathMatcher;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A server opens the data directory of each released version. A program that was compiled with that version's SDK must read the
 * same contents as it did then, both before and after the upgrade is finalized. The server's clock is set to the time of the data,
 * because the records would otherwise have expired.
 */
class ReleasedDataIT {

    static final String CLUSTER_SECRET = "of-a-test-0123456789";

    private static final Pattern DELIVERY_LEASE_EPOCH =
            Pattern.compile("^(lease (?:events|firehose\\.logs) \\S+) \\d+");

    @TempDir
    Path directory;

    @Test
    void readsTheDataOfTheFirstRelease() throws Exception {
        try (TestCluster cluster = server(Release.FIRST, directory)) {
            cluster.start();
            assertContents(Release.FIRST, cluster);
            MetricsPage.checkAgainst(assertMetrics(Release.FIRST, cluster));
        }
    }

    @Test
    void readsAndUsesTheDataOfTheSecondRelease() throws Exception {
        try (TestCluster cluster = server(Release.SECOND, directory)) {
            cluster.start();
            assertContents(Release.SECOND, cluster);
            assertMetrics(Release.SECOND, cluster);
            try (MillraceClient client = clientOf(cluster).build()) {
                assertThatThrownBy(() -> client.encryption().start("events", "key"))
                        .hasMessageContaining("finalize-upgrade");
                assertThat(client.operations().finalizeUpgrade()).isEqualTo(FeatureLevels.KNOWN);
                client.encryption().start("events", "key");
                assertContents(Release.SECOND, cluster);
                putAsTheStoredUser(Release.SECOND, cluster);
                assertDeliveriesResume(cluster, client);
                assertThat(client.schemas()
                                .put("shop.events", "id bigint, note string, price double")
                                .version())
                        .isEqualTo(3);
                assertLeaseIsRenewedOnce(cluster);
                assertThat(read(Release.SECOND, cluster))
                        .as("the released SDK reads old and encrypted records")
                        .contains("records of events shardId-000000000000: 4");
            }
        }
    }

    @ParameterizedTest
    @EnumSource(from = "THIRD")
    void readsAndUsesTheDataOfALaterRelease(Release release) throws Exception {
        List<String> events = new CopyOnWriteArrayList<>();
        HttpServer handler = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        handler.createContext("/", exchange -> {
            events.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        handler.start();
        Map<String, String> settings = Map.of(
                "delivery.functions",
                "auditor=http://127.0.0.1:" + handler.getAddress().getPort() + "/");
        try (TestCluster cluster = server(release, directory, settings)) {
            cluster.start();
            assertContents(release, cluster);
            assertMetrics(release, cluster);
            try (MillraceClient client = clientOf(cluster).build()) {
                assertThat(client.operations().finalizeUpgrade()).isEqualTo(FeatureLevels.KNOWN);
                assertContents(release, cluster);
                assertQueuesContinue(release, client.queues());
                assertKafkaGroupContinues(cluster);
                assertFunctionResumes(client, events);
                putAsTheStoredUser(release, cluster);
            }
        } finally {
            handler.stop(0);
        }
    }

    private static void assertQueuesContinue(Release release, QueueClient queues) {
        assertThat(queues.delete("jobs", release.lines("receipt-handle.txt"))).containsExactly(true);
        assertThat(queues.stats("jobs").inFlight()).isZero();
        assertThat(receive(queues, "jobs")).containsExactly("waiting");
        assertThat(receive(queues, "failed")).containsExactly("poison");
        assertThat(receive(queues, "secrets")).containsExactly("confidential message");

        queues.send("steps.fifo", NewMessage.of("step 1").withGroupId("g1").withDeduplicationId("d1"));
        assertThat(receive(queues, "steps.fifo"))
                .as("the duplicate is dropped, and a message in flight blocks the other group")
                .containsExactly("step 1", "step 3");

        assertThat(queues.restoreAll("event-tasks")).isEqualTo(1);
        assertThat(receive(queues, "event-tasks")).containsExactlyInAnyOrder("{\"id\":1}", "{\"id\":3}");
    }

    private static List<String> receive(QueueClient queues, String queue) {
        return queues.receive(queue, ReceiveOptions.upTo(10).withWaitTime(Duration.ofSeconds(20))).stream()
                .map(QueueMessage::text)
                .toList();
    }

    private static void assertKafkaGroupContinues(TestCluster cluster) {
        List<String> read = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", cluster.bootstrap(), "group.id", "ledger", "auto.offset.reset", "none"),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.subscribe(List.of("payments"));
            Await.until("the group has read the records after its offsets", () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> read.add(record.partition() + "@" + record.offset() + " " + record.value()));
                return read.size() >= 2;
            });
        }
        assertThat(read).containsExactly("0@4 gzip 2", "0@5 gzip 4");
    }

    /** The function resumes at its checkpoint, and the new record is encrypted with the stored data key. */
    private static void assertFunctionResumes(MillraceClient client, List<String> events) {
        byte[] data = "new record".getBytes(StandardCharsets.UTF_8);
        client.put("cards", "key", data);
        client.functions().resume("audit");
        Await.until(
                "the function has handled a third record",
                () -> client.functions().describe("audit").counts().delivered() == 3);
        assertThat(events)
                .singleElement()
                .asString()
                .containsOnlyOnce("\"eventID\"")
                .contains(Base64.getEncoder().encodeToString(data));
    }

    /** The user's key is stored sealed, and the user's permissions come from the policy of a group. */
    private static void putAsTheStoredUser(Release release, TestCluster cluster) {
        List<String> key = release.lines("access-key.txt");
        byte[] record = "{\"id\":4}".getBytes(StandardCharsets.UTF_8);
        try (MillraceClient user = clientOf(cluster)
                .environment(new At(release.soonAfter(), cluster.environment())) // A signature contains the time.
                .accessKey(key.get(0), key.get(1))
                .build()) {
            user.put("events", "key", record);
            assertThatThrownBy(() -> user.put("orders", "key", record))
                    .isInstanceOfSatisfying(
                            MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ACCESS_DENIED));
        }
    }

    /** Each delivery resumes at its checkpoint, so only the new record is written. */
    private void assertDeliveriesResume(TestCluster cluster, MillraceClient client) throws IOException {
        client.deliveries().resume("archive");
        String put = call(
                cluster,
                "Firehose_20150804.PutRecord",
                "1.1",
                "{\"DeliveryStreamName\": \"logs\", \"Record\": {\"Data\": \"bmV3\"}}");
        assertThat(put).contains("RecordId");

        assertThat(delivered("archive", "kinesis-channel/archive/*/2026/12/25/22/archive-*"))
                .hasContent("{\"id\":4}");
        assertThat(delivered("logs", "app/2026/12/25/22/logs-1-*")).hasContent("new");
        // The name contains the offset of the first record.
        Path parquet = delivered("lake", "kinesis-channel/lake/*/2026/12/25/22/lake-*-0000000000000003-*.parquet");
        assertThat(Files.readString(parquet, StandardCharsets.ISO_8859_1))
                .startsWith("PAR1")
                .contains("note");
    }

    private Path delivered(String bucket, String glob) {
        Path root = directory.resolve("delivered").resolve(bucket);
        PathMatcher matcher = root.getFileSystem().getPathMatcher("glob:" + glob);
        List<Path> found = new ArrayList<>();
        Await.until("the bucket " + bucket + " has a file " + glob, () -> {
            try (Stream<Path> files = Files.walk(root)) {
                return found.addAll(files.filter(file -> matcher.matches(root.relativize(file)))
                        .toList());
            } catch (IOException | UncheckedIOException missingOrRenamed) {
                return false;
            }
        });
        assertThat(found).hasSize(1);
        return found.get(0);
    }

    private static void assertLeaseIsRenewedOnce(TestCluster cluster) {
        String renewal = """
                {"TableName": "invoices", "Key": {"leaseKey": {"S": "shardId-000000000000"}}, "ReturnValues": "ALL_NEW",
                 "Expected": {"leaseCounter": {"Value": {"N": "7"}}},
                 "AttributeUpdates": {"leaseCounter": {"Action": "PUT", "Value": {"N": "8"}}}}""";
        assertThat(call(cluster, "DynamoDB_20120810.UpdateItem", "1.0", renewal))
                .contains("\"leaseCounter\":{\"N\":\"8\"}", "TRIM_HORIZON");
        assertThat(call(cluster, "DynamoDB_20120810.UpdateItem", "1.0", renewal))
                .contains("ConditionalCheckFailedException");
    }

    private static void assertContents(Release release, TestCluster cluster) throws Exception {
        assertThat(withoutDeliveryEpochs(read(release, cluster)))
                .containsExactlyElementsOf(withoutDeliveryEpochs(release.lines("contents.txt")));
    }

    /** A restarted server takes the leases of its deliveries again, which raises their epochs. */
    private static List<String> withoutDeliveryEpochs(List<String> lines) {
        return lines.stream()
                .map(line -> DELIVERY_LEASE_EPOCH.matcher(line).replaceFirst("$1"))
                .toList();
    }

    private static String assertMetrics(Release release, TestCluster cluster) {
        String metrics =
                metrics("http://127.0.0.1:" + cluster.config(0).listen().adminPort() + "/metrics");
        assertThat(release.lines("server-metrics.txt"))
                .allSatisfy(name -> assertThat(metrics).contains("\n# TYPE " + name + " "));
        return metrics;
    }

    static MillraceClientBuilder clientOf(TestCluster cluster) {
        return MillraceClient.builder().endpoints(cluster.endpoints());
    }

    private static String call(TestCluster cluster, String target, String jsonVersion, String body) {
        return send(HttpRequest.newBuilder(cluster.gateway(0))
                .version(HttpClient.Version.HTTP_1_1)
                .header("X-Amz-Target", target)
                .header("Content-Type", "application/x-amz-json-" + jsonVersion)
                .POST(HttpRequest.BodyPublishers.ofString(body)));
    }

    /** Returns a server of this version with the data of a release. The server is not started. */
    static TestCluster server(Release release, Path directory) throws IOException {
        return server(release, directory, Map.of());
    }

    static TestCluster server(Release release, Path directory, Map<String, String> more) throws IOException {
        release.unpack("data.zip", directory.resolve("data"));
        if (release.hasTier()) {
            release.unpack("tier.zip", directory.resolve("tier"));
        }
        return serverIn(release, directory, more);
    }

    /** Returns a server with the settings and the time of a release, and unpacks nothing. The server is not started. */
    static TestCluster serverIn(Release release, Path directory, Map<String, String> more) {
        Path data = directory.resolve("data");
        Map<String, String> settings = new HashMap<>(more);
        settings.putAll(Map.of(
                "cluster.name", "released",
                "cluster.secret", CLUSTER_SECRET,
                "cluster.groups-per-three-nodes", "3",
                "node.zone", "a",
                "raft.flush-interval", "1s",
                "data.dir", data.toString()));
        if (release.hasTier()) {
            settings.put("tier.place", directory.resolve("tier").toString());
        }
        if (release.hasPacks()) {
            settings.put("retention.deleted-streams", "24h");
        }
        return TestCluster.builder(directory)
                .nodeId("one")
                .failover()
                .settings(settings)
                .passphraseIterations(Keyring.DEFAULT_ITERATIONS)
                .environment(real -> new At(release.soonAfter(), real))
                .prepare();
    }

    /** Returns what the release's program prints. */
    static List<String> read(Release release, TestCluster cluster) throws Exception {
        return run(release, cluster, "read");
    }

    /** Runs the release's program in one of its modes, and returns what it prints. */
    static List<String> run(Release release, TestCluster cluster, String mode) throws Exception {
        URL program = release.file("program.jar");
        PrintStream before = System.out;
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        try (URLClassLoader loader = new URLClassLoader(new URL[] {program}, ReleasedDataIT.class.getClassLoader())) {
            System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
            loader.loadClass(release.mainClass())
                    .getMethod("main", String[].class)
                    .invoke(null, (Object) new String[] {
                        mode, cluster.endpoints().get(0), cluster.gateway(0).toString(), cluster.bootstrap()
                    });
        } finally {
            System.setOut(before);
        }
        return printed.toString(StandardCharsets.UTF_8).lines().toList();
    }

    /** Waits for all metrics. Those about other servers appear shortly after the controller becomes the leader. */
    private static String metrics(String address) {
        AtomicReference<String> metrics = new AtomicReference<>("");
        Await.until("the metrics of a leading controller", () -> {
            metrics.set(send(HttpRequest.newBuilder(URI.create(address))));
            return metrics.get().contains("\nmillrace_nodes_alive ");
        });
        return metrics.get();
    }

    private static String send(HttpRequest.Builder request) {
        return HttpClient.newHttpClient()
                .sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }

    /** The real environment with a different date. */
    private static final class At implements Environment {

        private final Environment system;
        private final long aheadMillis;

        At(Instant now, Environment system) {
            this.system = system;
            this.aheadMillis = now.toEpochMilli() - system.time().wallMillis();
        }

        @Override
        public TimeSource time() {
            TimeSource real = system.time();
            return new TimeSource() {
                @Override
                public long wallMillis() {
                    return real.wallMillis() + aheadMillis;
                }

                @Override
                public long monotonicNanos() {
                    return real.monotonicNanos();
                }
            };
        }

        @Override
        public Timers timers() {
            return system.timers();
        }

        @Override
        public RandomSource random(String component) {
            return system.random(component);
        }
    }
}
