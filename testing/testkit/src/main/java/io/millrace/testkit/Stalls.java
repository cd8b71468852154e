package io.millrace.testkit;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.limits.Pressure;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** A watch for ports with real threads, whose time passes only when the test says so. Thread-safe. */
public final class Stalls {

    private record Task(long dueNanos, Runnable work) {}

    private final AtomicLong now = new AtomicLong();
    private final Queue<Task> tasks = new ConcurrentLinkedQueue<>();
    private final Clock clock = new Clock();
    private final StallWatch watch = new StallWatch(clock, new Pressures(clock));

    public StallWatch watch() {
        return watch;
    }

    /** Returns how many transfers the watch has ended. */
    public long ended() {
        return watch.pressures().count(Pressure.TRANSFER_MEMORY);
    }

    /** Advances the time at once, and then runs what is due on this thread. */
    public void pass(Duration time) {
        long nanos = now.addAndGet(time.toNanos());
        for (Task task : List.copyOf(tasks)) {
            if (task.dueNanos() <= nanos && tasks.remove(task)) {
                task.work().run();
            }
        }
    }

    private final class Clock implements Environment, TimeSource, Timers {
        @Override
        public TimeSource time() {
            return this;
        }

        @Override
        public Timers timers() {
            return this;
        }

        @Override
        public RandomSource random(String component) {
            throw new UnsupportedOperationException();
        }

        @Override
        public long wallMillis() {
            return now.get() / 1_000_000;
        }

        @Override
        public long monotonicNanos() {
            return now.get();
        }

        @Override
        public Timer after(Duration delay, Runnable work) {
            Task task = new Task(now.get() + delay.toNanos(), work);
            tasks.add(task);
            return () -> tasks.remove(task);
        }

        @Override
        public Timer every(Duration pause, Runnable work) {
            throw new UnsupportedOperationException();
        }
    }
}
