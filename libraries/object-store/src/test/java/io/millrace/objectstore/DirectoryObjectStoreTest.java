package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.objectstore.ObjectStore.Traits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryObjectStoreTest extends ObjectStoreContractTest {

    @TempDir
    Path directory;

    private ObjectStore objects(Path place) {
        return new DirectoryObjectStore(place, "archive", () -> 1, REMEDIES);
    }

    @Override
    ObjectStore objects() {
        return objects(directory);
    }

    @Override
    byte[] read(String key) throws IOException {
        return Files.readAllBytes(directory.resolve("archive").resolve(key));
    }

    @Test
    void leavesNothingButTheObject() throws IOException {
        Path folder = Files.createDirectories(directory.resolve("archive/logs"));
        Files.writeString(folder.resolve(".a.gz.17.part"), "half of an interrupted write");
        Files.writeString(folder.resolve(".b.gz.17.part"), "another object's");

        objects().discardInterrupted("logs/a.gz");
        objects().write("logs/a.gz", text("a"), Traits.NONE);

        try (Stream<Path> files = Files.list(folder)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder("a.gz", ".b.gz.17.part");
        }
    }

    @Test
    void listsWhileOtherObjectsComeAndGo() {
        ObjectStore store = objects();
        store.write("logs/stays", text("a"), Traits.NONE);
        CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 300; i++) {
                store.write("logs/" + i, text("b"), Traits.NONE);
                store.delete("logs/" + Math.max(0, i - 50));
            }
        });

        try {
            do {
                assertThat(store.entries("logs/", "", 100))
                        .extracting(ObjectStore.Entry::key)
                        .contains("logs/stays");
            } while (!writer.isDone());
        } finally {
            writer.join();
        }
    }

    @Test
    void makesNoDirectoryWhereADiskMayBeMissing() {
        Path place = directory.resolve("not-mounted");
        assertThatThrownBy(() -> objects(place).write("a", text("a"), Traits.NONE))
                .isInstanceOf(ObjectStoreException.class)
                .hasMessage("there is no directory " + place + "; fix NO_DIRECTORY");
        assertThatThrownBy(() -> objects(place).exists("a")).hasMessageStartingWith("there is no directory " + place);
        assertThat(place).doesNotExist();
    }

    @Test
    void namesAreUtf8InAnyLocale() {
        objects().write("städte/東京", text("a"), Traits.NONE);
        assertThat(objects().list("", "", 10)).containsExactly("städte/東京");
        assertThat(objects().folders("")).containsExactly("städte");
    }

    @Test
    void staysInItsDirectory() {
        assertThatThrownBy(() -> objects().write("../other/a", text("a"), Traits.NONE))
                .hasMessageStartingWith("'../other/a' points outside ");
        assertThat(directory.resolve("other")).doesNotExist();
    }

    @Test
    void saysWhatTheFileSystemHasAgainstIt() throws IOException {
        Files.createDirectories(directory.resolve("archive"));
        Files.writeString(directory.resolve("archive/logs"), "a file");
        assertThatThrownBy(() -> objects().write("logs/a", text("a"), Traits.NONE))
                .isInstanceOf(ObjectStoreException.class)
                .hasMessageStartingWith("cannot write " + directory.resolve("archive/logs/a"));
    }
}
