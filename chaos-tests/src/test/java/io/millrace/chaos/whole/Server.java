package io.millrace.chaos.whole;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.local.LocalCluster;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.ProductJvm;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A server process that keeps its ports when it is killed, emptied or upgraded. One thread controls it. */
final class Server implements AutoCloseable {
    private final String id;
    private final int zone;
    private final Path directory;
    private final int grpcPort = TestPorts.next();
    private final int raftPort = TestPorts.next();
    private final int adminPort = TestPorts.next();
    private final int gatewayPort = TestPorts.next();
    private final int kafkaPort = TestPorts.next();
    private Optional<Program> program = Optional.empty();
    private List<String> environment = List.of();
    private final List<Program> runs = new ArrayList<>();

    Server(String id, int zone, Path directory) {
        this.id = id;
        this.zone = zone;
        this.directory = directory;
    }

    String id() {
        return id;
    }

    String endpoint() {
        return "127.0.0.1:" + grpcPort;
    }

    URI gateway() {
        return URI.create("http://127.0.0.1:" + gatewayPort);
    }

    String broker() {
        return "127.0.0.1:" + kafkaPort;
    }

    String asController() {
        return id + "@" + endpoint() + ":" + raftPort;
    }

    Path data() {
        return directory.resolve("data").resolve(id).resolve("files");
    }

    Path config() {
        return directory.resolve(id + ".yaml");
    }

    long pid() {
        return program.orElseThrow().pid();
    }

    /** Writes its settings file. The given values are YAML. */
    void configure(Map<String, String> shared) throws IOException {
        Map<String, Object> settings = new TreeMap<>(TestSettings.withStableLeaders(shared));
        settings.put("node", "{id: %s, zone: zone-%s}".formatted(id, zone));
        settings.put(
                "listen", "{grpc-port: %s, raft-port: %s, admin-port: %s}".formatted(grpcPort, raftPort, adminPort));
        settings.put("gateway", "{port: %s, authentication: none}".formatted(gatewayPort));
        settings.put("kafka.port", kafkaPort);
        settings.put("data.dir", data());
        settings.put("limits.profile", "unlimited");
        settings.put("cluster.secret", "secret of the chaos tests");
        Files.write(
                config(),
                settings.entrySet().stream()
                        .map(setting -> setting.getKey() + ": " + setting.getValue())
                        .toList());
    }

    /** Sets variables of the form NAME=VALUE for the next starts. */
    void setEnvironment(List<String> variables) {
        environment = variables;
    }

    void launch() {
        launch(ProductJvm.options());
    }

    void launch(List<String> version) {
        Path log = directory.resolve(id + "-" + (runs.size() + 1) + ".log");
        // Not in the file, because a version ignores the variables that it does not know.
        List<String> variables = new ArrayList<>(List.of("MILLRACE_SECURITY_AUTHENTICATION=optional"));
        variables.addAll(environment);
        program = Optional.of(Jvm.millrace(log, variables, version, "server", "--config", config().toString()));
        runs.add(program.orElseThrow());
    }

    /** Returns what it has logged in all its runs. */
    Stream<String> logLines() {
        return runs.stream().flatMap(run -> run.output().lines());
    }

    /** Reads a page of its admin port, and fails the test if the process has ended by itself. */
    String page(String path) {
        assertThat(program.orElseThrow().isAlive())
                .as(program.orElseThrow()::logTail)
                .isTrue();
        return Pages.get(adminPort, path);
    }

    boolean hasLogged(String text) {
        return program.orElseThrow().output().contains(text);
    }

    void awaitReady(Waits waits) {
        waits.accepted(id + " is ready", () -> page("/health/ready"));
    }

    void signal(String signal) {
        try (Program kill = Program.start(
                directory.resolve("signal.log"), directory, List.of("sh", "-c", "kill -" + signal + " " + pid()))) {
            assertThat(kill.exitCode(Await.LIMIT)).as(kill::logTail).isZero();
        }
    }

    void stop() {
        program.orElseThrow().terminate();
        program.orElseThrow().exitCode(Waits.LIMIT);
    }

    void kill() {
        program.ifPresent(Program::kill);
    }

    void loseDisk() throws IOException {
        kill();
        LocalCluster.deleteTree(data());
    }

    @Override
    public void close() {
        kill();
    }
}
