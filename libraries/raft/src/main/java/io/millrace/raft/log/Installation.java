package io.millrace.raft.log;

import io.millrace.common.log.LogPosition;
import io.millrace.raft.ratis.ConfigurationFile;
import io.millrace.raft.ratis.LogDisk;
import io.millrace.raft.ratis.SyncMark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Makes the installation of a checkpoint atomic, although it changes both the state and the log. The steps are:
 *
 * <ol>
 *   <li>Write an intent, with the checkpoint's position and the group's members.
 *   <li>Replace the state, which is atomic by itself. This is the commit point.
 *   <li>Write the {@link LogStart}, and delete the old log from its newest file.
 *   <li>Rename the intent to Ratis' file of the configuration, whose format it has.
 * </ol>
 *
 * <p>A start that finds the intent looks at the state. If that is at the intent's position, it repeats steps 3 and 4. Otherwise the
 * old state and its log are untouched, and it deletes the intent. The leader hears of nothing before step 4.
 */
public record Installation(Path groupDir) {

    /** @param configuration the members, with the checkpoint's term and index */
    public void begin(LogEntryProto configuration) throws IOException {
        LogDisk.replace(intent(), ConfigurationFile.encode(configuration));
    }

    public void finish() throws IOException {
        LogDisk.rename(intent(), intent().resolveSibling("raft-meta.conf"));
    }

    public boolean isUnfinished() {
        return Files.exists(intent());
    }

    /** Finishes or abandons an interrupted installation. The state must be durable, and the log must not run. */
    public void recover(LogPosition state) throws IOException {
        if (!isCommitted(state)) {
            LogDisk.delete(intent());
            return;
        }
        new LogStart(groupDir).set(state);
        LogFiles files = LogFiles.list(groupDir);
        if (hasReplaced(files, state)) {
            SyncMark.clear(groupDir);
            for (int i = files.segments().size() - 1; i >= 0; i--) {
                LogDisk.delete(files.segments().get(i).in(groupDir));
            }
        }
        finish();
    }

    /**
     * Returns whether the files are the old log of an installed state. They may have entries that were never committed, and must not
     * be read. A log that begins after the state is new: an earlier version, which ignores the intent, has run in between.
     */
    boolean hasReplaced(LogFiles files, LogPosition state) throws IOException {
        return isCommitted(state) && files.firstIndex().orElse(Long.MAX_VALUE) <= state.index();
    }

    private boolean isCommitted(LogPosition state) throws IOException {
        if (!isUnfinished()) {
            return false;
        }
        LogEntryProto intent = LogEntryProto.parseFrom(Files.readAllBytes(intent()));
        return state.equals(new LogPosition(intent.getTerm(), intent.getIndex()));
    }

    private Path intent() {
        return groupDir.resolve("current").resolve("installation");
    }
}
