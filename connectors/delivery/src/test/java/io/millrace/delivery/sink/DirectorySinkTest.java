package io.millrace.delivery.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.delivery.sink.Sink.Traits;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySinkTest extends SinkContractTest {

    @TempDir
    Path directory;

    private Sink sink(Path place) {
        return new Places(List.of(Place.parse("archive=" + place)), new SimulatedEnvironment(1).random("sinks"))
                .sink("archive");
    }

    @Override
    Sink sink() {
        return sink(directory);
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

        sink().discardInterrupted("logs/a.gz");
        sink().write("logs/a.gz", text("a"), Traits.NONE);

        try (Stream<Path> files = Files.list(folder)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder("a.gz", ".b.gz.17.part");
        }
    }

    @Test
    void makesNoDirectoryWhereADiskMayBeMissing() {
        Path place = directory.resolve("not-mounted");
        assertThatThrownBy(() -> sink(place).write("a", text("a"), Traits.NONE))
                .isInstanceOf(SinkException.class)
                .hasMessage("there is no directory " + place
                        + " on this server; make it, mount its disk, or correct delivery.places");
        assertThatThrownBy(() -> sink(place).exists("a")).hasMessageStartingWith("there is no directory " + place);
        assertThat(place).doesNotExist();
    }

    @Test
    void staysInItsDirectory() {
        assertThatThrownBy(() -> sink().write("../other/a", text("a"), Traits.NONE))
                .hasMessageStartingWith("'../other/a' leads out of ");
        assertThat(directory.resolve("other")).doesNotExist();
    }

    @Test
    void saysWhatTheFileSystemHasAgainstIt() throws IOException {
        Files.createDirectories(directory.resolve("archive"));
        Files.writeString(directory.resolve("archive/logs"), "a file");
        assertThatThrownBy(() -> sink().write("logs/a", text("a"), Traits.NONE))
                .isInstanceOf(SinkException.class)
                .hasMessageStartingWith("cannot write " + directory.resolve("archive/logs/a"));
    }
}
