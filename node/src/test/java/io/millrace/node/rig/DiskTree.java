package io.millrace.node.rig;

import com.google.common.collect.Sets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The inodes below a real directory. Files are created behind its back, so it looks at the real directory whenever a name matters:
 *
 * <ul>
 *   <li>A new name is a pending change, and nothing in a new file is durable.
 *   <li>A new file of RocksDB is durable, because RocksDB syncs what its manifest names. That RocksDB also syncs the other names in its
 *       directory is ignored, so the store cannot come to depend on it.
 *   <li>A name that has vanished is gone for good. Only RocksDB and injected faults delete files without the disk.
 * </ul>
 */
final class DiskTree {

    private static final Pattern ROCKSDB =
            Pattern.compile("CURRENT|IDENTITY|LOCK|LOG(\\..*)?|(MANIFEST|OPTIONS)-.*|\\d+\\.(sst|blob|log|dbtmp)");

    private final Path root;
    private final Inode.Directory top = new Inode.Directory();

    DiskTree(Path root) {
        this.root = root;
    }

    /** Returns the inode with a name, or null if there is none. */
    @Nullable Inode find(Path path) {
        if (path.equals(root)) {
            return top;
        }
        if (!(find(path.getParent()) instanceof Inode.Directory parent)) {
            return null;
        }
        notice(parent, path, Files.exists(path, LinkOption.NOFOLLOW_LINKS));
        return parent.names.get(nameOf(path));
    }

    Inode.Directory parentOf(Path path) {
        return (Inode.Directory) Objects.requireNonNull(find(path.getParent()));
    }

    /** Brings the names of one directory up to date. */
    void list(Path path, Inode.Directory directory) {
        Set<String> real = Set.of(Objects.requireNonNullElse(path.toFile().list(), new String[0]));
        for (String name : new TreeSet<>(Sets.symmetricDifference(real, directory.names.keySet()))) {
            notice(directory, path.resolve(name), real.contains(name));
        }
    }

    /** Brings a tree up to date, and visits each of its names, children first. */
    void walk(Path path, @Nullable Inode inode, BiConsumer<Path, Inode> visitor) {
        if (inode instanceof Inode.Directory directory) {
            list(path, directory);
            directory.names.forEach((name, child) -> walk(path.resolve(name), child, visitor));
        }
        if (inode != null) {
            visitor.accept(path, inode);
        }
    }

    private static void notice(Inode.Directory parent, Path path, boolean exists) {
        String name = nameOf(path);
        if (exists == parent.names.containsKey(name)) {
            return;
        }
        if (!exists) {
            parent.settle(name, null);
        } else if (isWrittenByRocksDb(path)) {
            Inode.File file = new Inode.File();
            file.syncedBytes = Long.MAX_VALUE;
            parent.settle(name, file);
        } else {
            parent.change(
                    new Inode.Change(null, name, Files.isDirectory(path) ? new Inode.Directory() : new Inode.File()));
        }
    }

    /** The files of a staged checkpoint are copies that the store has made. */
    private static boolean isWrittenByRocksDb(Path path) {
        return ROCKSDB.matcher(nameOf(path)).matches() && !path.getParent().endsWith("staging");
    }

    /**
     * Copies all inodes with their contents. RocksDB may be compacting meanwhile. All files that a manifest names are in the copy if
     * the manifest has not grown while it was made; otherwise it is made anew.
     */
    Inode.Directory freeze() {
        Map<Path, Long> before = manifests();
        while (true) {
            Map<Inode, Path> paths = new IdentityHashMap<>();
            walk(root, top, (path, inode) -> paths.put(inode, path));
            Inode copy = copy(top, paths, new IdentityHashMap<>());
            Map<Path, Long> after = manifests();
            if (after.equals(before)) {
                return (Inode.Directory) copy;
            }
            before = after;
        }
    }

    private Map<Path, Long> manifests() {
        Map<Path, Long> sizes = new HashMap<>();
        walk(root, top, (path, inode) -> {
            if (nameOf(path).startsWith("MANIFEST-")) {
                sizes.put(path, path.toFile().length());
            }
        });
        return sizes;
    }

    private static Inode copy(Inode inode, Map<Inode, Path> paths, Map<Inode, Inode> copies) {
        if (copies.containsKey(inode)) {
            return copies.get(inode);
        }
        if (inode instanceof Inode.File file) {
            Inode.File copy = new Inode.File();
            copy.syncedBytes = file.syncedBytes;
            copy.contents = paths.containsKey(file) ? contentsOf(paths.get(file)) : file.contents;
            copies.put(file, copy);
            return copy;
        }
        Inode.Directory directory = (Inode.Directory) inode;
        Inode.Directory copy = new Inode.Directory();
        copies.put(directory, copy);
        directory.durable.forEach((name, child) -> copy.durable.put(name, copy(child, paths, copies)));
        for (Inode.Change change : directory.pending) {
            copy.pending.add(new Inode.Change(
                    change.removed(),
                    change.added(),
                    change.added() == null ? null : copy(change.inode(), paths, copies)));
        }
        return copy;
    }

    /** Returns null for a file that RocksDB has just deleted, or that a test has made unreadable. */
    static byte @Nullable [] contentsOf(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException gone) {
            return null;
        }
    }

    static String nameOf(Path path) {
        return path.getFileName().toString();
    }
}
