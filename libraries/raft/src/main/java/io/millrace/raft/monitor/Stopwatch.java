package io.millrace.raft.monitor;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Times an operation that is repeated and may never end. At most one runs at a time. Thread-safe. */
final class Stopwatch<T> {
    private final TimeSource time;
    private boolean running;
    private long startedNanos;
    private long tookNanos;
    private Optional<T> result = Optional.empty();

    Stopwatch(TimeSource time) {
        this.time = time;
    }

    /** Starts the operation, unless the previous one still runs. */
    synchronized void repeat(Supplier<CompletableFuture<T>> operation) {
        if (!running) {
            startedNanos = time.monotonicNanos();
            CompletableFuture<T> started = operation.get();
            running = true;
            var unused = started.whenComplete((value, failure) -> ended(Optional.ofNullable(value)));
        }
    }

    private synchronized void ended(Optional<T> value) {
        running = false;
        tookNanos = time.monotonicNanos() - startedNanos;
        result = value;
    }

    /** Returns how long the last operation took, or how long the present one has taken if that is longer. */
    synchronized Duration duration() {
        return Duration.ofNanos(running ? Math.max(tookNanos, time.monotonicNanos() - startedNanos) : tookNanos);
    }

    synchronized boolean isRunning() {
        return running;
    }

    /** Returns the result of the last operation that has ended, or empty if it failed. */
    synchronized Optional<T> result() {
        return result;
    }
}
