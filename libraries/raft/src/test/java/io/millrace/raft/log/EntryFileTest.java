package io.millrace.raft.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.SectorReader;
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

        DurableFiles.write(copy, EntryFile.contentsUpTo(entriesUpTo(9), 7));

        assertThat(copy).hasSameBinaryContentAs(entriesUpTo(7));
    }

    @ParameterizedTest
    @ValueSource(longs = {5, 6, 7})
    void aCorruptEntryStaysCorruptInAShortenedCopy(long index) throws IOException {
        Path copy = directory.resolve("copy");

        DurableFiles.write(copy, EntryFile.contentsUpTo(corrupt(entriesUpTo(9), index), 7));

        assertThat(copy).hasSameBinaryContentAs(corrupt(entriesUpTo(7), index));
        assertThat(EntryFile.intactCommands(copy, 5, 7, SectorReader.SYSTEM)).isEmpty();
    }

    private Path entriesUpTo(long last) throws IOException {
        Path file = directory.resolve("up-to-" + last);
        DurableFiles.write(file, EntryFile.contents(5, last, index -> UTF_8.encode("command " + index)));
        return file;
    }

    private static Path corrupt(Path file, long index) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        bytes[(int) EntryFile.scan(file).position(index)] ^= 1;
        return Files.write(file, bytes);
    }
}
