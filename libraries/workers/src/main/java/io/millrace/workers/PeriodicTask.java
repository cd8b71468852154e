package io.millrace.workers;

import io.millrace.common.env.Timers;
import io.millrace.common.error.SafeText;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a task that may block at a fixed interval, on a thread of its own. A run is skipped while the previous one is in progress. */
public final class PeriodicTask {

    private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

    private final ExecutorService thread;
    private final AtomicBoolean busy = new AtomicBoolean();
    private final Timers.Timer timer;

    /**
     * Schedules the task.
     *
     * @param threadPrefix name of the thread, without its number
     * @param failure logged when a run throws; later runs still take place
     */
    public PeriodicTask(String threadPrefix, Timers timers, Duration interval, String failure, Runnable task) {
        thread = WorkerThreads.pool(threadPrefix, 1);
        timer = timers.every(interval, () -> runUnlessBusy(task, failure));
    }

    private void runUnlessBusy(Runnable task, String failure) {
        if (busy.compareAndSet(false, true)) {
            thread.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    LOG.error("{}", SafeText.of(failure), e);
                } finally {
                    busy.set(false);
                }
            });
        }
    }

    /** Stops the schedule, runs a last action on the task's thread, and waits for it. */
    public void finish(Runnable last) {
        timer.cancel();
        thread.execute(last);
        WorkerThreads.stop(thread);
    }

    /** Stops the schedule and interrupts a run that is in progress. */
    public void cancel() {
        timer.cancel();
        thread.shutdownNow();
    }
}
