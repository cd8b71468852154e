package io.millrace.agent.flow;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.agent.config.AgentConfigReader;
import io.millrace.agent.config.FlowConfig;
import io.millrace.agent.disk.DiskJournal;
import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The agent of commit 69c4eae wrote {@code 69c4eae.journal}. It had read the first 200 lines of {@code app.log}, and was
 * killed with lines 198 and 199 in a batch that had not been stored.
 */
class ReleasedJournalTest {

    @TempDir
    private Path directory;

    private Path journal;

    @BeforeEach
    void copyJournal() throws IOException {
        journal = directory.resolve("app.journal");
        try (InputStream released = ReleasedJournalTest.class.getResourceAsStream("69c4eae.journal")) {
            Files.copy(released, journal);
        }
    }

    private static String lines(int from, int to) {
        StringBuilder lines = new StringBuilder();
        for (int i = from; i < to; i++) {
            lines.append("line ").append(i).append('\n');
        }
        return lines.toString();
    }

    @Test
    void theBatchIsSentAndTheFileContinuesAfterARotation() throws IOException {
        FlowWorld world = new FlowWorld(1, "");
        world.disk.write(FlowWorld.LOG, lines(0, 210));
        world.rotate(FlowWorld.Rotation.RENAME);
        world.disk.write(FlowWorld.LOG, lines(210, 220));
        FlowConfig config = AgentConfigReader.parse(
                        "agent.json",
                        "{\"flows\": [{\"filePattern\": \"/log/app*\", \"kinesisStream\": \"app\"}]}",
                        Map.of())
                .flows()
                .get(0);
        assertThat(config.id()).as("what the journal is named after").isEqualTo("app /log/app*");
        try (Flow flow = new Flow(
                config,
                new Flow.Parts(
                        world.disk,
                        world.stream.producer(),
                        new DiskJournal(journal),
                        world.environment,
                        7,
                        world.stats))) {
            for (int i = 0; i < 100; i++) {
                flow.step();
                world.environment.runFor(Duration.ofMillis(200));
            }
        }
        assertThat(String.join("", world.stream.stored())).isEqualTo(lines(198, 220));
    }

    /** The released agent rejects a member that it does not know, so a new one would prevent a rollback. */
    @Test
    void aRewrittenJournalHasTheSameMembers() throws IOException {
        JsonNode released = firstEntry();
        try (DiskJournal rewritten = new DiskJournal(journal)) {
            assertThat(rewritten.load()).isPresent();
        }
        assertThat(members(firstEntry())).isEqualTo(members(released));
    }

    @Test
    void otherAccountsCanNoLongerReadItsLines() throws IOException {
        Files.setPosixFilePermissions(journal, PosixFilePermissions.fromString("rw-r--r--"));
        Files.copy(journal, DurableFiles.temporary(journal));
        try (DiskJournal rewritten = new DiskJournal(journal)) {
            assertThat(rewritten.load()).isPresent();
        }
        assertThat(Files.getPosixFilePermissions(journal)).isSubsetOf(PosixFilePermissions.fromString("rw-r-----"));
    }

    private JsonNode firstEntry() throws IOException {
        byte[] bytes = Files.readAllBytes(journal);
        return new ObjectMapper()
                .readTree(new String(bytes, 20, ByteBuffer.wrap(bytes).getInt(4), UTF_8));
    }

    private static String members(JsonNode entry) {
        return entry.toString().replaceAll(":-?\\d+", ":0");
    }
}
