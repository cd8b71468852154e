package io.millrace.chaos.crash;

import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The ports and settings for one cluster at a time, whose servers have the numbers 1 to 3. Log files and packs are as small,
 * and background work is as frequent, as the product allows. For one thread at a time.
 */
final class Site {
    static final int LOG_FILE_BYTES = 1 << 20;
    static final Duration SHORTEST_FLUSH_INTERVAL = Duration.ofSeconds(1);

    private static final int PORTS_OF_SERVER = 3;
    private static final String COMMON = """
            roles: [controller, node]
            cluster.secret: secret of the crash states
            cluster.groups-per-three-nodes: 1
            limits.profile: unlimited
            security.authentication: optional
            raft.segment-size: 1MiB
            raft.keep-log: 1MiB
            raft.catch-up-log: 1MiB
            raft.max-entry: 2MiB
            raft.election-timeout-min: 4s
            raft.election-timeout-max: 5s
            storage.pack-size: 2MiB
            storage.pack-delay: 500ms
            retention.interval: 500ms
            retention.reclaim-interval: 200ms
            retention.deleted-streams: 0s
            cleaner.interval: 1s
            cleaner.memory: 1MiB
            memory.tail-cache: 1MiB
            memory.group-write-buffer: 1MiB
            write.linger: 0s
            """;

    private final Path directory;
    private final int firstPort = TestPorts.row(3 * PORTS_OF_SERVER);

    Site(Path directory) {
        this.directory = directory;
    }

    /** Returns a place for files that are not traced. */
    Path directory() {
        return directory;
    }

    static String id(int server) {
        return "node-" + server;
    }

    /** Writes the settings of a server that is a cluster by itself, and returns their file. */
    Path single(Path data, Duration flushInterval) throws IOException {
        return settings(1, List.of(1), data, flushInterval, Duration.ofMillis(50));
    }

    Path single(Path data) throws IOException {
        return single(data, SHORTEST_FLUSH_INTERVAL);
    }

    /** Writes the settings of one of three servers, and returns their file. */
    Path member(int server, Path data, Duration flushInterval) throws IOException {
        return settings(server, List.of(1, 2, 3), data, flushInterval, Duration.ofMillis(300));
    }

    /** Like {@link #member}, for a server that leaves the first election to the others. */
    Path passiveMember(int server, Path data) throws IOException {
        return settings(server, List.of(1, 2, 3), data, SHORTEST_FLUSH_INTERVAL, Duration.ofSeconds(20));
    }

    private Path settings(int server, List<Integer> members, Path data, Duration flushInterval, Duration firstElection)
            throws IOException {
        Map<String, Object> own = new TreeMap<>();
        own.put("node.id", id(server));
        own.put("node.zone", "zone-" + server);
        own.put("data.dir", "'" + data + "'");
        own.put("data.shared-disk", true);
        own.put("listen.grpc-port", port(server));
        own.put("listen.raft-port", port(server) + 1);
        own.put("listen.admin-port", port(server) + 2);
        own.put("cluster.replication-factor", members.size());
        own.put("cluster.controllers", members.stream().map(this::controller).toList());
        own.put("raft.flush-interval", flushInterval.toSeconds() + "s");
        own.put("raft.first-election-timeout-min", firstElection.toMillis() + "ms");
        own.put("raft.first-election-timeout-max", 2 * firstElection.toMillis() + "ms");
        return Files.writeString(
                Files.createDirectories(directory).resolve(id(server) + ".yaml"),
                own.entrySet().stream()
                        .map(setting -> setting.getKey() + ": " + setting.getValue() + "\n")
                        .collect(Collectors.joining("", COMMON, "")));
    }

    private String controller(int server) {
        return "'" + id(server) + "@127.0.0.1:" + port(server) + ":" + (port(server) + 1) + "'";
    }

    private int port(int server) {
        return firstPort + (server - 1) * PORTS_OF_SERVER;
    }
}
