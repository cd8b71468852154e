package io.millrace.agent.disk;

import io.millrace.agent.follow.OpenLog;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file as it is. */
final class PlainLog implements OpenLog {

    private static final Logger LOG = LoggerFactory.getLogger(PlainLog.class);

    private final FileChannel channel;
    private final Path path;
    private boolean hasWarned;

    PlainLog(FileChannel channel, Path path) {
        this.path = path;
        this.channel = channel;
    }

    @Override
    public long size() throws IOException {
        return channel.size();
    }

    @Override
    public int read(long position, byte[] into, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(into, 0, length);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, position + buffer.position()) < 0) {
                break;
            }
        }
        return buffer.position();
    }

    @Override
    public void sync() {
        try {
            channel.force(false);
        } catch (IOException e) {
            // Some file systems cannot sync, or not for a reader. Their lines must still be sent.
            if (!hasWarned) {
                hasWarned = true;
                LOG.warn(
                        "{} cannot be synced, so lines that are appended after a power failure can be skipped: {}",
                        path,
                        e.toString());
            }
        }
    }

    /** Its bytes from the first one on. The file stays open when the stream is closed. */
    InputStream stream() {
        return new InputStream() {
            private long position;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                int read = channel.read(ByteBuffer.wrap(into, offset, length), position);
                position += Math.max(0, read);
                return read;
            }
        };
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot close a file that was only read", e);
        }
    }
}
