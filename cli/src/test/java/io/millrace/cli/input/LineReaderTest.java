package io.millrace.cli.input;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LineReaderTest {

    @Test
    void splitsAtLineEndsOfBothKindsAndKeepsEmptyLines() throws IOException {
        assertThat(lines("a\nb\r\n\nlast")).containsExactly("a", "b", "", "last");
        assertThat(lines("a\n")).containsExactly("a");
        assertThat(lines("")).isEmpty();
    }

    @Test
    void readsLinesOfAnyLengthAndLeavesTheRestInTheStream() throws IOException {
        List<String> all = IntStream.range(0, 1100).mapToObj("x"::repeat).toList();
        BufferedInputStream in = input(String.join("\r\n", all) + "\nrest");
        LineReader reader = new LineReader(in);

        for (String line : all) {
            assertThat(reader.next()).asString(StandardCharsets.UTF_8).isEqualTo(line);
        }
        assertThat(in).hasContent("rest");
    }

    @Test
    void leavesBytesAsTheyAre() throws IOException {
        byte[] bytes = {(byte) 0xff, 0, (byte) 0xc3, 13, 65, 10};

        assertThat(new LineReader(new ByteArrayInputStream(bytes)).next()).isEqualTo(Arrays.copyOf(bytes, 5));
    }

    @Test
    void countsWhatItConsumed() throws IOException {
        LineReader reader = new LineReader(new ByteArrayInputStream("ab\r\nc".getBytes(StandardCharsets.UTF_8)));

        reader.next();
        assertThat(reader.bytesRead()).isEqualTo(4);
        reader.next();
        assertThat(reader.bytesRead()).isEqualTo(5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-16LE", "UTF-16BE"})
    void readsUtf16WithoutAMark(String encoding) throws IOException {
        LineReader reader =
                new LineReader(new ByteArrayInputStream("\nK\u00f6ln\r\n".getBytes(Charset.forName(encoding))));

        assertThat(reader.next()).isEmpty();
        assertThat(reader.next()).asString(StandardCharsets.UTF_8).isEqualTo("K\u00f6ln");
    }

    /** Input without a mark is in the stated encoding; a mark is right in any case. */
    @Test
    void aMarkCountsMoreThanWhatIsStated() throws IOException {
        Optional<Charset> stated = Optional.of(StandardCharsets.ISO_8859_1);
        assertThat(LineReader.encoding(input("a\0b\0"), stated)).isEqualTo(StandardCharsets.ISO_8859_1);
        assertThat(LineReader.encoding(input("\u00ff\u00fea\0"), stated)).isEqualTo(StandardCharsets.UTF_16LE);
        assertThat(LineReader.encoding(input("\u00ef\u00bb\u00bfa"), stated)).isEqualTo(StandardCharsets.UTF_8);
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
        assertThat(LineReader.encoding(in, Optional.empty())).isEqualTo(StandardCharsets.UTF_8);
        assertThat(in.readNBytes(line.length()))
                .asString(StandardCharsets.UTF_8)
                .isEqualTo(line);
    }

    private static BufferedInputStream input(String latin1) {
        return new BufferedInputStream(new ByteArrayInputStream(latin1.getBytes(StandardCharsets.ISO_8859_1)));
    }

    private static List<String> lines(String text) throws IOException {
        LineReader reader = new LineReader(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
        List<String> lines = new ArrayList<>();
        for (byte[] line = reader.next(); line != null; line = reader.next()) {
            lines.add(new String(line, StandardCharsets.UTF_8));
        }
        return lines;
    }
}
