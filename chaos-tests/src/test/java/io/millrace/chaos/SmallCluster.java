package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.cli.MillraceCommand;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.dev.DevCluster;
import io.millrace.cli.dev.DevSettings;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.client.MillraceClient;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.server.config.ControllerAddress;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Servers in this JVM with one replica group and small log files, on other ports at each start. */
final class SmallCluster implements AutoCloseable {
    static final String STREAM = "orders";

    private static final String SECRET = "the secret of a small test cluster";

    final List<String> fatal = new CopyOnWriteArrayList<>();

    private final SystemEnvironment environment = new SystemEnvironment();
    private final DevCluster servers;
    private final Path directory;

    SmallCluster(Path directory, int replicas, String flushInterval) {
        this.directory = directory;
        servers = new DevCluster(
                new DevSettings(
                        replicas,
                        TestPorts.row(DevSettings.PORTS),
                        directory,
                        Map.of(
                                "cluster.secret", SECRET,
                                "cluster.groups-per-three-nodes", "1",
                                "roles", "controller, node",
                                "limits.profile", "unlimited",
                                "retention.interval", "1h",
                                "raft.segment-size", "1MiB",
                                "raft.keep-log", "1MiB",
                                "raft.flush-interval", flushInterval)),
                environment,
                (message, cause) -> fatal.add(message));
    }

    DevCluster servers() {
        return servers;
    }

    Path dataDir(int server) {
        return servers.config(server).data().dir();
    }

    MillraceClient client() {
        return MillraceClient.builder()
                .endpoint(String.join(",", servers.endpoints()))
                .build();
    }

    void createStream() {
        try (MillraceClient client = client()) {
            client.admin().createStream(STREAM, 1);
            client.admin().awaitActive(STREAM, Duration.ofSeconds(60));
        }
    }

    /** Puts numbered records of 32 KiB, each in a log entry of its own. */
    void put(int from, int to) {
        try (MillraceClient client = client()) {
            for (int number = from; number < to; number++) {
                client.put(STREAM, String.valueOf(number), data(number));
            }
        }
    }

    private static byte[] data(int number) {
        byte[] data = new byte[32 << 10];
        new Random(number).nextBytes(data);
        return data;
    }

    /** Returns the numbers of the records that a client reads through one server, after checking their contents. */
    List<Integer> read(int server) {
        return at(server, probe -> probe.readAsClient(STREAM, "shardId-000000000000")).stream()
                .map(record -> {
                    int number = Integer.parseInt(record.partitionKey());
                    assertThat(record.data()).isEqualTo(data(number));
                    return number;
                })
                .toList();
    }

    /** Returns the hash of the stream as one server has it on its own disk. */
    ByteString digest(int server) {
        return at(server, probe -> probe.digests(1, List.of(), 0).getShards(0).getSha256());
    }

    List<String> problems() {
        return at(0, probe -> probe.status().getProblemsList());
    }

    int leader() {
        // The server that is asked may not have heard of the leader yet.
        AtomicReference<String> leader = new AtomicReference<>("");
        Await.until("the first server knows the leader", () -> {
            leader.set(at(0, probe -> probe.status().getGroups(0).getLeader()));
            return !leader.get().isEmpty();
        });
        return Integer.parseInt(leader.get().substring("dev-".length())) - 1;
    }

    <T> T at(int server, Function<ServerProbe, T> call) {
        try (ServerProbe probe = new ServerProbe(servers.endpoints().get(server), SECRET)) {
            return call.apply(probe);
        }
    }

    /** Runs a command line and returns its exit code and output. */
    String run(String... arguments) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        CommandContext system = CommandContext.system(environment);
        CommandContext context = new CommandContext(
                new Terminal(InputStream.nullInputStream(), out, out, TerminalTraits.NONE),
                environment,
                system.connector());
        int exitCode = MillraceCommand.commandLine(context, arguments).execute(arguments);
        return exitCode + ": " + output.toString(StandardCharsets.UTF_8);
    }

    /** Returns a settings file for commands that act as a server. */
    String settings() throws IOException {
        String controllers = servers.config(0).cluster().controllers().stream()
                .map(ControllerAddress::toString)
                .collect(Collectors.joining(","));
        return Files.writeString(
                        directory.resolve("millrace.yaml"),
                        "{node: {id: dev-1}, cluster: {name: dev, secret: " + SECRET + ", controllers: [" + controllers
                                + "]}}")
                .toString();
    }

    /** Returns the files of a server whose paths match, in order. */
    static List<Path> files(Path dataDir, String pattern) {
        try (Stream<Path> paths = Files.walk(dataDir)) {
            return paths.filter(path -> dataDir.relativize(path).toString().matches(pattern))
                    .sorted()
                    .toList();
        } catch (IOException | UncheckedIOException changing) {
            return List.of();
        }
    }

    /** Returns the files with records that the log has given up. */
    static List<Path> retained(Path dataDir) {
        return files(dataDir, "groups/.*/entries/.*log").stream()
                .filter(file -> DataFiles.names(file) == 1 && file.toFile().length() > 500_000)
                .toList();
    }

    @Override
    public void close() {
        servers.close();
        environment.close();
    }
}
