package io.millrace.chaos.container;

import io.millrace.chaos.ServerProbe;
import io.millrace.common.file.SpaceBudget;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.ProductJvm;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One server of a {@link ProcessCluster}. It has a hosts file of its own in which {@code localhost} is the address of
 * its {@link LinkProxy link proxies}, so its connections to other servers can be cut. For one thread at a time.
 */
public final class ProcessServer implements HistoryCluster.Node, AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(4);

    private final int index;
    private final Path directory;
    private final int grpcPort = TestPorts.next();
    private final int raftPort = TestPorts.next();
    private final int adminPort = TestPorts.next();
    private final int kinesisPort = TestPorts.next();
    private final int kafkaPort = TestPorts.next();
    private final ServerProbe probe = new ServerProbe(endpoint(), ContainerCluster.SECRET);
    private Optional<Program> program = Optional.empty();
    private int network = 1;
    private final List<String> variables = new ArrayList<>();
    private final List<Program> runs = new ArrayList<>();

    ProcessServer(int index, Path directory) {
        this.index = index;
        this.directory = directory;
    }

    @Override
    public String id() {
        return "server-" + (index + 1);
    }

    public String endpoint() {
        return "127.0.0.1:" + grpcPort;
    }

    @Override
    public String kinesisUrl() {
        return "http://127.0.0.1:" + kinesisPort;
    }

    @Override
    public String kafkaAddress() {
        return "127.0.0.1:" + kafkaPort;
    }

    @Override
    public ServerProbe probe() {
        return probe;
    }

    Path dataDir() {
        return directory.resolve(id());
    }

    /** Returns the file with the settings that commands need to act as this server, and with those that it can reload. */
    Path settingsFile() {
        return directory.resolve(id() + ".yaml");
    }

    void writeSettings(String controllers, Map<String, String> live) {
        Map<String, String> settings = new TreeMap<>(live);
        settings.put("node", "{id: %s, zone: zone-%d}".formatted(id(), index + 1));
        settings.put("data.dir", "'" + dataDir() + "'");
        // Released versions do not know data.shared-disk.
        SpaceBudget.Disk disk = SpaceBudget.Disk.of(directory);
        if (disk.freeBytes() < disk.sizeBytes() / 4) {
            settings.putIfAbsent("data.slow-at-percent", "98");
            settings.putIfAbsent("data.refuse-at-percent", "99");
        }
        settings.put("cluster.secret", ContainerCluster.SECRET);
        settings.put("cluster.controllers", "['" + controllers.replace(",", "', '") + "']");
        try {
            Files.write(
                    settingsFile(),
                    settings.entrySet().stream()
                            .map(setting -> setting.getKey() + ": " + setting.getValue())
                            .toList());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds environment variables, as NAME=VALUE, to its later starts. */
    public void configure(String... more) {
        variables.addAll(List.of(more));
    }

    /** Returns the sum of a metric over all groups. */
    public double metric(String name) {
        try (InputStream page =
                URI.create("http://127.0.0.1:" + adminPort + "/metrics").toURL().openStream()) {
            return new String(page.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> line.startsWith(name + "{") || line.startsWith(name + " "))
                    .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                    .sum();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns its element of {@code cluster.controllers}. */
    String asController() {
        return id() + "@localhost:" + grpcPort + ":" + raftPort;
    }

    /** Opens the links through which this server reaches another one, or itself: that for gRPC, and then that for Raft. */
    List<LinkProxy> linksTo(ProcessServer other) {
        return List.of(new LinkProxy(linkAddress(), other.grpcPort), new LinkProxy(linkAddress(), other.raftPort));
    }

    private String linkAddress() {
        return "127.0." + network + "." + (index + 1);
    }

    /** Chooses another address for the links that are opened from now on. The server finds it after {@link #writeHosts}. */
    void renumberLinks() {
        network++;
    }

    /** Replaces the hosts file, which the server reads whenever it looks up a name. */
    Path writeHosts() {
        Path next = directory.resolve(id() + ".next-hosts");
        try {
            Files.writeString(next, linkAddress() + " localhost\n");
            return Files.move(next, directory.resolve(id() + ".hosts"), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts the process without waiting. A version ignores the environment variables that it does not know. */
    void launch(String classPath, String controllers) {
        writeSettings(controllers, Map.of());
        List<String> command = new ArrayList<>(List.of(
                "env",
                "-i",
                "MILLRACE_CLUSTER_GROUPS_PER_THREE_NODES=2",
                "MILLRACE_LIMITS_PROFILE=unlimited",
                "MILLRACE_LOG_LEVEL=debug",
                "MILLRACE_LISTEN_HOST=127.0.0.1",
                "MILLRACE_LISTEN_ADVERTISED_HOST=localhost",
                "MILLRACE_LISTEN_GRPC_PORT=" + grpcPort,
                "MILLRACE_LISTEN_RAFT_PORT=" + raftPort,
                "MILLRACE_LISTEN_ADMIN_PORT=" + adminPort,
                "MILLRACE_GATEWAY_PORT=" + kinesisPort,
                "MILLRACE_GATEWAY_AUTHENTICATION=none",
                "MILLRACE_SECURITY_AUTHENTICATION=optional",
                "MILLRACE_KAFKA_PORT=" + kafkaPort,
                "MILLRACE_KAFKA_ADVERTISED_ADDRESS=" + kafkaAddress(),
                // Short, so that restarts also begin from snapshots.
                "MILLRACE_RAFT_FLUSH_INTERVAL=5s"));
        command.addAll(variables);
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-Xms256m",
                // As in the packaged options.
                "-Dnetworkaddress.cache.ttl=1",
                "-Djdk.net.hosts.file=" + writeHosts()));
        command.addAll(
                classPath.equals(ProcessCluster.THIS_VERSION)
                        ? ProductJvm.options()
                        : List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classPath));
        command.addAll(List.of(
                ProductJvm.MAIN_CLASS, "server", "--config", settingsFile().toString()));
        program = Optional.of(
                Program.start(directory.resolve(id() + "-" + (runs.size() + 1) + ".log"), directory, command));
        runs.add(program.orElseThrow());
    }

    /** Returns what it has logged in all its runs. */
    Stream<String> logLines() {
        return runs.stream().flatMap(run -> run.output().lines());
    }

    void awaitReady() {
        Await.until(
                id() + " is ready",
                TIMEOUT,
                HistoryCluster.POLL,
                () -> {
                    if (!isRunning()) {
                        throw new AssertionError(id() + " has ended by itself: "
                                + program.orElseThrow().logTail());
                    }
                    return isReady();
                },
                () -> problem() + "\n" + program.orElseThrow().logTail());
    }

    boolean isReady() {
        return problem().isEmpty();
    }

    /** Returns why the server is not ready. */
    private Optional<String> problem() {
        try {
            URI page = URI.create("http://127.0.0.1:" + adminPort + "/health/ready");
            HttpURLConnection call = (HttpURLConnection) page.toURL().openConnection();
            if (call.getResponseCode() == HttpURLConnection.HTTP_OK) {
                return Optional.empty();
            }
            try (InputStream body = call.getErrorStream()) {
                return Optional.of(
                        body == null ? "not ready" : new String(body.readAllBytes(), StandardCharsets.UTF_8));
            }
        } catch (IOException notYet) {
            return Optional.of(notYet.toString());
        }
    }

    int exitCode() {
        return program.orElseThrow().exitCode(TIMEOUT);
    }

    boolean isRunning() {
        return program.filter(Program::isAlive).isPresent();
    }

    /** Stops the process where it is while something is done. Its kernel still accepts connections. */
    void frozen(Runnable meanwhile) {
        String pid = Long.toString(program.orElseThrow().pid());
        Shell.run("kill", "-STOP", pid);
        try {
            meanwhile.run();
        } finally {
            Shell.run("kill", "-CONT", pid);
        }
    }

    /** Sends SIGKILL, and waits for the end of the process. */
    void kill() {
        program.ifPresent(Program::kill);
    }

    /** Sends SIGTERM, and waits for the end of the process. */
    void stop() {
        program.orElseThrow().terminate();
        program.orElseThrow().exitCode(TIMEOUT);
    }

    @Override
    public void close() {
        probe.close();
        kill();
    }
}
