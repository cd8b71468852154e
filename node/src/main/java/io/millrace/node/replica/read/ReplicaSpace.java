package io.millrace.node.replica.read;

import io.millrace.node.shard.CleanState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.store.reclaim.PurgedStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * What a replica offers to the code that removes records: the cleaner, size limits and erasure. Thread-safe; reads from
 * disk on the calling thread, without the cache, and fails like {@link ReplicaRecords}.
 */
public interface ReplicaSpace {

    /** Reads about a number of stored bytes, beginning with the block that covers an offset or else with the oldest. */
    StoredRun scan(long shardUid, long fromOffset, int bytes);

    /** Returns the sizes of the first blocks that end after an offset. A run in a pack may count as one block. */
    List<BlockSize> sizes(long shardUid, long fromOffset, int maxBlocks);

    /** Returns the stored size of a range of offsets, which is an estimate for a large one. */
    long storedBytes(long shardUid, OffsetRange range);

    /** See {@link ReplicaRecords#offsetAt}. */
    long offsetAt(long shardUid, long timestampMillis);

    /** Returns the state that the cleaner has stored with a shard. */
    CleanState cleanState(long shardUid);

    /**
     * Rewrites the replica's files, so that they no longer contain anything of a stream that was deleted or replaced. The log must
     * already have given up the entries in question.
     *
     * @param unwanted selects the log entries that must go, by their commands
     * @param activity receives the progress, as the predicate of a sentence about the replica
     */
    CompletableFuture<PurgedStore> purge(long streamUid, Predicate<ByteBuffer> unwanted, Consumer<String> activity);

    /** A block as it is stored, which covers the offsets from one up to another. */
    record BlockSize(long from, long to, int bytes) {}
}
