package io.millrace.agent.follow;

import io.millrace.agent.config.FlowConfig;
import io.millrace.agent.config.FlowConfig.Start;
import io.millrace.common.env.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Scans for the files that match a flow's pattern, and brings the {@link FileTable} up to date with the result. */
final class FileScanner {

    /** The minimum time between two scans. It is short because a file may have a short life. */
    private static final long MIN_INTERVAL_NANOS = Duration.ofMillis(250).toNanos();

    /** No file is rotated within this time. */
    private static final long FRESH_NANOS = Duration.ofMillis(10).toNanos();

    /** A file that is this much older than the newest of its series is assumed to be complete. */
    private static final long OVER_MILLIS = 60_000;

    private final LogFiles files;
    private final FlowConfig config;
    private final FileTable table;
    private final Rotations rotations;
    private final Copies copies;
    private final Archives archives;
    private final TimeSource time;
    /** The series with a file that the last scan could not examine. */
    private final Set<String> hidden = new HashSet<>();

    private long scannedNanos;
    private long durationNanos;
    private Optional<String> problem = Optional.empty();

    FileScanner(
            LogFiles files, FlowConfig config, FileTable table, Rotations rotations, Copies copies, TimeSource time) {
        this.files = files;
        this.config = config;
        this.table = table;
        this.rotations = rotations;
        this.copies = copies;
        this.time = time;
        archives = new Archives(files, copies, table.all());
    }

    void restore(long lookedMillis, Map<String, Long> hiddenSince) {
        archives.restore(lookedMillis, hiddenSince);
    }

    Map<String, Long> hiddenSince() {
        return archives.hiddenSince();
    }

    /** The time of the last scan, since the epoch. */
    long lookedMillis() {
        return archives.lookedMillis();
    }

    /** Names a file or directory that the last scan could not read. */
    Optional<String> problem() {
        return problem.or(files::problem);
    }

    boolean isDue(long now) throws IOException {
        long age = now - scannedNanos;
        return table.needsScan
                || age >= config.refreshMillis() * 1_000_000
                || (age >= MIN_INTERVAL_NANOS && files.mayHaveNewNames());
    }

    /** Whether the last scan can still be trusted. The allowance grows so that thousands of new files share one scan. */
    boolean isFresh(long now) {
        return now - scannedNanos <= Math.max(FRESH_NANOS, 10 * durationNanos);
    }

    /** @param start where to begin in files that were not known */
    void scan(Start start, long now) throws IOException {
        List<FoundFile> matching = files.matching().stream().filter(this::isLog).toList();
        long nowMillis = time.wallMillis();
        Map<FileId, FoundFile> found = new LinkedHashMap<>();
        matching.forEach(file -> found.putIfAbsent(file.id(), file));
        scannedNanos = now;
        table.needsScan = false;
        problem = Optional.empty();
        hidden.clear();
        List<FollowedFile> known = table.snapshot();
        renumberDevices(known, found);
        // Inodes are reused, so several entries may claim one. An open file is certain, and a position is evidence.
        Comparator<FollowedFile> byEvidence =
                Comparator.comparing(file -> file.isOpen() ? 0 : file.read.position() > 0 ? 1 : 2);
        for (FollowedFile file : known.stream().sorted(byEvidence).toList()) {
            try {
                locate(file, found, now);
            } catch (IOException e) {
                failed(file.path, e);
                file.close();
                file.isListed = found.remove(file.id) != null;
            }
        }
        // This comes second so that a file that is followed already is not mistaken for a copy.
        for (FollowedFile file : known) {
            try {
                if (!file.isOpen() && !file.isListed && table.contains(file) && file.goneMillis == 0) {
                    recover(file, found, now);
                }
            } catch (IOException e) {
                failed(file.path, e);
            }
        }
        table.all().stream()
                .filter(FollowedFile::isOpen)
                .forEach(file -> file.isListed |= found.remove(file.id) != null);
        Set<FoundFile> unreadArchives = archives.unread(matching, found.values(), hidden, nowMillis);
        addUnknown(List.copyOf(found.values()), unreadArchives, start, now);
        closeIdleFiles();
        durationNanos = time.monotonicNanos() - now;
    }

    /** The kubelet compresses a rotated file into {@code NAME.tmp} before it renames that to {@code NAME.gz}. */
    private boolean isLog(FoundFile file) {
        return config.syntax().cri().isEmpty() || !file.path().endsWith(".tmp");
    }

    /** A file system can get another device number when it is mounted. The content is checked when a file is opened. */
    private static void renumberDevices(List<FollowedFile> known, Map<FileId, FoundFile> found) {
        Map<String, FileId> byPath = new HashMap<>();
        found.values().forEach(file -> byPath.put(file.path(), file.id()));
        for (FollowedFile file : known) {
            FileId present = byPath.get(file.path);
            if (file.isRestored && !file.isOpen() && present != null && present.inode() == file.id.inode()) {
                file.id = present;
            }
        }
    }

    /** Checks whether a followed file still matches the pattern, and if so removes it from {@code found}. */
    private void locate(FollowedFile file, Map<FileId, FoundFile> found, long now) throws IOException {
        file.mayHaveWriter |= !file.isRetired;
        FoundFile at = found.get(file.id);
        if (file.isListed && isHidden(file, found)) {
            return;
        }
        if (at == null || !file.mayBe(at)) {
            if (file.isListed && file.isOpen()) {
                file.isRetired = true;
                file.changedNanos = now;
                file.unlistedNanos = now;
                table.changed(file);
            }
            file.isListed = false;
            return;
        }
        boolean isModified = at.modifiedMillis() != file.modifiedMillis;
        boolean needsOpening = file.isRestored || isModified || at.size() != file.read.position();
        if (!file.isOpen() && needsOpening && !reopen(file, at, now)) {
            file.isListed = false;
            return;
        }
        found.remove(file.id);
        file.isListed = true;
        file.goneMillis = 0;
        file.isTouched |= isModified;
        file.modifiedMillis = at.modifiedMillis();
        file.listedSize = at.isCompressed() ? 0 : at.size();
        if (!at.path().equals(file.path)) {
            file.path = at.path();
            file.isRetired = true;
            file.changedNanos = now; // its last lines may not have been read yet
            table.changed(file);
        }
    }

    /** Opens a file again. Returns false if its inode now has other content. */
    private boolean reopen(FollowedFile file, FoundFile at, long now) throws IOException {
        Optional<OpenLog> log = open(at);
        if (log.isEmpty()) {
            return true;
        }
        try {
            if (!file.read.isIn(log.get())) {
                log.get().close();
                return false;
            }
        } catch (IOException e) {
            log.get().close();
            throw e;
        }
        file.open(log.get(), now);
        file.isRestored = false;
        file.isFinal = at.isCompressed();
        return true;
    }

    /** Handles a file that disappeared while it was not open. */
    private void recover(FollowedFile file, Map<FileId, FoundFile> found, long now) throws IOException {
        if (!rotations.resumeInCopy(file, now) && !isHidden(file, found)) {
            rotations.gone(file, time.wallMillis());
        }
    }

    /** A file is not missing merely because its directory cannot be searched at present. */
    private boolean isHidden(FollowedFile file, Map<FileId, FoundFile> found) {
        boolean isHidden = (file.isListed || files.problem().isPresent())
                && !found.containsKey(file.id)
                && files.mayBeAt(file.path, file.id);
        if (isHidden) {
            hidden.add(file.series);
            problem = problem().or(() -> Optional.of(file.path + " cannot be examined; check its directory"));
        }
        return isHidden;
    }

    private void addUnknown(List<FoundFile> found, Set<FoundFile> unreadArchives, Start start, long now) {
        Set<String> names = found.stream().map(FoundFile::path).collect(Collectors.toSet());
        table.all().stream().filter(file -> file.isListed).forEach(file -> names.add(file.path));
        // The writer may still be in the old file when the new one appears, so times alone do not tell which is older.
        List<FoundFile> unknown = found.stream()
                .filter(file -> !file.isCompressed() || unreadArchives.contains(file))
                .sorted(Comparator.comparing((FoundFile file) -> !file.isRotated(names))
                        .thenComparingLong(FoundFile::modifiedMillis)
                        .thenComparing(FoundFile::path))
                .toList();
        Map<String, Long> newest = new HashMap<>();
        unknown.forEach(file -> newest.merge(file.series(), file.modifiedMillis(), Math::max));
        for (FoundFile file : unknown) {
            boolean isOver = file.isRotated(names)
                    || file.modifiedMillis() < newest.getOrDefault(file.series(), 0L) - OVER_MILLIS;
            try {
                Optional<FollowedFile> added = add(file, start, now);
                if (isOver && added.isPresent()) {
                    added.get().isRetired = true;
                    putBeforeUnread(added.get(), now);
                }
            } catch (IOException e) {
                failed(file.path(), e);
            }
        }
    }

    private Optional<FollowedFile> add(FoundFile found, Start start, long now) throws IOException {
        Optional<OpenLog> log = open(found);
        if (log.isEmpty()) {
            return Optional.empty();
        }
        FollowedFile file = table.create(found.series(), found);
        try {
            file.open(log.get(), now);
            if (start == Start.END_OF_FILE && file.size > 0) {
                file.read = Mark.atEnd(log.get(), file.size);
                file.kept = file.read;
            }
        } catch (IOException e) {
            file.close();
            throw e;
        }
        file.isFinal = found.isCompressed();
        file.isListed = true;
        file.addedNanos = now;
        table.add(file);
        return Optional.of(file);
    }

    /** A live file of which nothing has been read is younger than a rotated one, unless that is a copy of it. */
    private void putBeforeUnread(FollowedFile rotated, long now) throws IOException {
        for (FollowedFile file :
                List.copyOf(table.byNumber().headMap(rotated.number).values())) {
            boolean isUnread = file.isOpen() && !file.isRetired && file.read.position() == 0;
            if (isUnread && file.series.equals(rotated.series) && !copies.isPart(rotated, file)) {
                rotations.beginAgain(file, now);
                table.drop(file);
            }
        }
    }

    private Optional<OpenLog> open(FoundFile file) {
        Optional<OpenLog> log = Optional.empty();
        try {
            log = files.open(file);
            if (log.isPresent()) {
                log.get().size(); // fails for a truncated archive
            }
            return log;
        } catch (IOException e) {
            log.ifPresent(OpenLog::close);
            failed(file.path(), e);
            return Optional.empty();
        }
    }

    private void failed(String path, IOException e) {
        problem = problem.or(() -> Optional.of(path + " cannot be read: " + e.getMessage()));
    }

    /** Closes files that have nothing new when too many are open. */
    private void closeIdleFiles() {
        List<FollowedFile> open =
                table.all().stream().filter(FollowedFile::isOpen).toList();
        open.stream()
                .filter(file -> file.isListed && file.size == file.kept.position())
                .sorted(Comparator.comparingLong(file -> file.changedNanos))
                .limit(Math.max(0, open.size() - config.maxFiles()))
                .forEach(file -> {
                    file.sync(); // its checkpoint may be pending
                    file.close();
                    file.isRestored = false;
                });
    }
}
