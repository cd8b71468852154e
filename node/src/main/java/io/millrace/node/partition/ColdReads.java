package io.millrace.node.partition;

import io.millrace.common.env.Timers;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.RemoteBlocks;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The reads of evicted blocks that one fetch has started. They run side by side, and outlast its attempts. Thread-safe. */
public final class ColdReads {
    /** A group that does not respond delays the other partitions of a fetch by this much. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(1);

    private final Timers timers;
    private final Runnable changed;
    private final Map<Position, CompletableFuture<Page>> started = new HashMap<>();
    private final Set<CompletableFuture<Page>> awaited = new HashSet<>();
    private volatile boolean overdue;

    private record Position(long shardUid, long offset) {}

    /** @param changed runs when a read that was not complete at once has ended, or may no longer delay the response */
    public ColdReads(Timers timers, Runnable changed) {
        this.timers = timers;
        this.changed = changed;
    }

    /** Returns the read that an earlier attempt had to leave running, or else starts one. */
    synchronized CompletableFuture<Page> read(long shardUid, long offset, Supplier<CompletableFuture<Page>> start) {
        Position position = new Position(shardUid, offset);
        CompletableFuture<Page> read = started.get(position);
        if (read == null) {
            read = start.get();
            if (!read.isDone()) {
                started.put(position, read);
                var unused = read.whenComplete((page, failure) -> changed.run());
            }
        }
        return read;
    }

    /** Returns whether a running read may still delay the response. Its time begins with the first call. */
    synchronized boolean mayDelayResponse(CompletableFuture<Page> read) {
        if (awaited.add(read)) {
            Timers.Timer timer = timers.after(MAX_DELAY, () -> {
                overdue = true;
                changed.run();
            });
            var unused = read.whenComplete((page, failure) -> timer.cancel());
        }
        return !overdue;
    }

    /** Returns the state of a read that an earlier attempt had to leave running, if there is one. */
    synchronized Optional<RemoteBlocks.Download> state(long shardUid, long offset) {
        return Optional.ofNullable(started.get(new Position(shardUid, offset)))
                .map(read ->
                        read.isCompletedExceptionally() ? RemoteBlocks.Download.FAILED : RemoteBlocks.Download.BEGUN);
    }
}
