package io.millrace.cli;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import java.time.Instant;

/** The real environment with an earlier date, at which the records of a release have not expired. */
final class PastEnvironment implements Environment, TimeSource {

    private final Environment system;
    private final long aheadMillis;
    private final Runnable onRead;

    PastEnvironment(Instant now, Environment system) {
        this(now, system, () -> {});
    }

    /** @param onRead runs on each thread that reads the monotonic clock */
    PastEnvironment(Instant now, Environment system, Runnable onRead) {
        this.system = system;
        this.aheadMillis = now.toEpochMilli() - system.time().wallMillis();
        this.onRead = onRead;
    }

    @Override
    public TimeSource time() {
        return this;
    }

    @Override
    public long wallMillis() {
        return system.time().wallMillis() + aheadMillis;
    }

    @Override
    public long monotonicNanos() {
        onRead.run();
        return system.time().monotonicNanos();
    }

    @Override
    public Timers timers() {
        return system.timers();
    }

    @Override
    public RandomSource random(String component) {
        return system.random(component);
    }
}
