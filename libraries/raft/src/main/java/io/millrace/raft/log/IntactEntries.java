package io.millrace.raft.log;

import io.millrace.common.log.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The entries of a stopped log that pass their checksums, from a committed position on. Corruption leaves gaps. For one thread. */
final class IntactEntries {
    private final Path log;
    private final LogFiles files;
    private final LogPosition committed;
    private final boolean continuesCommitted;

    /** The last position of each run of entries that have one term and no gap, by the run's first index. */
    private final NavigableMap<Long, LogPosition> runs = new TreeMap<>();

    /** Gets the entries of a log in order. */
    @FunctionalInterface
    interface Visitor {
        /** Returns false to end the visit. */
        boolean visit(LogPosition position, ByteBuffer command);
    }

    /** @param isOwn whether the state at the committed position was built from this log */
    IntactEntries(Path log, LogPosition committed, boolean isOwn) throws IOException {
        this.log = log;
        this.committed = committed;
        files = LogFiles.list(log);
        // Only committed entries are purged.
        continuesCommitted = isOwn || files.firstIndex().orElse(-1) == committed.index() + 1;
        visit(committed.index(), (position, command) -> {
            boolean extendsRun = has(new LogPosition(position.term(), position.index() - 1));
            runs.put(extendsRun ? runs.floorKey(position.index() - 1) : position.index(), position);
            return true;
        });
    }

    Path directory() {
        return log;
    }

    /** Returns the last intact entry, which tells how recent the log is, even if it follows a gap. */
    LogPosition last() {
        return runs.isEmpty() ? LogPosition.NONE : runs.lastEntry().getValue();
    }

    /** Returns the entry after a position, if this log is known to have the same history up to there. */
    Optional<LogPosition> after(LogPosition position) {
        boolean isSame = has(position) || (continuesCommitted && position.equals(committed));
        return at(position.index() + 1).filter(next -> isSame && next.term() >= position.term());
    }

    /** Returns the last entry that follows the committed position without a gap. */
    LogPosition reach() {
        LogPosition end = committed;
        for (Optional<LogPosition> next = after(end); next.isPresent(); next = after(end)) {
            end = next.get();
        }
        return end;
    }

    private boolean has(LogPosition position) {
        return at(position.index()).equals(Optional.of(position));
    }

    private Optional<LogPosition> at(long index) {
        return Optional.ofNullable(runs.floorEntry(index))
                .map(Map.Entry::getValue)
                .filter(last -> last.index() >= index)
                .map(last -> new LogPosition(last.term(), index));
    }

    /** Reads the intact entries from an index on. */
    void visit(long from, Visitor visitor) throws IOException {
        for (LogFiles.Segment segment : files.segments()) {
            if (segment.last() < from) {
                continue;
            }
            SegmentBytes file = SegmentBytes.read(segment.in(log));
            // No file has more entries than bytes.
            long max = Math.min(segment.last(), segment.first() + file.size());
            for (SegmentBytes.Entry entry = file.search(0, segment.first() - 1, max);
                    entry != null;
                    entry = file.search(entry.end(), entry.index(), max)) {
                if (entry.index() >= from
                        && !visitor.visit(new LogPosition(entry.term(), entry.index()), entry.command())) {
                    return;
                }
            }
        }
    }
}
