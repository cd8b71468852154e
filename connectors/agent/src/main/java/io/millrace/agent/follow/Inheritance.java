package io.millrace.agent.follow;

import io.millrace.agent.config.FlowConfig;
import io.millrace.agent.config.FlowConfig.Start;
import io.millrace.agent.follow.Follower.Changes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Builds the first checkpoint of a flow from the checkpoints that were written under other file patterns. */
public final class Inheritance {

    private final LogFiles files;
    private final FlowConfig config;
    private final List<FoundFile> matching;
    private final Map<FileId, FoundFile> byId = new HashMap<>();
    /** The paths and series of the matching files. */
    private final Set<String> names = new HashSet<>();

    private final List<FileState> states = new ArrayList<>();
    /** For each inherited series, the last time that the earlier flow scanned it. */
    private final Map<String, Long> scannedMillis = new HashMap<>();

    private long lookedMillis;

    public Inheritance(LogFiles files, FlowConfig config) throws IOException {
        this.files = files;
        this.config = config;
        matching = files.matching();
        for (FoundFile file : matching) {
            byId.putIfAbsent(file.id(), file);
            names.add(file.path());
            names.add(file.series());
        }
    }

    /**
     * Takes the positions of the logs that the flow's pattern matches. The newest checkpoint must be offered first.
     *
     * @param earlierMillis the time of the earlier flow's last scan
     * @return whether the checkpoint concerns any of those logs
     */
    public boolean offer(List<FileState> earlier, long earlierMillis) {
        Set<String> taken = Set.copyOf(scannedMillis.keySet());
        boolean isRelevant = false;
        for (FileState old : earlier) {
            Optional<FileState> state = names.contains(old.series()) || names.contains(old.path())
                    ? Optional.of(renumbered(old, old.path(), old.series()))
                    : underOtherName(old);
            isRelevant |= state.isPresent();
            if (state.isPresent() && !taken.contains(state.get().series())) {
                states.add(state.get());
                scannedMillis.put(state.get().series(), earlierMillis);
                lookedMillis = Math.max(lookedMillis, earlierMillis);
            }
        }
        return isRelevant;
    }

    /** The new pattern may reach the same file through a link, or without one. */
    private Optional<FileState> underOtherName(FileState old) {
        FoundFile found = byId.get(old.id());
        if (found == null) {
            return Optional.empty();
        }
        return inspect(found, log -> old.mark().isIn(log))
                .filter(isSame -> isSame)
                .map(isSame -> renumbered(old, found.path(), found.series()));
    }

    private FileState renumbered(FileState old, String path, String series) {
        return new FileState(
                states.size() + 1, old.id(), path, series, old.mark(), old.size(), old.retired(), old.goneMillis());
    }

    /**
     * Returns the inherited positions, and the end of each matching file that must not be read. Those are files that had
     * been rotated out of the earlier pattern, and other logs unless the flow starts at the beginning of its files.
     */
    public Changes checkpoint() {
        Set<FileId> ids = new HashSet<>();
        Set<String> paths = new HashSet<>();
        for (FileState state : states) {
            ids.add(state.id());
            paths.add(state.path());
        }
        List<FileState> all = new ArrayList<>(states);
        for (FoundFile file : matching) {
            Long scanned = scannedMillis.get(file.series());
            boolean isRotated = scanned != null && file.isRotated(names) && file.modifiedMillis() <= scanned;
            boolean isOld = scanned == null || (!isRotated && file.modifiedMillis() <= scanned);
            boolean isSkipped = isRotated || (isOld && config.start() == Start.END_OF_FILE);
            if (isSkipped && !file.isCompressed() && !paths.contains(file.path()) && ids.add(file.id())) {
                inspect(file, log -> Mark.atEnd(log, log.size()))
                        .ifPresent(end -> all.add(new FileState(
                                all.size() + 1,
                                file.id(),
                                file.path(),
                                file.series(),
                                end,
                                end.position(),
                                isRotated,
                                0)));
            }
        }
        return new Changes(all, List.of(), lookedMillis);
    }

    private interface Inspection<T> {
        T of(OpenLog log) throws IOException;
    }

    private <T> Optional<T> inspect(FoundFile file, Inspection<T> inspection) {
        try {
            Optional<OpenLog> opened = files.open(file);
            if (opened.isEmpty()) {
                return Optional.empty();
            }
            try (OpenLog log = opened.get()) {
                return Optional.of(inspection.of(log));
            }
        } catch (IOException e) {
            return Optional.empty(); // the flow will report the file when it tries to read it
        }
    }
}
