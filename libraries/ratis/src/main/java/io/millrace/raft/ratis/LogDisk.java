package io.millrace.raft.ratis;

import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The changes of a log's files. Ratis cannot be given a disk, so each step is announced through its own hook for tests, where a test
 * can stall it, fail it, or note what is durable. Thread-safe.
 */
public final class LogDisk {

    /** The name of the hook. It gets the path and the {@link Step}. */
    public static final String HOOK = "LogDisk.step";

    private static final Logger LOG = LoggerFactory.getLogger(LogDisk.class);

    /** What is about to happen, except that {@code SYNCED} follows a successful sync. */
    public enum Step {
        WRITE,
        SYNC,
        SYNCED,
        RENAME,
        TRUNCATE,
        DELETE
    }

    private LogDisk() {}

    public static void write(Path path, FileChannel file, ByteBuffer bytes) throws IOException {
        announce(Step.WRITE, path);
        while (bytes.hasRemaining()) {
            file.write(bytes);
        }
    }

    /** Syncs the contents and the length of an open file. */
    public static void sync(Path path, FileChannel file) throws IOException {
        announce(Step.SYNC, path);
        file.force(false);
        announce(Step.SYNCED, path);
    }

    /** Makes the creation, renaming or deletion of a file durable. */
    public static void syncName(Path file) throws IOException {
        Path directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        announce(Step.SYNC, directory);
        DurableFiles.sync(directory);
        announce(Step.SYNCED, directory);
    }

    /** Replaces a small file atomically and durably. */
    public static void replace(Path file, byte[] bytes) throws IOException {
        replace(file, DurableFiles.temporary(file), bytes);
    }

    /** Like {@link #replace(Path, byte[])}, for a file whose unfinished copy Ratis knows by another name. With any other, a new log could not start after a crash. */
    public static void replace(Path file, Path copy, byte[] bytes) throws IOException {
        DurableFiles.write(copy, out -> {
            announce(Step.WRITE, file);
            out.write(bytes);
        });
        rename(copy, file);
    }

    /** Durably renames a file within its directory. */
    public static void rename(Path from, Path to) throws IOException {
        announce(Step.RENAME, from);
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        syncName(to);
    }

    /** Gives a full log file its final name. */
    public static void close(Path open, Path closed) throws IOException {
        rename(open, closed);
        LOG.debug("Closed the log file {}", closed);
    }

    /** Durably shortens a file. */
    public static void truncate(Path path, long length) throws IOException {
        announce(Step.TRUNCATE, path);
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
            file.truncate(length);
            sync(path, file);
        }
    }

    /** Durably deletes a file, and returns its path. */
    public static Path delete(Path file) throws IOException {
        syncName(deleteWithoutSync(file));
        return file;
    }

    /** Deletes a file that may reappear after a power failure, and returns its path. */
    public static Path deleteWithoutSync(Path file) throws IOException {
        announce(Step.DELETE, file);
        Files.delete(file);
        return file;
    }

    private static void announce(Step step, Path path) throws IOException {
        try {
            CodeInjectionForTesting.execute(HOOK, path, step);
        } catch (UncheckedIOException e) {
            throw Objects.requireNonNull(e.getCause());
        }
    }
}
