package io.millrace.node.store.pack;

import io.millrace.common.fetch.FetchBuffer;
import io.millrace.common.fetch.Region;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.store.files.RecordReader;
import io.millrace.node.store.log.RawBlock;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/** Reads packs for one thread. What a missing, short or unreadable file lacks reads as zeros, which then fail their checksums. */
public final class PackReader implements RunTable.Source, AutoCloseable {

    private static final int BUFFER_BYTES = 1 << 20;

    /** Arrays of this size would burden the collector, and a read into them costs another copy. */
    private static final BlockingQueue<ByteBuffer> SPARE_BUFFERS = new ArrayBlockingQueue<>(32);

    private final PackFiles files;
    private final boolean cached;
    private final RecordReader reader;
    private @Nullable ByteBuffer buffer;
    private long bufferedPack;
    private long bufferedFrom;

    // What was last read into a fetch's buffer.
    private @Nullable Region region;
    private long regionPack;
    private long regionFrom;

    /** @param cached whether headers may come from memory */
    public PackReader(PackFiles files, boolean cached) {
        this.files = files;
        this.cached = cached;
        reader = new RecordReader(files.disk());
    }

    public RunTable table(Run run) {
        RunTable table = cached ? files.tables().getIfPresent(run) : null;
        if (table == null) {
            table = RunTable.read(run, this);
            if (cached && table.isIntact()) {
                files.tables().put(run, table);
            }
        }
        return table;
    }

    /** Returns a block unchecked, and reads the rest of its run with the same call. */
    public RawBlock block(RunTable table, int index) {
        return block(table, index, Long.MAX_VALUE, Long.MAX_VALUE);
    }

    /** Returns a block unchecked. The same call reads the following ones, up to a number of uncompressed bytes and of offsets. */
    public RawBlock block(RunTable table, int index, long aheadBytes, long aheadOffsets) {
        RunTable.Entry entry = table.entries().get(index);
        long pack = table.run().pack();
        byte[] block = Arrays.copyOf(entry.header(), entry.length());
        if (entry.bodyLength() > 0 && !copyBuffered(pack, entry.position(), block, BlockHeader.SIZE)) {
            int length =
                    lengthAhead(table.entries().subList(index, table.entries().size()), aheadBytes, aheadOffsets);
            if (length <= entry.bodyLength()) {
                fill(pack, entry.position(), ByteBuffer.wrap(block, BlockHeader.SIZE, entry.bodyLength()));
            } else {
                load(pack, entry.position(), length);
                copyBuffered(pack, entry.position(), block, BlockHeader.SIZE);
            }
        }
        return new RawBlock(entry.baseOffset(), block, block.length, null);
    }

    /** Like {@link #block}, but reads only the body, and into a fetch's buffer. Returns null if that has no room. */
    public @Nullable Region body(RunTable table, int index, long aheadBytes, long aheadOffsets, FetchBuffer target) {
        RunTable.Entry entry = table.entries().get(index);
        long pack = table.run().pack();
        long at = entry.position() - regionFrom;
        Region read = region;
        if (read == null || pack != regionPack || at < 0 || at + entry.bodyLength() > read.length()) {
            read = target.allocate(
                    entry.bodyLength(),
                    lengthAhead(table.entries().subList(index, table.entries().size()), aheadBytes, aheadOffsets));
            if (read == null) {
                return null;
            }
            reader.fillOrZero(files.path(pack), entry.position(), read.bytes());
            region = read;
            regionPack = pack;
            regionFrom = entry.position();
            at = 0;
        }
        return read.part((int) at, entry.bodyLength());
    }

    private static int lengthAhead(List<RunTable.Entry> entries, long maxRawBytes, long maxOffsets) {
        int length = 0;
        long rawBytes = 0;
        for (RunTable.Entry entry : entries) {
            if (!entry.isReadable()
                    || rawBytes >= maxRawBytes
                    || entry.baseOffset() - entries.get(0).baseOffset() >= maxOffsets
                    || entry.bodyLength() > BUFFER_BYTES - length) {
                break;
            }
            length += entry.bodyLength();
            rawBytes += entry.rawLength();
        }
        return length;
    }

    /** Reads the headers and bodies of a run with one call. */
    public void prefetch(Run run) {
        if (run.isWhole() && run.contents().header().isEmpty() && run.contents().length() <= BUFFER_BYTES) {
            load(run.pack(), run.position(), run.contents().length());
        }
    }

    private void load(long pack, long position, int length) {
        if (buffer == null) {
            buffer = Objects.requireNonNullElseGet(SPARE_BUFFERS.poll(), () -> ByteBuffer.allocateDirect(BUFFER_BYTES));
        }
        bufferedPack = 0;
        fill(pack, position, buffer.clear().limit(length));
        bufferedPack = pack;
        bufferedFrom = position;
    }

    /** Fills an array from an index on, and returns false if the buffer does not have all those bytes. */
    private boolean copyBuffered(long pack, long position, byte[] target, int from) {
        long at = position - bufferedFrom;
        if (buffer == null || pack != bufferedPack || at < 0 || at + target.length - from > buffer.position()) {
            return false;
        }
        buffer.get((int) at, target, from, target.length - from);
        return true;
    }

    @Override
    public byte[] read(long pack, long position, int length) {
        byte[] bytes = new byte[length];
        if (!copyBuffered(pack, position, bytes, 0)) {
            fill(pack, position, ByteBuffer.wrap(bytes));
        }
        return bytes;
    }

    private void fill(long pack, long position, ByteBuffer target) {
        var unused = reader.fill(files.path(pack), position, target);
    }

    @Override
    public void close() {
        if (buffer != null) {
            var unused = SPARE_BUFFERS.offer(buffer);
            buffer = null;
        }
        reader.close();
    }
}
