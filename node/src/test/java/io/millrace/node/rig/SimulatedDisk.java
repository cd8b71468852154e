package io.millrace.node.rig;

import io.millrace.node.store.files.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * A disk that knows what is durable below one directory. The real files show what a running program sees, and are never really synced.
 * A file is durable as of its last sync, and so are the names of a directory; {@link Survival} decides about the rest.
 *
 * <p>{@link #cut} does not stop the program. It records what a power failure at that moment may leave, so that no handler of the
 * program gets to clean up, and one run yields the crash states of all its steps. Whoever simulates the failure discards the running
 * program afterwards. Thread-safe.
 */
public final class SimulatedDisk implements Disk {

    private final Path root;
    private final DiskTree tree;
    private final Consumer<Moment> observer;

    /**
     * The moment before or after a call that changes the disk.
     *
     * @param path what is synced or deleted, or the new name, relative to the disk's directory
     */
    public record Moment(boolean after, String call, String path) {
        @Override
        public String toString() {
            return (after ? "after " : "before ") + call + " " + path;
        }
    }

    /**
     * Takes all that is in a directory for durable.
     *
     * @param observer hears of each moment, and may call {@link #cut}
     */
    public SimulatedDisk(Path root, Consumer<Moment> observer) throws IOException {
        this.root = Files.createDirectories(root.toAbsolutePath());
        this.observer = observer;
        tree = new DiskTree(this.root);
        writeBack();
    }

    /** Makes everything durable, as the operating system does in time. */
    public synchronized void writeBack() {
        tree.walk(root, tree.find(root), (path, inode) -> {
            if (inode instanceof Inode.Directory directory) {
                directory.sync();
            } else {
                synced(path, (Inode.File) inode);
            }
        });
    }

    public synchronized PowerCut cut() {
        return new PowerCut(tree.freeze());
    }

    @Override
    public int read(Path file, FileChannel channel, ByteBuffer target, long position) throws IOException {
        return channel.read(target, position);
    }

    @Override
    public synchronized void sync(Path path, FileChannel channel) {
        if (path.startsWith(root)) {
            observe(false, "sync", path);
            Inode inode = tree.find(path);
            if (inode instanceof Inode.Directory directory) {
                tree.list(path, directory);
                directory.sync();
            } else if (inode instanceof Inode.File file) {
                synced(path, file);
            }
            observe(true, "sync", path);
        }
    }

    /** RocksDB keeps its own files durable while they grow. */
    private static void synced(Path path, Inode.File file) {
        if (file.syncedBytes != Long.MAX_VALUE) {
            file.syncedBytes = path.toFile().length();
        }
    }

    @Override
    public synchronized void link(Path existing, Path target) throws IOException {
        if (!target.startsWith(root)) {
            SYSTEM.link(existing, target);
            return;
        }
        observe(false, "link", target);
        Inode file = existing.startsWith(root) ? tree.find(existing) : new Inode.File();
        SYSTEM.link(existing, target);
        tree.parentOf(target).change(new Inode.Change(null, DiskTree.nameOf(target), file));
        observe(true, "link", target);
    }

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        if (!to.startsWith(root)) {
            SYSTEM.rename(from, to);
            return;
        }
        observe(false, "rename", to);
        Inode inode = tree.find(from);
        // Who has written a file follows from the name that its directory has now.
        tree.walk(from, inode, (path, child) -> {});
        keepContents(to);
        SYSTEM.rename(from, to);
        if (from.getParent().equals(to.getParent())) {
            tree.parentOf(to).change(new Inode.Change(DiskTree.nameOf(from), DiskTree.nameOf(to), inode));
        } else {
            // Each directory may lose its half, which is worse than what a file system with a journal does.
            tree.parentOf(from).change(new Inode.Change(DiskTree.nameOf(from), null, null));
            tree.parentOf(to).change(new Inode.Change(null, DiskTree.nameOf(to), inode));
        }
        observe(true, "rename", to);
    }

    @Override
    public synchronized boolean delete(Path path) throws IOException {
        if (!path.startsWith(root) || tree.find(path) == null) {
            return SYSTEM.delete(path);
        }
        observe(false, "delete", path);
        keepContents(path);
        boolean existed = SYSTEM.delete(path);
        Inode.Directory parent = tree.parentOf(path);
        String name = DiskTree.nameOf(path);
        if (path.getParent().endsWith("checkpoints")) {
            // Nothing ever syncs this directory, so the files of all checkpoints would stay in memory.
            parent.settle(name, null);
        } else {
            parent.change(new Inode.Change(name, null, null));
        }
        observe(true, "delete", path);
        return existed;
    }

    /** A crash may bring back a file that is about to lose its name. */
    private void keepContents(Path path) {
        if (tree.find(path) instanceof Inode.File file) {
            file.contents = DiskTree.contentsOf(path);
        }
    }

    private void observe(boolean after, String call, Path path) {
        observer.accept(new Moment(after, call, root.relativize(path).toString()));
    }
}
