package io.millrace.node.store.files;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * Reads parts of log files and packs for one thread, and keeps the last file open. Bytes that a file has lost are not read, or are read
 * as zeros, so the caller finds those blocks corrupt.
 */
public final class RecordReader implements AutoCloseable {

    private final StoreDisk disk;
    private @Nullable Path openFile;
    private @Nullable FileChannel channel;

    public RecordReader(StoreDisk disk) {
        this.disk = disk;
    }

    /**
     * Reads from a position until the buffer is full or the file ends.
     *
     * @return whether the buffer was filled with what the file has there
     * @throws UnreadableStoreException if the file cannot be opened for a reason that may pass, such as the limit of open files
     */
    public boolean fill(Path file, long position, ByteBuffer target) {
        try {
            return disk.sectors().fill(file, open(file), target, position) && !target.hasRemaining();
        } catch (NoSuchFileException lost) {
            return false;
        } catch (ClosedChannelException interrupted) {
            throw new UnreadableStoreException("the read of " + file + " was interrupted", interrupted);
        } catch (IOException e) {
            if (disk.faults().openFailed(file, e)) {
                return false;
            }
            throw new UnreadableStoreException("cannot read " + file + ": " + e, e);
        }
    }

    /** Like {@link #fill}, but overwrites the rest of the buffer. It may have an intact copy of the block, which would hide the loss. */
    public void fillOrZero(Path file, long position, ByteBuffer target) {
        if (!fill(file, position, target)) {
            while (target.hasRemaining()) {
                target.put((byte) 0);
            }
        }
    }

    private FileChannel open(Path file) throws IOException {
        if (channel == null || !file.equals(openFile)) {
            close();
            channel = FileChannel.open(file, StandardOpenOption.READ);
            openFile = file;
        }
        return channel;
    }

    @Override
    public void close() {
        FileChannel open = channel;
        channel = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot close a file after reading it", e);
            }
        }
    }
}
