package io.millrace.raft.checkpoint;

import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The directories of incoming checkpoints. A group has one in which files accumulate across attempts and restarts. It gets another
 * name when it is complete, because the next transfer may begin before it is installed. Thread-safe across groups.
 */
final class StagingArea {

    private static final String COMPLETE = "-complete-";

    private final Path root;
    private final AtomicLong completions = new AtomicLong();

    StagingArea(Path root) {
        this.root = root;
    }

    /** Keeps what these groups can resume from, and deletes the rest. No transfer may run. */
    void recover(Set<GroupId> groups) throws IOException {
        if (!Files.isDirectory(root)) {
            return;
        }
        Set<String> names = groups.stream().map(GroupId::toString).collect(Collectors.toSet());
        try (Stream<Path> found = Files.list(root)) {
            for (Path dir : found.toList()) {
                String name = String.valueOf(dir.getFileName());
                String group = name.replaceFirst(COMPLETE + ".*", "");
                if (names.contains(group) && !Files.exists(root.resolve(group))) {
                    Files.move(dir, root.resolve(group));
                } else if (!names.contains(name)) {
                    FileTree.delete(dir);
                }
            }
        }
    }

    StagedFiles incoming(GroupId group, LongConsumer onReceived) {
        return new StagedFiles(root, group.toString(), onReceived);
    }

    /** Takes a group's files out of the way of its next transfer. */
    StagedFiles complete(GroupId group) throws IOException {
        StagedFiles complete = new StagedFiles(root, group + COMPLETE + completions.incrementAndGet(), bytes -> {});
        Files.move(root.resolve(group.toString()), complete.dir());
        complete.sync();
        return complete;
    }

    void delete(GroupId group) throws IOException {
        FileTree.delete(root.resolve(group.toString()));
    }
}
