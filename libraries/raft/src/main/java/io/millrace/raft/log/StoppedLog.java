package io.millrace.raft.log;

import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * The log of one group on a stopped server, which is read without Ratis and never changed.
 *
 * <p>A follower stores an entry before it learns of the commit, so acknowledged entries may lie beyond the commit index that it
 * knows. All entries are therefore applied, as they would be if this replica became the leader.
 *
 * <p>Other logs of the group can take the state further: those in quarantine, and those of other servers, whose own stores may be
 * corrupt. Of the logs that continue the state, the one with the most recent end is applied, until none has more.
 */
public final class StoppedLog {
    private final Path groupDir;

    private final boolean forgotten;
    private final List<Path> spares;

    /**
     * The result of a replay.
     *
     * @param position the last entry that the state now has
     * @param fault why later entries that this server once had may be missing
     */
    public record Replayed(LogPosition position, Optional<String> fault) {}

    private StoppedLog(Path groupDir, boolean forgotten, List<Path> spares) {
        this.spares = spares;
        this.forgotten = forgotten;
        this.groupDir = groupDir;
    }

    /**
     * Finds a group's log in the directory of a Raft host. It is empty if there is none.
     *
     * @param others the directories of the cluster's other stopped hosts
     */
    public static StoppedLog of(Path storageDir, List<Path> others, String clusterName, GroupId group)
            throws IOException {
        Path log = Path.of("log", new GroupUuid(clusterName).of(group).getUuid().toString());
        List<Path> spares = new ArrayList<>(new Quarantine(storageDir).logs(group));
        for (Path other : others) {
            spares.add(other.resolve(log));
            spares.addAll(new Quarantine(other).logs(group));
        }
        return new StoppedLog(storageDir.resolve(log), new ForgottenLogs(storageDir).contains(group), spares);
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
     * Brings an open copy of the server's state up to the end of the logs.
     *
     * @param applied the position of the state
     * @param scratch an empty directory on the state's file system
     */
    public Replayed replay(ReplicatedStateMachine<?> state, LogPosition applied, Path scratch) throws IOException {
        Replayed own = check(applied);
        boolean isUsable = exists() && !isReplaced(applied);
        if (isUsable) {
            giveFiles(LogFiles.listUnpurged(groupDir, applied), state, applied.index(), scratch);
        }
        Optional<Path> best = isUsable ? Optional.of(groupDir) : Optional.empty();
        LogPosition end = own.position();
        LogPosition at = applied;
        while (true) {
            for (Path spare : spares) {
                LogPosition reach = continues(spare, at, applied) ? walk(spare, at, (position, command) -> {}) : at;
                if (DoubtfulTail.RECENCY.compare(reach, end) > 0) {
                    best = Optional.of(spare);
                    end = reach;
                }
            }
            if (end.equals(at)) {
                return new Replayed(at, own.fault());
            }
            at = walk(best.orElseThrow(), at, (position, command) -> {
                if (command.hasRemaining()) {
                    var unused = state.apply(position, command);
                } else {
                    state.advance(position);
                }
            });
            end = at;
        }
    }

    /** Returns how far the server's own log would take its state. */
    private Replayed check(LogPosition applied) throws IOException {
        if (!exists()) {
            return new Replayed(applied, Optional.of("its log " + groupDir + " is missing"));
        }
        if (isReplaced(applied)) {
            return new Replayed(applied, Optional.empty());
        }
        LogPosition end = walk(groupDir, applied, (position, command) -> {});
        if (forgotten) {
            return new Replayed(end, Optional.of("it had lost its log, and had not caught up yet"));
        }
        LogCheck check = LogCheck.of(groupDir, LogFiles.listUnpurged(groupDir, applied));
        return new Replayed(
                end,
                check.lastIndex() > end.index()
                        ? Optional.of("its log does not continue after index " + end.index())
                        : check.corruption());
    }

    private boolean isReplaced(LogPosition applied) throws IOException {
        return new Installation(groupDir).hasReplaced(LogFiles.listUnpurged(groupDir, applied), applied);
    }

    /**
     * Returns whether another log has the same history up to a position. That is so if it has the same entry there. It is also so if
     * it begins just after a committed position, because only committed entries are purged.
     */
    private static boolean continues(Path log, LogPosition position, LogPosition committed) throws IOException {
        LogFiles files = LogFiles.list(log);
        for (LogFiles.Segment segment : files.segments()) {
            if (segment.first() <= position.index() && position.index() <= segment.last()) {
                SegmentBytes.Entry entry =
                        SegmentBytes.read(segment.in(log)).search(0, position.index() - 1, position.index());
                return entry != null && entry.term() == position.term();
            }
        }
        return position.equals(committed) && files.firstIndex().orElse(-1) == position.index() + 1;
    }

    /** Visits the intact entries that follow a position without a gap, and returns the position of the last one. */
    private static LogPosition walk(Path log, LogPosition from, BiConsumer<LogPosition, ByteBuffer> visitor)
            throws IOException {
        LogPosition at = from;
        for (LogFiles.Segment segment : LogFiles.list(log).segments()) {
            if (segment.last() <= at.index()) {
                continue;
            }
            if (segment.first() > at.index() + 1) {
                break;
            }
            SegmentBytes file = SegmentBytes.read(segment.in(log));
            for (SegmentBytes.Entry entry = file.search(0, at.index(), at.index() + 1);
                    entry != null
                            && entry.index() == at.index() + 1
                            && entry.index() <= segment.last()
                            && entry.term() >= at.term();
                    entry = file.entryAt(entry.end())) {
                at = new LogPosition(entry.term(), entry.index());
                visitor.accept(at, entry.command());
            }
        }
        return at;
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
