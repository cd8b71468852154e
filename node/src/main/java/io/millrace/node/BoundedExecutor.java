package io.millrace.node;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Limits how many tasks of one kind may wait for a shared thread pool. It never blocks. Thread-safe. */
final class BoundedExecutor implements Executor {

    private static final Logger LOG = LoggerFactory.getLogger(BoundedExecutor.class);

    private final String name;
    private final int limit;
    private final Executor pool;
    private final Runnable overflowed;
    private final AtomicInteger waiting = new AtomicInteger();
    /** Set from the first overflow until the queue is empty again, so that each overload is logged once. */
    private final AtomicBoolean logged = new AtomicBoolean();

    /** @param pool runs the tasks; it must not reject any */
    BoundedExecutor(String name, int limit, Executor pool, Runnable overflowed) {
        this.name = name;
        this.limit = limit;
        this.pool = pool;
        this.overflowed = overflowed;
    }

    /** @throws MillraceException OVERLOADED if the queue is full, in which case the task never runs */
    @Override
    public void execute(Runnable task) {
        if (!offer(task)) {
            throw new MillraceException(
                    ErrorCode.OVERLOADED,
                    "this node's queue '" + name + "' is full (" + limit + " tasks); retry later");
        }
    }

    /** Runs the task on the calling thread if the queue is full. */
    void executeOrRun(Runnable task) {
        if (!offer(task)) {
            task.run();
        }
    }

    private boolean offer(Runnable task) {
        if (waiting.getAndUpdate(count -> count < limit ? count + 1 : count) >= limit) {
            overflowed.run();
            if (logged.compareAndSet(false, true)) {
                LOG.warn("The node is overloaded: its queue '{}' is full ({} tasks)", SafeText.of(name), limit);
            }
            return false;
        }
        pool.execute(() -> {
            if (waiting.decrementAndGet() == 0) {
                logged.set(false);
            }
            task.run();
        });
        return true;
    }
}
