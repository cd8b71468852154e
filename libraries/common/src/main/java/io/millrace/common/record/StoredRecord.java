package io.millrace.common.record;

import io.millrace.common.batch.BatchRecord;
import io.millrace.common.hash.HashKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A record inside a block that was read. Key and data are views of the block's bytes.
 *
 * @param index the offset of the record minus that of its block
 * @param keyUtf8 partition key, UTF-8, read-only
 * @param explicitHashKey hash key given by the producer, or null
 * @param data payload, read-only; empty for a null value
 * @param original the record as a block of version 2 has it, from which key and data are derived; null in version 1
 */
public record StoredRecord(
        int index,
        ByteBuffer keyUtf8,
        @Nullable HashKey explicitHashKey,
        ByteBuffer data,
        @Nullable BatchRecord original) {

    /** Creates a record of a block of version 1. */
    public StoredRecord(int index, ByteBuffer keyUtf8, @Nullable HashKey explicitHashKey, ByteBuffer data) {
        this(index, keyUtf8, explicitHashKey, data, null);
    }

    public String partitionKey() {
        return new String(keyBytes(), StandardCharsets.UTF_8);
    }

    /** Returns the key as its writer gave it, which a Kafka record may lack. */
    public @Nullable ByteBuffer key() {
        return original == null ? keyUtf8 : original.key();
    }

    /** Returns the same record with another payload. */
    public StoredRecord withData(ByteBuffer other) {
        return new StoredRecord(
                index,
                keyUtf8,
                explicitHashKey,
                other,
                original == null
                        ? null
                        : new BatchRecord(original.key(), other, original.headers(), original.timestampMillis()));
    }

    /** A copy of the payload. */
    public byte[] dataBytes() {
        byte[] bytes = new byte[data.remaining()];
        data.duplicate().get(bytes);
        return bytes;
    }

    /** A copy of the partition key, UTF-8. */
    public byte[] keyBytes() {
        byte[] key = new byte[keyUtf8.remaining()];
        keyUtf8.duplicate().get(key);
        return key;
    }

    /** The hash key by which the record was placed. */
    public HashKey hashKey() {
        return explicitHashKey == null ? HashKey.ofPartitionKey(keyBytes()) : explicitHashKey;
    }
}
