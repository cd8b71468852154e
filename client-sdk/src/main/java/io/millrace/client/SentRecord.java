package io.millrace.client;

import io.millrace.common.hash.HashKey;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A record exactly as it was given to a {@link Producer}, as listed in a {@link CloseReport}.
 *
 * @param partitionKey the partition key, which is derived from the {@link #key()}
 * @param explicitHashKey the explicit hash key, if the record was sent with one
 * @param partition the partition, if the record was sent with {@link Producer#sendTo}
 * @param data the payload, which is empty if the {@link #value()} is null
 * @param details the headers and the original key, or {@code null} for a record that has only a partition key and data
 */
@SuppressWarnings("ArrayRecordComponent") // The payload is a byte array, and records are never compared.
public record SentRecord(
        String partitionKey,
        Optional<HashKey> explicitHashKey,
        Optional<HashKey> partition,
        byte[] data,
        @Nullable RecordDetails details) {

    /** {@return the key, or {@code null} if there is none} */
    public byte @Nullable [] key() {
        return RecordDetails.key(details, partitionKey);
    }

    /** {@return the data, or {@code null} for a null value} */
    public byte @Nullable [] value() {
        return RecordDetails.value(details, data);
    }

    /** {@return the headers, in order} */
    public List<Header> headers() {
        return details == null ? List.of() : details.headers();
    }
}
