package io.millrace.kafkaclients;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.reader.ReadLimit;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Storage for the evicted blocks of one shard that responds late, with one block at a time, and can be switched off. */
final class SlowRemoteBlocks implements RemoteBlocks {

    private final Executor late = CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);
    private final AtomicInteger failures = new AtomicInteger();
    private volatile List<StoredBlock> blocks = List.of();
    private volatile boolean available = true;
    private volatile CompletableFuture<Void> held = CompletableFuture.completedFuture(null);

    /** Holds back all responses until the result is completed. */
    CompletableFuture<Void> hold() {
        held = new CompletableFuture<>();
        return held;
    }

    void store(List<StoredBlock> evicted) {
        blocks = List.copyOf(evicted);
    }

    void setAvailable(boolean isAvailable) {
        available = isAvailable;
    }

    /** Returns the number of requests that have failed. */
    int failures() {
        return failures.get();
    }

    @Override
    public CompletableFuture<List<StoredBlock>> read(ShardView shard, long fromOffset, ReadLimit limit) {
        return respond(() -> blocks.stream()
                .filter(block -> block.endOffset() > fromOffset)
                .limit(1)
                .toList());
    }

    @Override
    public CompletableFuture<Long> offsetAt(ShardView shard, long timestampMillis) {
        return respond(() -> blocks.stream()
                .filter(block -> block.header().arrivalMillis() >= timestampMillis)
                .map(StoredBlock::baseOffset)
                .findFirst()
                .orElse(shard.offsets().local()));
    }

    private <T> CompletableFuture<T> respond(Supplier<T> response) {
        return held.thenApplyAsync(
                released -> {
                    if (!available) {
                        failures.incrementAndGet();
                        throw new MillraceException(ErrorCode.UNAVAILABLE, "The remote storage is switched off.");
                    }
                    return response.get();
                },
                late);
    }
}
