package io.millrace.chaos;

import static io.millrace.chaos.Recoveries.configOf;
import static io.millrace.chaos.Recoveries.millrace;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.local.LocalCluster;
import io.millrace.local.LocalClusterBuilder;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.DirectoryObjectStore;
import io.millrace.objectstore.ObjectStore;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.Tool;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows "Recover from the bucket" in docs/operate/lost-cluster.md, with encrypted streams. */
class BucketRecoveryIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String ORDERS = "orders";

    @TempDir
    Path directory;

    private ObjectStore bucket;
    private String place;
    private int rescues;

    @BeforeEach
    void createBucket() throws IOException {
        Path root = Files.createDirectories(directory.resolve("store/records"));
        bucket = new DirectoryObjectStore(root, "", () -> 0, problem -> "");
        place = root.toString();
    }

    @Test
    void theBucketAloneBringsBackStreamsConfigsAndKeys() throws IOException {
        NumberedWriter writer;
        try (ClusterUnderTest cluster = ClusterUnderTest.of(servers(1).start())) {
            cluster.client().topics().create(ORDERS, 2, Map.of("retention.ms", "999000000"));
            cluster.client().admin().awaitActive(ORDERS, TIMEOUT);
            writer = writer(cluster, ORDERS).write(2000);
            writer.finish();
            awaitOffsets(cluster, 2000);
            cluster.server(0).kill();
        }
        try (ClusterUnderTest cluster = recover(1)) {
            check(cluster, ORDERS, writer, 2000);
            assertThat(cluster.client().admin().describeStream(ORDERS).retention())
                    .hasMillis(999_000_000);
            cluster.client().put(ORDERS, "new", new byte[1]);
        }
    }

    @Test
    @Tag("long")
    void aBackupTakesInWhatWasTieredAfterIt() throws IOException {
        try (S3Proxy store = S3Proxy.start(directory.resolve("store"))) {
            place = "records=" + store.url();
            checkWhatWasTieredAfterABackup();
        }
    }

    @Test
    @Tag("long")
    @Needs(Tool.NODE)
    void theSameHoldsInAzure() throws IOException {
        try (AzureContainer container = new AzureContainer(directory, "records")) {
            place = container.place();
            bucket = container.objects();
            checkWhatWasTieredAfterABackup();
        }
    }

    private void checkWhatWasTieredAfterABackup() throws IOException {
        String base = directory.resolve("base").toString();
        NumberedWriter orders;
        NumberedWriter later;
        try (ClusterUnderTest cluster = ClusterUnderTest.of(servers(3).start())) {
            String endpoint = cluster.server(0).endpoint();
            cluster.createStream(ORDERS, 2);
            cluster.createStream("deleted", 1);
            orders = writer(cluster, ORDERS).write(5000);
            cluster.client().put(ORDERS, "erased", new byte[1]);
            millrace("cluster", "backup", "--config", configOf(cluster.server(0)), "--to", base);
            cluster.client().admin().deleteStream("deleted");
            orders.write(30_000);
            millrace("stream", "scale", ORDERS, "4", "--endpoint", endpoint);
            cluster.client().put(ORDERS, "erased", new byte[1]);
            orders.write(30_000).finish();
            cluster.createStream("later", 2);
            later = writer(cluster, "later").write(10_000);
            later.finish();
            awaitOffsets(cluster, 75_002);
            millrace("stream", "erase", ORDERS, "--key", "erased", "--yes", "--endpoint", endpoint);
            IntStream.range(0, 3).forEach(server -> cluster.server(server).kill());
        }
        String second;
        try (ClusterUnderTest cluster = recover(3, "--base", base)) {
            check(cluster, ORDERS, orders, 65_000);
            check(cluster, "later", later, 10_000);
            assertThat(cluster.client().admin().listStreams())
                    .extracting(stream -> stream.name())
                    .containsExactly("later", ORDERS);
            millrace("tier", "adopt", "--force", "--endpoint", cluster.server(0).endpoint());
            second = cluster.probe(0).status().getClusterId();
            Await.until(
                    "the inherited objects of all shards are in the new catalog",
                    TIMEOUT,
                    () -> catalog(cluster, "shards")
                                    .map(Path::getParent)
                                    .distinct()
                                    .count()
                            >= 8,
                    cluster::logs);
            assertThat(Recoveries.attempt(
                                    "cluster",
                                    "backup",
                                    "--config",
                                    configOf(cluster.server(0)),
                                    "--from-tier",
                                    "--to",
                                    base)
                            .output())
                    .contains("--cluster-id", second);
        }
        try (ClusterUnderTest cluster = recover(3, "--cluster-id", second)) {
            check(cluster, ORDERS, orders, 65_000);
            check(cluster, "later", later, 10_000);
        }
    }

    @Test
    @Tag("long")
    void theStatusShowsAFrozenBucketAndTheObjectsThatARestoreMissed() throws IOException {
        try (S3Proxy store = S3Proxy.start(directory.resolve("store"));
                FaultProxy link = new FaultProxy(URI.create(store.url()).getAuthority())) {
            place = "records=http://" + link.endpoint();
            checkFreezeAndLoss(link);
        }
    }

    @Test
    @Tag("long")
    @Needs(Tool.NODE)
    void theStatusShowsThemInAzureToo() throws IOException {
        try (AzureContainer container = new AzureContainer(directory, "records")) {
            place = container.place();
            bucket = container.objects();
            checkFreezeAndLoss(container.link());
        }
    }

    private void checkFreezeAndLoss(FaultProxy link) throws IOException {
        String backup = directory.resolve("backup").toString();
        try (ClusterUnderTest cluster = ClusterUnderTest.of(servers(1).start())) {
            cluster.createStream(ORDERS, 1);
            writer(cluster, ORDERS).write(1).finish();
            awaitOffsets(cluster, 1);
            awaitProblems(cluster, List::isEmpty);
            link.delay(TIMEOUT.toNanos());
            awaitProblems(cluster, problems -> problems.toString().contains("has not responded"));
            link.delay(0);
            link.reset();
            awaitProblems(cluster, List::isEmpty);
            millrace(
                    "cluster",
                    "backup",
                    "--config",
                    configOf(cluster.server(0)),
                    "--from-tier",
                    "--without-tier",
                    "--to",
                    backup);
        }
        Path object = bucket.list("", "", ObjectStore.UNLIMITED).stream()
                .map(Path::of)
                .filter(file -> file.getFileName().toString().startsWith("0".repeat(19) + "-"))
                .findFirst()
                .orElseThrow();
        byte[] aside = read(object.toString());
        bucket.delete(object.toString());
        try (ClusterUnderTest cluster = ClusterUnderTest.of(servers(1).prepare())) {
            millrace(
                    "cluster",
                    "restore",
                    "--config",
                    configOf(cluster.server(0)),
                    "--from",
                    backup,
                    "--accept-missing-records");
            cluster.server(0).start();
            MillraceProcess status = MillraceProcess.run(
                    "cluster", "status", "--endpoint", cluster.server(0).endpoint());
            assertThat(status.output()).contains(object.getFileName().toString(), "missing");
            bucket.write(object.toString(), Content.of(aside), ObjectStore.Traits.NONE);
            awaitProblems(cluster, List::isEmpty);
        }
    }

    private static void awaitProblems(ClusterUnderTest cluster, Predicate<List<String>> expected) {
        Await.until(
                "the status changes",
                TIMEOUT,
                () -> expected.test(cluster.probe(0).status().getProblemsList()),
                () -> cluster.probe(0).status().toString());
    }

    private LocalClusterBuilder servers(int count) {
        LocalClusterBuilder builder = ClusterUnderTest.builder("bucket-recovery")
                .servers(count)
                .groups(2)
                .setting("tier.place", place)
                .setting("tier.local-retention", "2s")
                .setting("retention.interval", "500ms")
                .setting("encryption.keyring", "a passphrase for this test")
                .setting("encryption.encrypt-new-streams", "true");
        S3Proxy.CREDENTIALS.forEach((name, value) -> builder.jvmOptions("-D" + name + "=" + value));
        return builder;
    }

    private ClusterUnderTest recover(int servers, String... options) throws IOException {
        Path rescue = directory.resolve("rescue-" + rescues++);
        LocalCluster fresh = servers(servers).prepare();
        Map<String, Integer> before = hashes();
        assertThat(millrace(Stream.concat(
                                Stream.of(
                                        "cluster",
                                        "backup",
                                        "--config",
                                        configOf(fresh.server(0)),
                                        "--from-tier",
                                        "--to",
                                        rescue.toString()),
                                Stream.of(options))
                        .toArray(String[]::new)))
                .contains("Stream orders has records in the tier");
        assertThat(hashes()).isEqualTo(before);
        Recoveries.restore(fresh, rescue);
        return ClusterUnderTest.of(fresh);
    }

    private static NumberedWriter writer(ClusterUnderTest cluster, String stream) {
        return new NumberedWriter(cluster.client().producer(stream), new Payload(100), 200);
    }

    /** The check also fails for a record that the writer did not write, such as an erased one. */
    private static void check(ClusterUnderTest cluster, String stream, NumberedWriter writer, int count) {
        assertThat(writer.acknowledgedCount()).isEqualTo(count);
        awaitProblems(cluster, List::isEmpty);
        new StreamCheck(writer).asClient(stream, cluster.probe(0)).everythingAcknowledgedIsThere();
    }

    /** Waits until the ends of all shards in the bucket add up to a number. */
    private void awaitOffsets(ClusterUnderTest cluster, long count) {
        Await.until(
                "all records are tiered",
                TIMEOUT,
                () -> catalog(cluster, "cluster").findAny().isPresent()
                        && catalog(cluster, "objects")
                                        .collect(Collectors.toMap(
                                                Path::getParent,
                                                file -> Long.parseLong(file.getFileName()
                                                        .toString()
                                                        .split("-", 2)[0]),
                                                Math::max))
                                        .values()
                                        .stream()
                                        .mapToLong(end -> end)
                                        .sum()
                                == count,
                cluster::logs);
    }

    private Stream<Path> catalog(ClusterUnderTest cluster, String folder) {
        String prefix = cluster.probe(0).status().getClusterId() + "/catalog/" + folder;
        return bucket.list(prefix, "", ObjectStore.UNLIMITED).stream()
                .map(Path::of)
                .filter(file -> file.getFileName().toString().matches("[0-9]+(-[0-9]+-[0-9a-f]+)?"));
    }

    private Map<String, Integer> hashes() {
        return bucket.list("", "", ObjectStore.UNLIMITED).stream()
                .collect(Collectors.toMap(key -> key, key -> Arrays.hashCode(read(key))));
    }

    private byte[] read(String key) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bucket.readTo(key, bytes);
        return bytes.toByteArray();
    }
}
