package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.client.MillraceClient;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.Stream;

/** A {@link TestCluster} with small log files and one stream of numbered records, for tests that look into its files. */
final class SmallCluster implements AutoCloseable {
    static final String STREAM = "orders";

    private final TestCluster servers;
    private final Path directory;

    SmallCluster(Path directory, int replicas, String flushInterval) {
        this(directory, replicas, flushInterval, Map.of());
    }

    SmallCluster(Path directory, int replicas, String flushInterval, Map<String, String> settings) {
        this.directory = directory;
        servers = TestCluster.builder(directory)
                .servers(replicas)
                .failover()
                .setting("cluster.secret", TestCluster.SECRET)
                .setting("roles", "controller, node")
                .unlimited()
                .setting("retention.interval", "1h")
                .setting("raft.segment-size", "1MiB")
                .setting("raft.keep-log", "1MiB")
                .setting("raft.catch-up-log", "1MiB")
                .setting("raft.flush-interval", flushInterval)
                .settings(settings)
                .prepare();
    }

    TestCluster servers() {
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
        servers.streams().create(STREAM);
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
        try (ServerProbe probe = new ServerProbe(servers.endpoints().get(server), TestCluster.SECRET)) {
            return call.apply(probe);
        }
    }

    /** Returns a settings file for commands that act as a server. */
    String settings() throws IOException {
        return servers.serverSettings(Files.createDirectories(directory).resolve("millrace.yaml"), 1, directory);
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
    }
}
