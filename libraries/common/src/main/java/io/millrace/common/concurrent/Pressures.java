package io.millrace.common.concurrent;

import io.millrace.common.env.TimeSource;
import io.millrace.common.limits.Pressure;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Counts how often each shared resource of a server was full, for its metrics and the cluster's status. Thread-safe. */
public final class Pressures {

    /** How long the status names a resource after it was last full. */
    public static final Duration MEMORY = Duration.ofMinutes(1);

    private record Seen(long count, long lastNanos) {}

    private final TimeSource time;
    private final Map<Pressure, Seen> seen = new ConcurrentHashMap<>();

    /**
     * Creates the counts of one server.
     *
     * @param time measures how long ago a resource was full
     */
    public Pressures(TimeSource time) {
        this.time = time;
    }

    /**
     * Notes that a request was rejected, ended or held back.
     *
     * @param pressure the resource that was full
     */
    public void note(Pressure pressure) {
        seen.merge(
                pressure, new Seen(1, time.monotonicNanos()), (old, now) -> new Seen(old.count() + 1, now.lastNanos()));
    }

    /**
     * Returns how often a resource was full.
     *
     * @param pressure the resource
     * @return the count since the server started
     */
    public long count(Pressure pressure) {
        Seen last = seen.get(pressure);
        return last == null ? 0 : last.count();
    }

    /** {@return the sentences of each resource that was full within {@link #MEMORY}} */
    public List<String> warnings() {
        return Arrays.stream(Pressure.values())
                .filter(this::isRecent)
                .map(Pressure::sentences)
                .toList();
    }

    private boolean isRecent(Pressure pressure) {
        Seen last = seen.get(pressure);
        return last != null && time.monotonicNanos() - last.lastNanos() < MEMORY.toNanos();
    }
}
