package io.millrace.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.raft.checkpoint.CopyStatus;
import io.millrace.testkit.SimulatedEnvironment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupProgressTest {
    @Test
    void theThirdCopyInARowIsStalled(@TempDir Path directory) {
        GroupProgress progress = new GroupProgress(directory, new SimulatedEnvironment(1).time());
        List<Boolean> stalled = new ArrayList<>();
        for (int copy = 0; copy < 4; copy++) {
            if (copy == 3) {
                progress.caughtUp();
            }
            progress.copying(CopyStatus.STARTING);
            stalled.add(progress.copy().orElseThrow().stalled());
            progress.copyInstalled();
            progress.copyEnded();
        }

        assertThat(stalled).containsExactly(false, false, true, false);
    }
}
