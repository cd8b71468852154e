package io.millrace.kinesislibs;

import io.millrace.cli.dev.DevCertificate;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.retry.RetryMode;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.LimitExceededException;
import software.amazon.awssdk.services.kinesis.model.StreamStatus;

/** Real servers in their own JVMs, with the limits of AWS, that serve only signed calls. */
final class KinesisServers implements AutoCloseable {

    private static final Path CERTIFICATE = Path.of("target", "certificate").toAbsolutePath();
    private static final int TLS_PORT = TestPorts.next();

    private static @Nullable KinesisServers shared;

    private final LocalCluster cluster;
    private final KinesisClient kinesis;

    private KinesisServers(LocalCluster cluster) {
        this.cluster = cluster;
        kinesis = KinesisClient.builder()
                .endpointOverride(URI.create(url(0)))
                .region(Region.US_EAST_1)
                .credentialsProvider(Libraries.credentials())
                .overrideConfiguration(c -> c.retryStrategy(RetryMode.STANDARD))
                .httpClient(UrlConnectionHttpClient.create())
                .build();
    }

    /**
     * One server, over TLS too, for tests that leave it alive and have streams and tables with names of their own. It ends with this process:
     * nobody closes it.
     */
    static synchronized KinesisServers shared() {
        KinesisServers running = shared;
        if (running == null) {
            DevCertificate files = DevCertificate.in(CERTIFICATE);
            running = start(
                    "shared",
                    1,
                    Map.of(
                            "gateway.tls-port", String.valueOf(TLS_PORT),
                            "gateway.certificate", "'" + files.certificate() + "'",
                            "gateway.private-key", "'" + files.privateKey() + "'"));
            shared = running;
        }
        return running;
    }

    /** The shared server's port for HTTPS. */
    static int tlsPort() {
        return TLS_PORT;
    }

    /** What the shared server shows there. */
    static Path certificate() {
        return DevCertificate.in(CERTIFICATE).certificate();
    }

    static KinesisServers start(String name, int servers, Map<String, String> settings) {
        var builder = ServerProcesses.builder(name)
                .servers(servers)
                .shortLived()
                .setting("roles", "[controller, node, gateway]")
                .setting("gateway.access-keys", "[\"" + Libraries.ACCESS_KEY + ":" + Libraries.SECRET_KEY + "\"]");
        settings.forEach(builder::setting);
        return new KinesisServers(builder.start());
    }

    /** What a server says of itself to Prometheus. */
    String metrics(int server) {
        return metrics(cluster.server(server));
    }

    static String metrics(LocalServer server) {
        try {
            HttpRequest request = HttpRequest.newBuilder(URI.create(server.adminUrl() + "/metrics"))
                    .build();
            return HttpClient.newHttpClient()
                    .send(request, BodyHandlers.ofString())
                    .body();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Restarts one server after the other, each when the one before is ready. */
    void restartAll() {
        cluster.servers().forEach(server -> {
            server.restart();
            server.awaitReady();
        });
    }

    String url(int server) {
        return cluster.server(server).kinesisUrl();
    }

    List<String> endpoints() {
        return cluster.endpoints();
    }

    KinesisClient kinesis() {
        return kinesis;
    }

    void create(String stream, int shards) {
        kinesis.createStream(r -> r.streamName(stream).shardCount(shards));
        awaitActive(stream);
    }

    /** Splits a shard of a stream that still has the shards it was created with, in the middle. */
    void split(String stream, int shard, int shards) {
        BigInteger width = BigInteger.TWO.pow(128).divide(BigInteger.valueOf(shards));
        BigInteger middle = width.multiply(BigInteger.valueOf(shard)).add(width.shiftRight(1));
        kinesis.splitShard(r -> r.streamName(stream).shardToSplit(shard(shard)).newStartingHashKey(middle.toString()));
        awaitActive(stream);
    }

    /** Id of a shard. */
    static String shard(int number) {
        return String.format("shardId-%012d", number);
    }

    void awaitActive(String stream) {
        Await.until(stream + " is ACTIVE", () -> isActive(stream));
    }

    private boolean isActive(String stream) {
        try {
            return kinesis.describeStreamSummary(r -> r.streamName(stream))
                            .streamDescriptionSummary()
                            .streamStatus()
                    == StreamStatus.ACTIVE;
        } catch (LimitExceededException tooOften) {
            return false;
        }
    }

    /** The end of every server's log, for failures. */
    String logs() {
        return cluster.servers().stream().map(LocalServer::logTail).collect(Collectors.joining("\n", "\n", "\n"));
    }

    @Override
    public void close() {
        kinesis.close();
        cluster.close();
    }
}
