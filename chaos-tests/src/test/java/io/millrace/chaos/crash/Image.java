package io.millrace.chaos.crash;

import io.millrace.common.file.FileTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * A tree of files in memory, which nobody changes. Names that refer to the same number are hard links.
 *
 * @param directories the entries of each directory, beginning at {@link #ROOT}
 * @param files the contents of each file
 */
record Image(Map<Integer, Map<String, Integer>> directories, Map<Integer, byte[]> files) {
    static final int ROOT = 0;
    static final Image EMPTY = new Image(Map.of(ROOT, Map.of()), Map.of());

    static Image read(Path root) throws IOException {
        Image image = new Image(new HashMap<>(), new HashMap<>());
        image.add(root, new HashMap<>());
        return image;
    }

    private int add(Path path, Map<Long, Integer> numbers) throws IOException {
        int number = numbers.computeIfAbsent(inode(path), inode -> numbers.size());
        if (!Files.isDirectory(path)) {
            files.put(number, Files.readAllBytes(path));
            return number;
        }
        Map<String, Integer> entries = new HashMap<>();
        try (Stream<Path> children = Files.list(path)) {
            for (Path child : children.toList()) {
                entries.put(child.getFileName().toString(), add(child, numbers));
            }
        }
        directories.put(number, entries);
        return number;
    }

    static long inode(Path path) throws IOException {
        return (Long) Files.getAttribute(path, "unix:ino");
    }

    /** Returns the number of each file and directory by its path, with parents before their children. The root's is empty. */
    SortedMap<String, Integer> paths() {
        return paths(directories);
    }

    static SortedMap<String, Integer> paths(Map<Integer, Map<String, Integer>> directories) {
        SortedMap<String, Integer> paths = new TreeMap<>();
        collect(directories, "", ROOT, paths);
        return paths;
    }

    private static void collect(
            Map<Integer, Map<String, Integer>> directories, String path, int number, Map<String, Integer> paths) {
        paths.put(path, number);
        directories
                .getOrDefault(number, Map.of())
                .forEach(
                        (name, child) -> collect(directories, path.isEmpty() ? name : path + "/" + name, child, paths));
    }

    /** Returns a copy of the directories that may be changed. */
    Map<Integer, Map<String, Integer>> copyOfDirectories() {
        Map<Integer, Map<String, Integer>> copy = new HashMap<>();
        directories.forEach((number, entries) -> copy.put(number, new HashMap<>(entries)));
        return copy;
    }

    /** Replaces a directory with this tree. */
    void write(Path root) throws IOException {
        FileTree.delete(root);
        Map<Integer, Path> written = new HashMap<>();
        for (Map.Entry<String, Integer> entry : paths().entrySet()) {
            Path path = root.resolve(entry.getKey());
            Path earlier = written.putIfAbsent(entry.getValue(), path);
            if (directories.containsKey(entry.getValue())) {
                Files.createDirectories(path);
            } else if (earlier != null) {
                Files.createLink(path, earlier);
            } else {
                Files.write(path, files.get(entry.getValue()));
            }
        }
    }

    /** Returns the paths that only one tree has, or whose contents or hard links differ. */
    List<String> differences(Image other) {
        Map<String, Integer> mine = paths();
        Map<String, Integer> theirs = other.paths();
        Map<Integer, String> myFirstNames = firstNames(mine);
        Map<Integer, String> theirFirstNames = firstNames(theirs);
        TreeSet<String> all = new TreeSet<>(mine.keySet());
        all.addAll(theirs.keySet());
        return all.stream()
                .filter(path -> !mine.containsKey(path)
                        || !theirs.containsKey(path)
                        || !myFirstNames.get(mine.get(path)).equals(theirFirstNames.get(theirs.get(path)))
                        || !Arrays.equals(files.get(mine.get(path)), other.files.get(theirs.get(path))))
                .toList();
    }

    private static Map<Integer, String> firstNames(Map<String, Integer> paths) {
        Map<Integer, String> names = new HashMap<>();
        paths.forEach((path, number) -> names.putIfAbsent(number, path));
        return names;
    }
}
