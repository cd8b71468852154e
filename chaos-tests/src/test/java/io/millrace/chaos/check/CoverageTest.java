package io.millrace.chaos.check;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CoverageTest {
    private static final String PACK = "INFO  Store groups/group-1: wrote a pack of 4096 bytes";
    private static final String CORRUPT = "WARN  A block of group-1 is corrupt on this disk: shard 3 offset 7";

    @Test
    void aWantedEventMustHappenDuringTheHistory() {
        Coverage before = Coverage.of(Stream.of(PACK));

        assertThat(Coverage.of(Stream.of(PACK, PACK)).since(before).findings(Set.of(StorageEvent.PACK), false))
                .isEmpty();
        assertThat(Coverage.of(Stream.of(PACK)).since(before).findings(Set.of(StorageEvent.PACK), false))
                .extracting(Finding::kind)
                .containsExactly("uncovered");
    }

    @Test
    void onlyInjectedCorruptionIsAccepted() {
        Coverage coverage = Coverage.of(Stream.of(CORRUPT));

        assertThat(coverage.findings(Set.of(), true)).isEmpty();
        assertThat(coverage.findings(Set.of(), false)).extracting(Finding::kind).containsExactly("corruption");
    }

    /** A reworded message would otherwise hide corruption from every history. */
    @Test
    void theProductStillHasEveryPhrase() throws IOException {
        StringBuilder sources = new StringBuilder();
        for (String module : List.of("libraries/raft", "libraries/ratis", "node", "server")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src", "main", "java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    sources.append(Files.readString(file).replaceAll("\"\\s*\\+ \"", ""));
                }
            }
        }
        assertThat(Stream.of(StorageEvent.values()).flatMap(event -> event.phrases().stream()))
                .filteredOn(phrase -> sources.indexOf(phrase) < 0)
                .as("phrases that no message has")
                .isEmpty();
    }
}
