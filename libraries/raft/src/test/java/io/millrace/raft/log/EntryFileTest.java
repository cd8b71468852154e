package io.millrace.raft.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EntryFileTest {

    @TempDir
    Path directory;

    @Test
    void aShortenedCopyEndsAtTheIndex() throws IOException {
        Path copy = directory.resolve("copy");

        EntryFile.copyUpTo(entriesUpTo(9), 7, copy);

        assertThat(copy).hasSameBinaryContentAs(entriesUpTo(7));
    }

    @ParameterizedTest
    @ValueSource(longs = {5, 6, 7})
    void aCorruptEntryStaysCorruptInAShortenedCopy(long index) throws IOException {
        Path copy = directory.resolve("copy");

        EntryFile.copyUpTo(corrupt(entriesUpTo(9), index), 7, copy);

        assertThat(copy).hasSameBinaryContentAs(corrupt(entriesUpTo(7), index));
        assertThat(EntryFile.isIntact(copy, 5, 7)).isFalse();
    }

    private Path entriesUpTo(long last) throws IOException {
        Path file = directory.resolve("up-to-" + last);
        EntryFile.write(file, 5, last, index -> UTF_8.encode("command " + index));
        return file;
    }

    private static Path corrupt(Path file, long index) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[(int) EntryFile.scan(file).position(index)] ^= 1;
        return Files.write(file, bytes);
    }
}
