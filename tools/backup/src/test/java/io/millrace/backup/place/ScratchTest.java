package io.millrace.backup.place;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScratchTest {

    @Test
    void filesWaitBesideTheRecordsOfAServer(@TempDir Path records) {
        assertThat(Scratch.beside(records, 85)).isEqualTo(new Scratch(records, 85));
    }

    @Test
    void elsewhereTheyAreTemporaryFiles(@TempDir Path directory) {
        assertThat(Scratch.beside(directory.resolve("missing"), 85))
                .isEqualTo(new Scratch(Path.of(System.getProperty("java.io.tmpdir")), 100));
    }
}
