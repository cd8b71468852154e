package io.millrace.node.tier;

import io.millrace.common.batch.RecordBatch;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.BatchBlocks;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.objectstore.Content;
import io.millrace.proto.storage.v1.ObjectIndex;
import io.millrace.proto.storage.v1.ObjectRow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;

/**
 * An object that is ready to be written. It holds only its index, and gets each chunk from its source again when the store
 * asks for it. It yields the same bytes every time, or fails. Thread-safe.
 */
public final class ObjectDraft implements Content {
    private final ObjectRow row;
    private final List<Part> parts;
    private volatile boolean outdated;

    /** A chunk, or the index with the footer. The checksum detects a source that has changed. */
    private record Part(long position, int length, long crc, Supplier<byte[]> source) {}

    private ObjectDraft(ObjectRow row, List<Part> parts) {
        this.row = row;
        this.parts = parts;
    }

    /** Returns the object's row, without its ID and state. */
    public ObjectRow row() {
        return row;
    }

    @Override
    public long length() {
        return row.getBytes();
    }

    @Override
    public InputStream open(long from, long count) {
        return new Range(from, from + count);
    }

    /** Returns whether the blocks could not be read again as they were, for example because they have expired. */
    public boolean isOutdated() {
        return outdated;
    }

    private byte[] bytesOf(Part part) throws IOException {
        byte[] bytes;
        try {
            bytes = part.source().get();
        } catch (MillraceException unreadable) {
            outdated = true;
            throw new IOException(unreadable.getMessage(), unreadable);
        }
        if (bytes.length != part.length() || crcOf(bytes) != part.crc()) {
            outdated = true;
            throw new IOException("the blocks changed during the upload");
        }
        return bytes;
    }

    private static long crcOf(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return crc.getValue();
    }

    /** Collects the chunks of an object. One thread. */
    public static final class Builder {
        private final ObjectRow.Builder row;
        private final ObjectIndex.Builder index;
        private final UnaryOperator<StoredBlock> decrypt;
        private final List<Part> parts = new ArrayList<>();
        private long bytes;

        /** @param decrypt returns the plain form of a block, from which only its timestamps are taken */
        public Builder(String clusterId, long streamUid, long shardUid, UnaryOperator<StoredBlock> decrypt) {
            this.decrypt = decrypt;
            row = ObjectRow.newBuilder()
                    .setClusterId(clusterId)
                    .setStreamUid(streamUid)
                    .setShardUid(shardUid)
                    .setMaxTimestampMillis(-1);
            index = ObjectIndex.newBuilder().setStreamUid(streamUid).setShardUid(shardUid);
        }

        /** Returns the size of the blocks so far. */
        public long bytes() {
            return bytes;
        }

        /**
         * Adds the next chunk.
         *
         * @param again returns the same blocks later
         */
        public void add(List<StoredBlock> blocks, Supplier<List<StoredBlock>> again) {
            if (parts.isEmpty()) {
                long from = blocks.get(0).baseOffset();
                index.setFromOffset(from);
                row.setFromOffset(from)
                        .setToOffset(from)
                        .setFirstArrivalMillis(blocks.get(0).header().arrivalMillis());
            }
            long maxTimestamp = -1;
            for (StoredBlock block : blocks) {
                // The object does not store the offsets of its blocks.
                if (block.baseOffset() != row.getToOffset()) {
                    throw new IllegalStateException("A block at offset " + block.baseOffset()
                            + " cannot continue an object that ends at offset " + row.getToOffset() + ".");
                }
                row.setToOffset(block.endOffset())
                        .setLastArrivalMillis(block.header().arrivalMillis());
                maxTimestamp = Math.max(maxTimestamp, maxTimestamp(block));
            }
            row.setMaxTimestampMillis(Math.max(row.getMaxTimestampMillis(), maxTimestamp));
            byte[] chunk = Chunk.join(blocks);
            index.addChunksBuilder()
                    .setToOffset(row.getToOffset())
                    .setBytes(chunk.length)
                    .setBlocks(blocks.size())
                    .setLastArrivalMillis(row.getLastArrivalMillis())
                    .setMaxTimestampMillis(maxTimestamp)
                    .setSha256(ObjectReader.sha256(chunk));
            parts.add(new Part(bytes, chunk.length, crcOf(chunk), () -> Chunk.join(again.get())));
            bytes += chunk.length;
        }

        private long maxTimestamp(StoredBlock block) {
            if (!block.header().hasRecords()) {
                return -1;
            }
            RecordBatch batch = block.header().isBatch()
                    ? BatchBlocks.batchOf(ByteBuffer.wrap(decrypt.apply(block).bytes()))
                    : null;
            return batch == null || batch.hasLogAppendTime()
                    ? block.header().arrivalMillis()
                    : batch.maxTimestampMillis();
        }

        public ObjectDraft build() {
            byte[] encoded = index.build().toByteArray();
            byte[] tail = ByteBuffer.allocate(encoded.length + ObjectReader.FOOTER_BYTES)
                    .put(encoded)
                    .putInt(encoded.length)
                    .put(ObjectReader.MAGIC)
                    .array();
            parts.add(new Part(bytes, tail.length, crcOf(tail), () -> tail));
            row.setIndexPosition(bytes).setBytes(bytes + tail.length).setIndexSha256(ObjectReader.sha256(tail));
            return new ObjectDraft(row.build(), List.copyOf(parts));
        }
    }

    /** Has one part in memory at a time. */
    private final class Range extends InputStream {
        private final long end;
        private long position;
        private int next;
        private byte[] part = {};
        private long partPosition;

        Range(long from, long end) {
            this.end = end;
            position = from;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
        }

        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
            if (position >= end) {
                return length == 0 ? 0 : -1;
            }
            while (position >= partPosition + part.length) {
                Part candidate = parts.get(next++);
                if (position < candidate.position() + candidate.length()) {
                    part = bytesOf(candidate);
                    partPosition = candidate.position();
                }
            }
            int count = (int) Math.min(length, Math.min(end, partPosition + part.length) - position);
            System.arraycopy(part, (int) (position - partPosition), into, offset, count);
            position += count;
            return count;
        }
    }
}
