package io.millrace.kafkaclients;

import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Runs clusters for tests in another JVM, whose libraries cannot share a class path with the server's. A borrower connects,
 * sends its broker configs, and gets the address of a new server, which stops when the connection ends.
 */
final class ClusterLender implements AutoCloseable {

    /** The settings that correspond to broker configs. Other configs are ignored. */
    private static final Map<String, String> SETTINGS = Map.of(
            "auto.create.topics.enable",
            "kafka.auto-create-topics",
            "num.partitions",
            "kafka.auto-create-partitions",
            "group.min.session.timeout.ms",
            "kafka.min-session-timeout",
            "group.max.session.timeout.ms",
            "kafka.max-session-timeout");

    private final ServerSocket socket = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<CompletableFuture<?>> loans = new CopyOnWriteArrayList<>();
    private final Path directory;

    ClusterLender(Path directory) throws IOException {
        this.directory = directory;
        threads.execute(this::accept);
    }

    int port() {
        return socket.getLocalPort();
    }

    private void accept() {
        try {
            while (true) {
                Socket lease = socket.accept();
                loans.add(CompletableFuture.runAsync(() -> lend(lease), threads));
            }
        } catch (IOException closed) {
            threads.shutdown();
        }
    }

    private void lend(Socket lease) {
        try (lease) {
            Properties configs = new Properties();
            configs.load(new StringReader(new DataInputStream(lease.getInputStream()).readUTF()));
            TestClusterBuilder builder = TestCluster.builder(Files.createTempDirectory(directory, "cluster"))
                    .unlimited();
            SETTINGS.forEach((config, setting) -> {
                if (configs.containsKey(config)) {
                    builder.setting(setting, configs.getProperty(config) + (config.endsWith(".ms") ? "ms" : ""));
                }
            });
            if (configs.containsKey("log.cleanup.policy")) {
                builder.setting("kafka.topic-defaults", "cleanup.policy=" + configs.getProperty("log.cleanup.policy"));
            }
            try (TestCluster cluster = builder.start()) {
                new DataOutputStream(lease.getOutputStream()).writeUTF(cluster.bootstrap());
                lease.getInputStream().transferTo(OutputStream.nullOutputStream());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits until all clusters have stopped, and throws if one could not be run. */
    @Override
    public void close() throws IOException {
        socket.close();
        loans.forEach(CompletableFuture::join);
    }
}
