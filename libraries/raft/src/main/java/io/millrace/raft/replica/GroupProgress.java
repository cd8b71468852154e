package io.millrace.raft.replica;

import io.millrace.common.env.TimeSource;
import io.millrace.common.log.LogPosition;
import io.millrace.raft.RaftTuning;
import io.millrace.raft.checkpoint.CopyStatus;
import io.millrace.raft.log.DoubtfulTail;
import java.nio.file.Path;
import java.util.Optional;

/**
 * How far one replica is. Written by the updater thread and the host's maintenance thread, read by anybody.
 */
public final class GroupProgress {
    /** A second copy is normal if the leader has changed during the first. */
    private static final int MAX_FRUITLESS_COPIES = 2;

    /** Small entries take far more heap than log, and stay until they are flushed. */
    private static final long MAX_UNFLUSHED_ENTRIES = 50_000;

    static final String OVERTAKEN = "but the leader's log has moved on before each of its earlier copies was installed;"
            + " see docs/reference/replica-repair.md#long-copies";

    private final Path directory;
    private final TimeSource time;
    private final DoubtfulTail doubt;
    private long unflushedBytes;
    private long oldestUnflushedNanos;
    private LogPosition applied = LogPosition.NONE;
    private LogPosition durable = LogPosition.NONE;
    private boolean failed;
    private boolean flushSoon;
    private int installedCopies;
    private long discardThrough = -1;
    private Optional<CopyStatus> copy = Optional.empty();

    public GroupProgress(Path directory, TimeSource time) {
        this.directory = directory;
        this.time = time;
        doubt = new DoubtfulTail(directory);
    }

    /** Says whether the log may have lost acknowledged entries at its end. */
    public DoubtfulTail doubt() {
        return doubt;
    }

    /** Where the log is stored. */
    public Path directory() {
        return directory;
    }

    synchronized void applied(LogPosition position, int bytes) {
        if (applied.index() <= durable.index()) {
            oldestUnflushedNanos = time.monotonicNanos();
        }
        applied = position;
        unflushedBytes += bytes;
    }

    public synchronized void durable(LogPosition position) {
        durable = position.index() > durable.index() ? position : durable;
        applied = durable.index() > applied.index() ? durable : applied;
    }

    /** Called before a flush begins: what is applied from now on counts for the next one. */
    public synchronized void flushBegins() {
        unflushedBytes = 0;
        oldestUnflushedNanos = time.monotonicNanos();
        flushSoon = false;
    }

    /** Asks for a flush in the next round, whatever the policy says. */
    synchronized void flushSoon() {
        flushSoon = true;
    }

    /** Asks for the log to be cut after the file that has this entry, whatever the policy says. */
    public synchronized void discardThrough(long index) {
        discardThrough = Math.max(discardThrough, index);
        flushSoon = true;
    }

    /** Returns the last entry that the log was asked to discard, or -1. */
    public synchronized long discardThrough() {
        return discardThrough;
    }

    public synchronized void copying(CopyStatus status) {
        copy = Optional.of(isOvertaken() ? status.stalledBecause(OVERTAKEN) : status);
    }

    synchronized void copyInstalled() {
        installedCopies++;
    }

    /** Returns whether several copies in a row have left the replica behind the leader's log. */
    synchronized boolean isOvertaken() {
        return installedCopies >= MAX_FRUITLESS_COPIES;
    }

    /** Notes that the replica keeps up with its leader. */
    public synchronized void caughtUp() {
        installedCopies = 0;
    }

    synchronized void copyEnded() {
        copy = Optional.empty();
    }

    /** Is present from when the replica learns that it needs a checkpoint until it has installed one, or has caught up without. */
    public synchronized Optional<CopyStatus> copy() {
        return copy;
    }

    /** Notes that this replica is broken. True the first time: the one to report. */
    public synchronized boolean failed() {
        boolean first = !failed;
        failed = true;
        return first;
    }

    public synchronized boolean hasFailed() {
        return failed;
    }

    public synchronized LogPosition durable() {
        return durable;
    }

    /** True when enough or old enough state would have to be replayed after a crash. */
    public synchronized boolean wantsFlush(RaftTuning.FlushPolicy policy) {
        return applied.index() > durable.index()
                && (flushSoon
                        || applied.index() - durable.index() >= MAX_UNFLUSHED_ENTRIES
                        || unflushedBytes >= policy.flushBytes()
                        || time.monotonicNanos() - oldestUnflushedNanos
                                >= policy.flushAge().toNanos());
    }
}
