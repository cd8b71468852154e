package io.millrace.cli.agent;

import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.ProductJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** An agent in a JVM of its own, which can be stopped, killed and started again. */
final class AgentProcess implements AutoCloseable {

    private static final Duration END = Duration.ofSeconds(60);

    private final Path directory;
    private final Path config;
    private int starts;
    private Program process;

    AgentProcess(Path directory, String config) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.config = directory.resolve("agent.json");
        Files.writeString(this.config, config);
    }

    void start() {
        // The locale is that of a container, or of a service without LANG.
        List<String> command = new ArrayList<>(List.of("env", "LC_ALL=C"));
        command.addAll(ProductJvm.command("-Xmx256m", "io.millrace.agent.AgentMain", "--config", config.toString()));
        process = Program.start(directory.resolve("agent-" + ++starts + ".log"), directory, command);
    }

    /** SIGKILL. */
    void kill() {
        process.kill();
    }

    /** SIGTERM, and waits until it has ended in order. */
    void stop() {
        process.terminate();
        process.exitCode(END);
    }

    /** What it has printed since its last start. */
    String output() {
        return process.output();
    }

    String logTail() {
        return process.logTail();
    }

    @Override
    public void close() {
        if (process != null && process.isAlive()) {
            process.kill();
        }
    }
}
