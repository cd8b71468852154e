package io.millrace.raft.ratis;

import io.millrace.common.file.DurableFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Records how much of a group's open log file is known to be on disk. Without it, a file that lost its end looks like
 * one whose last write was interrupted. The mark is written after each sync of the log and is not synced itself, so it
 * is exact after a process crash and a lower bound after a power failure. One thread at a time.
 *
 * <p>The file is {@code log-synced} in the group's directory. It holds the first index of the open file (8 bytes), the
 * synced length (8 bytes) and the CRC-32C of both. Earlier versions ignore it.
 */
public final class SyncMark implements Closeable {
    private static final String NAME = "log-synced";

    private final FileChannel file;
    private final long firstIndex;

    /** The open file that starts at {@code firstIndex} had at least {@code bytes} on disk. */
    public record Synced(long firstIndex, long bytes) {}

    private SyncMark(FileChannel file, long firstIndex) {
        this.file = file;
        this.firstIndex = firstIndex;
    }

    /**
     * Starts the mark for an open log file, and makes the names of that file and of its directories durable.
     *
     * @param bytes how much of the file is on disk already
     */
    public static SyncMark start(Path segment, long bytes) throws IOException {
        Path current = segment.toAbsolutePath().resolve("..").normalize();
        Path groupDir = current.resolve("..").normalize();
        boolean isNew = !Files.exists(groupDir.resolve(NAME));
        LogDisk.syncName(segment);
        SyncMark mark = new SyncMark(
                FileChannel.open(groupDir.resolve(NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                Long.parseLong(String.valueOf(segment.getFileName()).replace("log_inprogress_", "")));
        try {
            // An old mark must not survive: Raft may have replaced a longer file of the same name.
            mark.advance(bytes);
            mark.file.force(false);
            if (isNew) {
                DurableFiles.sync(groupDir);
                DurableFiles.sync(groupDir.resolve("..").normalize());
            }
            return mark;
        } catch (IOException e) {
            mark.close();
            throw e;
        }
    }

    /** Durably withdraws the promise of a group's mark, before its log is shortened. */
    public static void clear(Path groupDir) throws IOException {
        Path path = groupDir.resolve(NAME);
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            CheckedPair.write(file, 0, 0);
            LogDisk.sync(path, file);
        }
    }

    /** Records that the log file is on disk up to a length. */
    public void advance(long bytes) throws IOException {
        CheckedPair.write(file, firstIndex, bytes);
    }

    /** Returns the mark of a group; empty if it is missing or fails its checksum. */
    public static Optional<Synced> read(Path groupDir) throws IOException {
        return CheckedPair.read(groupDir.resolve(NAME), Synced::new);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
