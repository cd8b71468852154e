package io.millrace.raft.log;

import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Files as a start finds them, made durable before anybody relies on them. After a crash the end of a group's log may be in memory only,
 * and Ratis takes all that it reads for synced and answers for it.
 *
 * <p>The open log file is written anew, because its last sync may have failed, which nobody can see afterwards. It has 16 MiB at most and is
 * in memory. The others were synced before they got their names.
 */
public final class FoundFiles {

    private final Action sync;
    private final Action rewrite;

    public FoundFiles(Action sync, Action rewrite) {
        this.sync = sync;
        this.rewrite = rewrite;
    }

    /** Something done to a file, or to the names in a directory. */
    @FunctionalInterface
    public interface Action {
        void on(Path path) throws IOException;
    }

    /** @param groupDir Ratis' directory of a group that does not run; there may be none */
    public void makeDurable(Path groupDir) throws IOException {
        Path current = groupDir.resolve("current");
        if (!Files.isDirectory(current)) {
            return;
        }
        // Ratis would take the copy that an interrupted rewrite left behind for a second open file.
        for (Path leftover : list(current, DurableFiles::isTemporary)) {
            Files.delete(leftover);
        }
        for (Path file : list(current, Files::isRegularFile)) {
            (LogFiles.isOpenSegment(file) ? rewrite : sync).on(file);
        }
        sync.on(current);
        sync.on(groupDir);
    }

    /** Names in a directory and in those that are in it. */
    public void makeNamesDurable(Path dir) throws IOException {
        for (Path child : list(dir, Files::isDirectory)) {
            sync.on(child);
        }
        sync.on(dir);
    }

    private static List<Path> list(Path dir, Predicate<Path> wanted) throws IOException {
        try (Stream<Path> paths = Files.list(dir)) {
            return paths.filter(wanted).sorted().toList();
        }
    }
}
