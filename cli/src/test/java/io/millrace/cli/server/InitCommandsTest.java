package io.millrace.cli.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.run.CommandFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InitCommandsTest {
    @TempDir
    Path directory;

    @Test
    void filesAreReadAsAShellWouldWhateverTheirEncoding() throws IOException {
        Files.writeString(
                directory.resolve("2.MILLRACE"),
                "# note\r\n\r\nmillrace put a \\\r\n --file ./rows.csv # why\r\n",
                StandardCharsets.UTF_16);
        Files.writeString(directory.resolve("1.millrace"), "put a --data='{\"x\": 1}' \"é \\\"|\" ''");
        Files.writeString(directory.resolve("rows.csv"), "not a command");
        assertThat(CommandFiles.read(directory))
                .extracting(CommandFiles.Line::words)
                .containsExactly(
                        List.of("put", "a", "--data={\"x\": 1}", "é \"|", ""),
                        List.of(
                                "put",
                                "a",
                                "--file",
                                directory.resolve("rows.csv").toString()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"echo x | millrace put a", "put a 'open", "stream create $NAME"})
    void whatNeedsAShellIsRejectedWithItsLine(String line) throws IOException {
        Files.writeString(directory.resolve("a.millrace"), "\n" + line);
        assertThatThrownBy(() -> CommandFiles.read(directory)).hasMessageContaining("a.millrace:2 has a");
    }

    @Test
    void aHalfWrittenFileOfSettingsIsNotUsed() {
        String file = "kafka.advertised-address = localhost:32768\r\nend";
        for (int length = 0; length < file.length(); length++) {
            assertThat(DevOptions.parse(file.substring(0, length))).isEmpty();
        }
        assertThat(DevOptions.parse(file)).contains(Map.of("kafka.advertised-address", "localhost:32768"));
    }
}
