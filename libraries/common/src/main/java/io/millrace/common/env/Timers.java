package io.millrace.common.env;

import java.time.Duration;

/** Schedules short tasks on the timer thread of the environment. A task must not block or throw an exception. */
public interface Timers {

    /**
     * Runs a task once after a delay.
     *
     * @param delay the time to wait
     * @param task the task to run
     * @return a handle that cancels the task
     */
    Timer after(Duration delay, Runnable task);

    /**
     * Runs a task repeatedly with a fixed delay.
     *
     * @param pause the delay between the end of one run and the start of the next
     * @param task the task to run
     * @return a handle that cancels the task
     */
    Timer every(Duration pause, Runnable task);

    /** A handle for a scheduled task. */
    interface Timer {
        /** Prevents future runs of the task. A run that is in progress is not interrupted. */
        void cancel();
    }
}
