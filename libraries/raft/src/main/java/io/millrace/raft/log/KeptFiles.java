package io.millrace.raft.log;

import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/**
 * Gives the state machine the log's files before they go: a state may refer to the log instead of storing its commands again. Its
 * callers see to it that no file is deleted that was not given. One thread at a time.
 */
public final class KeptFiles {

    private final ReplicatedStateMachine<?> state;
    private final Path groupDir;
    private long given = -1;

    public KeptFiles(ReplicatedStateMachine<?> state, Path groupDir) {
        this.state = state;
        this.groupDir = groupDir;
    }

    /**
     * Gives all closed files whose entries are applied.
     *
     * @return the last index up to which everything was given, or is in no file any more
     */
    public synchronized long give(LogFiles files, long applied) {
        long next = files.firstIndex().orElse(0);
        for (LogFiles.Segment segment : files.segments()) {
            // A listing can miss a file that is being renamed.
            boolean followsGap = segment.first() > Math.max(next, given + 1);
            if (!segment.closed() || segment.last() > applied || followsGap) {
                break;
            }
            next = segment.last() + 1;
            if (segment.last() > given) {
                state.logFileClosed(new LogFile(segment.in(groupDir), segment.first(), segment.last()));
                given = segment.last();
            }
        }
        return given;
    }

    /**
     * As {@link #give}, for a log that does not run and may not go on with the files that it has. Also gives the open one: what is
     * applied of it never changes, whatever becomes of the rest.
     */
    public synchronized void giveAll(LogFiles files, long applied) throws IOException {
        if (new Installation(groupDir).isUnfinished()) {
            return;
        }
        give(files, applied);
        for (LogFiles.Segment segment : files.segments()) {
            Path path = segment.in(groupDir);
            long last = segment.closed() ? segment.last() : lastIn(EntryFile.scan(path), applied);
            if (last > given && segment.first() <= applied && last >= segment.first()) {
                state.logFileClosed(new LogFile(path, segment.first(), Math.min(last, applied)));
            }
        }
    }

    /** A read error may hide the end of the open file, which has at least all that is applied. */
    private static long lastIn(EntryFile open, long applied) {
        return open.wasReadable() ? open.last() : applied;
    }

    /**
     * A checkpoint is about to replace the log up to an index. The applied files are given, because the old state may survive a crash. The
     * others are never given, because they may have uncommitted entries.
     */
    public synchronized void logIsReplaced(long applied, long index) throws IOException {
        give(LogFiles.list(groupDir), applied);
        given = Math.max(given, index);
    }

    /** Another log begins, which may have entries again that were given. */
    public synchronized void forget() {
        given = -1;
    }

    /** The log is about to lose all that is applied. */
    public synchronized void logIsCut(LogPosition applied) {
        try {
            give(LogFiles.list(groupDir), applied.index());
            state.logIsCut(applied.index());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list " + groupDir, e);
        }
    }
}
