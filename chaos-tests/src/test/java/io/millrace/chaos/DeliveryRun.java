package io.millrace.chaos;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.client.Producer;
import io.millrace.client.ShardDescription;
import io.millrace.client.ShardFilter;
import io.millrace.common.hash.HashKey;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DeliveryServiceGrpc.DeliveryServiceBlockingStub;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DescribeDeliveryRequest;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.S3Proxy;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/**
 * A web log on its way through a stream into a store that speaks S3, compressed, into a directory, and to an HTTP endpoint. What is delivered is read
 * without the product's help.
 */
final class DeliveryRun implements AutoCloseable {

    private static final String STREAM = "weblog";
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String LOG = "/io/millrace/examples/apache-access-10k.log";
    private static final String ROLES = "[controller, node, delivery]";

    private final Path directory;
    private final S3Proxy store;
    private final Optional<AzureContainer> container;
    private final RememberingEndpoint endpoint = new RememberingEndpoint();
    private final ClusterUnderTest cluster;
    private final Producer producer;
    private final List<String> written = new ArrayList<>();

    private DeliveryRun(
            Path directory, S3Proxy store, Optional<AzureContainer> container, ClusterUnderTest cluster, int shards) {
        this.container = container;
        this.directory = directory;
        this.store = store;
        this.cluster = cluster;
        cluster.createStream(STREAM, shards);
        producer = cluster.client().producer(STREAM);
    }

    /** Starts store and servers. */
    static DeliveryRun start(String name, int shards) {
        return start(name, shards, Optional.empty());
    }

    /** Like {@link #start(String, int)}. A container in Azure takes the place of the store's bucket. */
    static DeliveryRun start(String name, int shards, Optional<AzureContainer> container) {
        Path directory = Path.of("target", "chaos", name + "-objects").toAbsolutePath();
        try {
            LocalCluster.deleteTree(directory);
            Files.createDirectories(directory.resolve("store/logs"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        S3Proxy store = S3Proxy.start(directory.resolve("store"));
        String[] credentials = S3Proxy.CREDENTIALS.entrySet().stream()
                .map(entry -> "-D" + entry.getKey() + "=" + entry.getValue())
                .toArray(String[]::new);
        ClusterUnderTest cluster = ClusterUnderTest.of(ClusterUnderTest.builder(name)
                .jvmOptions(credentials)
                .setting("roles", ROLES)
                .setting("delivery.allowed-hosts", "['http://127.0.0.1:*']")
                .setting(
                        "delivery.places",
                        "['files=" + directory + "', '"
                                + container.map(AzureContainer::place).orElse(store.url()) + "']")
                .start());
        return new DeliveryRun(directory, store, container, cluster, shards);
    }

    /** Lines of the shipped web log. */
    static List<String> log() {
        try (InputStream in = Objects.requireNonNull(DeliveryRun.class.getResourceAsStream(LOG), LOG)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ClusterUnderTest cluster() {
        return cluster;
    }

    S3Proxy store() {
        return store;
    }

    RememberingEndpoint endpoint() {
        return endpoint;
    }

    /** To a bucket. */
    void deliver(String name, String bucket, ObjectCompression compression) {
        deliver(
                name,
                DeliverySpec.newBuilder()
                        .setFormat(RecordFormat.FORMAT_TEXT)
                        .setObject(ObjectDestination.newBuilder()
                                .setBucket(bucket)
                                .setKeyTemplate("!{stream-name}/!{yyyy}/!{MM}/!{dd}/!{HH}!{mm}!{extension}")
                                .setCompression(compression)
                                .setFreshnessSeconds(1)));
    }

    /** To the endpoint. What it does not take would be too much in the directory. */
    void deliverToEndpoint(String name) {
        deliver(
                name,
                DeliverySpec.newBuilder()
                        .setFormat(RecordFormat.FORMAT_BYTES)
                        .setHttp(HttpDestination.newBuilder()
                                .setUrl(endpoint.url())
                                .setGzip(true)
                                .setFreshnessSeconds(1)
                                .setFailed(ObjectDestination.newBuilder()
                                        .setBucket("files")
                                        .setNames(FirehoseNames.getDefaultInstance()))));
    }

    /** Defines a delivery and waits until its destination was found good. */
    private void deliver(String name, DeliverySpec.Builder spec) {
        ManagedChannel channel = NettyChannelBuilder.forTarget(
                        cluster.endpoints().get(0))
                .usePlaintext()
                .build();
        try {
            DeliveryServiceBlockingStub deliveries = DeliveryServiceGrpc.newBlockingStub(channel);
            var unused = deliveries
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .createDelivery(CreateDeliveryRequest.newBuilder()
                            .setName(name)
                            .setSpec(spec.setStreamName(STREAM)
                                    .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON)))
                            .build());
            Await.until(name + " is active", () -> isActive(deliveries, name), () -> store.logTail() + cluster.logs());
        } finally {
            channel.shutdownNow();
        }
    }

    private static boolean isActive(DeliveryServiceBlockingStub deliveries, String name) {
        try {
            return deliveries
                            .withDeadlineAfter(10, TimeUnit.SECONDS)
                            .describeDelivery(DescribeDeliveryRequest.newBuilder()
                                    .setName(name)
                                    .build())
                            .getStatus()
                    == DeliveryStatus.DELIVERY_ACTIVE;
        } catch (StatusRuntimeException notNow) {
            return false;
        }
    }

    /** Puts lines under the client's address, and waits until all are stored. */
    void write(List<String> lines) {
        lines.forEach(line -> {
            var unused = producer.send(line.substring(0, line.indexOf(' ')), line.getBytes(StandardCharsets.UTF_8));
        });
        producer.flush();
        written.addAll(lines);
    }

    /** Splits the widest shard in the middle. */
    void split() {
        ShardDescription widest = open().stream()
                .max(Comparator.comparing(shard -> shard.range().size()))
                .orElseThrow();
        HashKey middle = HashKey.of(
                widest.range().start().toBigInteger().add(widest.range().size().shiftRight(1)));
        cluster.client().admin().splitShard(STREAM, widest.shardId(), middle);
        cluster.client().admin().awaitActive(STREAM, TIMEOUT);
    }

    /** Merges the two lowest shards. */
    void merge() {
        List<ShardDescription> open = open();
        cluster.client()
                .admin()
                .mergeShards(STREAM, open.get(0).shardId(), open.get(1).shardId());
        cluster.client().admin().awaitActive(STREAM, TIMEOUT);
    }

    private List<ShardDescription> open() {
        return cluster.client().admin().listShards(STREAM, ShardFilter.open()).stream()
                .filter(ShardDescription::isOpen)
                .sorted(Comparator.comparing(shard -> shard.range().start()))
                .toList();
    }

    /** Sum of a metric over the servers that run. */
    double metric(String name) {
        return Stream.of(0, 1, 2)
                .map(cluster::server)
                .filter(LocalServer::isAlive)
                .flatMap(server -> metrics(server).lines())
                .filter(line -> line.startsWith(name + "{"))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
                .sum();
    }

    static String metrics(LocalServer server) {
        try (InputStream page =
                URI.create(server.adminUrl() + "/metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException starting) {
            return "";
        }
    }

    /** Waits until all places have as many lines as were written, then compares them. */
    void awaitEveryLineOnce(Duration limit) {
        Await.until(
                "all lines are delivered",
                limit,
                Duration.ofMillis(200),
                () -> inStore().size() >= written.size()
                        && inDirectory().size() >= written.size()
                        && endpoint.lines().size() >= written.size(),
                () -> inStore().size() + ", " + inDirectory().size() + " and "
                        + endpoint.lines().size() + " of " + written.size() + store.logTail() + cluster.logs());
        List<String> expected = written.stream().sorted().toList();
        check("store", inStore(), expected);
        check("directory", inDirectory(), expected);
        check("endpoint", endpoint.lines(), expected);
    }

    private static void check(String where, List<String> lines, List<String> expected) {
        if (!lines.equals(expected)) {
            throw new AssertionError("the " + where + " has " + lines.size() + " lines, and not those "
                    + expected.size() + " that were written");
        }
    }

    List<String> inStore() {
        container.map(AzureContainer::objects).ifPresent(this::download);
        return lines(directory.resolve("store/logs"), ".gz");
    }

    private void download(ObjectStore objects) {
        for (String key : objects.list(STREAM, "", ObjectStore.UNLIMITED)) {
            Path file = directory.resolve("store/logs").resolve(key.replace('/', '-'));
            try (InputStream in = objects.read(key).orElseGet(InputStream::nullInputStream)) {
                Files.write(file, in.readAllBytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    List<String> inDirectory() {
        return lines(directory.resolve("files"), "");
    }

    private static List<String> lines(Path bucket, String end) {
        try (Stream<Path> files = Files.walk(bucket)) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> !file.getFileName().toString().startsWith(".")
                            && file.getFileName().toString().endsWith(end))
                    .flatMap(file -> lines(file).stream())
                    .sorted()
                    .toList();
        } catch (IOException | UncheckedIOException changing) {
            return List.of();
        }
    }

    private static List<String> lines(Path file) {
        try (InputStream in = Files.newInputStream(file);
                InputStream plain = file.toString().endsWith(".gz") ? new GZIPInputStream(in) : in) {
            return new String(plain.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList();
        } catch (NoSuchFileException gone) {
            return List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        producer.close();
        cluster.close();
        store.close();
        endpoint.close();
    }
}
