package io.millrace.node.store.log;

import io.millrace.common.error.MillraceException;
import io.millrace.common.log.LogReader;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.RecordReader;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.raft.log.EntryFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads blocks from where they lie in the log, for one cursor: the next one is mostly in the same file. One thread. */
public final class PlacedBlocks implements AutoCloseable {

    private final EntryFiles files;
    private final @Nullable LogReader log;
    private final RecordReader reader;

    public PlacedBlocks(EntryFiles files, @Nullable LogReader log) {
        this.files = files;
        this.log = log;
        reader = files.reader();
    }

    /**
     * The whole block, unchecked.
     *
     * @throws DamagedStoreException when its entry is nowhere
     * @throws UnreadableStoreException when it cannot be read now
     */
    public byte[] read(Place place) {
        byte[] block = Arrays.copyOf(place.header(), place.blockLength());
        readBody(place, ByteBuffer.wrap(block, BlockHeader.SIZE, block.length - BlockHeader.SIZE));
        return block;
    }

    /** Like {@link #read}, into a buffer that has room for exactly the body. */
    public void readBody(Place place, ByteBuffer body) {
        try {
            Optional<EntryFile> file = files.holding(place.index());
            if (file.isEmpty()) {
                // The newest entries are in a file that Raft still writes. It may have become ours while we asked.
                file = copyFromLog(place, body) ? Optional.empty() : Optional.of(found(place));
            }
            if (file.isPresent()) {
                copy(file.get(), place, body);
            }
        } catch (UncheckedIOException e) {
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
        int from = place.offset() + BlockHeader.SIZE;
        int end = from + body.remaining();
        int length;
        try {
            length = log.readCommand(place.index(), from, body);
        } catch (MillraceException notNow) {
            throw new UnreadableStoreException(String.valueOf(notNow.getMessage()), notNow);
        }
        if (length >= 0 && length < end) {
            throw new DamagedStoreException("log entry " + place.index() + " is too short");
        }
        return length >= 0;
    }

    private void copy(EntryFile file, Place place, ByteBuffer body) {
        int from = place.offset() + BlockHeader.SIZE;
        if (from + body.remaining() > file.length(place.index())) {
            throw new DamagedStoreException("log entry " + place.index() + " is too short in " + file.path());
        }
        reader.fillOrZero(file.path(), file.position(place.index()) + from, body);
    }

    @Override
    public void close() {
        reader.close();
    }
}
