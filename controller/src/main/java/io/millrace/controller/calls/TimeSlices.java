package io.millrace.controller.calls;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Runs tasks on a thread that has other work, in one visit to its queue for as many as fit into a slice of time. Otherwise, a thread
 * that is always busy would run one short task for each of its own long ones. The caller bounds the number of tasks. Thread-safe.
 */
final class TimeSlices implements Executor {

    static final Duration SLICE = Duration.ofMillis(10);

    private final Executor thread;
    private final TimeSource time;

    // Both guarded by this.
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private boolean hasSlice;

    TimeSlices(Executor thread, TimeSource time) {
        this.thread = thread;
        this.time = time;
    }

    /** Adds a task, which must not throw. */
    @Override
    public void execute(Runnable task) {
        synchronized (this) {
            tasks.add(task);
            if (hasSlice) {
                return;
            }
            hasSlice = true;
        }
        thread.execute(this::runSlice);
    }

    private void runSlice() {
        long end = time.monotonicNanos() + SLICE.toNanos();
        for (Runnable task = next(); task != null; task = next()) {
            task.run();
            if (time.monotonicNanos() - end >= 0) {
                thread.execute(this::runSlice);
                return;
            }
        }
    }

    private synchronized @Nullable Runnable next() {
        hasSlice = !tasks.isEmpty();
        return tasks.poll();
    }
}
