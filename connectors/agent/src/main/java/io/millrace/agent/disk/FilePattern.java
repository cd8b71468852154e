package io.millrace.agent.disk;

import io.millrace.agent.path.FileNames;
import io.millrace.agent.path.Glob;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A path with wildcards in any of its elements. The element {@code **} matches any number of directories, including none.
 * As in a shell, wildcards do not match hidden files, and {@code **} does not follow links.
 */
final class FilePattern {

    private static final String ANY_DEPTH = "**";
    private static final Glob VISIBLE = new Glob("*");

    private final Path root;
    private final List<String> names;
    private Optional<String> problem = Optional.empty();

    FilePattern(String pattern) {
        int firstWildcard = pattern.replaceAll("[*?\\[{].*", "").lastIndexOf('/') + 1;
        root = FileNames.path(firstWildcard == 0 ? "." : pattern.substring(0, firstWildcard));
        names = new ArrayList<>(Arrays.asList(pattern.substring(firstWildcard).split("/")));
        if (names.get(names.size() - 1).equals(ANY_DEPTH)) {
            names.add("*");
        }
    }

    /** Names a directory that the last search could not read. */
    Optional<String> problem() {
        return problem;
    }

    /**
     * Returns the matching paths in order.
     *
     * @param directories receives the directories that were searched
     */
    Set<Path> find(Set<Path> directories) {
        problem = Optional.empty();
        Set<Path> level = Collections.singleton(root);
        for (String name : names) {
            Set<Path> next = new TreeSet<>();
            Optional<Glob> glob = Glob.hasWildcard(name) ? Optional.of(new Glob(name)) : Optional.empty();
            for (Path directory : level) {
                directories.add(directory);
                if (name.equals(ANY_DEPTH)) {
                    descend(directory, next);
                } else if (glob.isPresent()) {
                    next.addAll(list(directory, glob.get()));
                } else {
                    child(directory, name).ifPresent(next::add);
                }
            }
            level = next;
        }
        return level;
    }

    private void descend(Path top, Set<Path> found) {
        Deque<Path> pending = new ArrayDeque<>(List.of(top));
        while (!pending.isEmpty()) {
            Path directory = pending.remove();
            if (found.add(directory)) {
                list(directory, VISIBLE).stream()
                        .filter(entry -> Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS))
                        .forEach(pending::add);
            }
        }
    }

    private Optional<Path> child(Path directory, String name) {
        Path path = FileNames.resolve(directory, name);
        try {
            var unused = Files.readAttributes(path, BasicFileAttributes.class);
            return Optional.of(path);
        } catch (AccessDeniedException e) {
            failed(directory, e);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.empty(); // it may appear later
        }
    }

    private List<Path> list(Path directory, Glob glob) {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> entries =
                Files.newDirectoryStream(directory, entry -> glob.matches(FileNames.name(entry)))) {
            entries.forEach(found::add);
        } catch (IOException e) {
            failed(directory, e);
        } catch (DirectoryIteratorException e) {
            failed(directory, Objects.requireNonNull(e.getCause()));
        }
        return found;
    }

    private void failed(Path directory, IOException e) {
        boolean isDenied = e instanceof AccessDeniedException;
        if (problem.isEmpty() && (isDenied || Files.isDirectory(directory)) && !Files.isRegularFile(directory)) {
            problem = Optional.of(
                    FileNames.text(directory) + " cannot be searched: " + (isDenied ? Denied.WORDS : e.toString()));
        }
    }
}
