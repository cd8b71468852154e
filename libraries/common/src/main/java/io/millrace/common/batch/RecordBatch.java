package io.millrace.common.batch;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A view of one record batch of Kafka's format version 2. All methods throw {@link InvalidBatchException} and nothing else for
 * bad input, and use bounded memory. The methods that modify the batch need a writable buffer.
 */
public final class RecordBatch {
    /** The bytes before the records. */
    public static final int HEADER_BYTES = 61;

    /** Producer IDs from here on are random, so no two clusters give out the same one. */
    public static final long FIRST_RANDOM_PRODUCER_ID = 1L << 62;

    /** The most bytes of a batch's records uncompressed. With a block's framing, they fit any reader's messages. */
    public static final int MAX_RECORDS_BYTES = 12 << 20;

    static final int LENGTH = 8;
    static final int LEADER_EPOCH = 12;
    static final int MAGIC = 16;
    static final int CRC = 17;
    static final int ATTRIBUTES = 21;
    static final int LAST_OFFSET_DELTA = 23;
    static final int BASE_TIMESTAMP = 27;
    static final int MAX_TIMESTAMP = 35;
    static final int PRODUCER_ID = 43;
    static final int PRODUCER_EPOCH = 51;
    static final int BASE_SEQUENCE = 53;
    static final int COUNT = 57;
    static final int LOG_APPEND_TIME = 0x08;

    private static final int CODEC = 0x07;
    static final int TRANSACTIONAL = 0x10;
    static final int CONTROL = 0x20;

    private final ByteBuffer bytes;

    private RecordBatch(ByteBuffer bytes) {
        this.bytes = bytes;
    }

    /** Returns whether the batch at a buffer's position, which need not be valid, is from an idempotent producer. */
    public static boolean hasProducerId(ByteBuffer buffer) {
        return buffer.remaining() >= HEADER_BYTES && buffer.getLong(buffer.position() + PRODUCER_ID) >= 0;
    }

    /** Returns whether the buffer begins with the header of a batch that is not compressed. Nothing is validated. */
    public static boolean isUncompressed(ByteBuffer buffer) {
        return buffer.remaining() >= HEADER_BYTES && (buffer.getShort(buffer.position() + ATTRIBUTES) & CODEC) == 0;
    }

    /** Checks the framing of the batch between the buffer's position and limit, without copying it or reading its records. */
    public static RecordBatch of(ByteBuffer buffer) {
        ByteBuffer bytes = buffer.slice();
        int size = bytes.remaining();
        if (size == 0) {
            throw InvalidBatchException.invalid("the request has no record batch for the partition");
        }
        if (size > MAGIC && bytes.get(MAGIC) != 2) {
            throw InvalidBatchException.invalid("the batch has message format " + bytes.get(MAGIC)
                    + "; only format 2, of Kafka 0.11 and later, is supported");
        }
        long stated = size < HEADER_BYTES ? 0 : (long) bytes.getInt(LENGTH) + LEADER_EPOCH;
        if (stated < HEADER_BYTES || stated > size) {
            throw InvalidBatchException.corrupt("the batch is incomplete: it ends after " + size + " bytes");
        }
        if (stated < size) {
            throw InvalidBatchException.invalid(
                    (size - stated) + " bytes follow the batch; send exactly one batch for a partition");
        }
        return new RecordBatch(bytes);
    }

    /** Returns whether the producer has sent the batch in a transaction. */
    public boolean isTransactional() {
        return (attributes() & TRANSACTIONAL) != 0;
    }

    /** Checks the checksum, the header and each record of a producer's batch. */
    public Contents validate() {
        if (bytes.getInt(CRC) != checksum()) {
            throw InvalidBatchException.corrupt("the batch does not match its checksum");
        }
        if ((attributes() & CONTROL) != 0) {
            throw InvalidBatchException.invalid("a producer may not send control batches");
        }
        if (isTransactional() && producerId() < 0) {
            throw InvalidBatchException.invalid("a transactional batch needs a producer ID");
        }
        if ((attributes() & ~(CODEC | LOG_APPEND_TIME | TRANSACTIONAL)) != 0) {
            throw InvalidBatchException.invalid(
                    "the batch has the attributes " + attributes() + ", which a producer may not set");
        }
        if (count() < 1 || bytes.getInt(LAST_OFFSET_DELTA) != count() - 1) {
            throw InvalidBatchException.invalid("the batch states " + count() + " records and the last offset delta "
                    + bytes.getInt(LAST_OFFSET_DELTA) + "; it needs at least one record and no gaps");
        }
        if (producerId() >= 0 && (baseSequence() < 0 || producerEpoch() < 0)) {
            throw InvalidBatchException.invalid("the batch of producer " + producerId() + " has the sequence "
                    + baseSequence() + " and the epoch " + producerEpoch() + "; neither may be negative");
        }
        RecordCursor records = records();
        long highest = -1;
        int firstWithoutKey = -1;
        while (records.next()) {
            highest = Math.max(highest, records.timestampMillis());
            if (firstWithoutKey < 0 && !records.hasKey()) {
                firstWithoutKey = records.index();
            }
        }
        return new Contents(HEADER_BYTES + records.size(), highest, firstWithoutKey, records.restarted());
    }

    /**
     * What a valid batch holds.
     *
     * @param rawBytes the size that the batch would have without compression
     * @param maxTimestampMillis the highest timestamp of its records, at least -1
     * @param firstWithoutKey the number of the first record with a null key, or -1
     * @param records a cursor before the first record
     */
    public record Contents(int rawBytes, long maxTimestampMillis, int firstWithoutKey, RecordCursor records) {}

    /** Decompresses the records and returns a cursor before the first one. */
    public RecordCursor records() {
        return new RecordCursor(
                compression().decompress(storedRecords(), MAX_RECORDS_BYTES),
                Math.max(0, count()),
                span(),
                bytes.getLong(BASE_TIMESTAMP));
    }

    /**
     * Returns a copy of an uncompressed batch with its records compressed, or empty if that would not be smaller. The batch
     * must be backed by an accessible array.
     */
    public Optional<ByteBuffer> compressed(BatchCompression codec) {
        int length = size() - HEADER_BYTES;
        ByteBuffer records = codec.compress(bytes.array(), bytes.arrayOffset() + HEADER_BYTES, length);
        if (records.remaining() >= length) {
            return Optional.empty();
        }
        ByteBuffer copy = ByteBuffer.allocate(HEADER_BYTES + records.remaining())
                .put(bytes.slice(0, HEADER_BYTES))
                .put(records)
                .flip();
        copy.putInt(LENGTH, copy.limit() - LEADER_EPOCH).putShort(ATTRIBUTES, (short) (attributes() | codec.number()));
        new RecordBatch(copy).updateChecksum();
        return Optional.of(copy);
    }

    /** Returns a view of the bytes after the header, which are compressed if the batch has a codec. */
    public ByteBuffer storedRecords() {
        return bytes.slice(HEADER_BYTES, size() - HEADER_BYTES);
    }

    public int size() {
        return bytes.limit();
    }

    public int count() {
        return bytes.getInt(COUNT);
    }

    /** Returns the number of offsets that the batch covers, which exceeds {@link #count} if it has gaps. */
    public int span() {
        return bytes.getInt(LAST_OFFSET_DELTA) + 1;
    }

    public BatchCompression compression() {
        return BatchCompression.of(attributes() & CODEC);
    }

    /** Returns the ID of an idempotent producer, or a negative number. */
    public long producerId() {
        return bytes.getLong(PRODUCER_ID);
    }

    public short producerEpoch() {
        return bytes.getShort(PRODUCER_EPOCH);
    }

    public int baseSequence() {
        return bytes.getInt(BASE_SEQUENCE);
    }

    /** Returns the highest timestamp as the batch states it. */
    public long maxTimestampMillis() {
        return bytes.getLong(MAX_TIMESTAMP);
    }

    /** Returns whether the time of arrival replaces the timestamps of the records. */
    public boolean hasLogAppendTime() {
        return (attributes() & LOG_APPEND_TIME) != 0;
    }

    /** Sets the offset of the first record. The leader epoch becomes "none", because committed records are never truncated. */
    public void setBaseOffset(long offset) {
        bytes.putLong(0, offset).putInt(LEADER_EPOCH, -1);
    }

    /**
     * Removes the producer and the transactional flag from a batch that is copied from another cluster.
     *
     * @throws InvalidBatchException if the batch does not match its checksum, or is a control batch or empty
     */
    public void clearProducer() {
        if (bytes.getInt(CRC) != checksum()) {
            throw InvalidBatchException.corrupt("the batch does not match its checksum");
        }
        if ((attributes() & ~(CODEC | LOG_APPEND_TIME | TRANSACTIONAL)) != 0 || count() < 1 || span() < count()) {
            throw InvalidBatchException.invalid("a batch with the attributes " + attributes() + " and " + count()
                    + " records at " + span() + " offsets cannot be copied");
        }
        bytes.putShort(ATTRIBUTES, (short) (attributes() & ~TRANSACTIONAL))
                .putLong(PRODUCER_ID, -1)
                .putShort(PRODUCER_EPOCH, (short) -1)
                .putInt(BASE_SEQUENCE, -1);
        updateChecksum();
    }

    /**
     * Returns a copy of the header with the values that are not stored in it. Followed by {@link #storedRecords}, it is the batch
     * that a consumer gets.
     */
    public byte[] headerForConsumer(long baseOffset, long arrivalMillis) {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).put(0, bytes, 0, HEADER_BYTES);
        new RecordBatch(header).setBaseOffset(baseOffset);
        if (hasLogAppendTime() && maxTimestampMillis() != arrivalMillis) {
            CRC32C crc = new CRC32C();
            crc.update(header.putLong(MAX_TIMESTAMP, arrivalMillis).position(ATTRIBUTES));
            crc.update(storedRecords());
            header.putInt(CRC, (int) crc.getValue());
        }
        return header.array();
    }

    /** Sets the highest timestamp, which some producers leave out. */
    public void setMaxTimestamp(long millis) {
        if (maxTimestampMillis() != millis) {
            bytes.putLong(MAX_TIMESTAMP, millis);
            updateChecksum();
        }
    }

    /** Makes the time of arrival replace the timestamps of the records. */
    public void useLogAppendTime() {
        bytes.putShort(ATTRIBUTES, (short) (attributes() | LOG_APPEND_TIME));
        updateChecksum();
    }

    void updateChecksum() {
        bytes.putInt(CRC, checksum());
    }

    private int attributes() {
        return bytes.getShort(ATTRIBUTES) & 0xffff;
    }

    private int checksum() {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().position(ATTRIBUTES));
        return (int) crc.getValue();
    }
}
