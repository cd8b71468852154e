package io.millrace.node.store.reclaim;

import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.reclaim.plan.PackRules;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** What the stores of one server share for their background work: the rules, the free space, the activity of writers and one thread. Close it after the stores. */
public final class Reclaiming implements AutoCloseable {

    private final PackRules rules;
    private final SpaceBudget space;
    private final Executor thread;
    private final Runnable stop;
    private final WriteActivity writes = new WriteActivity();
    private volatile boolean closed;

    /** @param thread runs one task at a time, and never within the call that submits it */
    public Reclaiming(PackRules rules, SpaceBudget space, Executor thread) {
        this(rules, space, thread, () -> {});
    }

    private Reclaiming(PackRules rules, SpaceBudget space, Executor thread, Runnable stop) {
        this.rules = rules;
        this.space = space;
        this.thread = thread;
        this.stop = stop;
    }

    /** Does the work on the thread {@code millrace-reclaim}. */
    public static Reclaiming inBackground(PackRules rules, SpaceBudget space) {
        // The queue is bounded by the number of stores, because each has at most a few tasks in it.
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(0, 1, 10, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> {
                    Thread thread = new Thread(task, "millrace-reclaim");
                    thread.setDaemon(true);
                    return thread;
                });
        return new Reclaiming(rules, space, pool, pool::shutdownNow);
    }

    /** For tools, which leave every block where they find it. */
    public static Reclaiming never() {
        return new Reclaiming(
                new PackRules(0, Duration.ZERO, () -> false, stream -> Duration.ZERO),
                SpaceBudget.UNLIMITED,
                task -> {});
    }

    PackRules rules() {
        return rules;
    }

    SpaceBudget space() {
        return space;
    }

    WriteActivity writes() {
        return writes;
    }

    void submit(Runnable task) {
        if (!closed) {
            thread.execute(task);
        }
    }

    @Override
    public void close() {
        closed = true;
        stop.run();
    }
}
