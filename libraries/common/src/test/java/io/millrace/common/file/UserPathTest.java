package io.millrace.common.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class UserPathTest {

    private static final Path HOME = Path.of(System.getProperty("user.home"));

    @Test
    void theTildeIsTheHomeDirectory() {
        assertThat(UserPath.of("~/millrace/data")).isEqualTo(HOME.resolve("millrace/data"));
        assertThat(UserPath.of("~")).isEqualTo(HOME);
    }

    @Test
    void otherPathsStayAsTheyAre() {
        for (String path : new String[] {"data", "/var/lib/millrace", "./~/data", "~ann/data", "a/~/b", "", "/"}) {
            assertThat(UserPath.of(path)).isEqualTo(Path.of(path));
        }
    }

    /** Servers may have stored their data there. */
    @Test
    void aDirectoryOfThatNameIsFound() throws IOException {
        Path literal = Path.of("~/millrace-user-path-test");
        Files.createDirectories(literal);
        try {
            assertThat(UserPath.of(literal.toString())).isEqualTo(literal);
        } finally {
            Files.delete(literal);
            Files.delete(literal.getParent());
        }
    }
}
