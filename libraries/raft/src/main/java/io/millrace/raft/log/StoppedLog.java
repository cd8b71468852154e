package io.millrace.raft.log;

import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.common.log.ReplicatedStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log of one group on a stopped server, which is read without Ratis and never changed.
 *
 * <p>A follower stores an entry before it learns of the commit, so acknowledged entries may lie beyond the commit index that it
 * knows. All entries are therefore applied, as they would be if this replica became the leader.
 *
 * <p>Other logs of the group can take the state further: those in quarantine, and those of other servers, whose own stores may be
 * corrupt. Two logs that have the same entry have the same history up to it. Each entry is taken from the log with the most recent
 * end among those that continue the state, so a later term replaces entries that were never committed.
 */
public final class StoppedLog {
    private static final Logger LOG = LoggerFactory.getLogger(StoppedLog.class);

    private final GroupId group;
    private final Path relativeDir;
    private final Path groupDir;
    private final boolean forgotten;

    /** The directories of all stopped hosts, beginning with this log's. */
    private final List<Path> hosts;

    /**
     * The result of a replay.
     *
     * @param position the last entry that the state now has
     * @param fault why later entries that this server once had may be missing
     */
    public record Replayed(LogPosition position, Optional<String> fault) {}

    private StoppedLog(GroupId group, Path relativeDir, boolean forgotten, List<Path> hosts) {
        this.group = group;
        this.relativeDir = relativeDir;
        this.forgotten = forgotten;
        this.hosts = hosts;
        groupDir = hosts.get(0).resolve(relativeDir);
    }

    /**
     * Finds a group's log in the directory of a Raft host. It is empty if there is none.
     *
     * @param others the directories of the cluster's other stopped hosts
     */
    public static StoppedLog of(Path storageDir, List<Path> others, String clusterName, GroupId group)
            throws IOException {
        Path log = Path.of("log", new GroupUuid(clusterName).of(group).getUuid().toString());
        List<Path> hosts = Stream.concat(Stream.of(storageDir), others.stream()).toList();
        return new StoppedLog(group, log, new ForgottenLogs(storageDir).contains(group), hosts);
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
        List<IntactEntries> logs = new ArrayList<>();
        Optional<String> fault = Optional.empty();
        LogFiles files = LogFiles.listUnpurged(groupDir, applied);
        if (!exists()) {
            fault = Optional.of("its log " + groupDir + " is missing");
        } else if (!new Installation(groupDir).hasReplaced(files, applied)) {
            giveFiles(files, state, applied.index(), scratch);
            logs.add(new IntactEntries(groupDir, applied, true));
            fault = faultOf(files, logs.get(0).reach());
        }
        logs.addAll(spares(applied));
        Replay replay = new Replay(state, applied, logs);
        for (Optional<IntactEntries> best = replay.best(); best.isPresent(); best = replay.best()) {
            if (!replay.follow(best.get())) {
                logs.remove(best.get());
                fault = Optional.of("the log " + best.get().directory() + " could not be read after index "
                        + replay.position.index());
            }
        }
        return new Replayed(replay.position, fault);
    }

    private Optional<String> faultOf(LogFiles files, LogPosition reach) throws IOException {
        if (forgotten) {
            return Optional.of("it had lost its log, and had not caught up yet");
        }
        LogCheck check = LogCheck.of(groupDir, files);
        return check.lastIndex() > reach.index()
                ? Optional.of("its log does not continue after index " + reach.index())
                : check.corruption();
    }

    private List<IntactEntries> spares(LogPosition applied) {
        List<Path> paths = new ArrayList<>();
        for (Path host : hosts) {
            paths.add(host.resolve(relativeDir));
            try {
                paths.addAll(new Quarantine(host).logs(group));
            } catch (IOException | UncheckedIOException e) {
                LOG.warn("{}: the quarantine of {} cannot be read, and is left out: {}", group, host, e.toString());
            }
        }
        paths.remove(groupDir);
        List<IntactEntries> spares = new ArrayList<>();
        for (Path path : paths) {
            try {
                spares.add(new IntactEntries(path, applied, false));
            } catch (IOException | UncheckedIOException e) {
                LOG.warn("{}: the log {} cannot be read, and is left out: {}", group, path, e.toString());
            }
        }
        return spares;
    }

    /** Applies entries to a state, each from the most recent log that continues it. */
    private static final class Replay {
        private final ReplicatedStateMachine<?> state;
        private final List<IntactEntries> logs;
        private LogPosition position;

        Replay(ReplicatedStateMachine<?> state, LogPosition position, List<IntactEntries> logs) {
            this.state = state;
            this.position = position;
            this.logs = logs;
        }

        Optional<IntactEntries> best() {
            return logs.stream()
                    .filter(log -> log.after(position).isPresent())
                    .max(Comparator.comparing(IntactEntries::last, DoubtfulTail.RECENCY));
        }

        /** Applies a log's entries for as long as it is the best. Returns false if it no longer has an entry that it had. */
        boolean follow(IntactEntries log) throws IOException {
            log.visit(position.index() + 1, (next, command) -> {
                if (!log.after(position).equals(Optional.of(next))) {
                    return false;
                }
                if (command.hasRemaining()) {
                    var unused = state.apply(next, command);
                } else {
                    state.advance(next);
                }
                position = next;
                return best().equals(Optional.of(log));
            });
            return !best().equals(Optional.of(log));
        }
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
