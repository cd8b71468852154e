package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.Tool;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** A MySQL server on loopback, whose user {@code root} has no password. Tests need {@link Tool#MYSQL}. */
final class LocalMysql implements AutoCloseable {
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final Path directory;
    private final int port = TestPorts.next();
    private final Program server;

    /** Starts the server, with its files in a directory. */
    LocalMysql(Path directory) {
        this.directory = directory;
        run(mysqld("--initialize-insecure"));
        server = Program.start(
                directory.resolve("mysqld.log"),
                directory,
                mysqld(
                        "--bind-address=127.0.0.1",
                        "--port=" + port,
                        "--socket=",
                        "--mysqlx=OFF",
                        "--default-time-zone=+00:00"));
        try {
            Await.until(
                    "MySQL accepts connections",
                    LIMIT,
                    () -> server.output().contains("ready for connections"),
                    server::logTail);
        } catch (AssertionError e) {
            server.close();
            throw e;
        }
    }

    private List<String> mysqld(String... options) {
        return Stream.concat(
                        Stream.of(
                                "mysqld",
                                "--no-defaults",
                                "--user=" + System.getProperty("user.name"),
                                "--datadir=" + directory.resolve("mysql")),
                        Stream.of(options))
                .toList();
    }

    int port() {
        return port;
    }

    /** Runs statements in a session that allows zero dates. */
    void sql(String statements) {
        run(List.of(
                "mysql",
                "--no-defaults",
                "-h127.0.0.1",
                "-P" + port,
                "-uroot",
                "-e",
                "SET sql_mode = ''; " + statements));
    }

    private void run(List<String> command) {
        try (Program program = Program.start(directory.resolve("mysql.log"), directory, command)) {
            assertThat(program.exitCode(LIMIT)).as(program::logTail).isZero();
        }
    }

    @Override
    public void close() {
        server.close();
    }
}
