package io.millrace.raft.log;

import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * The log that a checkpoint replaces. Its unapplied entries may never have been committed. Beside the checkpoint, a start or a salvage
 * would take them for applied ones, so they must leave the disk first. Ratis deletes them on its own thread, and does not say when.
 *
 * @param applied the last index of the old state
 * @param checkpoint the last index of the new state
 */
public record ReplacedLog(Path groupDir, long applied, long checkpoint) {
    private static final Duration PAUSE = Duration.ofMillis(10);
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /** Returns when the unapplied entries are durably deleted. It counts pauses, so that a suspended process does not time out. */
    public void awaitDeletion() throws IOException {
        for (long pauses = 0; hasUnappliedEntries(); pauses++) {
            if (pauses == TIMEOUT.dividedBy(PAUSE)) {
                throw new IOException(
                        "The old log in " + groupDir + " was not deleted within " + TIMEOUT.toSeconds() + " s.");
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        Path current = groupDir.resolve("current");
        if (Files.isDirectory(current)) {
            DurableFiles.sync(current);
        }
    }

    /** Ratis renames the open file once before it deletes it, and a listing at that moment may have neither name. */
    private boolean hasUnappliedEntries() throws IOException {
        for (int listing = 0; listing < 2; listing++) {
            for (LogFiles.Segment segment : LogFiles.list(groupDir).segments()) {
                if (segment.first() <= checkpoint && lastIndex(segment) >= Math.max(segment.first(), applied + 1)) {
                    return true;
                }
            }
        }
        return false;
    }

    private long lastIndex(LogFiles.Segment segment) throws IOException {
        try {
            return segment.closed()
                    ? segment.last()
                    : EntryFile.scan(segment.in(groupDir)).last();
        } catch (NoSuchFileException renamed) {
            return Long.MAX_VALUE;
        }
    }
}
