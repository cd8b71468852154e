package io.millrace.common.concurrent;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** A task that is queued at most once: requests that arrive while it is queued are served by the same run. Thread-safe. */
public final class Coalesced {

    private final Executor executor;
    private final Runnable task;
    private final AtomicBoolean queued = new AtomicBoolean();

    /** @param executor runs the task; it must not reject it */
    public Coalesced(Executor executor, Runnable task) {
        this.executor = executor;
        this.task = task;
    }

    /** Ensures that the task starts at least once after this call. */
    public void request() {
        if (queued.compareAndSet(false, true)) {
            executor.execute(() -> {
                queued.set(false);
                task.run();
            });
        }
    }
}
