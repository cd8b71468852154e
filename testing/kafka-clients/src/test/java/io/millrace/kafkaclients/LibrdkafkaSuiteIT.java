package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs librdkafka's own tests against three servers. {@code librdkafka/exceptions.txt} names those that do not pass. Results and logs
 * are left in {@code target/librdkafka}. {@code -Dlibrdkafka.tests=REGEX} selects tests by their names.
 *
 * <p>It compiles the tests, and runs them twice, with and without TLS. Its regular counterparts are {@code OtherClientsIT} and
 * {@code DifferentialIT}.
 */
@Tag("long")
@Timeout(value = 55, unit = TimeUnit.MINUTES)
class LibrdkafkaSuiteIT {
    /** The tests mostly wait. */
    private static final int PARALLEL_TESTS = 6;

    /** These would delay the others on a small machine, so they run alone. */
    private static final Set<String> HEAVY = Set.of("0038", "0041", "0042", "0044");

    private static final Pattern SELECTED = Pattern.compile(System.getProperty("librdkafka.tests", ""));

    @TempDir
    private Path directory;

    /** The settings of the servers, of librdkafka and of Kafka's tools, and the test program's environment. */
    private record Run(
            String name,
            UnaryOperator<TestClusterBuilder> servers,
            Map<String, String> client,
            Map<String, String> tools,
            List<String> environment) {}

    @Test
    void plain() throws Exception {
        check(new Run("plain", servers -> servers, Map.of(), Map.of(), List.of()));
    }

    /** This run also uses the other group protocol. */
    @Test
    void secure() throws Exception {
        TestAuthority authority = new TestAuthority("servers");
        Map<String, String> tls = Logins.serverSettings(directory, authority, new TestAuthority("clients"));
        check(new Run(
                "secure",
                servers -> servers.secured().settings(tls),
                Map.of(
                        "security.protocol",
                        "SASL_SSL",
                        "ssl.ca.location",
                        directory.resolve("ca.crt").toString(),
                        "sasl.mechanisms",
                        "SCRAM-SHA-512",
                        "sasl.username",
                        TestCluster.OPERATOR,
                        "sasl.password",
                        TestCluster.OPERATOR_SECRET),
                Logins.overTls(authority, Logins.sasl("PLAIN", TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET)),
                List.of("TEST_CONSUMER_GROUP_PROTOCOL=consumer")));
    }

    private void check(Run run) throws Exception {
        Map<String, String> reasons = exceptions(run.name());
        Librdkafka library = Librdkafka.build();
        List<Librdkafka.Case> cases = new ArrayList<>();
        for (Librdkafka.Case test : library.cases()) {
            boolean divided = reasons.keySet().stream().anyMatch(name -> name.startsWith(test.name() + "."));
            cases.addAll(divided ? library.parts(test) : List.of(test));
        }
        cases.removeIf(test -> !SELECTED.matcher(test.name()).find()
                || reasons.getOrDefault(test.name(), "").startsWith("Not run"));
        Map<String, String> results = new ConcurrentSkipListMap<>();
        for (var group : cases.stream()
                .collect(Collectors.groupingBy(Librdkafka.Case::withoutAutoCreation))
                .entrySet()) {
            runAll(run, !group.getKey(), library, group.getValue(), results);
        }
        Files.write(
                output(run).resolve("results.tsv"),
                results.entrySet().stream()
                        .map(result -> result.getKey() + "\t" + result.getValue())
                        .toList());

        assertThat(results).hasSameSizeAs(cases).containsValue("PASSED");
        assertThat(results.entrySet())
                .as("the results that differ from exceptions.txt")
                .filteredOn(result -> !isExpected(result.getKey(), result.getValue(), reasons.get(result.getKey())))
                .isEmpty();
    }

    /** A single function may be skipped without a reason in the list, because many do not apply to every run. */
    private static boolean isExpected(String test, String result, String reason) {
        if (reason == null) {
            return result.equals("PASSED") || (result.equals("SKIPPED") && test.contains("."));
        }
        return result.equals(reason.startsWith("Skipped") ? "SKIPPED" : "FAILED");
    }

    private void runAll(
            Run run,
            boolean createsTopics,
            Librdkafka library,
            List<Librdkafka.Case> cases,
            Map<String, String> results)
            throws Exception {
        TestClusterBuilder builder = TestCluster.builder(Files.createTempDirectory(directory, "cluster"))
                .servers(3)
                .unlimited()
                .setting("kafka.auto-create-topics", Boolean.toString(createsTopics))
                .setting("cluster.groups-per-three-nodes", "3")
                .setting("kafka.auto-create-partitions", "4")
                .setting("kafka.min-session-timeout", "1s")
                .setting("retention.deleted-streams", "1h")
                .setting("cleaner.interval", "1s");
        ExecutorService threads = Executors.newFixedThreadPool(PARALLEL_TESTS);
        try (TestCluster cluster = run.servers().apply(builder).start()) {
            Map<String, String> client = new TreeMap<>(run.client());
            client.put("bootstrap.servers", cluster.bootstrap());
            Librdkafka.configure(output(run), client, run.tools());
            var target = new Librdkafka.Target(output(run), cluster.bootstrap(), run.environment());
            Map<Boolean, List<Librdkafka.Case>> heavy =
                    cases.stream().collect(Collectors.partitioningBy(test -> HEAVY.contains(test.number())));
            CompletableFuture.allOf(heavy.get(false).stream()
                            .map(test -> CompletableFuture.runAsync(
                                    () -> results.put(test.name(), library.run(test, target)), threads))
                            .toArray(CompletableFuture<?>[]::new))
                    .get();
            heavy.get(true).forEach(test -> results.put(test.name(), library.run(test, target)));
        } finally {
            threads.shutdownNow();
        }
    }

    private static Path output(Run run) {
        return Path.of("target", "librdkafka", run.name()).toAbsolutePath();
    }

    /** Returns the reason for each test that does not pass in a run. */
    private static Map<String, String> exceptions(String run) throws IOException {
        Map<String, String> reasons = new TreeMap<>();
        for (String line : Files.readAllLines(Path.of("src/test/resources/librdkafka/exceptions.txt"))) {
            if (!line.startsWith("#")) {
                String[] fields = line.split(":? ", 3);
                assertThat(fields).as("a test, its runs and a reason").hasSize(3);
                if (List.of(fields[1].split(",", -1)).contains(run)) {
                    reasons.put(fields[0], fields[2]);
                }
            }
        }
        return reasons;
    }
}
