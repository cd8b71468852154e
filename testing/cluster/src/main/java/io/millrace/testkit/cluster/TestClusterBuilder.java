package io.millrace.testkit.cluster;

import io.millrace.cli.dev.DevCertificate;
import io.millrace.cli.dev.DevCluster;
import io.millrace.cli.dev.DevSettings;
import io.millrace.client.MillraceClientBuilder;
import io.millrace.common.env.ClusterEnvironment;
import io.millrace.common.env.Environment;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.file.FileTree;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.server.ServerContext;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.ProcessLock;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.TestSettings;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Describes a {@link TestCluster}. The default is one server with the settings of {@code millrace dev}, and with election
 * timeouts that outlast the pauses of a busy machine. Stricter retention limits apply at once. A later setting replaces an earlier one. Not thread-safe.
 */
public final class TestClusterBuilder {
    // The distances of a server's ports from its gRPC port.
    private static final int RAFT = 1;
    private static final int GATEWAY = 3;
    private static final int KAFKA = 6;
    private static final int REGISTRY = 7;

    /** The count of production takes seconds in a JVM without the optimizing compiler. */
    private static final int DEFAULT_PASSPHRASE_ITERATIONS = 1_000;

    private final Path directory;
    private final Map<String, String> settings = new HashMap<>();
    private final int consolePort = TestPorts.next();
    private int servers = 1;
    private int passphraseIterations = DEFAULT_PASSPHRASE_ITERATIONS;
    private RemoteBlocks remoteBlocks = RemoteBlocks.NONE;
    private UnaryOperator<Environment> machine = UnaryOperator.identity();
    private UnaryOperator<MillraceClientBuilder> credentials = UnaryOperator.identity();

    TestClusterBuilder(Path directory) {
        this.directory = directory;
        settings.put("retention.grace-period", "0s");
    }

    /** Returns the context for a server that a test assembles itself, because a {@link TestCluster} cannot have its layout. */
    public static ServerContext context(Environment machine) {
        return context(machine, RemoteBlocks.NONE, DEFAULT_PASSPHRASE_ITERATIONS);
    }

    private static ServerContext context(Environment machine, RemoteBlocks remoteBlocks, int passphraseIterations) {
        return new ServerContext(
                ClusterEnvironment.of(machine),
                new CollectorRegistry(),
                BackgroundFailures::report,
                remoteBlocks,
                passphraseIterations);
    }

    /** Lets changes of retention limits have the product's default grace period. */
    public TestClusterBuilder defaultRetentionGrace() {
        settings.remove("retention.grace-period");
        return this;
    }

    /** Sets the number of servers: 1 or 3. */
    public TestClusterBuilder servers(int count) {
        servers = count;
        return this;
    }

    /** Sets a setting of docs/reference/configuration.md on all servers. */
    public TestClusterBuilder setting(String key, String value) {
        settings.put(key, value);
        return this;
    }

    public TestClusterBuilder settings(Map<String, String> more) {
        settings.putAll(more);
        return this;
    }

    /** Renames the only server, for a data directory that was written elsewhere. */
    public TestClusterBuilder nodeId(String id) {
        return setting("node.id", id);
    }

    /** Removes the rate limits of Kinesis. */
    public TestClusterBuilder unlimited() {
        return setting("limits.profile", "unlimited");
    }

    /** Uses the election timeouts of production, for a test in which a leader stops. */
    public TestClusterBuilder failover() {
        return settings(TestSettings.FAILOVER);
    }

    /** Configures the access key {@link TestCluster#OPERATOR}. */
    public TestClusterBuilder operatorKey() {
        return setting("gateway.access-keys", TestCluster.OPERATOR + ":" + TestCluster.OPERATOR_SECRET);
    }

    /** Requires authentication in every protocol, and configures the access key {@link TestCluster#OPERATOR}. */
    public TestClusterBuilder secured() {
        return securedWithoutGatewaySetting().setting("gateway.authentication", "required");
    }

    /** Like {@link #secured}, but leaves {@code gateway.authentication} as it is. */
    public TestClusterBuilder securedWithoutGatewaySetting() {
        credentials = client -> client.accessKey(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);
        return operatorKey()
                .setting("security.authentication", "required")
                .setting("cluster.secret", TestCluster.SECRET);
    }

    /** Sets the count with which passphrases are stretched. Data of a real server needs the count of production. */
    public TestClusterBuilder passphraseIterations(int count) {
        passphraseIterations = count;
        return this;
    }

    /** Has the servers read evicted blocks from the given storage. */
    public TestClusterBuilder remoteBlocks(RemoteBlocks storage) {
        remoteBlocks = storage;
        return this;
    }

    /** Replaces the real clocks, timers or randomness of the servers. */
    public TestClusterBuilder environment(UnaryOperator<Environment> replacement) {
        machine = replacement;
        return this;
    }

    /** Returns the URL that the console will have. */
    public String consoleUrl() {
        return "http://127.0.0.1:" + consolePort;
    }

    /** Starts the servers, and waits until they are ready. */
    public TestCluster start() {
        TestCluster cluster = prepare();
        try {
            cluster.start();
            return cluster;
        } catch (RuntimeException e) {
            try (cluster) {
                throw e;
            }
        }
    }

    /**
     * Starts a cluster that was restored from a backup of streams with a {@link Past}, and whose disks throttle a seventh of the
     * writes. It keeps deleted streams, and has two replica groups unless a setting says otherwise.
     *
     * @param commandLine runs {@code millrace} with some arguments, and returns a text that begins with the exit code
     * @param streams creates the streams
     */
    public TestCluster startAged(Function<String[], String> commandLine, Consumer<Past> streams) throws IOException {
        settings.putIfAbsent("cluster.secret", TestCluster.SECRET);
        settings.putIfAbsent("cluster.groups-per-three-nodes", "2");
        settings.putIfAbsent("retention.deleted-streams", "24h");
        Consumer<List<String>> millrace = arguments -> {
            String result = commandLine.apply(arguments.toArray(String[]::new));
            if (!result.startsWith("0")) {
                throw new IllegalStateException(arguments + " has failed: " + result);
            }
        };
        Path file = directory.resolve("server.yaml");
        String backups = directory.resolve("backups").toString();
        try (TestCluster lost = start();
                Past past = new Past(lost.client(), lost.kafka())) {
            streams.accept(past);
            millrace.accept(
                    List.of("cluster", "backup", "--config", lost.serverSettings(file, 1, directory), "--to", backups));
        }
        TestCluster restored = setting("data.shared-disk", "false")
                .settings(DiskThrottle.settings(directory, DiskThrottle.SLIGHT))
                .prepare();
        try {
            for (int server = 0; server < servers; server++) {
                FileTree.delete(restored.config(server).data().dir());
                String config = restored.serverSettings(file, server + 1, directory);
                millrace.accept(List.of("cluster", "restore", "--config", config, "--from", backups));
            }
            restored.start();
            return restored;
        } catch (IOException | RuntimeException e) {
            try (restored) {
                throw e;
            }
        }
    }

    /** Returns a cluster whose settings can be read, but which has not {@linkplain TestCluster#start started}. */
    public TestCluster prepare() {
        copyCertificate();
        int port = TestPorts.row(servers * DevSettings.PORT_STEP);
        if (settings.containsKey("node.id")) {
            setting("cluster.controllers", settings.get("node.id") + "@127.0.0.1:" + port + ":" + (port + RAFT));
        }
        SystemEnvironment system = new SystemEnvironment();
        Environment environment = machine.apply(system);
        DevCluster cluster = new DevCluster(
                new DevSettings(
                        servers,
                        port,
                        port + GATEWAY,
                        consolePort,
                        port + KAFKA,
                        port + REGISTRY,
                        directory,
                        TestSettings.withStableLeaders(settings)),
                environment,
                () -> context(environment, remoteBlocks, passphraseIterations));
        return new TestCluster(cluster, directory, system, credentials);
    }

    /** Spares each cluster the run of keytool that would create its certificate. */
    private void copyCertificate() {
        Path home = Path.of("target", "dev-certificate");
        DevCertificate files = ProcessLock.holding(home.resolve("lock"), () -> DevCertificate.in(home));
        try {
            for (Path file : List.of(files.certificate(), files.privateKey())) {
                Path copy = Files.createDirectories(directory).resolve(file.getFileName());
                if (!Files.exists(copy)) {
                    Files.copy(file, copy);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot copy the certificate to " + directory, e);
        }
    }
}
