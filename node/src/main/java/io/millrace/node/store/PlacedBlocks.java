package io.millrace.node.store;

import io.millrace.common.error.MillraceException;
import io.millrace.common.log.LogReader;
import io.millrace.common.record.BlockHeader;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads blocks from where they lie in the log, for one cursor: the next one is mostly in the same file. One thread. */
final class PlacedBlocks implements AutoCloseable {

    private final EntryFiles files;
    private final @Nullable LogReader log;
    private @Nullable Path openPath;
    private @Nullable FileChannel open;

    PlacedBlocks(EntryFiles files, @Nullable LogReader log) {
        this.files = files;
        this.log = log;
    }

    /**
     * The whole block, unchecked.
     *
     * @throws DamagedStoreException when its entry is nowhere
     * @throws UnreadableStoreException when it cannot be read now
     */
    byte[] read(Place place) {
        byte[] block = Arrays.copyOf(place.header(), place.blockLength());
        ByteBuffer body = ByteBuffer.wrap(block, BlockHeader.SIZE, block.length - BlockHeader.SIZE);
        try {
            Optional<EntryFile> file = files.holding(place.index());
            if (file.isEmpty()) {
                // The newest entries are in a file that Raft still writes. It may have become ours while we asked.
                file = copyFromLog(place, body) ? Optional.empty() : Optional.of(found(place));
            }
            if (file.isPresent()) {
                copy(file.get(), place, body);
            }
            return block;
        } catch (IOException | UncheckedIOException e) {
            throw new UnreadableStoreException("log entry " + place.index() + ": " + e.getMessage(), e);
        }
    }

    private EntryFile found(Place place) {
        return files.holding(place.index())
                .orElseThrow(() -> new DamagedStoreException("log entry " + place.index() + " is not in any file"));
    }

    private boolean copyFromLog(Place place, ByteBuffer body) {
        if (log == null) {
            return false;
        }
        ByteBuffer command;
        try {
            command = log.command(place.index());
        } catch (MillraceException notNow) {
            throw new UnreadableStoreException(String.valueOf(notNow.getMessage()), notNow);
        }
        if (command == null) {
            return false;
        }
        int from = place.offset() + BlockHeader.SIZE;
        if (from + body.remaining() > command.remaining()) {
            throw new DamagedStoreException("log entry " + place.index() + " is too short");
        }
        body.put(command.slice(command.position() + from, body.remaining()));
        return true;
    }

    private void copy(EntryFile file, Place place, ByteBuffer body) throws IOException {
        int from = place.offset() + BlockHeader.SIZE;
        if (from + body.remaining() > file.length(place.index())) {
            throw new DamagedStoreException("log entry " + place.index() + " is too short in " + file.path());
        }
        FileChannel channel = channel(file.path());
        long at = file.position(place.index()) + from;
        while (body.hasRemaining()) {
            int read = channel.read(body, at);
            if (read < 0) {
                throw new DamagedStoreException(file.path() + " is shorter than its entries");
            }
            at += read;
        }
    }

    private FileChannel channel(Path path) throws IOException {
        FileChannel channel = open;
        if (channel == null || !path.equals(openPath)) {
            close();
            channel = FileChannel.open(path, StandardOpenOption.READ);
            open = channel;
            openPath = path;
        }
        return channel;
    }

    @Override
    public void close() {
        FileChannel channel = open;
        open = null;
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot close a file after reading it", e);
            }
        }
    }
}
