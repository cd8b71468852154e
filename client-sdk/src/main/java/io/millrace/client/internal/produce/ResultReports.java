package io.millrace.client.internal.produce;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Reports the results of a producer's records to the application. Thread-safe.
 *
 * <p>A record leaves its lane when its result is known, but its future completes later, on the callback executor. Even a
 * completed future may not have run the application's callbacks yet. This class tracks the results from the first of these
 * moments to the last, so that a flush can wait for them.
 */
final class ResultReports {

    /** Static, because many producers share one callback thread. */
    private static final ThreadLocal<Boolean> IS_REPORTING = ThreadLocal.withInitial(() -> false);

    private final Executor callbacks;

    /** Has one entry for each task of the executor. */
    private final Map<Completions, CompletableFuture<Void>> unfinished = new ConcurrentHashMap<>();

    ResultReports(Executor callbacks) {
        this.callbacks = callbacks;
    }

    /** Begins to track results. The caller holds the lock of the lanes, so a flush finds each record either there or here. */
    void expect(Completions results) {
        if (!results.isEmpty()) {
            unfinished.put(results, new CompletableFuture<>());
        }
    }

    /**
     * Completes the futures of expected results. Blocking calls bypass the executor, because a callback may be making one.
     * The caller must not hold the lock of the lanes.
     */
    void report(Completions results) {
        results.unblock();
        try {
            callbacks.execute(() -> run(results));
        } catch (RejectedExecutionException e) {
            // The executor is full or shut down, and the application would otherwise wait forever.
            run(results);
        }
    }

    private void run(Completions results) {
        boolean wasReporting = IS_REPORTING.get();
        IS_REPORTING.set(true);
        try {
            results.run();
        } finally {
            IS_REPORTING.set(wasReporting);
            CompletableFuture<Void> finished = unfinished.remove(results);
            if (finished != null) {
                finished.complete(null);
            }
        }
    }

    /** Completes the remaining futures on the caller's thread, because the executor is blocked. */
    void reportRemaining() {
        List.copyOf(unfinished.keySet()).forEach(this::run);
    }

    /** Returns the unfinished reports. A callback gets none, because they cannot finish before it returns. */
    List<CompletableFuture<Void>> awaitable() {
        return IS_REPORTING.get() ? List.of() : List.copyOf(unfinished.values());
    }
}
