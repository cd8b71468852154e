package io.millrace.local;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClassArchiveTest {

    @TempDir
    Path directory;

    private Path jar;
    private Path library;

    @BeforeEach
    void makeJars() throws IOException {
        jar = Files.createFile(directory.resolve("millrace.jar"));
        library =
                Files.createFile(Files.createDirectory(directory.resolve("lib")).resolve("any.jar"));
        old(jar);
        old(library);
    }

    @Test
    void isWrittenByTheFirstServerAndUsedByAllLaterOnes() throws IOException {
        assertThat(archive().options(false)).isEmpty();
        assertThat(archive().options(true)).contains("-XX:ArchiveClassesAtExit=classes.jsa");

        Path home = Files.createDirectory(directory.resolve("server-1"));
        Files.createFile(home.resolve("classes.jsa"));
        archive().take(home.resolve("server.log"));

        Path file = directory.resolve("millrace-server-java17.jsa");
        assertThat(file).exists();
        assertThat(archive().isMissing()).isFalse();
        assertThat(archive().options(true))
                .isEqualTo(archive().options(false))
                .contains("-XX:SharedArchiveFile=" + file);
    }

    @Test
    void isWrittenAgainWhenALibraryHasChanged() throws IOException {
        Path file = Files.createFile(directory.resolve("millrace-server-java17.jsa"));
        assertThat(archive().isMissing()).isFalse();
        Files.setLastModifiedTime(library, FileTime.fromMillis(file.toFile().lastModified() + 1_000));
        assertThat(archive().isMissing()).isTrue();
    }

    @Test
    void isOfJarsAlone() {
        assertThat(ClassArchive.of(directory.toString(), "17").options(true)).isEmpty();
        assertThat(ClassArchive.of(jar + ":" + library, "17").options(true)).isEmpty();
    }

    private ClassArchive archive() {
        return ClassArchive.of(jar.toString(), "17");
    }

    private static void old(Path file) throws IOException {
        Files.setLastModifiedTime(file, FileTime.fromMillis(1_000_000));
    }
}
