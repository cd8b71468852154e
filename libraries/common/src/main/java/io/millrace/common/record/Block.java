package io.millrace.common.record;

import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * A block, consisting of a header and records, whose checksums have been verified. A producer can send a malformed
 * structure with a valid checksum, in which case the iterator throws a {@link MillraceException} with CORRUPT. Servers
 * therefore iterate over every block once before they store it.
 */
public final class Block implements Iterable<StoredRecord> {

    private final BlockHeader header;
    private final BlockCodec codec;
    private final ByteBuffer body;

    private Block(BlockHeader header, BlockCodec codec, ByteBuffer body) {
        this.header = header;
        this.codec = codec;
        this.body = body;
    }

    /**
     * Verifies the CRCs of the header and the body.
     *
     * @param bytes exactly one block between position and limit; neither modified nor copied
     * @throws MillraceException CORRUPT if a checksum does not match or the codec is unknown
     */
    public static Block read(ByteBuffer bytes) {
        BlockHeader header = BlockHeader.read(bytes);
        ByteBuffer body = bytes.slice(bytes.position() + BlockHeader.SIZE, header.bodyLength());
        header.verify(body);
        if (header.isEncrypted()) {
            return new Block(header, BlockCodec.NONE, body);
        }
        BlockCodec codec = BlockCodec.of(header.codec())
                .orElseThrow(() -> BlockHeader.corrupt("codec " + header.codec() + " is unknown"));
        if (header.isBatch() && (codec == BlockCodec.LZ4 || codec == BlockCodec.ZSTD)) {
            throw BlockHeader.corrupt("a record batch has its own compression, not " + codec);
        }
        boolean lengthsFit = (codec == BlockCodec.NONE && !header.isBatch())
                ? header.rawLength() == header.bodyLength()
                : header.rawLength() <= BlockCodec.MAX_RAW_BYTES;
        if (!lengthsFit) {
            throw BlockHeader.corrupt("uncompressed length " + header.rawLength() + " of " + header.bodyLength()
                    + " stored bytes with codec " + codec);
        }
        return new Block(header, codec, body);
    }

    /** Equivalent to {@link #read(ByteBuffer)}. */
    public static Block read(byte[] bytes) {
        return read(ByteBuffer.wrap(bytes));
    }

    public BlockCodec codec() {
        return codec;
    }

    public BlockHeader header() {
        return header;
    }

    /** Returns the number of records, which is less than the span if the block has gaps. A sparse block must be decrypted. */
    public int count() {
        if (header.isDense()) {
            return header.span();
        }
        if (header.isEncrypted()) {
            throw new IllegalStateException("The records of an encrypted sparse block cannot be counted.");
        }
        return header.hasRecords() ? BatchRecords.batchOf(header, body).count() : 0;
    }

    /** Iterates over the records. Each call decompresses the body again. */
    @Override
    public Iterator<StoredRecord> iterator() {
        if (header.isEncrypted()) {
            throw BlockHeader.corrupt("codec " + header.codec() + " is reserved for blocks that servers encrypt");
        }
        if (header.isGap()) {
            return Collections.emptyIterator();
        }
        return header.isBatch()
                ? new BatchRecords(header, body)
                : new Records(header.span(), codec.decompress(body.asReadOnlyBuffer(), header.rawLength()));
    }

    static final class Records implements Iterator<StoredRecord> {

        private final int count;
        private final ByteBuffer rest;
        private int index;

        Records(int count, ByteBuffer rest) {
            this.count = count;
            this.rest = rest;
        }

        @Override
        public boolean hasNext() {
            if (index == count && rest.hasRemaining()) {
                throw BlockHeader.corrupt(rest.remaining() + " bytes after the last record");
            }
            return index < count;
        }

        @Override
        public StoredRecord next() {
            if (!hasNext()) {
                throw new NoSuchElementException("block has " + count + " records");
            }
            int flags = octet();
            if ((flags & ~BlockEncoder.FLAG_EXPLICIT_HASH_KEY) != 0) {
                throw BlockHeader.corrupt("record flags " + flags + " are unknown");
            }
            ByteBuffer key = take(varint());
            HashKey explicit = null;
            if ((flags & BlockEncoder.FLAG_EXPLICIT_HASH_KEY) != 0) {
                ByteBuffer sixteen = take(16);
                explicit = new HashKey(sixteen.getLong(), sixteen.getLong());
            }
            ByteBuffer data = take(varint());
            return new StoredRecord(index++, key, explicit, data);
        }

        private ByteBuffer take(int length) {
            if (length < 0 || length > rest.remaining()) {
                throw BlockHeader.corrupt("record needs " + length + " bytes, " + rest.remaining() + " are left");
            }
            ByteBuffer part = rest.slice(rest.position(), length);
            rest.position(rest.position() + length);
            return part;
        }

        private byte octet() {
            if (!rest.hasRemaining()) {
                throw BlockHeader.corrupt("it ends within a record");
            }
            return rest.get();
        }

        private int varint() {
            int value = 0;
            for (int shift = 0; shift < 35; shift += 7) {
                int b = octet();
                value |= (b & 0x7f) << shift;
                if (b >= 0) {
                    return value;
                }
            }
            throw BlockHeader.corrupt("length has more than five bytes");
        }
    }
}
