package io.millrace.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EscapingStreamTest {

    @ParameterizedTest
    @ValueSource(ints = {0, '\r', 0x1b, 0x7f, 0x9f, 0x2028, 0x202e, 0x2066, 0x2069})
    void aControlCharacterIsEscapedAlsoAtTheEndOfALine(int control) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (PrintStream out = new EscapingStream(new PrintStream(bytes, true, UTF_8), List.of())) {
            out.println("a" + Character.toString(control));
        }

        assertThat(bytes.toString(UTF_8)).isEqualTo("a\\u%04x%n", control);
    }
}
