package io.millrace.common.env;

import java.time.Duration;

/**
 * A monotonic clock that leaves out what its process slept through: stopped by a signal, {@code docker pause}, or with its machine. For
 * patience with others, who may have been there all the while. Thread-safe.
 */
public final class AwakeTime implements TimeSource {

    private final TimeSource time;
    private final long longestNanos;
    private long readNanos;
    private long awakeNanos;

    /** @param longest no more than this counts between two readings; so it must be read more often than that */
    public AwakeTime(TimeSource time, Duration longest) {
        this.time = time;
        longestNanos = longest.toNanos();
        readNanos = time.monotonicNanos();
    }

    @Override
    public synchronized long monotonicNanos() {
        long now = time.monotonicNanos();
        awakeNanos += Math.min(now - readNanos, longestNanos);
        readNanos = now;
        return awakeNanos;
    }

    @Override
    public long wallMillis() {
        return time.wallMillis();
    }
}
