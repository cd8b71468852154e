package io.millrace.node.partition;

import io.millrace.node.reader.Page;
import io.millrace.node.reader.RemoteBlocks;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The reads of evicted blocks that one fetch has started. They run side by side, and outlast its attempts. Thread-safe. */
final class ColdReads {
    private final Runnable ended;
    private final Map<Position, CompletableFuture<Page>> started = new HashMap<>();

    private record Position(long shardUid, long offset) {}

    /** @param ended runs when a read has ended that was not complete at once */
    ColdReads(Runnable ended) {
        this.ended = ended;
    }

    /** Returns the read that an earlier attempt had to leave running, or else starts one. */
    synchronized CompletableFuture<Page> read(long shardUid, long offset, Supplier<CompletableFuture<Page>> start) {
        Position position = new Position(shardUid, offset);
        CompletableFuture<Page> read = started.get(position);
        if (read == null) {
            read = start.get();
            if (!read.isDone()) {
                started.put(position, read);
                var unused = read.whenComplete((page, failure) -> ended.run());
            }
        }
        return read;
    }

    /** Returns the state of a read that an earlier attempt had to leave running, if there is one. */
    synchronized Optional<RemoteBlocks.Download> state(long shardUid, long offset) {
        return Optional.ofNullable(started.get(new Position(shardUid, offset)))
                .map(read ->
                        read.isCompletedExceptionally() ? RemoteBlocks.Download.FAILED : RemoteBlocks.Download.BEGUN);
    }
}
