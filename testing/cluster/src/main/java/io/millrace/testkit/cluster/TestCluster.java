package io.millrace.testkit.cluster;

import io.millrace.cli.dev.DevCluster;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.client.NewAccessKey;
import io.millrace.common.env.Environment;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.error.MillraceException;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One or three real servers in this JVM, with every protocol on locked ports. A server's fatal error {@linkplain
 * BackgroundFailures fails the test}.
 *
 * <p>Most tests borrow a {@link SharedCluster}. One that stops servers, restores them or needs other settings {@linkplain
 * #builder builds} its own, and one that kills them uses {@link ServerProcesses}. One thread at a time starts and stops
 * servers; all other methods are thread-safe.
 */
public final class TestCluster implements AutoCloseable {
    /** A value for {@code cluster.secret}. */
    public static final String SECRET = "the secret of this test cluster";

    /** The ID of the access key that {@link TestClusterBuilder#operatorKey} configures. It may do everything. */
    public static final String OPERATOR = "operator";

    public static final String OPERATOR_SECRET = "password";

    private final DevCluster servers;
    private final Path directory;
    private final SystemEnvironment environment;
    private final UnaryOperator<MillraceClientBuilder> credentials;

    /** The name of the test class that has borrowed this cluster, or null if it is not shared. */
    private volatile @Nullable String borrower;

    // Guarded by this.
    private @Nullable MillraceClient client;
    private @Nullable KinesisRequests kinesis;

    TestCluster(
            DevCluster servers,
            Path directory,
            SystemEnvironment environment,
            UnaryOperator<MillraceClientBuilder> credentials) {
        this.servers = servers;
        this.directory = directory;
        this.environment = environment;
        this.credentials = credentials;
    }

    /** Returns a builder of a cluster whose servers keep their data in {@code dev-1}, {@code dev-2} and so on in a directory. */
    public static TestClusterBuilder builder(Path directory) {
        return new TestClusterBuilder(directory);
    }

    /** Starts the servers of a {@linkplain TestClusterBuilder#prepare prepared} cluster, and waits until they are ready. */
    public void start() {
        servers.start();
    }

    /** Stops the server with a zero-based index gracefully. */
    public void stop(int server) {
        requireOwn();
        servers.stop(server);
    }

    /** Starts a stopped server again, without waiting until it is ready. */
    public void restart(int server) {
        requireOwn();
        servers.restart(server);
    }

    /** Starts a stopped server with these settings in place of the original ones, without waiting until it is ready. */
    public void restart(int server, Map<String, String> changes) {
        requireOwn();
        servers.restart(server, changes);
    }

    /** Restarts one server after another as the manual says, with these settings in place of the original ones. */
    public void roll(Map<String, String> changes) {
        for (int server = 0; server < endpoints().size(); server++) {
            String id = config(server).node().id().value();
            if (endpoints().size() > 1) {
                Await.until(
                        id + " can be stopped",
                        () -> client().operations().claimStop(id).isEmpty());
            }
            stop(server);
            servers.restart(server, changes);
            awaitReady();
        }
    }

    public void awaitReady() {
        servers.awaitReady();
    }

    public ServerConfig config(int server) {
        return servers.config(server);
    }

    /** Returns real clocks and timers, which end with this cluster. */
    public Environment environment() {
        return environment;
    }

    /** Returns the directory whose subdirectories are the buckets of deliveries. */
    public Path delivered() {
        return directory.toAbsolutePath().resolve("delivered");
    }

    /** Returns a name that no other test class uses on this cluster. */
    public String name(String name) {
        String prefix = borrower;
        return prefix == null ? name : prefix + "-" + name;
    }

    /** Returns the gRPC endpoint of each server. */
    public List<String> endpoints() {
        return servers.endpoints();
    }

    /** Returns the gRPC endpoint of the first server. */
    public String endpoint() {
        return endpoints().get(0);
    }

    /** Returns the value for Kafka's {@code bootstrap.servers}. */
    public String bootstrap() {
        return IntStream.range(0, endpoints().size())
                .mapToObj(server -> "127.0.0.1:" + config(server).kafka().port())
                .collect(Collectors.joining(","));
    }

    /** Returns a server's endpoint for the AWS protocols. */
    public URI gateway(int server) {
        return URI.create(url(config(server).gateway().port()));
    }

    public String registryUrl() {
        return url(config(0).registry().port());
    }

    public String consoleUrl() {
        return url(config(0).console().port());
    }

    /** Returns a server's page for Prometheus. */
    public String metrics(int server) {
        return Http.get(url(config(server).listen().adminPort()) + "/metrics");
    }

    /** Returns the body of a server's readiness probe. */
    public String readiness(int server) {
        return Http.get(url(config(server).listen().adminPort()) + "/health/ready");
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    /** Returns a client that is closed with the cluster. On a secured cluster, it is the operator's. */
    public synchronized MillraceClient client() {
        if (client == null) {
            client = credentials
                    .apply(MillraceClient.builder().endpoints(endpoints()))
                    .build();
        }
        return client;
    }

    public TestStreams streams() {
        return new TestStreams(client());
    }

    public KafkaClients kafka() {
        return new KafkaClients(bootstrap());
    }

    public synchronized KinesisRequests kinesis() {
        if (kinesis == null) {
            kinesis = new KinesisRequests(gateway(0));
        }
        return kinesis;
    }

    /** Creates a user with these policies, and returns its access key as soon as every server knows it. */
    public NewAccessKey key(String user, String... policies) {
        client().access().putIdentity(new IdentityDescription("user/" + user, List.of(policies), List.of()));
        NewAccessKey key = client().access().createAccessKey(user, "");
        for (String endpoint : endpoints()) {
            try (MillraceClient holder = MillraceClient.builder()
                    .endpoint(endpoint)
                    .accessKey(key.key().id(), key.secret())
                    .build()) {
                Await.until("the key is known at " + endpoint, () -> isKnown(holder));
            }
        }
        return key;
    }

    private static boolean isKnown(MillraceClient holder) {
        try {
            return !holder.access().caller().isEmpty();
        } catch (MillraceException notYet) {
            return false;
        }
    }

    /**
     * Writes the settings with which commands, such as a backup or a restore, act as a server of this cluster.
     *
     * @param number the server's number, from 1
     * @param data the directory of this cluster, or of the one to be restored
     * @return the name of the file
     */
    public String serverSettings(Path file, int number, Path data) throws IOException {
        String controllers = config(0).cluster().controllers().stream()
                .map(controller -> "'" + controller + "'")
                .collect(Collectors.joining(", "));
        String settings = """
                node: {id: dev-%d}
                data: {dir: '%s', shared-disk: true}
                cluster: {name: dev, secret: '%s', replication-factor: %d, controllers: [%s]}
                """.formatted(
                        number,
                        data.resolve("dev-" + number),
                        config(0).cluster().secret().value(),
                        endpoints().size(),
                        controllers);
        return Files.writeString(file, settings).toString();
    }

    void lendTo(Class<?> test) {
        borrower = test.getSimpleName();
    }

    private void requireOwn() {
        if (borrower != null) {
            throw new IllegalStateException(
                    borrower + " must not stop a shared cluster. Start its own with TestCluster.builder.");
        }
    }

    @Override
    public void close() {
        requireOwn();
        shutDown();
    }

    void shutDown() {
        closeClients();
        servers.close();
        environment.close();
    }

    /** Closes the clients, so that the next borrower does not get what they have cached. */
    synchronized void closeClients() {
        if (kinesis != null) {
            kinesis.sdk().close();
            kinesis = null;
        }
        if (client != null) {
            client.close();
            client = null;
        }
    }
}
