package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.removal.Hold;
import io.millrace.common.removal.Removal;
import io.millrace.common.removal.RemovalRules;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RemovalTableTest {

    @Test
    void theArchitecturePageShowsTheRules() throws IOException {
        StringBuilder table =
                new StringBuilder(row("Hold", Stream.of(Removal.values()).map(Removal::name)));
        table.append("|---".repeat(Removal.values().length + 1)).append("|\n");
        for (Hold hold : Hold.values()) {
            table.append(row(
                    hold.name(),
                    Stream.of(Removal.values())
                            .map(removal -> RemovalRules.STANDARD.stops(hold, removal) ? "**no**" : "yes")));
        }

        assertThat(Files.readString(Path.of("../docs/internals/architecture.md")))
                .contains(table);
    }

    private static String row(String first, Stream<String> cells) {
        return cells.collect(Collectors.joining(" | ", "| " + first + " | ", " |\n"));
    }
}
