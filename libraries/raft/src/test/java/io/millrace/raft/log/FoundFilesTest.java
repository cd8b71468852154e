package io.millrace.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FoundFilesTest {

    @TempDir
    Path dir;

    private final List<String> done = new ArrayList<>();
    private final FoundFiles found =
            new FoundFiles(path -> done.add("sync " + name(path)), path -> done.add("rewrite " + name(path)));

    @Test
    void writesTheOpenLogFileAnewAndSyncsTheOthersThenTheirNames() throws IOException {
        Path current = Files.createDirectories(dir.resolve("group/current"));
        for (String file : List.of("raft-meta", "log_inprogress_20", "log_0-9", "log_10-19")) {
            Files.writeString(current.resolve(file), "x");
        }
        found.makeDurable(dir.resolve("group"));
        assertThat(done)
                .containsExactly(
                        "sync group/current/log_0-9",
                        "sync group/current/log_10-19",
                        "rewrite group/current/log_inprogress_20",
                        "sync group/current/raft-meta",
                        "sync group/current",
                        "sync group");
    }

    @Test
    void aGroupThatHasNotRunHasNothingToSync() throws IOException {
        found.makeDurable(dir.resolve("none"));
        assertThat(done).isEmpty();
    }

    @Test
    void syncsTheNamesOfWhatIsDecidedByThem() throws IOException {
        Files.createDirectories(dir.resolve("forgotten"));
        Files.createDirectories(dir.resolve("members"));
        found.makeNamesDurable(dir);
        assertThat(done).containsExactly("sync forgotten", "sync members", "sync ");
    }

    private String name(Path path) {
        return dir.relativize(path).toString();
    }
}
