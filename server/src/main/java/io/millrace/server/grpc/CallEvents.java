package io.millrace.server.grpc;

import io.grpc.Context;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The events for one end of a {@link LocalCall}, which run in order and one at a time. They are added under the call's lock and run
 * outside it. The call's flow control bounds their number. Thread-safe.
 */
final class CallEvents {

    private record Event(Runnable task, boolean isQuick) {}

    private final Context context;
    private final Executor executor;
    private final Consumer<Throwable> failed;

    // Guarded by this.
    private final Deque<Event> events = new ArrayDeque<>(4);
    private boolean isRunning;

    /** @param failed receives what an event throws */
    CallEvents(Context context, Executor executor, Consumer<Throwable> failed) {
        this.context = context;
        this.executor = executor;
        this.failed = failed;
    }

    /** @param isQuick whether the event may run on a thread that must not wait */
    synchronized void add(Runnable task, boolean isQuick) {
        events.add(new Event(task, isQuick));
    }

    /** Runs quick events on this thread, and the rest on the executor. If events are already running, their thread takes the new ones. */
    void runHere() {
        if (begin()) {
            drain(false);
        }
    }

    /** Like {@link #runHere}, for a thread that may hold locks of the receiver or has other work. */
    void runOnExecutor() {
        if (begin()) {
            handOver();
        }
    }

    private synchronized boolean begin() {
        boolean begins = !isRunning && !events.isEmpty();
        isRunning |= begins;
        return begins;
    }

    private synchronized @Nullable Event next() {
        isRunning = !events.isEmpty();
        return events.peek();
    }

    private synchronized Runnable take() {
        return events.remove().task();
    }

    private void handOver() {
        try {
            executor.execute((GrpcExecutor.AlwaysQueued) () -> drain(true));
        } catch (RejectedExecutionException stopped) {
            failed.accept(stopped);
        }
    }

    private void drain(boolean isOnExecutor) {
        for (Event event = next(); event != null; event = next()) {
            if (!isOnExecutor && !event.isQuick()) {
                handOver();
                return;
            }
            try {
                context.run(take());
            } catch (RuntimeException | Error failure) {
                failed.accept(failure);
            }
        }
    }
}
