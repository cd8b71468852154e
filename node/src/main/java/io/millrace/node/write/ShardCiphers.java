package io.millrace.node.write;

import io.millrace.common.record.BlockCipher;
import org.jspecify.annotations.Nullable;

/** Says how the blocks of a shard are encrypted. Thread-safe. */
interface ShardCiphers {

    /** Encrypts nothing. */
    ShardCiphers NONE = shardUid -> null;

    /**
     * Returns the cipher for new blocks of a shard, or null if they are stored as they are.
     *
     * @throws io.millrace.common.error.MillraceException if the shard may not get new blocks, because its key is unavailable
     *     or its stream was deleted
     */
    @Nullable BlockCipher of(long shardUid);
}
