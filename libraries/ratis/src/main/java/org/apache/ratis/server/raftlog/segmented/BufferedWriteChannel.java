package org.apache.ratis.server.raftlog.segmented;

import io.millrace.raft.ratis.LogDisk;
import io.millrace.raft.ratis.Patched;
import io.millrace.raft.ratis.SyncMark;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.util.function.CheckedBiFunction;
import org.apache.ratis.util.function.CheckedConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of Ratis' class of this name. It writes the same files, without the zeros that Ratis
 * writes where entries are to come, even when it is told to preallocate nothing. It also keeps the {@link SyncMark}. One thread writes; another may sync.
 */
@Patched
class BufferedWriteChannel implements Closeable {

    private final Path path;
    private final FileChannel file;
    private final ByteBuffer buffer;
    private final SyncMark mark;
    private final AtomicBoolean syncQueued = new AtomicBoolean();

    private volatile long writtenBytes;

    /** After a failed sync nobody knows what is on disk, so every later flush fails too. */
    private volatile @Nullable IOException syncFailure;

    /** Guarded by this. */
    private long syncedBytes;

    private BufferedWriteChannel(Path path, FileChannel file, ByteBuffer buffer, SyncMark mark, long bytes) {
        this.path = path;
        this.file = file;
        this.buffer = buffer;
        this.mark = mark;
        writtenBytes = bytes;
        syncedBytes = bytes;
    }

    /** @param append goes on behind what the file has; else it begins empty */
    static BufferedWriteChannel open(File path, boolean append, ByteBuffer buffer) throws IOException {
        FileChannel file = FileChannel.open(
                path.toPath(), StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        try {
            long bytes = append ? file.size() : 0;
            file.truncate(bytes).position(bytes);
            return new BufferedWriteChannel(path.toPath(), file, buffer, SyncMark.start(path.toPath(), bytes), bytes);
        } catch (IOException e) {
            file.close();
            throw e;
        }
    }

    /** @param writing puts that many bytes into the buffer */
    void writeToBuffer(int bytes, CheckedConsumer<ByteBuffer, IOException> writing) throws IOException {
        if (bytes > buffer.capacity()) {
            throw new IOException("an entry of " + bytes + " bytes does not fit the buffer of " + buffer.capacity());
        }
        if (bytes > buffer.remaining()) {
            writeBuffer();
        }
        writing.accept(buffer);
    }

    void writeToChannel(ByteBuffer bytes) throws IOException {
        long length = writtenBytes + bytes.remaining();
        LogDisk.write(path, file, bytes);
        writtenBytes = length;
    }

    /** A file grows with its entries. */
    void preallocateIfNecessary(long size, CheckedBiFunction<FileChannel, Long, Long, IOException> preallocate) {}

    /** All that was written is on the disk when it returns. */
    void flush() throws IOException {
        writeBuffer();
        sync();
    }

    /** For relaxed durability: hands the bytes to the operating system, and leaves the sync to the executor. */
    CompletableFuture<Void> asyncFlush(ExecutorService executor) throws IOException {
        writeBuffer();
        throwIfSyncFailed();
        if (!syncQueued.compareAndSet(false, true)) {
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.runAsync(
                () -> {
                    syncQueued.set(false);
                    try {
                        sync();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                executor);
    }

    private synchronized void sync() throws IOException {
        throwIfSyncFailed();
        long bytes = writtenBytes;
        if (bytes > syncedBytes) {
            try {
                LogDisk.sync(path, file);
                throwIfDeleted();
                mark.advance(bytes);
            } catch (IOException e) {
                syncFailure = e;
                throw e;
            }
            syncedBytes = bytes;
        }
    }

    /** A deleted file can still be written and synced, but its entries end with the process. */
    private void throwIfDeleted() throws IOException {
        if (Files.notExists(path)) {
            throw new IOException("the open log file " + path + " has been deleted or moved");
        }
    }

    private void throwIfSyncFailed() throws IOException {
        IOException failure = syncFailure;
        if (failure != null) {
            throw new IOException("an earlier sync of the log failed: " + failure.getMessage(), failure);
        }
    }

    private void writeBuffer() throws IOException {
        if (buffer.position() > 0) {
            buffer.flip();
            try {
                writeToChannel(buffer);
            } finally {
                // Closing flushes again, and must not write a part of these bytes a second time.
                buffer.clear();
            }
        }
    }

    @Override
    public synchronized void close() throws IOException {
        try (mark) {
            file.close();
        }
    }
}
