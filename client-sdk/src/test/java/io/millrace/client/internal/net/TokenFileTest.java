package io.millrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.SavedText;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenFileTest {

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);

    @TempDir
    Path directory;

    @Test
    void isReadAgainWhenItChanges() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "first.a_b-c.~+/==\n");
        TokenFile token = new TokenFile(file, env.time());
        assertThat(token.token()).isEqualTo("first.a_b-c.~+/==");
        Files.writeString(file, "second");
        env.runFor(Duration.ofSeconds(1));
        assertThat(token.token()).isEqualTo("second");
    }

    @Test
    void keepsTheLastTokenWhileThereIsNone() throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "first");
        TokenFile token = new TokenFile(file, env.time());
        Files.writeString(file, "");
        env.runFor(Duration.ofSeconds(1));
        assertThat(token.token()).isEqualTo("first");
        Files.delete(file);
        env.runFor(Duration.ofSeconds(1));
        assertThat(token.token()).isEqualTo("first");
        Files.writeString(file, "second");
        env.runFor(Duration.ofSeconds(1));
        assertThat(token.token()).isEqualTo("second");
    }

    @Test
    void isReadAsPeopleSaveIt() throws IOException {
        for (SavedText saved : SavedText.values()) {
            Path file = Files.write(directory.resolve("token"), saved.bytes("first.a_b-c\n"));
            assertThat(new TokenFile(file, env.time()).token()).as(saved.name()).isEqualTo("first.a_b-c");
        }
    }

    @Test
    void mustHaveATokenAtFirst() throws IOException {
        Path file = directory.resolve("token");
        assertRefused(file, "there is no token file " + file);
        assertRefused(directory, "cannot read the token file " + directory);
        Files.writeString(file, "token", StandardCharsets.UTF_16LE);
        assertRefused(
                file,
                "cannot read the token file " + file + ": line 1 contains a zero byte, perhaps UTF-16 without a"
                        + " byte-order mark; save the file as UTF-8");
        for (String text : List.of("", "\n", "two words", "{\"token\": \"secret\"}", "first\nsecond", "t\u00f6ken")) {
            Files.writeString(file, text);
            assertRefused(file, "there is no token in " + file + "; the file must contain only the token");
        }
    }

    private void assertRefused(Path file, String why) {
        assertThatThrownBy(() -> new TokenFile(file, env.time()))
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT))
                .hasMessageStartingWith(why);
    }
}
