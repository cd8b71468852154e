package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ClusterDescription;
import io.millrace.common.file.FileTree;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalClusterBuilder;
import io.millrace.local.LocalServer;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Server processes whose settings and disks a test changes as an operator would, with one stream of counted records. */
final class OperatedCluster implements AutoCloseable {
    static final String STREAM = "orders";

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final LocalCluster local;
    private final ClusterUnderTest cluster;
    private @Nullable NumberedWriter writer;

    /** Writes the settings, but starts nothing. */
    OperatedCluster(LocalClusterBuilder builder) throws IOException {
        local = builder.prepare();
        cluster = ClusterUnderTest.of(local);
        for (LocalServer server : local.servers()) {
            Files.createDirectories(server.dataDir());
        }
    }

    LocalServer server(int index) {
        return local.server(index);
    }

    ClusterUnderTest running() {
        return cluster;
    }

    void start(int... servers) {
        launch(servers);
        Arrays.stream(servers).forEach(index -> server(index).awaitReady());
    }

    void launch(int... servers) {
        Arrays.stream(servers).forEach(index -> server(index).launch());
    }

    void kill(int... servers) {
        Arrays.stream(servers).forEach(index -> server(index).kill());
    }

    void replaceDisk(int server) throws IOException {
        FileTree.delete(server(server).dataDir());
        Files.createDirectories(server(server).dataDir());
    }

    Path settings(int server) {
        return server(server).dataDir().resolveSibling("config.yaml");
    }

    void set(int server, String key, String value) throws IOException {
        unset(server, key);
        Files.write(settings(server), List.of(key + ": " + value), StandardOpenOption.APPEND);
    }

    void unset(int server, String key) throws IOException {
        List<String> lines = new ArrayList<>(Files.readAllLines(settings(server)));
        lines.removeIf(line -> line.startsWith(key + ":"));
        Files.write(settings(server), lines);
    }

    /** Returns the value of {@code cluster.controllers} for these servers. */
    String controllers(int... servers) {
        return Arrays.stream(servers)
                .mapToObj(index -> "'" + server(index).id() + "@"
                        + server(index).endpoint() + ":"
                        + ConfigLoader.load(settings(index), Map.of()).listen().raftPort() + "'")
                .collect(Collectors.joining(", ", "[", "]"));
    }

    /** Runs a client's command, which must succeed, and returns its output. */
    String millrace(String... arguments) {
        MillraceProcess command =
                MillraceProcess.run(Map.of("MILLRACE_ENDPOINT", String.join(",", local.endpoints())), arguments);
        assertThat(command.exitCode()).as(command.output()).isZero();
        return command.output();
    }

    /** Returns the one writer. The first call creates the stream. */
    NumberedWriter writer() {
        if (writer == null) {
            cluster.createStream(STREAM, 4);
            writer = new NumberedWriter(cluster.client().producer(STREAM), new Payload(200), 50);
        }
        return writer;
    }

    /** Writes records, all of which must be acknowledged. */
    void write(int count) {
        int before = writer().acknowledgedCount();
        writer().write(count);
        await("the records are acknowledged", () -> writer().acknowledgedCount() == before + count);
    }

    void checkRecords(int server) {
        try (ServerProbe probe = probe(server)) {
            await("the server knows the stream", () -> !probe.shards(STREAM).isEmpty());
            new StreamCheck(writer()).asClient(STREAM, probe).everythingAcknowledgedIsThere();
        }
    }

    /** A new connection does not wait for the backoff of an earlier one. */
    ServerProbe probe(int server) {
        return new ServerProbe(server(server).endpoint(), ClusterUnderTest.SECRET);
    }

    ClusterDescription status() {
        return cluster.client().admin().clusterStatus();
    }

    void awaitProblem(String part) {
        await(
                "the status says: " + part,
                () -> status().problems().stream().anyMatch(problem -> problem.contains(part)));
    }

    void awaitHealthy() {
        await("the cluster is healthy", () -> status().problems().isEmpty());
    }

    void awaitLog(int server, String part) {
        await(
                server(server).id() + " logs: " + part,
                () -> server(server).logTail().contains(part));
    }

    /** Waits until a server has stopped with a fatal error that the test expects. */
    void awaitFatal(int server, String part) {
        await(server(server).id() + " stops", () -> !server(server).isAlive());
        assertThat(BackgroundFailures.claim(message -> message.contains(part)))
                .as(server(server).logTail())
                .isNotEmpty();
    }

    void await(String what, BooleanSupplier condition) {
        Await.until(what, TIMEOUT, Duration.ofMillis(100), condition, () -> status().problems() + cluster.logs());
    }

    @Override
    public void close() {
        cluster.close();
    }
}
