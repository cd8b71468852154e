package io.millrace.cli;

import io.millrace.cli.dev.DevSettings;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.server.Server;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Servers in this JVM, each as on a machine of its own: with a settings file that it reads again, and a login, the variables with which a
 * command runs there. Calls come from one thread at a time.
 */
final class ManualCluster implements AutoCloseable {

    /** Where the pages have the settings of a server. */
    static final String SETTINGS = "/etc/millrace/millrace.yaml";

    private static final String SECRET = "a secret of at least 16";

    private final Path directory;
    private final SystemEnvironment environment;
    private final Map<String, Integer> ports = new TreeMap<>();
    private final Map<String, Server> running = new TreeMap<>();

    /**
     * A cluster whose servers do not run yet.
     *
     * @param directory gets a folder for each machine
     * @param controllers names of the machines with a controller
     * @param nodes names of the others
     * @param settings of all
     */
    ManualCluster(
            Path directory,
            SystemEnvironment environment,
            List<String> controllers,
            List<String> nodes,
            Map<String, String> settings)
            throws IOException {
        this.directory = directory;
        this.environment = environment;
        controllers.forEach(machine -> ports.put(machine, TestPorts.row(6)));
        String addresses = controllers.stream()
                .map(machine -> machine + "@" + endpoint(machine) + ":" + (port(machine) + 1))
                .collect(Collectors.joining(", ", "[", "]"));
        nodes.forEach(machine -> ports.put(machine, TestPorts.row(6)));
        for (String machine : ports.keySet()) {
            int port = port(machine);
            Map<String, String> all = new TreeMap<>(DevSettings.FRUGAL);
            all.put("cluster.secret", SECRET);
            all.put("cluster.replication-factor", String.valueOf(controllers.size()));
            all.put("cluster.controllers", addresses);
            all.put("node.id", machine);
            all.put("node.zone", "zone-" + machine.charAt(machine.length() - 1));
            all.put("listen.grpc-port", String.valueOf(port));
            all.put("listen.raft-port", String.valueOf(port + 1));
            all.put("listen.admin-port", String.valueOf(port + 2));
            all.put("gateway.port", String.valueOf(port + 3));
            all.put("kafka.port", String.valueOf(port + 4));
            all.put("registry.port", String.valueOf(port + 5));
            all.put("data.dir", directory.resolve(machine).resolve("data").toString());
            all.put("delivery.places", "['" + directory.resolve("delivered") + "']");
            all.put("delivery.functions", "['billing=http://127.0.0.1:" + (port + 3) + "']");
            if (!controllers.contains(machine)) {
                all.put("roles", "[node, gateway]");
            }
            all.putAll(settings);
            Files.createDirectories(directory.resolve(machine));
            Files.writeString(
                    settings(machine),
                    all.entrySet().stream()
                            .map(setting -> setting.getKey() + ": " + setting.getValue() + "\n")
                            .collect(Collectors.joining()));
            Files.writeString(
                    directory.resolve(machine).resolve("login"),
                    login(machine).entrySet().stream()
                            .map(variable -> "export " + variable.getKey() + "='" + variable.getValue() + "'\n")
                            .collect(Collectors.joining()));
        }
        Files.createDirectories(directory.resolve("delivered"));
        controllers.parallelStream().forEach(this::start);
    }

    Path settings(String machine) {
        return directory.resolve(machine).resolve("millrace.yaml");
    }

    /** {@code host:port} of the gRPC API. */
    String endpoint(String machine) {
        return "127.0.0.1:" + port(machine);
    }

    /** {@code host:port} for Kinesis clients. */
    String gateway(String machine) {
        return "127.0.0.1:" + (port(machine) + 3);
    }

    /** Variables of a command that runs on a machine. */
    Map<String, String> login(String machine) {
        return Map.of(
                "MANUAL_MACHINE",
                machine,
                "MILLRACE_ENDPOINT",
                endpoint(machine),
                "MILLRACE_ADMIN",
                "127.0.0.1:" + (port(machine) + 2));
    }

    /** What stands for the addresses and the absolute paths of the pages; the first machine is the one where they are read. */
    Map<String, String> places() {
        String first = ports.keySet().iterator().next();
        Map<String, String> places = new LinkedHashMap<>();
        places.put("127.0.0.1:7400", endpoint(first));
        places.put("127.0.0.1:4567", gateway(first));
        // The handler of functions.md. Any address of this cluster will do, because the page expects no response.
        places.put("localhost:8080", gateway(first));
        places.put("127.0.0.1:9092", "127.0.0.1:" + (port(first) + 4));
        places.put("127.0.0.1:8081", "127.0.0.1:" + (port(first) + 5));
        places.put(SETTINGS, settings(first).toString());
        ports.keySet().forEach(machine -> places.put(machine + ":7400", endpoint(machine)));
        return places;
    }

    /** Does what systemd does when it is told to start, to stop or to restart. */
    void systemctl(String machine, String action) {
        switch (action) {
            case "start" -> start(machine);
            case "enable" -> {
                start(machine);
                // Nobody removes a new server before it has joined, but the next block of the page would.
                awaitReady();
            }
            case "stop" -> stop(machine);
            case "restart" -> {
                stop(machine);
                start(machine);
            }
            default -> throw new IllegalArgumentException("systemctl does not " + action);
        }
    }

    private int port(String machine) {
        Integer port = ports.get(machine);
        if (port == null) {
            throw new IllegalArgumentException("there is no machine " + machine);
        }
        return port;
    }

    /** Without effect when it runs. */
    private void start(String machine) {
        Server server;
        synchronized (running) {
            if (running.containsKey(machine)) {
                return;
            }
            ServerConfig config = ConfigLoader.load(settings(machine), Map.of());
            server = new Server(
                    config,
                    TestClusterBuilder.context(environment),
                    () -> ConfigLoader.load(settings(machine), Map.of()));
            running.put(machine, server);
        }
        server.start();
    }

    private void stop(String machine) {
        Server server;
        synchronized (running) {
            server = running.remove(machine);
        }
        if (server != null) {
            server.close();
        }
    }

    void awaitReady() {
        Await.until(
                "the servers are ready",
                () -> running.values().stream()
                        .allMatch(server -> server.readiness().isReady()),
                () -> running.values().stream()
                        .map(server -> server.readiness().toString())
                        .toList()
                        .toString());
    }

    @Override
    public void close() {
        List.copyOf(running.keySet()).parallelStream().forEach(this::stop);
    }
}
