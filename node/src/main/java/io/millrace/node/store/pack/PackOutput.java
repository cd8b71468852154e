package io.millrace.node.store.pack;

import io.millrace.node.store.files.StoreDisk;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Appends to a pack file. It syncs as it goes, because the log's syncs would wait behind one large write. */
public final class PackOutput extends OutputStream {

    private static final int SYNC_BYTES = 8 << 20;

    private final StoreDisk disk;
    private final Path file;
    private final FileChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocate(256 << 10);
    private long unsynced;

    /** @param position the file is continued here */
    public PackOutput(PackFiles files, long id, long position) throws IOException {
        disk = files.disk();
        file = files.path(id);
        channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                .position(position);
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        for (int done = 0; done < length; ) {
            int step = Math.min(length - done, buffer.remaining());
            buffer.put(bytes, offset + done, step);
            done += step;
            if (!buffer.hasRemaining()) {
                flush();
            }
        }
    }

    @Override
    public void flush() throws IOException {
        ByteBuffer filled = buffer.duplicate().flip();
        buffer.clear();
        while (filled.hasRemaining()) {
            unsynced += channel.write(filled);
        }
        if (unsynced >= SYNC_BYTES) {
            disk.sync(file, channel);
            unsynced = 0;
        }
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            flush();
            disk.sync(file, channel);
        }
    }
}
