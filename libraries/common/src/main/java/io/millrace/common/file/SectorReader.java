package io.millrace.common.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Reads files that may have bad sectors. What the disk cannot read is returned as zeros, which fail the checksums of whatever was there.
 * So a read error costs only the data in that sector, and is repaired like corruption. Only data with checksums may be read this way.
 * Thread-safe.
 *
 * <p>The check of the Raft log must not take these zeros for an interrupted write. Ending the process at a read error would cost a whole
 * replica instead of one block, and the sector stays bad after a restart. Nor does the server become unready, because if all servers had
 * read errors, no client would reach any.
 */
public final class SectorReader {

    /** Reads from the operating system, and tells only the caller about errors. */
    public static final SectorReader SYSTEM =
            new SectorReader((file, channel, target, position) -> channel.read(target, position), (file, cause) -> {});

    /** The unit in which the operating system reads. */
    private static final int PAGE_BYTES = 4096;

    /** A disk may take seconds for each failure, so a call gives up the rest of its range after this many in a row. */
    private static final int MAX_FAILED_PAGES = 16;

    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private final Source source;
    private final Listener listener;

    /** One read call, which behaves like {@link FileChannel#read(ByteBuffer, long)}. */
    @FunctionalInterface
    public interface Source {
        int read(Path file, FileChannel channel, ByteBuffer target, long position) throws IOException;
    }

    /** Hears once of each call that has met a read error. */
    @FunctionalInterface
    public interface Listener {
        void failed(Path file, IOException cause);
    }

    /** @param complete false if some of the bytes are zeros in place of unreadable ones */
    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    public record Contents(byte[] bytes, boolean complete) {}

    public SectorReader(Source source, Listener listener) {
        this.source = source;
        this.listener = listener;
    }

    /** Reads a whole file. */
    public Contents readAll(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(channel.size()));
            boolean complete = true;
            // The JDK reads through a native buffer as large as the request, and keeps it.
            for (int end = 0; bytes.position() == end && end < bytes.capacity(); ) {
                end = (int) Math.min(bytes.capacity(), end + (256L << 10));
                complete &= fill(file, channel, bytes.limit(end), bytes.position());
            }
            return new Contents(
                    bytes.position() == bytes.capacity()
                            ? bytes.array()
                            : Arrays.copyOf(bytes.array(), bytes.position()),
                    complete);
        }
    }

    /**
     * Reads from a position until the buffer is full or the file ends.
     *
     * @return false if some of the bytes are zeros in place of unreadable ones
     * @throws ClosedChannelException if the thread was interrupted, which says nothing about the disk
     */
    public boolean fill(Path file, FileChannel channel, ByteBuffer target, long position) throws IOException {
        long origin = position - target.position();
        try {
            readRest(file, channel, target, origin);
            return true;
        } catch (ClosedChannelException interrupted) {
            throw interrupted;
        } catch (IOException cause) {
            listener.failed(file, cause);
            return fillByPages(file, channel, target, origin);
        }
    }

    private boolean fillByPages(Path file, FileChannel channel, ByteBuffer target, long origin) throws IOException {
        boolean complete = true;
        int failures = 0;
        long end = Math.min(origin + target.limit(), channel.size());
        for (long at = origin + target.position(); at < end; at = origin + target.position()) {
            int length = (int) Math.min(PAGE_BYTES - at % PAGE_BYTES, end - at);
            ByteBuffer page = target.slice(target.position(), length);
            failures = failures < MAX_FAILED_PAGES && readPage(file, channel, page, at) ? 0 : failures + 1;
            complete &= failures == 0;
            page.put(ZEROS, 0, page.remaining());
            target.position(target.position() + length);
        }
        return complete;
    }

    private boolean readPage(Path file, FileChannel channel, ByteBuffer page, long position)
            throws ClosedChannelException {
        try {
            readRest(file, channel, page, position);
            return true;
        } catch (ClosedChannelException interrupted) {
            throw interrupted;
        } catch (IOException reportedAlready) {
            return false;
        }
    }

    private void readRest(Path file, FileChannel channel, ByteBuffer target, long origin) throws IOException {
        while (target.hasRemaining() && source.read(file, channel, target, origin + target.position()) >= 0) {}
    }
}
