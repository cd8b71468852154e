package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.dev.DevSettings;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.Program;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two clusters in network namespaces, joined by a link of 2 Mbit/s that is cut while the mirror is behind. It needs root
 * privileges and iproute2.
 *
 * <p>It then forces a promotion, writes to both clusters, rejoins and fails back. Its regular counterpart is
 * {@code MirrorIT}.
 */
@Tag("long")
class MirrorLinkIT {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final String EAST =
            "millrace-east-" + ProcessHandle.current().pid();
    private static final String WEST =
            "millrace-west-" + ProcessHandle.current().pid();
    private static final Map<String, String> HOSTS = Map.of(EAST, "192.0.2.1", WEST, "192.0.2.2");
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    Path directory;

    private final List<Program> programs = new ArrayList<>();
    private final List<String> namespaces = new ArrayList<>();
    private int acknowledged;

    @BeforeEach
    void connectTwoSites() throws IOException {
        Assumptions.assumeTrue(
                System.getProperty("user.name").equals("root"), "network namespaces need root privileges");
        BackgroundFailures.watchLogs(directory);
        for (String site : HOSTS.keySet()) {
            run("ip netns add " + site);
            namespaces.add(site);
        }
        run("ip -n " + EAST + " link add name wan type veth peer name wan netns " + WEST);
        for (String site : HOSTS.keySet()) {
            run("ip -n " + site + " address add " + HOSTS.get(site) + "/24 dev wan");
            run("ip -n " + site + " link set lo up");
            run("ip -n " + site + " link set wan up");
            run("tc -n " + site + " qdisc add dev wan root tbf rate 2mbit burst 16kb latency 400ms");
            Map<String, String> settings = new HashMap<>(DevSettings.FRUGAL);
            settings.putAll(Map.of(
                    "node.id",
                    "n1",
                    "data.dir",
                    directory.resolve(site).toString(),
                    "listen.host",
                    HOSTS.get(site),
                    "listen.insecure",
                    "true",
                    "security.authentication",
                    "optional",
                    "cluster.secret",
                    "the secret of " + site,
                    "cluster.replication-factor",
                    "1",
                    "cluster.controllers",
                    "['n1@" + HOSTS.get(site) + ":7400:7401']",
                    "roles",
                    "[controller, node]"));
            Files.write(
                    directory.resolve(site + ".yaml"),
                    settings.entrySet().stream()
                            .map(it -> it.getKey() + ": " + it.getValue())
                            .toList());
            Program server = start(site, "server --config " + site + ".yaml");
            Await.until(
                    "the server is ready",
                    LIMIT,
                    () -> !server.isAlive() || client(site, "cluster status").exitCode(LIMIT) == 0,
                    server::logTail);
            assertThat(server.isAlive()).as(server::logTail).isTrue();
        }
    }

    @AfterEach
    void removeThem() {
        programs.forEach(Program::close);
        namespaces.forEach(site -> run("ip netns delete " + site));
    }

    @Test
    void everyAcknowledgedRecordIsInTheStreamOrSaved() throws IOException {
        millrace(EAST, "stream create orders --shards 2");
        client(WEST, "mirror run dr" + from(EAST));
        client(EAST, "mirror run dr" + from(WEST));
        put(EAST, 500);
        millrace(EAST, "stream scale orders 4");
        put(EAST, 500);
        millrace(WEST, "mirror run dr --once" + from(EAST));
        put(EAST, 8000);
        run("ip -n " + EAST + " link set wan down");
        millrace(WEST, "mirror promote dr --force");
        for (String site : List.of(EAST, WEST)) {
            put(site, 200);
            millrace(site, "stream scale orders " + (site.equals(EAST) ? 2 : 8));
            put(site, 200);
        }
        Map<String, Integer> given = read(EAST, "orders");
        read(WEST, "orders")
                .forEach((number, value) -> assertThat(given.put(number, value))
                        .as("the other record at %s", number)
                        .isIn(null, value));

        run("ip -n " + EAST + " link set wan up");
        millrace(EAST, "mirror rejoin dr" + from(WEST));
        millrace(EAST, "mirror promote dr" + from(WEST));
        assertThat(client(WEST, "put orders rejected --key k").exitCode(LIMIT)).isOne();
        put(EAST, 200);

        Map<String, Integer> found = read(EAST, "orders");
        Await.until(
                "the first copier has resumed",
                LIMIT,
                () -> read(WEST, "orders").equals(found),
                () -> millrace(WEST, "mirror status"));
        Map<String, Integer> saved = read(EAST, "orders.diverged-1");
        System.out.println(
                acknowledged + " acknowledged, " + found.size() + " in the stream, " + saved.size() + " saved");
        assertThat(found.size() + saved.size()).isEqualTo(acknowledged);
        found.putAll(saved);
        assertThat(Set.copyOf(found.values())).hasSize(acknowledged);
        assertThat(found.entrySet().containsAll(given.entrySet()))
                .as("the sequence numbers are kept")
                .isTrue();
    }

    private void put(String site, int count) throws IOException {
        Random random = new Random(acknowledged);
        Files.write(
                directory.resolve("records"),
                IntStream.range(acknowledged, acknowledged + count)
                        .mapToObj(i -> "k" + i % 50 + " " + i + " " + new BigInteger(4000, random).toString(16))
                        .toList());
        millrace(site, "put orders --file records --key-regex ^(k[0-9]+)");
        acknowledged += count;
    }

    /** Returns the number of each record by its sequence number, and checks the order of each key. */
    private Map<String, Integer> read(String site, String stream) {
        Map<String, Integer> records = new HashMap<>();
        Map<String, Integer> last = new HashMap<>();
        for (String line : millrace(site, "get " + stream + " --quiet --limit 100000 --output json")
                .lines()
                .filter(it -> it.startsWith("{"))
                .toList()) {
            JsonNode record = Assertions.assertDoesNotThrow(() -> JSON.readTree(line));
            String[] words = record.get("data").asText().split(" ", -1);
            int number = Integer.parseInt(words[1]);
            assertThat(number).isGreaterThan(last.getOrDefault(words[0], -1));
            last.put(words[0], number);
            records.put(record.get("sequenceNumber").asText(), number);
        }
        return records;
    }

    private static String from(String site) {
        return " --from " + HOSTS.get(site) + ":7400";
    }

    private String millrace(String site, String arguments) {
        return output(client(site, arguments));
    }

    private Program client(String site, String arguments) {
        return start(site, arguments + " --timeout 1m --endpoint " + HOSTS.get(site) + ":7400");
    }

    private Program start(String site, String arguments) {
        List<String> command = new ArrayList<>(List.of(
                "ip",
                "netns",
                "exec",
                site,
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                "io.millrace.server.MillraceMain"));
        command.addAll(List.of(arguments.split(" ", -1)));
        return start(command);
    }

    private Program start(List<String> command) {
        Program program = Program.start(directory.resolve(programs.size() + ".log"), directory, command);
        programs.add(program);
        return program;
    }

    private void run(String command) {
        output(start(List.of(command.split(" ", -1))));
    }

    private static String output(Program program) {
        assertThat(program.exitCode(LIMIT)).as(program::logTail).isZero();
        return program.output();
    }
}
