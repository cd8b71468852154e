package io.millrace.objectstore;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;

/** The {@link Content} of a file, which must not change while it is written to a store. */
public record FileContent(Path file, long length, Optional<String> sha256) implements Content {

    @Override
    public InputStream open(long from, long count) throws IOException {
        return range(file, from, count);
    }

    /** Opens at most {@code count} bytes of a file, starting at a position. */
    static InputStream range(Path file, long from, long count) throws IOException {
        FileChannel channel = FileChannel.open(file);
        try {
            return new LimitedStream(Channels.newInputStream(channel.position(from)), count);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
    }

    /** Ends after a number of bytes. */
    private static final class LimitedStream extends InputStream {

        private final InputStream in;
        private long remaining;

        LimitedStream(InputStream in, long limit) {
            this.in = in;
            remaining = limit;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            int read = remaining == 0 ? -1 : in.read(buffer, offset, (int) Math.min(length, remaining));
            remaining -= Math.max(read, 0);
            return read;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
