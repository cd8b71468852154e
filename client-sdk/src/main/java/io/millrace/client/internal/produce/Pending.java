package io.millrace.client.internal.produce;

import io.millrace.client.PutAttempt;
import io.millrace.client.PutResult;
import io.millrace.common.hash.HashKey;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A record that waits for its result; its bytes are in its {@link Batch}. Its attempts are guarded by the producer's lock. */
final class Pending {

    final long bornNanos;
    final long deadlineNanos;
    /** Selects the shard in place of the record's key, and is not stored in the block. */
    final @Nullable HashKey partition;

    /** Whether a thread waits for the result, which then has no callbacks. It is set before the record is queued. */
    boolean isBlocking;

    final CompletableFuture<PutResult> result = new CompletableFuture<>();
    /** Attempts in blocks that were refused because their shard was closed. */
    List<PutAttempt> earlierAttempts = List.of();
    /** Whether one of those attempts may have stored it, which a closed shard can tell only an idempotent producer. */
    boolean maybeStoredEarlier;

    /**
     * A record of now.
     *
     * @param bornNanos when it was sent, of the monotonic clock
     * @param deadlineNanos until when it is tried
     */
    Pending(long bornNanos, long deadlineNanos) {
        this(bornNanos, deadlineNanos, null);
    }

    Pending(long bornNanos, long deadlineNanos, @Nullable HashKey partition) {
        this.partition = partition;
        this.bornNanos = bornNanos;
        this.deadlineNanos = deadlineNanos;
    }
}
