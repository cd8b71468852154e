package io.millrace.node.store.reclaim;

import java.time.Duration;

/**
 * Tells whether the writers of a whole server are busy, from the log files that its replica groups fill. Each file counts for some seconds.
 * The seconds add up, because groups with equal loads fill their files at about the same moment. Thread-safe.
 */
final class WriteActivity {

    /** With log files of 16 MiB, a server is busy above 5.6 MB/s. */
    private static final long BUSY_NANOS_PER_FILE = Duration.ofSeconds(3).toNanos();

    /** A burst counts for at most this long after its end. */
    private static final long MAX_BUSY_NANOS = Duration.ofSeconds(15).toNanos();

    private long lastFileNanos;
    private long busyNanos;

    /** Notes that writers have filled a log file. */
    synchronized void fileClosed(long nowNanos) {
        busyNanos = Math.min(remainingNanos(nowNanos) + BUSY_NANOS_PER_FILE, MAX_BUSY_NANOS);
        lastFileNanos = nowNanos;
    }

    synchronized boolean isBusy(long nowNanos) {
        return remainingNanos(nowNanos) > 0;
    }

    private long remainingNanos(long nowNanos) {
        return busyNanos == 0 ? 0 : Math.max(0, busyNanos - (nowNanos - lastFileNanos));
    }
}
