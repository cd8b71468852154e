package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs Apache Kafka's own integration tests against Millrace. The files in {@code apache-suites} name the classes and the
 * expected failures. Results and logs are left in {@code target/apache-suites}.
 *
 * <p>The suites are those of Streams, Connect and the tools. An unexpected failure fails this test, and so does an
 * expected failure that passes. Its regular counterpart is {@code DifferentialIT}.
 */
@Tag("long")
@Timeout(value = 50, unit = TimeUnit.MINUTES)
class ApacheSuitesIT {

    @TempDir
    private Path directory;

    private record Result(String status, String test, String error) {}

    @Test
    void streams() throws IOException {
        check("streams", "streams-tests", "EmbeddedKafkaCluster");
    }

    @Test
    void connect() throws IOException {
        check("connect", "connect-and-tools-tests", "KafkaClusterTestKit");
    }

    @Test
    void tools() throws IOException {
        check("tools", "connect-and-tools-tests", "KafkaClusterTestKit");
    }

    private void check(String suite, String libraries, String standIn) throws IOException {
        List<String> classes = new ArrayList<>();
        Set<String> notRun = new TreeSet<>();
        Set<String> expectedFailures = new TreeSet<>();
        for (String line : Files.readAllLines(Path.of("src/test/resources/apache-suites", suite + ".txt"))) {
            if (line.startsWith(" ")) {
                String[] methodAndReason = line.strip().split(": ", 2);
                assertThat(methodAndReason).as("a method and a reason").hasSize(2);
                Set<String> listed = methodAndReason[1].startsWith("Not run") ? notRun : expectedFailures;
                listed.add(classes.get(classes.size() - 1) + "#" + methodAndReason[0]);
            } else if (!line.startsWith("#")) {
                classes.add(line);
            }
        }

        List<Result> results = run(
                suite,
                libraries,
                standIn,
                Stream.concat(classes.stream(), notRun.stream()).toList());

        List<Result> failed = results.stream()
                .filter(result -> result.status().equals("FAILED"))
                .toList();
        assertThat(failed)
                .filteredOn(result -> !expectedFailures.contains(result.test()))
                .isEmpty();
        assertThat(failed.stream().map(Result::test).collect(Collectors.toSet()))
                .as("the expected failures")
                .isEqualTo(expectedFailures);
        assertThat(results)
                .extracting(result -> result.test().split("#", -1)[0])
                .as("the classes that ran")
                .containsAll(classes);
    }

    private List<Result> run(String suite, String libraries, String standIn, List<String> selection)
            throws IOException {
        Path output =
                Files.createDirectories(Path.of("target", "apache-suites")).toAbsolutePath();
        Path results = output.resolve(suite + ".tsv");
        List<String> command = MavenLibraries.compile(
                libraries,
                List.of("suite-runner/SuiteRunner", "suite-runner/LentCluster", libraries + "/" + standIn),
                "io.millrace.suite.SuiteRunner",
                Files.createDirectory(directory.resolve("classes")),
                results.toString());
        command.addAll(selection);
        try (ClusterLender lender = new ClusterLender(directory)) {
            command.addAll(
                    command.indexOf("-cp"),
                    List.of("-Xmx2g", "-Dlender.port=" + lender.port(), "-Djava.io.tmpdir=" + directory));
            try (Program tests = Program.start(output.resolve(suite + ".log"), directory, command)) {
                assertThat(tests.exitCode(Duration.ofMinutes(45)))
                        .as(tests::logTail)
                        .isZero();
            }
        }
        return Files.readAllLines(results).stream()
                .map(line -> line.split("\t", 3))
                .map(fields -> new Result(fields[0], fields[1], fields[2]))
                .toList();
    }
}
