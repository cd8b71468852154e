package io.millrace.sql;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.SavedText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The scripts have only a comment, so that the command ends before it connects. */
class ScriptFileTest {

    private static final String SCRIPT = "-- K\u00f6ln\n";

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void aByteOrderMarkIsNotAStatement(SavedText saved) throws IOException {
        assertThat(run(saved.bytes(SCRIPT))).contains("there is no statement to run");
    }

    @Test
    void anotherEncodingIsRejected() throws IOException {
        assertThat(run(SCRIPT.getBytes(UTF_16LE)))
                .contains("script.sql: line 1 contains a zero byte")
                .contains("save the file as UTF-8");
    }

    private String run(byte[] script) throws IOException {
        Path file = Files.write(directory.resolve("script.sql"), script);
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(printed, true, UTF_8);
        assertThat(SqlMain.run(out, out, new String[] {"-f", file.toString()})).isEqualTo(SqlFailure.USAGE);
        return printed.toString(UTF_8);
    }
}
