package io.millrace.node.replica;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Copies the directory of an open store: what a restart would find after the process was killed. The manifest goes first, and only then is
 * looked which files there are: all that it names are there if it has not grown since. If it has, or a file is deleted before it is copied,
 * the copy begins anew.
 */
final class LiveCopy {

    private LiveCopy() {}

    static Path of(Path store, Path target) {
        for (int attempt = 0; attempt < 100; attempt++) {
            try {
                Path copy = target.resolve(Integer.toString(attempt));
                // In this order no entry is missed that goes from the log to the store meanwhile.
                Path entries = store.resolve("db/entries");
                Set<Path> before = names(entries);
                copyDatabase(store.resolve("db"), copy.resolve("db"));
                copy(store.resolve("log"), copy.resolve("log"));
                copy(entries, copy.resolve("db/entries"));
                copy(store.resolve("db/packing"), copy.resolve("db/packing"));
                // A file whose blocks have moved into the database since that was copied is missed, too.
                if (names(copy.resolve("db/entries")).containsAll(before)) {
                    return copy;
                }
            } catch (NoSuchFileException changedMeanwhile) {
                // again
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        throw new IllegalStateException("the store changes faster than it can be copied");
    }

    private static Set<Path> names(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return Set.of();
        }
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.map(Path::getFileName).collect(Collectors.toSet());
        }
    }

    private static void copyDatabase(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        copy(files(from, "CURRENT"), to);
        List<Path> manifests = files(from, "MANIFEST");
        copy(manifests, to);
        List<Path> others = files(from, "");
        List<Path> packs = Files.isDirectory(from.resolve("packs")) ? files(from.resolve("packs"), "") : List.of();
        for (Path manifest : manifests) {
            if (Files.size(manifest) != Files.size(to.resolve(manifest.getFileName()))) {
                throw new NoSuchFileException(manifest.toString(), null, "it may name files that are gone");
            }
        }
        copy(others, to);
        if (!packs.isEmpty()) {
            copy(packs, Files.createDirectories(to.resolve("packs")));
        }
    }

    private static void copy(Path from, Path to) throws IOException {
        if (Files.isDirectory(from)) {
            Files.createDirectories(to);
            copy(files(from, ""), to);
        }
    }

    private static void copy(List<Path> files, Path to) throws IOException {
        for (Path path : files) {
            Path copy = to.resolve(path.getFileName());
            if (!Files.exists(copy)) {
                Files.copy(path, copy);
            }
        }
    }

    private static List<Path> files(Path directory, String beginning) throws IOException {
        try (Stream<Path> paths = Files.list(directory)) {
            return paths.filter(path -> !Files.isDirectory(path)
                            && path.getFileName().toString().startsWith(beginning))
                    .toList();
        }
    }
}
