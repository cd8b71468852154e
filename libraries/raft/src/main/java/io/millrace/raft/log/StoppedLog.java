package io.millrace.raft.log;

import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The log of one group on a stopped server, which is read without Ratis and never changed.
 *
 * <p>A follower stores an entry before it learns of the commit, so acknowledged entries may lie beyond the commit index that it
 * knows. All entries are therefore applied, as they would be if this replica became the leader.
 */
public final class StoppedLog {
    private final Path groupDir;

    private final boolean forgotten;

    /**
     * The result of a replay.
     *
     * @param position the last entry that the state now has
     * @param fault why later entries that this server once had may be missing
     */
    public record Replayed(LogPosition position, Optional<String> fault) {}

    private StoppedLog(Path groupDir, boolean forgotten) {
        this.forgotten = forgotten;
        this.groupDir = groupDir;
    }

    /** Finds a group's log in the directory of a Raft host. It is empty if there is none. */
    public static StoppedLog of(Path storageDir, String clusterName, GroupId group) throws IOException {
        return new StoppedLog(
                storageDir
                        .resolve("log")
                        .resolve(new GroupUuid(clusterName).of(group).getUuid().toString()),
                new ForgottenLogs(storageDir).contains(group));
    }

    public boolean exists() {
        return Files.isDirectory(groupDir);
    }

    /** Returns whether the log may have lost acknowledged entries at its end. This reads its open file. */
    public boolean hasDoubtfulTail() throws IOException {
        List<LogFiles.Segment> open = LogFiles.list(groupDir).segments().stream()
                .filter(segment -> !segment.closed())
                .toList();
        return Files.exists(new DoubtfulTail(groupDir).marker())
                || LogCheck.of(groupDir, new LogFiles(open)).hasDoubtfulTail();
    }

    /**
     * Brings an open copy of the server's state up to the end of the log.
     *
     * @param applied the position of the state
     * @param scratch an empty directory on the state's file system
     */
    public Replayed replay(ReplicatedStateMachine<?> state, LogPosition applied, Path scratch) throws IOException {
        if (!exists()) {
            return new Replayed(applied, Optional.of("its log " + groupDir + " is missing"));
        }
        LogFiles files = LogFiles.listUnpurged(groupDir, applied);
        if (new Installation(groupDir).hasReplaced(files, applied)) {
            return new Replayed(applied, Optional.empty());
        }
        giveFiles(files, state, applied.index(), scratch);
        LogPosition at = applied;
        for (LogFiles.Segment segment : files.segments()) {
            if (segment.last() <= at.index()) {
                continue;
            }
            SegmentBytes file = SegmentBytes.read(segment.in(groupDir));
            for (SegmentBytes.Entry entry = file.search(0, at.index(), at.index() + 1);
                    entry != null
                            && entry.index() == at.index() + 1
                            && entry.index() <= segment.last()
                            && entry.term() >= at.term();
                    entry = file.entryAt(entry.end())) {
                at = new LogPosition(entry.term(), entry.index());
                ByteBuffer command = entry.command();
                if (command.hasRemaining()) {
                    var unused = state.apply(at, command);
                } else {
                    state.advance(at);
                }
            }
        }
        if (forgotten) {
            return new Replayed(at, Optional.of("it had lost its log, and had not caught up yet"));
        }
        LogCheck check = LogCheck.of(groupDir, files);
        return new Replayed(
                at,
                check.lastIndex() > at.index()
                        ? Optional.of("its log does not continue after index " + at.index())
                        : check.corruption());
    }

    /** The state links the files that it refers to. It gets copies of those that the server would change if it ran again. */
    private void giveFiles(LogFiles files, ReplicatedStateMachine<?> state, long applied, Path scratch)
            throws IOException {
        for (LogFiles.Segment segment : files.segments()) {
            if (segment.last() <= applied) {
                state.logFileClosed(new LogFile(segment.in(groupDir), segment.first(), segment.last()));
            } else if (segment.first() <= applied) {
                Path copy = Files.copy(segment.in(groupDir), scratch.resolve("log-" + segment.first()));
                state.logFileClosed(new LogFile(copy, segment.first(), applied));
                Files.delete(copy);
            }
        }
    }
}
