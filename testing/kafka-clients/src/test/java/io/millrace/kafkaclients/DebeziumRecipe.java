package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.ProductJvm;
import io.millrace.testkit.cluster.TestCluster;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The manual's recipe for database changes. Its files are saved and its commands are typed as they stand; only ports and
 * the password are those of the test.
 */
final class DebeziumRecipe implements AutoCloseable {

    private static final Path PAGE = Path.of("..", "..", "docs", "build", "debezium.md");
    private static final Pattern BLOCK = Pattern.compile("(?:`([^` ]+)`:\n\n)?```(\\w+)\n(.*?)```", Pattern.DOTALL);
    private static final String CONNECT = "org.apache.kafka.connect.cli.ConnectDistributed";

    private final TestCluster cluster;
    private final Path directory;
    private final int port = TestPorts.next();
    private final StringBuilder script = new StringBuilder();

    /** Saves the files of the page. */
    DebeziumRecipe(TestCluster cluster, Path directory) throws IOException {
        this.cluster = cluster;
        this.directory = directory;
        String page = Files.readString(PAGE)
                .replace("127.0.0.1:9092", cluster.bootstrap())
                .replace("127.0.0.1:8083", "127.0.0.1:" + port);
        for (Matcher block = BLOCK.matcher(page); block.find(); ) {
            if (block.group(2).equals("sh")) {
                script.append(block.group(3));
            } else {
                Files.writeString(directory.resolve(block.group(1)), block.group(3));
            }
        }
        Files.createDirectories(directory.resolve("plugins"));
        Files.writeString(directory.resolve("log4j2.properties"), """
                rootLogger.level=warn
                rootLogger.appenderRef.out.ref=out
                appender.out.type=Console
                appender.out.name=out
                """);
    }

    /** Installs the connector, and types the commands. The worker that they start keeps running. */
    void run(LocalPostgres database) throws IOException {
        installConnector(directory);
        Path bin = Files.createDirectories(directory.resolve("bin"));
        install(bin.resolve("millrace"), "exec " + words(ProductJvm.command(ProductJvm.MAIN_CLASS)) + " \"$@\"");
        install(
                bin.resolve("connect-distributed.sh"),
                words(connect()) + " \"$2\" > worker.log 2>&1 &\necho $! > worker.pid");
        Files.writeString(
                directory.resolve("recipe.sh"),
                script.toString()
                        .replace("PGPORT=5432", "PGPORT=" + database.port())
                        .replace("127.0.0.1:5432", "127.0.0.1:" + database.port())
                        .replace("the password of writer", LocalPostgres.PASSWORD));
        List<String> command = List.of(
                "env",
                "PATH=" + bin + File.pathSeparator + System.getenv("PATH"),
                "MILLRACE_ENDPOINT=" + cluster.endpoint(),
                "bash",
                "-eux",
                "recipe.sh");
        try (Program shell = Program.start(directory.resolve("recipe.log"), directory, command)) {
            assertThat(shell.exitCode(Duration.ofMinutes(4))).as(shell::logTail).isZero();
        } catch (AssertionError e) {
            Path log = directory.resolve("worker.log");
            throw new AssertionError(Files.exists(log) ? Files.readString(log) : "The worker was not started.", e);
        }
    }

    /** Copies the connector into the directory {@code plugins}. */
    static void installConnector(Path directory) throws IOException {
        installConnector(directory, "debezium");
    }

    /** Does the same with the connector that {@link MavenLibraries} has under a name. */
    static void installConnector(Path directory, String name) throws IOException {
        Path plugin = Files.createDirectories(directory.resolve("plugins/debezium"));
        for (String jar : MavenLibraries.classPath(name).split(File.pathSeparator, -1)) {
            Files.copy(Path.of(jar), plugin.resolve(Path.of(jar).getFileName()));
        }
    }

    private static void install(Path file, String commands) throws IOException {
        Files.writeString(file, "#!/bin/sh\n" + commands + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private static String words(List<String> command) {
        return command.stream().map(word -> "'" + word + "'").collect(Collectors.joining(" "));
    }

    private static List<String> connect() {
        List<String> command = new ArrayList<>(MavenLibraries.java("kafka-4", CONNECT));
        command.add(1, "-Dlog4j2.configurationFile=log4j2.properties");
        return command;
    }

    /** Starts a worker with the page's settings and another port. When it leads, it does not wait for workers that are gone. */
    Program startWorker(int otherPort, List<String> environment) throws IOException {
        String name = "worker-" + otherPort;
        Files.writeString(
                directory.resolve(name + ".properties"),
                Files.readString(directory.resolve("worker.properties")) + "listeners=http://127.0.0.1:" + otherPort
                        + "\nscheduled.rebalance.max.delay.ms=0\n");
        List<String> command = new ArrayList<>(List.of("env"));
        command.addAll(environment);
        command.addAll(connect());
        command.add(name + ".properties");
        return Program.start(directory.resolve(name + ".log"), directory, command);
    }

    /** Kills the worker that the commands have started. */
    void killFirstWorker() throws IOException {
        Path pid = directory.resolve("worker.pid");
        if (Files.exists(pid)) {
            ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).ifPresent(ProcessHandle::destroyForcibly);
            Files.delete(pid);
        }
    }

    @Override
    public void close() throws IOException {
        killFirstWorker();
    }
}
