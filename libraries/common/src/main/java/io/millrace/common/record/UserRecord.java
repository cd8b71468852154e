package io.millrace.common.record;

import io.millrace.common.hash.HashKey;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A record as its producer created it.
 *
 * @param partitionKey the partition key, 1 to 256 Unicode characters
 * @param explicitHashKey a hash key that overrides the MD5 hash of the partition key, or {@code null}
 * @param data the payload, which is not copied and must not be modified
 */
@SuppressWarnings("ArrayRecordComponent") // Payloads are shared without copying, and records are never compared.
public record UserRecord(String partitionKey, @Nullable HashKey explicitHashKey, byte[] data) {

    /** {@return the hash key that selects the shard} */
    public HashKey hashKey() {
        return Optional.ofNullable(explicitHashKey).orElseGet(() -> HashKey.ofPartitionKey(partitionKey));
    }
}
