package io.millrace.node.store.files;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.FileTree;
import io.millrace.common.file.SectorReader;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/**
 * The file operations of one store. A file has two parts that become durable separately: its contents, and its name, which belongs to
 * its directory. Each method says what it syncs. Thread-safe.
 */
public final class StoreDisk {

    private final Disk disk;
    private final StoreFaults faults;
    private final SectorReader sectors;

    public StoreDisk(Disk disk, StoreFaults faults) {
        this.disk = disk;
        this.faults = faults;
        sectors = new SectorReader(disk::read, faults::badSector);
    }

    public StoreFaults faults() {
        return faults;
    }

    /** Returns the reader that reports bad sectors to {@link #faults}. */
    public SectorReader sectors() {
        return sectors;
    }

    /** Syncs the contents of a file, or the names in a directory. */
    public void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            disk.sync(path, channel);
        }
    }

    /** Syncs the contents of a file that is being written. */
    public void sync(Path file, FileChannel channel) throws IOException {
        disk.sync(file, channel);
    }

    /** Syncs all files and names of a tree. */
    void syncTree(Path root) throws IOException {
        for (Path path : FileTree.childrenFirst(root)) {
            sync(path);
        }
    }

    /** Creates a directory and its missing parents, and syncs their names. */
    public void createDirectories(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            createDirectories(directoryOf(directory));
            Files.createDirectories(directory);
            sync(directoryOf(directory));
        }
    }

    /** Creates an empty file, and syncs its name. */
    public void mark(Path file) throws IOException {
        Files.write(file, new byte[0]);
        sync(directoryOf(file));
    }

    /** Writes a file, and syncs its contents and its name. A crash leaves the old or the new file whole. */
    public void replace(Path file, DurableFiles.Writer writer) throws IOException {
        Path fresh = DurableFiles.temporary(file);
        try (FileChannel channel = FileChannel.open(
                fresh, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            writer.writeTo(Channels.newOutputStream(channel));
            sync(fresh, channel);
        }
        rename(fresh, file);
        sync(directoryOf(file));
    }

    /** Gives a file a second name, or copies it where the file system has no links. The caller syncs the name. */
    public void link(Path existing, Path target) throws IOException {
        try {
            disk.link(existing, target);
        } catch (FileAlreadyExistsException | NoSuchFileException e) {
            throw e;
        } catch (FileSystemException | UnsupportedOperationException noLinksHere) {
            replace(target, out -> Files.copy(existing, out));
        }
    }

    /** The caller syncs the name. */
    public void rename(Path from, Path to) throws IOException {
        disk.rename(from, to);
    }

    /** Deletes a file to which the open index cannot refer. All others go through {@link FileGuard#retire}. This syncs nothing. */
    public void discard(Path file) throws IOException {
        disk.delete(file);
    }

    /** Like {@link #discard}, for a directory with all that is in it. */
    public void discardTree(Path root) throws IOException {
        for (Path path : FileTree.childrenFirst(root)) {
            discard(path);
        }
    }

    static Path directoryOf(Path file) {
        return Objects.requireNonNull(file.toAbsolutePath().getParent());
    }
}
