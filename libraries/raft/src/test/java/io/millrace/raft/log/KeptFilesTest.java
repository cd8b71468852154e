package io.millrace.raft.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.log.LogFile;
import io.millrace.testkit.RecordingStateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeptFilesTest {

    private final RecordingStateMachine state = new RecordingStateMachine(new RecordingStateMachine.Disk());

    @TempDir
    private Path directory;

    @Test
    void aFileThatAListingMissedIsNotSkipped() throws IOException {
        KeptFiles kept = new KeptFiles(state, directory);

        assertThat(kept.give(add("log_0-2", "log_6-7"), 9)).isEqualTo(2);
        assertThat(kept.give(add("log_3-5"), 9)).isEqualTo(7);
        assertThat(state.logFiles().keySet()).extracting(LogFile::first).containsExactly(0L, 3L, 6L);
    }

    /** Its last entries may never have been committed, and would hide the checkpoint's. */
    @Test
    void ofAReplacedLogOnlyTheAppliedFilesAreGiven() throws IOException {
        KeptFiles kept = new KeptFiles(state, directory);
        add("log_0-2", "log_3-4");
        kept.logIsReplaced(3, 5);

        assertThat(kept.give(add("log_6-7"), 7)).isEqualTo(7);
        assertThat(state.logFiles().keySet()).extracting(LogFile::first).containsExactly(0L, 6L);
    }

    private LogFiles add(String... names) throws IOException {
        for (String name : names) {
            Files.createFile(
                    Files.createDirectories(directory.resolve("current")).resolve(name));
        }
        return LogFiles.list(directory);
    }
}
