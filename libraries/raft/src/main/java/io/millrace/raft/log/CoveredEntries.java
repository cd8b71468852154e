package io.millrace.raft.log;

import io.millrace.common.log.LogPosition;
import io.millrace.raft.ratis.LogDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The entries of a stopped log that the durable state already contains. A start does not need them, so corruption among them costs only
 * what a purge would have removed: the replica keeps its term, its vote and all later entries. Unlike a purge, the removal may end in the
 * middle of a file, and so takes these steps:
 *
 * <ol>
 *   <li>{@link #separate} copies the later entries of that file into a new one. The old one must not change, because the state may
 *       already have a link to all of it.
 *   <li>The caller gives the old files to the state, and writes the {@link LogStart}.
 *   <li>{@link #delete} deletes the old files, beginning with the oldest.
 * </ol>
 *
 * <p>After a crash, the log either passes its check, or fails it only in the old files. The next start then repeats the steps.
 *
 * @param state the position of the durable state
 */
public record CoveredEntries(Path groupDir, LogPosition state) {

    /** Makes the later entries begin in a file of their own. The log must have passed {@link LogCheck#after}. */
    public void separate() throws IOException {
        long index = state.index();
        for (LogFiles.Segment segment : LogFiles.list(groupDir).segments()) {
            Path rest = new LogFiles.Segment(index + 1, segment.last(), 0, 0).in(groupDir);
            if (segment.first() > index || segment.last() <= index || Files.exists(rest)) {
                continue;
            }
            SegmentBytes file = SegmentBytes.read(segment.in(groupDir));
            if (!file.isComplete()) {
                throw new IOException(
                        segment.in(groupDir) + " cannot be read. Check the disk and start the server again");
            }
            LogDisk.replace(rest, file.asFileFrom(file.positionAfter(index)));
        }
    }

    public void delete() throws IOException {
        for (LogFiles.Segment segment : LogFiles.list(groupDir).segments()) {
            if (segment.first() <= state.index()) {
                LogDisk.delete(segment.in(groupDir));
            }
        }
    }
}
