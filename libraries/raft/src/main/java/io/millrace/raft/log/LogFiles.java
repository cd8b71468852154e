package io.millrace.raft.log;

import io.millrace.common.log.LogPosition;
import io.millrace.raft.RaftTuning;
import io.millrace.raft.ratis.LogDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The log files of one group as they lie on disk. Read without Ratis, by their names. */
public record LogFiles(List<Segment> segments) {

    private static final Pattern CLOSED = Pattern.compile("log_(\\d+)-(\\d+)");
    private static final Pattern OPEN = Pattern.compile("log_inprogress_(\\d+)");

    /**
     * One file.
     *
     * @param last last index; of the open file: unknown, the largest number
     */
    public record Segment(long first, long last, long bytes, long modifiedMillis) {
        public boolean closed() {
            return last != Long.MAX_VALUE;
        }

        /** Where the file is. */
        public Path in(Path groupDir) {
            return groupDir.resolve("current")
                    .resolve(closed() ? "log_" + first + "-" + last : "log_inprogress_" + first);
        }
    }

    /** Lists a group's directory; empty when there is none. Files may come and go meanwhile. */
    public static LogFiles list(Path groupDir) throws IOException {
        Path current = groupDir.resolve("current");
        if (!Files.isDirectory(current)) {
            return new LogFiles(List.of());
        }
        List<Segment> segments = new ArrayList<>();
        try (Stream<Path> files = Files.list(current)) {
            for (Path file : files.toList()) {
                add(segments, file);
            }
        }
        segments.sort(Comparator.comparingLong(Segment::first));
        return new LogFiles(List.copyOf(segments));
    }

    public static boolean isSegment(Path file) {
        return isOpenSegment(file)
                || CLOSED.matcher(file.getFileName().toString()).matches();
    }

    /** True for the file that entries are appended to. */
    public static boolean isOpenSegment(Path file) {
        return OPEN.matcher(file.getFileName().toString()).matches();
    }

    /**
     * Lists a log that does not run, without the files that a purge has left before a gap. A purge does not sync its deletions, so a power
     * failure can undo any of them.
     */
    static LogFiles listUnpurged(Path groupDir, LogPosition state) throws IOException {
        LogStart start = new LogStart(groupDir);
        start.load();
        long purged = Math.min(start.get().index(), state.index());
        List<Segment> all = list(groupDir).segments();
        int from = 0;
        for (int i = 0; i < all.size() && all.get(i).last() <= purged; i++) {
            long next = i + 1 < all.size() ? all.get(i + 1).first() : purged + 1;
            if (next != all.get(i).last() + 1) {
                from = i + 1;
            }
        }
        return new LogFiles(all.subList(from, all.size()));
    }

    /** Deletes what {@link #listUnpurged} leaves out, and returns the rest. The state was given those files before the purge began. */
    public static LogFiles finishPurge(Path groupDir, LogPosition state) throws IOException {
        LogFiles kept = listUnpurged(groupDir, state);
        for (Segment segment : list(groupDir).segments()) {
            if (segment.first() < kept.firstIndex().orElse(Long.MAX_VALUE)) {
                LogDisk.delete(segment.in(groupDir));
            }
        }
        return kept;
    }

    private static void add(List<Segment> segments, Path file) throws IOException {
        String name = file.getFileName().toString();
        Matcher closed = CLOSED.matcher(name);
        Matcher open = OPEN.matcher(name);
        try {
            if (closed.matches()) {
                segments.add(segment(file, Long.parseLong(closed.group(1)), Long.parseLong(closed.group(2))));
            } else if (open.matches()) {
                segments.add(segment(file, Long.parseLong(open.group(1)), Long.MAX_VALUE));
            }
        } catch (NoSuchFileException purgedMeanwhile) {
            return;
        }
    }

    private static Segment segment(Path file, long first, long last) throws IOException {
        return new Segment(
                first, last, Files.size(file), Files.getLastModifiedTime(file).toMillis());
    }

    public long bytes() {
        return segments.stream().mapToLong(Segment::bytes).sum();
    }

    public OptionalLong firstIndex() {
        return segments.stream().mapToLong(Segment::first).findFirst();
    }

    /** Returns the first index of the newest file, or -1 if there is none. */
    public long newestStart() {
        return segments.isEmpty() ? -1 : segments.get(segments.size() - 1).first();
    }

    /** Returns the files that may have entries after an index. */
    public LogFiles after(long index) {
        return new LogFiles(
                segments.stream().filter(segment -> segment.last() > index).toList());
    }

    /** Returns whether these files are within some limits. The entries of the newest one do not count. */
    public boolean isWithin(long maxEntries, long maxBytes) {
        return bytes() <= maxBytes && newestStart() - firstIndex().orElse(-1) <= maxEntries;
    }

    /** True when the log does not reach back to the state: entries in between are gone. */
    public boolean beginsAfter(LogPosition state) {
        OptionalLong first = firstIndex();
        return first.isPresent() && first.getAsLong() > state.index() + 1;
    }

    /** Returns the end of the last closed and durable file that begins at or before an entry, or -1 if there is none. */
    public long discardUpTo(long index, long durable) {
        return segments.stream()
                .filter(segment -> segment.first() <= index && segment.last() <= durable)
                .mapToLong(Segment::last)
                .max()
                .orElse(-1);
    }

    /**
     * Index up to which the log may go: durable in the state machine, and beyond what is kept for members that were away.
     *
     * @param oldEntry no file is kept for the entries up to this index, however few bytes they have, because each takes heap
     * @return -1 for nothing
     */
    public long purgeUpTo(long durable, long oldEntry, RaftTuning.FlushPolicy policy, long nowMillis) {
        long kept = bytes();
        long upTo = -1;
        for (Segment segment : segments) {
            boolean tooMany = kept - segment.bytes() >= policy.keepLogBytes() || segment.last() <= oldEntry;
            boolean tooOld =
                    nowMillis - segment.modifiedMillis() > policy.keepLogAge().toMillis();
            if (!segment.closed() || segment.last() > durable || !(tooMany || tooOld)) {
                return upTo;
            }
            kept -= segment.bytes();
            upTo = segment.last();
        }
        return upTo;
    }

    /**
     * Returns whether the entries after an index are worth keeping for a member: they are all here, and within the limits.
     *
     * @param reached the last index that the member is known to have, or -1 if nothing is known
     */
    public boolean canServe(long reached, long maxEntries, RaftTuning.FlushPolicy policy, long nowMillis) {
        LogFiles needed = after(reached);
        if (needed.segments.isEmpty()) {
            return false;
        }
        Segment oldest = needed.segments.get(0);
        return (reached < 0 || oldest.first() <= reached + 1)
                && needed.isWithin(maxEntries, policy.catchUpLogBytes())
                && nowMillis - oldest.modifiedMillis() <= policy.keepLogAge().toMillis();
    }
}
