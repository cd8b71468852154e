package io.millrace.raft.log;

import io.millrace.common.id.GroupId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The directory in which a server keeps the logs that it cannot use. They may still have the last copy of some entries. */
public final class Quarantine {
    private final Path directory;

    /** @param storageDir the directory of a Raft host */
    public Quarantine(Path storageDir) {
        directory = storageDir.resolve("quarantine");
    }

    /** Moves the directory of a group's log here, and returns its new path. */
    public Path add(GroupId group, Path log, long nowMillis) throws IOException {
        return Files.move(log, Files.createDirectories(directory).resolve(group + "-" + nowMillis));
    }

    /** Returns the path for a copy of the end of a log. */
    public Path tail(GroupId group, long nowMillis) {
        return directory.resolve(group + "-tail-" + nowMillis);
    }

    /** Returns the directories of the group's former logs. */
    List<Path> logs(GroupId group) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        Pattern name = Pattern.compile(Pattern.quote(group.toString()) + "-[0-9]+");
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry ->
                            name.matcher(String.valueOf(entry.getFileName())).matches())
                    .sorted()
                    .toList();
        }
    }
}
