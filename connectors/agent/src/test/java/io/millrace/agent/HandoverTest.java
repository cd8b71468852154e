package io.millrace.agent;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.agent.config.AgentConfig;
import io.millrace.agent.config.AgentConfigReader;
import io.millrace.agent.config.FlowConfig;
import io.millrace.agent.disk.DiskFiles;
import io.millrace.agent.disk.DiskJournal;
import io.millrace.agent.flow.Flow;
import io.millrace.agent.flow.FlowStats;
import io.millrace.client.BatchProducer;
import io.millrace.client.BatchResult;
import io.millrace.client.PreparedBatch;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Positions survive a change of {@code filePattern}. Files and journals are real. */
class HandoverTest {

    @TempDir
    private Path directory;

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final List<String> sent = new ArrayList<>();
    private String position = "START_OF_FILE";
    private boolean isDown;

    private void append(String name, String line) throws IOException {
        environment.runFor(Duration.ofSeconds(1));
        Path file = Files.writeString(
                directory.resolve(name), line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        Files.setLastModifiedTime(file, FileTime.fromMillis(environment.time().wallMillis()));
    }

    private AgentConfig config(String... patterns) {
        String flows = Arrays.stream(patterns)
                .map(pattern -> "{\"filePattern\": \"%s/%s\", \"kinesisStream\": \"app\", \"initialPosition\": \"%s\"}"
                        .formatted(directory, pattern, position))
                .collect(Collectors.joining(","));
        return AgentConfigReader.parse(
                "agent.json",
                "{\"checkpointFile\": \"%s/positions\", \"flows\": [%s]}".formatted(directory, flows),
                Map.of());
    }

    /** Starts an agent with a flow for each pattern, and stops it when it has caught up. */
    private void run(String... patterns) throws IOException {
        AgentConfig config = config(patterns);
        Handover.run(config, environment.time());
        for (FlowConfig each : config.flows()) {
            DiskFiles files = new DiskFiles(each.filePattern(), environment.time());
            DiskJournal journal = new DiskJournal(Agent.journal(config, each));
            try (Flow flow =
                    new Flow(each, new Flow.Parts(files, new Producer(), journal, environment, 7, new FlowStats()))) {
                for (int i = 0; i < 30; i++) {
                    flow.step();
                    environment.runFor(Duration.ofSeconds(1));
                }
                flow.end();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"START_OF_FILE", "END_OF_FILE"})
    void wideningAndNarrowingThePatternLosesAndRepeatsNothing(String initialPosition) throws IOException {
        position = initialPosition;
        run("app.log");
        append("app.log", "1");
        run("app.log");
        Files.move(directory.resolve("app.log"), directory.resolve("app.log.1"));
        append("app.log", "2");
        run("app.log");
        append("app.log", "3");
        run("app.log*");
        append("app.log", "4");
        run("app.log");
        append("app.log", "5");
        Files.move(directory.resolve("app.log"), directory.resolve("app.log.2"));
        append("app.log", "6");
        run("app.log*");
        assertThat(sent).containsExactly("1", "2", "3", "4", "5", "6");
    }

    @Test
    void otherLogsOfAWiderPatternStartAtTheInitialPosition() throws IOException {
        position = "END_OF_FILE";
        append("a.log", "old a");
        append("b.log", "old b");
        run("a.log");
        append("a.log", "new a");
        run("*.log");
        append("b.log", "new b");
        run("*.log");
        assertThat(sent).containsExactly("new a", "new b");
    }

    @Test
    void aFileIsRecognizedWithoutItsLink() throws IOException {
        append("real.log", "1");
        Files.createSymbolicLink(directory.resolve("link"), directory.resolve("real.log"));
        run("link");
        append("real.log", "2");
        run("real.log*");
        assertThat(sent).containsExactly("1", "2");
    }

    @Test
    void batchesInFlightSurviveSplittingAndMergingFlows() throws IOException {
        append("a.log", "a1");
        append("b.log", "b1");
        isDown = true;
        run("*.log");
        run("a.log", "b.log");
        run("?.log");
        isDown = false;
        run("?.log");
        run("?.log");
        assertThat(sent).containsExactlyInAnyOrder("a1", "b1");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBatchIsHandedOverOnceAlthoughTheAgentCrashes(boolean hasBothHeirs) throws IOException {
        append("a.log", "a1");
        append("b.log", "b1");
        isDown = true;
        run("*.log");
        isDown = false;
        Path orphan = Agent.journal(config("*.log"), config("*.log").flows().get(0));
        byte[] before = Files.readAllBytes(orphan);
        AgentConfig split = config("a.log", "b.log");
        Handover.run(split, environment.time());
        // The later steps did not happen.
        Files.write(orphan, before);
        if (!hasBothHeirs) {
            Files.delete(Agent.journal(split, split.flows().get(1)));
        }
        run("a.log", "b.log");
        assertThat(orphan).doesNotExist();
        assertThat(sent).containsExactlyInAnyOrder("a1", "b1");
    }

    private final class Producer implements BatchProducer {

        @Override
        public PreparedBatch prepare(List<UserRecord> records) {
            return new PreparedBatch(1, records.get(0).data());
        }

        @Override
        public CompletableFuture<BatchResult> send(byte[] batch) {
            if (isDown) {
                return new CompletableFuture<>();
            }
            sent.add(new String(batch, UTF_8).strip());
            return CompletableFuture.completedFuture(new BatchResult(1, List.of(), List.of()));
        }

        @Override
        public void close() {}
    }
}
