package io.millrace.backup.stream;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.mirror.Imports;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportedBlock;
import java.util.function.Consumer;

/** Gathers the consecutive blocks and gaps of one shard into imports of a bounded size. One thread. */
final class ImportPages {

    /** The source position of a shard that lacks records of the backup. It outlasts an interruption. */
    static final String INCOMPLETE = "records are missing";

    private static final int MAX_BYTES = 1 << 20;
    private static final long MAX_RAW_BYTES = 64 << 20;
    private static final int MAX_BLOCKS = 5_000;
    private static final long MAX_SPAN = 1L << 40;

    private final Consumer<ImportBlocksRequest.Builder> sink;
    private ImportBlocksRequest.Builder page;
    private long position;
    private long bytes;
    private long rawBytes;

    /**
     * Continues a copy.
     *
     * @param end the offset at which the copy ends now
     * @param first the offsets below this one count as deleted
     */
    ImportPages(long end, long first, Consumer<ImportBlocksRequest.Builder> sink) {
        this.sink = sink;
        position = Math.max(end, first);
        page = ImportBlocksRequest.newBuilder().setFromOffset(end).setFirstOffset(end < first ? first : 0);
    }

    /** Returns the offset after the last block or gap. */
    long position() {
        return position;
    }

    /** Adds a plain block that holds the current position. Its records before that position were deleted, and are left out. */
    void add(StoredBlock block, long arrivalMillis) {
        int skip = (int) (position - block.baseOffset());
        ByteString contents = skip == 0
                ? UnsafeByteOperations.unsafeWrap(block.bytes())
                : Imports.part(block.bytes(), skip, block.header().span() - skip);
        if (page.getBlocksCount() > 0
                && (bytes + contents.size() > MAX_BYTES
                        || rawBytes + block.rawSize() > MAX_RAW_BYTES
                        || page.getBlocksCount() == MAX_BLOCKS
                        || span() >= MAX_SPAN)) {
            flush();
        }
        page.addBlocks(ImportedBlock.newBuilder()
                .setBaseOffset(position)
                .setBlock(contents)
                .setArrivalMillis(arrivalMillis));
        bytes += contents.size();
        rawBytes += block.rawSize();
        position = block.endOffset();
    }

    /** Adds a gap up to an offset. */
    void skipTo(long offset, long arrivalMillis) {
        while (position < offset) {
            if (span() >= MAX_SPAN) {
                flush();
            }
            position += Math.min(offset - position, MAX_SPAN);
            page.setGapArrivalMillis(arrivalMillis);
        }
    }

    /** Adds a gap in the place of records that cannot be read, in the same import as the mark that says so. */
    void loseUpTo(long offset, long arrivalMillis) {
        page.setSourcePosition(INCOMPLETE);
        skipTo(offset, arrivalMillis);
    }

    private long span() {
        return position - Math.max(page.getFromOffset(), page.getFirstOffset());
    }

    /** Sends what has been gathered, if anything. */
    void flush() {
        if (position > page.getFromOffset()) {
            sink.accept(page.setToOffset(position));
            page = ImportBlocksRequest.newBuilder().setFromOffset(position);
            bytes = 0;
            rawBytes = 0;
        }
    }
}
