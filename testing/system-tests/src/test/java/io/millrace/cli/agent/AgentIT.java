package io.millrace.cli.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.agent.AgentCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.ReadRecord;
import io.millrace.client.StreamReader;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** A shop's orders: one file, two flows, as JSON into one stream and as they are into another. */
class AgentIT {

    private static final String ORDERS = "/io/millrace/examples/online-retail-10k.csv";
    private static final List<String> COLUMNS =
            List.of("n", "invoice", "stock", "description", "quantity", "date", "price", "customer", "country");
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    @SharedCluster
    private static TestCluster cluster;

    @TempDir
    private Path directory;

    @Test
    void ordersReachTwoStreams() throws IOException {
        run(20_000);
    }

    @Test
    @Tag("long")
    void halfAMillionOrdersReachTwoStreams() throws IOException {
        run(500_000);
    }

    /** The stream does not exist at first, the file name is not ASCII, and the pattern recurses for each character. */
    @Test
    void aStalledFlowSaysWhyAndThenSendsAStackTrace() throws IOException {
        String frames = "\n\tat com.example.shop.Checkout.pay(Checkout.java:42)".repeat(150);
        Files.writeString(
                Path.of(URI.create(directory.toUri() + "m%C3%BCnchen.txt")),
                "05:06 ERROR boom" + frames + "\n05:07 INFO fine\n");
        int port = TestPorts.next();
        try (AgentProcess agent = new AgentProcess(directory, """
                        {"endpoint": "%s", "checkpointFile": "%2$s/positions", "metrics.port": %3$d,
                         "flows": [{"filePattern": "%2$s/*.txt", "kinesisStream": "late", "initialPosition": "START_OF_FILE",
                           "multiLineStartPattern": "[0-9]", "maxBufferAgeMillis": 1000,
                           "dataProcessingOptions": [{"optionName": "LOGTOJSON", "customFieldNames": ["time", "level", "text"],
                             "matchPattern": "^(\\\\S+) (\\\\w+) ((?:.|\\\\n)*)"}]}]}
                        """.formatted(cluster.endpoint(), directory, port))) {
            agent.start();
            String stall = "stalled since \\d{4}-\\S+Z: .*late.*'millrace stream create'";
            Await.until("the stall is shown", () -> status().contains("stalled since"), agent::logTail);
            assertThat(status()).containsPattern(stall).contains("münchen.txt");
            assertThat(agent.output()).containsPattern(stall);
            try (InputStream page =
                    URI.create("http://127.0.0.1:" + port + "/metrics").toURL().openStream()) {
                assertThat(new String(page.readAllBytes(), UTF_8))
                        .containsPattern("millrace_agent_stalled_seconds\\{.*reason=\"destination\"} [1-9]")
                        .contains("reason=\"file\"} 0\n");
            }

            cluster.streams().create("late", 1);
            List<ReadRecord> records = new ArrayList<>();
            try (StreamReader reader = cluster.client().reader("late")) {
                Await.until(
                        "both records",
                        () -> records.addAll(reader.poll(Duration.ofMillis(100))) && records.size() == 2,
                        agent::logTail);
            }
            assertThat(JSON.readTree(records.get(0).data()).get("text").asText())
                    .isEqualTo("boom" + frames);
            Await.until("the stall is over", () -> !status().contains("stalled"), agent::logTail);
            assertThat(agent.output()).contains("is no longer stalled");
            agent.stop();
            assertThat(status()).contains("the agent is not running");
        }
    }

    private String status() {
        StringWriter out = new StringWriter();
        new CommandLine(new AgentCommand())
                .setOut(new PrintWriter(out))
                .execute("status", "--config", directory.resolve("agent.json").toString());
        return out.toString();
    }

    private void run(int lines) throws IOException {
        IntFunction<String> order = orders();
        Path file = directory.resolve("orders.csv");
        try (BufferedWriter out = Files.newBufferedWriter(file)) {
            for (int i = 0; i < lines; i++) {
                out.write(order.apply(i));
            }
        }
        try (AgentProcess agent = new AgentProcess(directory, config(cluster.endpoint(), file, lines))) {
            cluster.streams().create("json-" + lines, 2);
            cluster.streams().create("lines-" + lines, 2);
            agent.start();
            Arrived asTheyAre = new Arrived(lines, order, text -> text);
            asTheyAre.await(cluster.client(), "lines-" + lines, agent);
            Arrived asJson = new Arrived(lines, order, AgentIT::row);
            asJson.await(cluster.client(), "json-" + lines, agent);
            String progress = 2 * lines + " records sent successfully to destinations. Uptime: ";
            Await.until("the line of progress", () -> agent.output().contains(progress), agent::logTail);
            assertThat(agent.output())
                    .contains("Progress: " + 2 * lines + " records parsed (" + 2 * Files.size(file) + " bytes)");
        }
    }

    private String config(String endpoint, Path file, int lines) {
        return """
                {"endpoint": "%s", "checkpointFile": "%s", "log.statusReportingPeriodSeconds": 1,
                 "flows": [
                   {"filePattern": "%3$s", "kinesisStream": "json-%5$d", "initialPosition": "START_OF_FILE",
                    "dataProcessingOptions": [{"optionName": "CSVTOJSON", "quotes": true, "customFieldNames": %4$s}]},
                   {"filePattern": "%3$s", "kinesisStream": "lines-%5$d", "initialPosition": "START_OF_FILE"}]}
                """.formatted(endpoint, directory.resolve("positions"), file, JSON.valueToTree(COLUMNS), lines);
    }

    /** Real rows, again and again, each with its number before it. */
    private static IntFunction<String> orders() throws IOException {
        try (InputStream in = AgentIT.class.getResourceAsStream(ORDERS)) {
            List<String> rows =
                    new String(in.readAllBytes(), UTF_8).lines().skip(1).toList();
            return i -> i + "," + rows.get(i % rows.size()) + "\n";
        }
    }

    /** The row that an object was made of. */
    private static String row(String json) {
        try {
            JsonNode object = JSON.readTree(json);
            assertThat(json).endsWith("}\n").hasLineCount(1);
            assertThat(object.fieldNames()).toIterable().containsExactlyElementsOf(COLUMNS);
            return COLUMNS.stream()
                            .map(column -> object.get(column).textValue())
                            .map(value -> value.matches("[^,\"]*") ? value : '"' + value.replace("\"", "\"\"") + '"')
                            .collect(Collectors.joining(","))
                    + "\n";
        } catch (JsonProcessingException e) {
            throw new AssertionError(json, e);
        }
    }

    /** What a stream has of the file: each line once, as it was, and in the order of the file for each shard. */
    private static final class Arrived {

        private final int lines;
        private final IntFunction<String> expected;
        private final UnaryOperator<String> row;
        private final BitSet numbers;
        private final Map<String, Integer> lastOfShard = new HashMap<>();

        /** @param row the line that a record was made of */
        Arrived(int lines, IntFunction<String> expected, UnaryOperator<String> row) {
            this.lines = lines;
            this.expected = expected;
            this.row = row;
            numbers = new BitSet(lines);
        }

        void await(MillraceClient client, String stream, AgentProcess agent) {
            try (StreamReader reader = client.reader(stream)) {
                Await.until(
                        lines + " lines in " + stream,
                        TIMEOUT,
                        () -> {
                            reader.poll(Duration.ofMillis(100)).forEach(this::add);
                            return numbers.cardinality() == lines;
                        },
                        () -> numbers.cardinality() + agent.logTail());
            }
        }

        private void add(ReadRecord record) {
            String line = row.apply(new String(record.data(), UTF_8));
            int number = Integer.parseInt(line.substring(0, line.indexOf(',')));
            assertThat(line).isEqualTo(expected.apply(number));
            assertThat(number)
                    .as("the line after the last one of its shard")
                    .isGreaterThan(lastOfShard.getOrDefault(record.shardId(), -1));
            lastOfShard.put(record.shardId(), number);
            numbers.set(number);
        }
    }
}
