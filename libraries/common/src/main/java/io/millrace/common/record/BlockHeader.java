package io.millrace.common.record;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The first 32 bytes of a block, big-endian: format version (1), codec (1), flags (2, zero), span (4), stored length of
 * the body (4), uncompressed length of the body (4), CRC32C of the stored body (4), arrival time in milliseconds (8), and
 * CRC32C of the preceding 28 bytes (4). The body's CRC does not cover the arrival time, so the leader can stamp a
 * producer's block by rewriting 12 bytes.
 *
 * @param version {@link #RECORDS}, {@link #BATCH} or {@link #SPARSE}
 * @param codec the compression of the body, an ID of {@link BlockCodec}
 * @param span the number of offsets that the block covers, at least 1; {@link Block#count} is its number of records
 * @param bodyLength the length of the body as stored
 * @param rawLength the length of the body without compression
 * @param bodyCrc the CRC32C of the stored body
 * @param arrivalMillis the arrival time in milliseconds since the epoch
 */
public record BlockHeader(
        int version, int codec, int span, int bodyLength, int rawLength, int bodyCrc, long arrivalMillis) {

    /** Bytes of a header. */
    public static final int SIZE = 32;

    /** The version whose body is a sequence of records with a partition key and data. */
    public static final int RECORDS = 1;

    /** The version whose body is one Kafka record batch (ADR 0058). */
    public static final int BATCH = 2;

    /**
     * The version in which offsets may have no record (ADR 0082). The body is either empty or one Kafka record batch that
     * has a record at its last offset. Only servers write it.
     */
    public static final int SPARSE = 3;

    /** The codec of a block whose body is encrypted ({@link BlockCipher}). Servers never send one to a client. */
    public static final int ENCRYPTED = 3;

    private static final int BODY_LENGTH_POSITION = 8;
    private static final int CRC_POSITION = 28;
    private static final int ARRIVAL_POSITION = 20;

    /** Creates the header of a block of version 1. */
    public BlockHeader(int codec, int span, int bodyLength, int rawLength, int bodyCrc, long arrivalMillis) {
        this(RECORDS, codec, span, bodyLength, rawLength, bodyCrc, arrivalMillis);
    }

    /**
     * Reads and checks the header at the buffer's position, which stays where it is.
     *
     * @throws MillraceException CORRUPT when checksum, version or lengths are wrong
     */
    public static BlockHeader read(ByteBuffer block) {
        return read(block, block.remaining());
    }

    /** As {@link #read(ByteBuffer)}, for a header whose body may be elsewhere; {@code length} are the bytes of the whole block. */
    public static BlockHeader read(ByteBuffer block, int length) {
        int at = block.position();
        if (block.remaining() < SIZE) {
            throw corrupt("only " + block.remaining() + " bytes");
        }
        if (block.getInt(at + CRC_POSITION) != crc(block.duplicate().limit(at + CRC_POSITION))) {
            throw corrupt("header checksum differs");
        }
        if (block.get(at) < RECORDS || block.get(at) > SPARSE) {
            throw corrupt("format version " + block.get(at) + " is unknown");
        }
        BlockHeader header = new BlockHeader(
                block.get(at),
                block.get(at + 1) & 0xff,
                block.getInt(at + 4),
                block.getInt(at + 8),
                block.getInt(at + 12),
                block.getInt(at + 16),
                block.getLong(at + ARRIVAL_POSITION));
        if (header.span < 1 || header.bodyLength < 0 || header.rawLength < 0) {
            throw corrupt("its span or length is negative");
        }
        if (header.bodyLength != length - SIZE) {
            throw corrupt("body has " + (length - SIZE) + " bytes, header says " + header.bodyLength);
        }
        return header;
    }

    /** Bytes of the whole block as its header says, which is not checked; at least those of a header. */
    public static int lengthOf(byte[] header) {
        return SIZE + Math.max(0, ByteBuffer.wrap(header).getInt(BODY_LENGTH_POSITION));
    }

    /** Returns the block that stands in for lost records. Readers are told that they have missed them. */
    public static byte[] placeholder(int span, long arrivalMillis) {
        return withoutBody(RECORDS, span, arrivalMillis);
    }

    /** Returns the block for offsets that hold no record. Readers pass it without having missed anything. */
    public static byte[] gap(int span, long arrivalMillis) {
        return withoutBody(SPARSE, span, arrivalMillis);
    }

    private static byte[] withoutBody(int version, int span, long arrivalMillis) {
        ByteBuffer block = ByteBuffer.allocate(SIZE);
        new BlockHeader(version, BlockCodec.NONE.id(), span, 0, 0, crc(ByteBuffer.allocate(0)), arrivalMillis)
                .write(block);
        return block.array();
    }

    /** Returns whether the block at the buffer's position declares a sequence of uncompressed records. Nothing is verified. */
    public static boolean isUncompressed(ByteBuffer block) {
        int at = block.position();
        return block.remaining() >= SIZE && block.get(at) == RECORDS && block.get(at + 1) == BlockCodec.NONE.id();
    }

    /**
     * Returns the number of offsets that the block covers.
     *
     * @deprecated Use {@link #span}, or {@link Block#count} for the number of records.
     */
    @Deprecated
    @SuppressWarnings("InlineMeSuggester") // This module does not depend on Error Prone's annotations.
    public int count() {
        return span;
    }

    /** Returns whether the body is encrypted. */
    public boolean isEncrypted() {
        return codec == ENCRYPTED;
    }

    /** Returns false for a {@link #placeholder} and a {@link #gap}, which servers never send to a client. */
    public boolean hasRecords() {
        return bodyLength > 0;
    }

    /** Returns whether this is the header of a {@link #gap}. */
    public boolean isGap() {
        return version == SPARSE && !hasRecords();
    }

    /** Returns whether every offset of the block has a record. */
    public boolean isDense() {
        return version != SPARSE && hasRecords();
    }

    /** Returns whether the body is a Kafka record batch. */
    public boolean isBatch() {
        return version != RECORDS && !isGap();
    }

    /** Writes the header at the buffer's position and moves it behind. */
    public void write(ByteBuffer out) {
        int at = out.position();
        out.put((byte) version).put((byte) codec).putShort((short) 0);
        out.putInt(span).putInt(bodyLength).putInt(rawLength).putInt(bodyCrc).putLong(arrivalMillis);
        out.putInt(crc(out.duplicate().position(at).limit(at + CRC_POSITION)));
    }

    /** Sets the arrival time of the block in the array in place; body and its CRC stay untouched. */
    public static void stampArrival(byte[] block, long arrivalMillis) {
        stampArrival(ByteBuffer.wrap(block), arrivalMillis);
    }

    /** As {@link #stampArrival(byte[], long)}, for a block that begins at the buffer's position, which stays. */
    public static void stampArrival(ByteBuffer block, long arrivalMillis) {
        int at = block.position();
        block.putLong(at + ARRIVAL_POSITION, arrivalMillis);
        block.putInt(at + CRC_POSITION, crc(block.duplicate().position(at).limit(at + CRC_POSITION)));
    }

    /**
     * Verifies a body that is stored apart from this header.
     *
     * @param body the bytes from the position to the limit, which stay as they are
     * @throws MillraceException CORRUPT if it does not have the checksum
     */
    public void verify(ByteBuffer body) {
        if (body.remaining() != bodyLength || crc(body.duplicate()) != bodyCrc) {
            throw corrupt("body checksum differs");
        }
    }

    static int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    static MillraceException corrupt(String what) {
        return new MillraceException(ErrorCode.CORRUPT, "The block is corrupt: " + what);
    }
}
