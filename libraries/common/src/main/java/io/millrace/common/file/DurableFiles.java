package io.millrace.common.file;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/**
 * Files that are on disk, also after a loss of power, when a method returns. A file has two parts that are synced one by one:
 * what is in it, and its name, which is in its directory. Thread-safe.
 */
public final class DurableFiles {

    private static final String TEMPORARY = ".new";

    private DurableFiles() {}

    /** What writes the contents of a file. */
    @FunctionalInterface
    public interface Writer {

        /** Writes all of it; the stream is closed by the caller. */
        void writeTo(OutputStream out) throws IOException;
    }

    /** Writes a file in place and syncs what is in it; its name is synced with its directory, by {@link #sync}. */
    public static void write(Path file, byte[] bytes) throws IOException {
        write(file, out -> out.write(bytes));
    }

    /** As {@link #write(Path, byte[])}, with contents that need not be in memory. */
    public static void write(Path file, Writer writer) throws IOException {
        try (FileChannel channel = FileChannel.open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE);
                OutputStream out = Channels.newOutputStream(channel)) {
            writer.writeTo(out);
            channel.force(true);
        }
    }

    /** Puts a file in the place of the one of that name in one step: whatever happens, one of the two is there whole. */
    public static void replace(Path file, byte[] bytes) throws IOException {
        replace(file, out -> out.write(bytes));
    }

    /** As {@link #replace(Path, byte[])}, with contents that need not be in memory. */
    public static void replace(Path file, Writer writer) throws IOException {
        Path fresh = temporary(file);
        write(fresh, writer);
        Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        sync(directoryOf(file));
    }

    /**
     * Writes all bytes of a file to the disk once more. For a file whose last sync may have failed: Linux then takes what is in memory for
     * written, so another sync does nothing, and a reader cannot tell.
     */
    public static void rewrite(Path file) throws IOException {
        replace(file, out -> Files.copy(file, out));
    }

    /** Returns the name under which a file's replacement is written. */
    public static Path temporary(Path file) {
        return file.resolveSibling(file.getFileName() + TEMPORARY);
    }

    /** Returns whether a file is the unfinished copy that a crash during {@link #replace} leaves behind. */
    public static boolean isTemporary(Path file) {
        return file.toString().endsWith(TEMPORARY);
    }

    /**
     * Hard-links a file, or copies it where the file system has no links. The target appears complete or not at all. The
     * caller syncs its directory.
     */
    public static void linkOrCopy(Path existing, Path target) throws IOException {
        try {
            Files.createLink(target, existing);
        } catch (FileAlreadyExistsException | NoSuchFileException e) {
            throw e;
        } catch (FileSystemException | UnsupportedOperationException noLinksHere) {
            replace(target, out -> Files.copy(existing, out));
        }
    }

    /** Creates a directory and its missing parents, and syncs the names of those that it creates. */
    public static void createDirectories(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            createDirectories(directoryOf(directory));
            Files.createDirectories(directory);
            sync(directoryOf(directory));
        }
    }

    /** Syncs what is in a file, or the names in a directory. */
    public static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /** Syncs all files and names of a tree. */
    public static void syncTree(Path root) throws IOException {
        for (Path path : FileTree.childrenFirst(root)) {
            sync(path);
        }
    }

    /** Syncs the names of a tree, whose files were synced as they were written. */
    public static void syncNames(Path root) throws IOException {
        for (Path path : FileTree.childrenFirst(root)) {
            if (Files.isDirectory(path)) {
                sync(path);
            }
        }
    }

    private static Path directoryOf(Path file) {
        Path parent = file.toAbsolutePath().getParent();
        if (parent == null) {
            throw new IllegalArgumentException(file + " is not a file");
        }
        return parent;
    }
}
