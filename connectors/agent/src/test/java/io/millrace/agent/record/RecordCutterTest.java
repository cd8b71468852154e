package io.millrace.agent.record;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.agent.record.RecordCutter.Ending;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class RecordCutterTest {

    private static final TextLayout PLAIN_TEXT = new TextLayout(UTF_8, false, true);

    private static List<String> cut(
            RecordCutter cutter, Charset encoding, String text, int headerLines, Ending ending) {
        byte[] bytes = text.getBytes(encoding);
        return texts(
                cutter.cut(
                        bytes,
                        0,
                        bytes.length,
                        new TextLayout(encoding, false, true),
                        CutState.begin(headerLines),
                        ending),
                bytes,
                encoding);
    }

    private static List<String> texts(Cut cut, byte[] bytes, Charset encoding) {
        return cut.records().stream()
                .map(record -> new String(bytes, record.start(), record.end() - record.start(), encoding))
                .toList();
    }

    private static RecordCutter lines() {
        return cutter(null, null);
    }

    private static RecordCutter cutter(String start, String footer) {
        return new RecordCutter(
                new RecordSyntax(
                        pattern(start), 0, pattern(footer), Optional.empty(), Optional.empty(), Optional.empty()),
                1000);
    }

    private static Optional<BoundedPattern> pattern(String source) {
        return Optional.ofNullable(source).map(text -> new BoundedPattern("pattern", Pattern.compile(text)));
    }

    @Test
    void linesInEachEncoding() {
        for (Charset encoding : List.of(UTF_8, UTF_16LE, UTF_16BE, Charset.forName("windows-1252"))) {
            assertThat(cut(lines(), encoding, "title\nä\r\n\nö", 1, Ending.OPEN))
                    .as("%s", encoding)
                    .containsExactly("ä\r\n", "\n");
            assertThat(cut(lines(), encoding, "ä\nö", 0, Ending.ALL)).containsExactly("ä\n", "ö");
        }
        // A letter whose UTF-16 form has the byte of a line feed.
        assertThat(cut(lines(), UTF_16LE, "\u010a\u0a00\nb\n", 0, Ending.OPEN))
                .containsExactly("\u010a\u0a00\n", "b\n");
    }

    @Test
    void recordsOfSeveralLines() {
        RecordCutter cutter = cutter("\\d", null);
        String text = "tail\n1 a\n at 2\n3 b\n at\n at";
        assertThat(cut(cutter, UTF_8, text, 0, Ending.OPEN)).containsExactly("tail\n", "1 a\n at 2\n");
        assertThat(cut(cutter, UTF_8, text, 0, Ending.LINES)).containsExactly("tail\n", "1 a\n at 2\n", "3 b\n at\n");
        assertThat(cut(cutter, UTF_8, text, 0, Ending.ALL)).containsExactly("tail\n", "1 a\n at 2\n", "3 b\n at\n at");
    }

    @Test
    void aFooterEndsTheFile() {
        RecordCutter cutter = cutter(null, "^EOF");
        byte[] bytes = "a\nEOF 1\nb\n".getBytes(UTF_8);
        Cut cut = cutter.cut(bytes, 0, bytes.length, PLAIN_TEXT, CutState.PLAIN, Ending.OPEN);
        assertThat(texts(cut, bytes, UTF_8)).containsExactly("a\n");
        assertThat(cut.state().ended()).isTrue();
        assertThat(cut.consumed()).isEqualTo(bytes.length);
    }

    @Test
    void aLineThatIsTooLongIsSplitHoweverItArrives() {
        String text = "a\n" + "x".repeat(3000) + "\nb\n";
        byte[] bytes = text.getBytes(UTF_8);
        Random random = new Random(3);
        for (int run = 0; run < 50; run++) {
            List<String> found = new ArrayList<>();
            CutState state = CutState.PLAIN;
            int from = 0;
            for (int to = 0; to < bytes.length; ) {
                to = Math.min(bytes.length, to + 1 + random.nextInt(1500));
                Cut cut = lines().cut(bytes, from, to, PLAIN_TEXT, state, Ending.OPEN);
                found.addAll(texts(cut, bytes, UTF_8));
                from = cut.consumed();
                state = cut.state();
            }
            assertThat(found).hasSize(6).startsWith("a\n").endsWith("b\n").allMatch(it -> it.length() <= 1000);
            assertThat(String.join("", found)).isEqualTo(text);
        }
    }

    @Test
    void aLineEndThatComesLateMakesNoRecordOfItsOwn() {
        byte[] bytes = "\nb\n".getBytes(UTF_8);
        Cut cut = lines().cut(bytes, 0, bytes.length, PLAIN_TEXT, new CutState(0, false, true, false), Ending.OPEN);
        assertThat(texts(cut, bytes, UTF_8)).containsExactly("b\n");
    }

    @Test
    void aLongLineWithinARecordOfSeveralLinesLosesNothing() {
        String text = "1 a\n" + " ".repeat(969) + "EOF" + "x".repeat(500) + "\n at\n2 b";
        assertThat(String.join("", cut(cutter("\\d", "^EOF"), UTF_8, text, 0, Ending.ALL)))
                .isEqualTo(text);
    }

    @Test
    void aLongHeaderLineIsSkippedWithoutTheLineAfterIt() {
        byte[] bytes = ("h".repeat(1500) + "\na\n").getBytes(UTF_8);
        Cut first = lines().cut(bytes, 0, 1200, PLAIN_TEXT, CutState.begin(1), Ending.OPEN);
        assertThat(first.records()).isEmpty();
        Cut rest = lines().cut(bytes, first.consumed(), bytes.length, PLAIN_TEXT, first.state(), Ending.OPEN);
        assertThat(texts(rest, bytes, UTF_8)).containsExactly("a\n");
    }
}
