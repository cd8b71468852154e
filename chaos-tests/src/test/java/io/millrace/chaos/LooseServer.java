package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.MillraceCommand;
import io.millrace.client.MillraceClient;
import io.millrace.common.env.Environment;
import io.millrace.server.Server;
import io.millrace.server.ServerContext;
import io.millrace.server.StartException;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestCluster;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A real server in this JVM, whose settings and directory a test changes between starts. It records its fatal errors. */
final class LooseServer implements AutoCloseable {

    private final int grpcPort = TestPorts.next();
    private final int raftPort = TestPorts.next();
    private final Map<String, String> settings = new TreeMap<>(TestSettings.FAILOVER);
    private final List<String> fatalErrors = new CopyOnWriteArrayList<>();
    private final Environment environment;
    private final Path home;
    private CollectorRegistry metrics = new CollectorRegistry();
    private @Nullable Server server;

    LooseServer(int number, Path directory, Environment environment) {
        this.environment = environment;
        home = directory.resolve("n" + number);
        set("node.id", "n" + number);
        set("node.zone", "zone-" + number);
        set("roles", "controller, node");
        set("cluster.secret", TestCluster.SECRET);
        set("cluster.groups-per-three-nodes", "1");
        set("listen.grpc-port", String.valueOf(grpcPort));
        set("listen.raft-port", String.valueOf(raftPort));
        set("listen.admin-port", String.valueOf(TestPorts.next()));
        set("data.shared-disk", "true");
        disk("first");
    }

    LooseServer set(String key, String value) {
        settings.put(key, value);
        return this;
    }

    /** Selects one of this server's data directories, which is empty when it is first used. */
    LooseServer disk(String name) {
        return set("data.dir", home.resolve(name).toString());
    }

    LooseServer controllers(List<LooseServer> all) {
        return set("cluster.replication-factor", String.valueOf(all.size()))
                .set(
                        "cluster.controllers",
                        all.stream()
                                .map(one -> one.settings.get("node.id") + "@" + one.endpoint() + ":" + one.raftPort)
                                .collect(Collectors.joining(",")));
    }

    Path dataDir() {
        return Path.of(settings.get("data.dir"));
    }

    String endpoint() {
        return "127.0.0.1:" + grpcPort;
    }

    MillraceClient client() {
        return MillraceClient.builder().endpoint(endpoint()).build();
    }

    /** Runs a subcommand of {@code millrace cluster} with this server's settings. */
    void run(String... words) throws IOException {
        Path file = Files.write(
                home.resolve("millrace.yaml"),
                settings.entrySet().stream()
                        .map(setting -> setting.getKey() + ": '" + setting.getValue() + "'")
                        .toList());
        String[] arguments = Stream.of(List.of("cluster"), List.of(words), List.of("--config", file.toString()))
                .flatMap(List::stream)
                .toArray(String[]::new);
        assertThat(MillraceCommand.commandLine(arguments).execute(arguments)).isZero();
    }

    void launch() {
        metrics = new CollectorRegistry();
        server = new Server(
                ConfigLoader.of(settings),
                new ServerContext(environment, metrics, (message, cause) -> fatalErrors.add(message)));
        try {
            server.start();
        } catch (StartException e) {
            fatalErrors.add(e.getMessage());
        }
    }

    void awaitReady() {
        Await.until(home + " is ready", () -> server.readiness().isReady(), this::state);
    }

    void awaitDoubt() {
        Await.until(
                home + " doubts its cluster",
                () -> Objects.equals(metrics.getSampleValue("millrace_server_cluster_in_doubt"), 1.0),
                this::state);
    }

    /** Waits for a fatal error, stops the server as the error would have, and returns the message. */
    String awaitFatal() {
        Await.until(home + " stops", () -> !fatalErrors.isEmpty(), this::state);
        server.close();
        String first = fatalErrors.get(0);
        fatalErrors.clear();
        return first;
    }

    String state() {
        return server.readiness().reasons() + " " + fatalErrors;
    }

    /** Stops the server, which must have had no fatal error. */
    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
        assertThat(fatalErrors).as("the fatal errors of " + home).isEmpty();
    }
}
