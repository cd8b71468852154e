package io.millrace.raft.log;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.log.LogPosition;
import io.millrace.raft.ratis.ConfigurationFile;
import io.millrace.raft.ratis.LogDisk;
import io.millrace.raft.ratis.SyncMark;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Validates a group's log before Ratis opens it. Ratis takes any early end of a file for an interrupted write and
 * truncates the file in place, so it must never see a corrupt one. The check changes nothing.
 *
 * <p>Only the end of the open file may be incomplete, and only beyond the {@link SyncMark}. The mark is only a lower bound, so the
 * tail must also look like an interrupted write. Either it ends early and no intact entry follows, or it has a hole: sectors of zeros,
 * because unsynced pages reach the disk in any order. A file that ends inside an entry was never synced that far. Zeros could also be
 * corruption of acknowledged entries, which makes the tail {@linkplain DoubtfulTail doubtful}.
 */
public final class LogCheck {
    private final Path groupDir;
    private final Optional<SyncMark.Synced> synced;

    /** The entries up to this index are not checked. */
    private final long covered;

    private Optional<String> corruption = Optional.empty();
    private boolean unreadable;
    private LogPosition last;
    private int largestEntryBytes;
    private @Nullable Tail tail;

    /** The part of the open file that an interrupted write left behind. */
    private record Tail(Path file, int position, long bytes, boolean hasHole, boolean isDoubtful) {}

    private LogCheck(Path groupDir, Optional<SyncMark.Synced> synced, LogPosition covered) {
        this.groupDir = groupDir;
        this.synced = synced;
        this.covered = covered.index();
        last = covered;
    }

    /** Checks the log of a group that is not running. The directory need not exist. */
    public static LogCheck of(Path groupDir, LogFiles files) throws IOException {
        return after(groupDir, files, LogPosition.NONE);
    }

    /** Like {@link #of}, without the {@link CoveredEntries} of a state. The log must reach the state's position. */
    public static LogCheck after(Path groupDir, LogFiles files, LogPosition state) throws IOException {
        LogCheck check = new LogCheck(groupDir, SyncMark.read(groupDir), state);
        check.corruption = check.check(files);
        if (check.corruption.isEmpty()) {
            check.corruption = check.missingFile(files);
        }
        if (check.corruption.isEmpty()) {
            check.corruption = check.staleTerm();
        }
        if (check.corruption.isEmpty()) {
            check.corruption = check.corruptConfiguration();
        }
        return check;
    }

    /** Checks one closed file, which may belong to a running log, and returns what is wrong with it. */
    public static Optional<String> ofClosedFile(Path groupDir, LogFiles.Segment segment) throws IOException {
        return new LogCheck(groupDir, Optional.empty(), LogPosition.NONE).check(segment);
    }

    /** Describes the first corruption that was found. */
    public Optional<String> corruption() {
        return corruption;
    }

    /**
     * Fails the first start that meets a read error, and leaves a mark, so that only the next one takes it for corruption. An outage
     * of shared storage could otherwise cost all members their logs at once.
     */
    public void requireSecondLook() throws IOException {
        Path mark = groupDir.resolve("unreadable");
        if (!unreadable) {
            Files.deleteIfExists(mark);
        } else if (!Files.exists(mark)) {
            LogDisk.replace(mark, new byte[0]);
            throw new IOException("the log at " + groupDir + " cannot be read: " + corruption.orElseThrow()
                    + ". Check the disk and start the server again; if the error lasts, it then counts as corruption");
        }
    }

    /** Returns the index of the last entry, or -1 if the log has none. */
    public long lastIndex() {
        return last.index();
    }

    /** Returns the size of the largest entry, with its length and checksum. */
    public int largestEntryBytes() {
        return largestEntryBytes;
    }

    /** Returns whether the tail that {@link #truncateTornTail} removes may have held acknowledged entries. */
    public boolean hasDoubtfulTail() {
        return tail != null && tail.isDoubtful();
    }

    /** Copies a tail with a hole, because corruption could look the same. Returns false if there is no such tail. */
    public boolean saveTailWithHole(Path copy) throws IOException {
        Tail torn = tail;
        if (torn == null || !torn.hasHole()) {
            return false;
        }
        DurableFiles.createDirectories(Objects.requireNonNull(copy.getParent()));
        byte[] bytes = Files.readAllBytes(torn.file());
        LogDisk.replace(copy, Arrays.copyOfRange(bytes, torn.position(), bytes.length));
        return true;
    }

    /** Truncates what an interrupted write left at the end of an otherwise intact log, and returns its size. */
    public long truncateTornTail() throws IOException {
        Tail torn = tail;
        if (torn == null) {
            return 0;
        }
        LogDisk.truncate(torn.file(), torn.position());
        return torn.bytes();
    }

    private Optional<String> check(LogFiles files) throws IOException {
        List<LogFiles.Segment> all = files.segments();
        if (covered >= 0 && all.stream().allMatch(segment -> segment.last() < covered)) {
            return Optional.of("the log ends before log index " + covered);
        }
        for (int i = 0; i < all.size(); i++) {
            LogFiles.Segment segment = all.get(i);
            boolean isLast = i + 1 == all.size();
            if (segment.last() <= covered || (!isLast && all.get(i + 1).first() == covered + 1 && covered >= 0)) {
                continue;
            }
            Optional<String> problem = segment.closed() || isLast
                    ? check(segment)
                    : Optional.of(segment.in(groupDir).getFileName() + " is not the last file");
            if (problem.isPresent()) {
                return problem;
            }
        }
        return Optional.empty();
    }

    private Optional<String> check(LogFiles.Segment segment) throws IOException {
        Path path = segment.in(groupDir);
        SegmentBytes file = SegmentBytes.read(path);
        if (!file.isComplete()) {
            unreadable = true;
            // The zeros would pass for an interrupted write, and acknowledged entries would be truncated.
            return Optional.of(path.getFileName() + " has sectors that the disk cannot read");
        }
        long before = last.index();
        long first = Math.max(segment.first(), covered + 1);
        long next = first;
        int position = first == segment.first() ? file.headerBytes() : file.positionAfter(covered);
        if (position < 0) {
            return Optional.of(path.getFileName() + " lacks log index " + covered);
        }
        if (position >= SegmentBytes.HEADER.length) {
            SegmentBytes.Entry entry = file.entryAt(position);
            while (entry != null && entry.index() == next && next <= segment.last()) {
                last = new LogPosition(entry.term(), next++);
                largestEntryBytes = Math.max(largestEntryBytes, entry.end() - position);
                position = entry.end();
                entry = file.entryAt(position);
            }
        }
        if (next > first && before >= 0 && first != before + 1) {
            return Optional.of(path.getFileName() + " does not follow log index " + before);
        }
        boolean endsEarly = !segment.closed() && isTorn(file, position, next);
        boolean marked =
                synced.filter(mark -> mark.firstIndex() == segment.first()).isPresent();
        boolean hasHole =
                !endsEarly && marked && position >= SegmentBytes.HEADER.length && file.hasUnwrittenSector(position);
        if (segment.closed() ? next <= segment.last() : !endsEarly && !hasHole) {
            return Optional.of(path.getFileName() + " is corrupt at byte " + position + ", log index " + next);
        }
        if (segment.closed()) {
            return Optional.empty();
        }
        long syncedBytes = syncedBytes(segment.first());
        if (position < syncedBytes && syncedBytes > SegmentBytes.HEADER.length) {
            return Optional.of(
                    path.getFileName() + " has " + position + " intact bytes, but " + syncedBytes + " were synced");
        }
        if (position < file.size()) {
            boolean endsInsideEntry = position >= SegmentBytes.HEADER.length && file.claimedEnd(position) > file.size();
            boolean isDoubtful = hasHole || (!endsInsideEntry && file.size() > SegmentBytes.HEADER.length);
            tail = new Tail(path, position, file.size() - position, hasHole, isDoubtful);
        }
        return Optional.empty();
    }

    /** An interrupted write leaves a file that ends inside an entry, or that contains only zeros from some point inside an entry. */
    private static boolean isTorn(SegmentBytes file, int position, long nextIndex) {
        int zeros = file.zerosFrom();
        if (zeros <= position) {
            return true;
        }
        return position >= SegmentBytes.HEADER.length
                && file.claimedEnd(position) > zeros
                && !file.endsWithWrongLength(position)
                && file.search(position, nextIndex - 1, nextIndex + file.size()) == null;
    }

    private long syncedBytes(long firstIndex) {
        return synced.filter(mark -> mark.firstIndex() == firstIndex)
                .map(SyncMark.Synced::bytes)
                .orElse(0L);
    }

    /** The file that the mark names may only be gone if a later file or an installed checkpoint replaced it. */
    private Optional<String> missingFile(LogFiles files) {
        LogStart start = new LogStart(groupDir);
        start.load();
        return synced.filter(mark -> mark.bytes() > SegmentBytes.HEADER.length)
                .map(SyncMark.Synced::firstIndex)
                .filter(first -> first > start.get().index())
                .filter(first -> files.segments().stream().noneMatch(segment -> segment.first() >= first))
                .map(first -> "the file that starts at log index " + first + " is missing");
    }

    /** Ratis would take a corrupt list of members for the truth, or start without one. */
    private Optional<String> corruptConfiguration() throws IOException {
        Path file = groupDir.resolve("current").resolve("raft-meta.conf");
        return Files.exists(file) && !ConfigurationFile.isIntact(Files.readAllBytes(file))
                ? Optional.of("raft-meta.conf is corrupt")
                : Optional.empty();
    }

    /** Ratis stores the current term without a checksum. A replica whose term decreased could vote twice. */
    private Optional<String> staleTerm() throws IOException {
        if (last.index() < 0) {
            return Optional.empty();
        }
        Properties meta = new Properties();
        try (InputStream in = Files.newInputStream(groupDir.resolve("current").resolve("raft-meta"))) {
            meta.load(in);
            if (Long.parseLong(meta.getProperty("term", "")) >= last.term()) {
                return Optional.empty();
            }
        } catch (NoSuchFileException | IllegalArgumentException unusable) {
            return Optional.of("raft-meta is missing or has no term");
        }
        return Optional.of("raft-meta has a lower term than the last log entry");
    }
}
