package io.millrace.agent.follow;

import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tells which compressed files have lines that were never followed: their logs came, were rotated and compressed between two looks. In
 * doubt a file is none of them, for no line may come twice. Confined to the flow's thread.
 */
final class Archives {

    /** Some file systems keep whole seconds, and a file may change its name while a directory is read. */
    static final long STEP_MILLIS = 2_000;

    private final LogFiles files;
    private final Copies copies;
    private final Collection<FollowedFile> followed;
    /** Those of the last look; null before the first one of this process. */
    private @Nullable Set<FileId> seen;
    /** No archive that was there at the last look is younger; 0 = nobody has looked. */
    private long lookedMillis;
    /** For each series whose directory cannot be searched, the time of the last look that could. */
    private final Map<String, Long> hiddenSince = new HashMap<>();

    /** @param followed the files of the flow; a view */
    Archives(LogFiles files, Copies copies, Collection<FollowedFile> followed) {
        this.files = files;
        this.copies = copies;
        this.followed = followed;
    }

    /** Goes on after the last look of an earlier process. */
    void restore(long millis, Map<String, Long> hidden) {
        lookedMillis = millis;
        hiddenSince.putAll(hidden);
    }

    Map<String, Long> hiddenSince() {
        return Map.copyOf(hiddenSince);
    }

    long lookedMillis() {
        return lookedMillis;
    }

    /**
     * The archives that are to be read from their beginning.
     *
     * @param found all files of this look
     * @param unknown those that the flow does not follow
     * @param hidden the series with a file that this look could not examine
     */
    Set<FoundFile> unread(
            Collection<FoundFile> found, Collection<FoundFile> unknown, Set<String> hidden, long nowMillis) {
        Set<String> logs = followed.stream().map(file -> file.series).collect(Collectors.toSet());
        Set<String> plain = new HashSet<>();
        for (FoundFile file : found) {
            if (!file.isCompressed()) {
                logs.add(file.series());
                plain.add(file.path());
            }
        }
        Set<FoundFile> unread = new HashSet<>();
        for (FoundFile file : unknown) {
            boolean isOfLog = file.isCompressed() && logs.contains(file.series()) && !plain.contains(file.plainPath());
            if (isOfLog && isNew(file) && hasNewLines(file)) {
                unread.add(file);
            }
        }
        hiddenSince.keySet().retainAll(hidden);
        hidden.forEach(series -> hiddenSince.putIfAbsent(series, lookedMillis));
        // If one file of a series was found, so were its archives, and they must not count as new again.
        if (!hiddenSince.isEmpty()) {
            found.forEach(file -> hiddenSince.remove(file.series()));
        }
        looked(found, nowMillis);
        return unread;
    }

    /** An archive has the time at which its log was last written, or a later one. */
    private boolean isNew(FoundFile file) {
        long since = hiddenSince.getOrDefault(file.series(), lookedMillis);
        if (since == 0) {
            return false;
        }
        return (seen == null || hiddenSince.containsKey(file.series()))
                ? file.modifiedMillis() > since
                : !seen.contains(file.id()) && file.modifiedMillis() > lookedMillis - STEP_MILLIS;
    }

    private boolean hasNewLines(FoundFile file) {
        Optional<OpenLog> log = Optional.empty();
        try {
            log = files.open(file);
            if (log.isEmpty()) {
                return false;
            }
            // While the agent runs, it has nearly each file open that is compressed: its first bytes are enough.
            Optional<FollowedFile> origin = copies.originOf(log.get(), seen != null);
            origin.ifPresent(known -> known.archive = file);
            return origin.isEmpty() && log.get().size() > 0;
        } catch (IOException halfWritten) {
            return false; // what it is made of is there, and followed
        } finally {
            log.ifPresent(OpenLog::close);
        }
    }

    private void looked(Collection<FoundFile> found, long nowMillis) {
        Set<FileId> present = new HashSet<>();
        lookedMillis = Math.max(lookedMillis, nowMillis);
        for (FoundFile file : found) {
            if (file.isCompressed()) {
                present.add(file.id());
                lookedMillis = Math.max(lookedMillis, file.modifiedMillis());
            }
        }
        seen = present;
    }
}
