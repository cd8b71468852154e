package io.millrace.kafkaclients;

import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** One session of Spark SQL in a process of its own, with an Iceberg catalog in PostgreSQL. Not thread-safe. */
final class Spark implements AutoCloseable {

    private final Path directory;
    private final Program program;
    private int statements;

    Spark(Path directory, LocalPostgres catalog) throws IOException {
        this.directory = Files.createDirectory(directory);
        List<String> command = MavenLibraries.compile(
                "spark", "SparkSql", directory, "jdbc:" + catalog.url(), LocalPostgres.USER, LocalPostgres.PASSWORD);
        command.set(command.indexOf("-Xmx512m"), "-Xmx1g");
        for (String name : List.of("java.nio", "sun.nio.ch", "sun.util.calendar")) {
            command.add(1, "--add-opens=java.base/" + name + "=ALL-UNNAMED");
        }
        program = Program.start(directory.resolve("spark.log"), directory, command);
    }

    /** Returns the rows, with a bar between their values. */
    List<String> sql(String statement) {
        return unlessInConflict(statement, () -> {}).orElseThrow(() -> new AssertionError(program.logTail()));
    }

    /**
     * The same, but returns empty if Iceberg rejects the statement because of another writer's commit.
     *
     * @param meanwhile is repeated until the statement ends
     */
    Optional<List<String>> unlessInConflict(String statement, Runnable meanwhile) {
        Path rows = directory.resolve(statements + ".rows");
        Path error = directory.resolve(statements + ".error");
        try {
            Files.move(
                    Files.writeString(directory.resolve("next"), statement), directory.resolve(statements++ + ".sql"));
            Await.until(
                    "Spark has run " + statement,
                    Duration.ofMinutes(5),
                    () -> {
                        meanwhile.run();
                        return Files.exists(rows) || Files.exists(error) || !program.isAlive();
                    },
                    program::logTail);
            if (Files.exists(rows)) {
                return Optional.of(Files.readAllLines(rows));
            }
            String reason = Files.exists(error) ? Files.readString(error) : "Spark has ended";
            if (reason.matches("(?s).*(ValidationException|CommitFailedException).*")) {
                return Optional.empty();
            }
            throw new AssertionError(statement + ": " + reason + program.logTail());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        program.close();
    }
}
