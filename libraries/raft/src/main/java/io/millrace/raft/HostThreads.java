package io.millrace.raft;

import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.Timers;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.id.NodeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host's own threads: {@code raft-events-…} for short things (leadership events, the watchdog), {@code raft-flush-…} for
 * what waits for disks and other servers, and {@code raft-connect-…} for what waits for a connection and must not wait for disks.
 * {@code raft-probe-…} only measures the disk, {@code raft-disconnect-…} closes dead connections, and {@code raft-read-…} continues
 * the reads that have waited for a majority.
 */
final class HostThreads {

    private static final Logger LOG = LoggerFactory.getLogger(HostThreads.class);
    private static final Duration ROUND = Duration.ofSeconds(1);
    private static final Duration EAGER_ROUND = Duration.ofMillis(100);

    private final Timers timers;
    private final ExecutorService events;
    private final ExecutorService flush;
    private final ExecutorService connect;
    private final ExecutorService probe;
    private final ExecutorService disconnect;
    private final ExecutorService read;
    private final List<Timer> rounds = new ArrayList<>();
    private volatile boolean stopped;

    HostThreads(NodeId self, Timers timers) {
        this.timers = timers;
        events = Executors.newSingleThreadExecutor(DaemonThreads.named("raft-events-" + self));
        flush = Executors.newSingleThreadExecutor(DaemonThreads.named("raft-flush-" + self));
        connect = Executors.newSingleThreadExecutor(DaemonThreads.named("raft-connect-" + self));
        probe = Executors.newSingleThreadExecutor(DaemonThreads.named("raft-probe-" + self));
        disconnect = Executors.newCachedThreadPool(DaemonThreads.named("raft-disconnect-" + self));
        read = Executors.newCachedThreadPool(DaemonThreads.named("raft-read-" + self));
    }

    /** For short tasks, in order. */
    Executor events() {
        return task -> execute(events, task);
    }

    /** For tasks that connect to other servers; a lost leader waits for them. */
    Executor connecting() {
        return task -> execute(connect, task);
    }

    /** For closing dead connections. A peer has at most two such tasks, and they must not hold up those of another. */
    Executor disconnecting() {
        return task -> execute(disconnect, task);
    }

    /** For reads whose leadership was confirmed. They may block, and must not hold up those of another group. */
    Executor reading() {
        return task -> execute(read, task);
    }

    /** For the task that measures the disk. */
    Executor probing() {
        return task -> execute(probe, task);
    }

    /** Runs a task that may wait at short intervals, until it returns true or the attempts are used up. */
    void eagerly(BooleanSupplier task, int attempts) {
        execute(flush, () -> {
            if (!stopped && !task.getAsBoolean() && attempts > 1) {
                timers.after(EAGER_ROUND, () -> eagerly(task, attempts - 1));
            }
        });
    }

    /** Runs a short task once a second. */
    void everySecond(Runnable task) {
        repeat(events, task);
    }

    /** Runs a task that may wait once a second, or as often as it ends. */
    void everySecondSlowly(Runnable task) {
        repeat(flush, task);
    }

    private void repeat(ExecutorService executor, Runnable task) {
        AtomicBoolean queued = new AtomicBoolean();
        rounds.add(timers.every(ROUND, () -> {
            if (queued.compareAndSet(false, true)) {
                execute(executor, () -> {
                    queued.set(false);
                    task.run();
                });
            }
        }));
    }

    private static void execute(ExecutorService executor, Runnable task) {
        try {
            executor.execute(() -> logged(task));
        } catch (RejectedExecutionException closed) {
            LOG.debug("stopped", closed);
        }
    }

    private static void logged(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("A background task of the Raft host failed", e);
        }
    }

    void stopRounds() {
        stopped = true;
        rounds.forEach(Timer::cancel);
    }

    void close() {
        stopRounds();
        events.shutdown();
        flush.shutdownNow();
        connect.shutdownNow();
        probe.shutdownNow();
        disconnect.shutdownNow();
        read.shutdown();
    }
}
