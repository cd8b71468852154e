package io.millrace.common.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextFileTest {

    private static final String TEXT = "zone: K\u00f6ln\nname: \ud83d\ude00\n";

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsEachEncodingWithItsMark(String name) throws IOException {
        Charset charset = Charset.forName(name);
        assertThat(TextFile.decode(("\ufeff" + TEXT).getBytes(charset))).isEqualTo(TEXT);
        assertThat(TextFile.decode("\ufeff".getBytes(charset))).isEmpty();
    }

    @Test
    void readsShortFilesAndEmptyOnes(@TempDir Path directory) throws IOException {
        for (String text : new String[] {"", "a", "\n", "ab", "\u00e9", TEXT}) {
            assertThat(TextFile.read(Files.writeString(directory.resolve("t"), text)))
                    .isEqualTo(text);
        }
    }

    @Test
    void namesTheLineAndTheFixOfWhatItCannotRead() {
        assertThatThrownBy(() -> TextFile.decode(latin1("a: b\nzone: K\u00f6ln\n")))
                .isInstanceOf(UnreadableTextException.class)
                .hasMessage("line 2 is not UTF-8, perhaps Windows-1252; save the file as UTF-8");
        assertThatThrownBy(() -> TextFile.decode(latin1("\u00ff\u00fea\0\n\0b")))
                .hasMessage("line 2 is not UTF-16LE; save the file as UTF-8");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "UTF-32LE", "X-UTF-32LE-BOM"})
    void rejectsWideTextThatNoKnownMarkBegins(String encoding, @TempDir Path directory) throws IOException {
        for (String text : List.of(TEXT, "a", "\u041f\u0440\n")) {
            Path file = Files.writeString(directory.resolve("t"), text, Charset.forName(encoding));
            String advice = "contains a zero byte, perhaps UTF-16 without a byte-order mark; save the file as UTF-8";
            assertThatThrownBy(() -> TextFile.read(file)).hasMessageEndingWith(advice);
            assertThatThrownBy(() -> TextFile.properties(file)).hasMessageEndingWith(advice);
        }
    }

    /** Each character is a byte. */
    private static byte[] latin1(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    @Test
    void propertiesKeepTheirFirstSettingAndTheMeaningThatJavaGivesThem(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("client.properties");
        for (byte[] saved : List.of(
                "\ufeffa=\u00f6\r\n".getBytes(StandardCharsets.UTF_8),
                "\ufeffa=\u00f6\r\n".getBytes(StandardCharsets.UTF_16LE),
                latin1("a=\u00f6"))) {
            assertThat(TextFile.properties(Files.write(file, saved))).isEqualTo(Map.of("a", "\u00f6"));
        }
        assertThat(TextFile.properties(Files.writeString(file, "a=\u00f6"))).isEqualTo(Map.of("a", "\u00c3\u00b6"));
    }
}
