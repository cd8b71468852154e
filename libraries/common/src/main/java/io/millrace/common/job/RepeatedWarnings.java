package io.millrace.common.job;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;

/**
 * Limits a warning that every request would repeat to one line a minute for each subject. Thread-safe.
 *
 * @param <K> identifies a subject
 */
public final class RepeatedWarnings<K> {

    static final Duration INTERVAL = Duration.ofMinutes(1);

    /** Further subjects are not logged in the same interval. */
    static final int MAX_SUBJECTS = 100;

    private final TimeSource time;
    private final Set<K> logged = new HashSet<>();
    private long intervalStartNanos;

    public RepeatedWarnings(TimeSource time) {
        this.time = time;
        intervalStartNanos = time.monotonicNanos();
    }

    /** Returns whether the caller should log its warning now. */
    public synchronized boolean admit(K subject) {
        long now = time.monotonicNanos();
        if (now - intervalStartNanos >= INTERVAL.toNanos()) {
            logged.clear();
            intervalStartNanos = now;
        }
        return logged.size() < MAX_SUBJECTS && logged.add(subject);
    }
}
