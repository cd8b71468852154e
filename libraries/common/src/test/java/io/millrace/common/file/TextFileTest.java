package io.millrace.common.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TextFileTest {

    private static final String TEXT = "zone: K\u00f6ln\nname: \ud83d\ude00\n";

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void readsEachEncodingWithItsMarkAndWithout(String name) throws IOException {
        Charset charset = Charset.forName(name);
        assertThat(TextFile.decode(TEXT.getBytes(charset))).isEqualTo(TEXT);
        assertThat(TextFile.decode(("\ufeff" + TEXT).getBytes(charset))).isEqualTo(TEXT);
        assertThat(TextFile.decode("\ufeff".getBytes(charset))).isEmpty();
    }

    @Test
    void readsShortFilesAndEmptyOnes(@TempDir Path directory) throws IOException {
        for (String text : new String[] {"", "a", "\n", "ab", "\u00e9"}) {
            assertThat(TextFile.read(Files.writeString(directory.resolve("t"), text)))
                    .isEqualTo(text);
        }
        assertThat(TextFile.decode("\n\nab".getBytes(StandardCharsets.UTF_16LE)))
                .isEqualTo("\n\nab");
    }

    @Test
    void namesTheLineAndTheFixOfWhatItCannotRead() {
        assertThatThrownBy(() -> TextFile.decode(latin1("a: b\nzone: K\u00f6ln\n")))
                .isInstanceOf(UnreadableTextException.class)
                .hasMessage("line 2 is not UTF-8, perhaps Windows-1252; save the file as UTF-8");
        assertThatThrownBy(() -> TextFile.decode(latin1("\u00ff\u00fea\0\n\0b")))
                .hasMessage("line 2 is not UTF-16LE; save the file as UTF-8");
        assertThatThrownBy(() -> TextFile.decode(latin1("a\nb\0\n")))
                .hasMessage("line 2 contains a zero byte, so it is not text; save the file as UTF-8");
        assertThatThrownBy(() -> TextFile.decode("\u041f\u0440\n".getBytes(StandardCharsets.UTF_16LE)))
                .hasMessageContaining("contains a zero byte");
    }

    /** Input without a mark is in the stated encoding; a mark is right in any case. */
    @Test
    void aMarkCountsMoreThanWhatIsStated() throws IOException {
        Optional<Charset> stated = Optional.of(StandardCharsets.ISO_8859_1);
        assertThat(TextFile.encoding(input("a\0b\0"), stated)).isEqualTo(StandardCharsets.ISO_8859_1);
        assertThat(TextFile.encoding(input("\u00ff\u00fea\0"), stated)).isEqualTo(StandardCharsets.UTF_16LE);
        assertThat(TextFile.encoding(input("\u00ef\u00bb\u00bfa"), stated)).isEqualTo(StandardCharsets.UTF_8);
    }

    /** Somebody types lines: the first one must not wait for the second. */
    @ParameterizedTest
    @ValueSource(strings = {"\n", "1\n", "ab\n"})
    void readsNoFurtherThanTheFirstLine(String line) throws IOException {
        InputStream typed = new InputStream() {
            private int next;

            @Override
            public int read() {
                assertThat(next).as("bytes read").isLessThan(line.length());
                return line.charAt(next++);
            }

            @Override
            public int read(byte[] into, int from, int length) {
                into[from] = (byte) read();
                return 1;
            }
        };
        BufferedInputStream in = new BufferedInputStream(typed);
        assertThat(TextFile.encoding(in, Optional.empty())).isEqualTo(StandardCharsets.UTF_8);
        assertThat(in.readNBytes(line.length()))
                .asString(StandardCharsets.UTF_8)
                .isEqualTo(line);
    }

    private static BufferedInputStream input(String latin1) {
        return new BufferedInputStream(new ByteArrayInputStream(latin1(latin1)));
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
                "a=\u00f6".getBytes(StandardCharsets.UTF_16BE),
                latin1("a=\u00f6"))) {
            assertThat(TextFile.properties(Files.write(file, saved))).isEqualTo(Map.of("a", "\u00f6"));
        }
        assertThat(TextFile.properties(Files.writeString(file, "a=\u00f6"))).isEqualTo(Map.of("a", "\u00c3\u00b6"));
    }
}
