package io.millrace.node.queue.leader;

import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.StoredBlock;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The stored blocks of a standalone queue, on the replica of its leader. Thread-safe. */
public interface OwnShard {

    /** Returns the current bounds, or empty if the replica does not have the shard. */
    Optional<Bounds> bounds();

    /**
     * Reads the block that covers an offset, in the form in which it is stored.
     *
     * @throws io.millrace.common.error.MillraceException if it cannot be read
     */
    StoredBlock block(long offset);

    /** Commits a replacement. The result is false if it was rejected. */
    CompletableFuture<Boolean> replace(Replacement replacement);

    /** Returns the fewest bytes that are worth a compaction. */
    long minFreedBytes();

    /**
     * The offsets of the shard.
     *
     * @param generation the number of replacements so far
     */
    record Bounds(long first, long end, long generation) {}
}
