package io.millrace.cli;

import io.millrace.common.file.FileTree;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Copies the directory of running servers as a SIGKILL of all of them would leave it. */
final class CrashCopy {

    private CrashCopy() {}

    /** Copies until no file has changed meanwhile, so that the copy is the state of one moment. */
    static void take(Path directory, Path copy) {
        Await.until("the files in " + directory + " stay the same during a copy", () -> {
            try {
                FileTree.delete(copy);
                List<String> before = versions(directory);
                for (Path file : files(directory)) {
                    Files.copy(file, copy.resolve(directory.relativize(file)));
                }
                return versions(directory).equals(before);
            } catch (IOException | UncheckedIOException renamedOrDeleted) {
                return false;
            }
        });
    }

    private static List<String> versions(Path directory) throws IOException {
        List<String> versions = new ArrayList<>();
        for (Path file : files(directory)) {
            versions.add(file + " " + Files.size(file) + " " + Files.getLastModifiedTime(file));
        }
        return versions;
    }

    private static List<Path> files(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            // With these files, a server would know that it runs on a copy, and would doubt its logs.
            return files.filter(file -> !file.getParent().endsWith("raft/identity"))
                    .sorted()
                    .toList();
        }
    }
}
