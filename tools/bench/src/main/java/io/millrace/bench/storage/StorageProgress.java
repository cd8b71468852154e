package io.millrace.bench.storage;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Locale;

/** Tells a person what a run is doing, and waits for the servers. For one thread. */
final class StorageProgress {
    /** A wait ends if its value has not changed for this long. */
    private static final Duration STALL_TIMEOUT = Duration.ofMinutes(6);

    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(15);

    private final PrintWriter out;
    private final long startNanos = System.nanoTime();
    private long reportedNanos = startNanos;

    /** Reads an amount that is expected to fall. */
    interface Remainder {
        long bytes() throws IOException, InterruptedException;
    }

    StorageProgress(PrintWriter out) {
        this.out = out;
    }

    void say(String line) {
        reportedNanos = System.nanoTime();
        out.printf(Locale.ROOT, "%5d s  %s%n", since(startNanos).toSeconds(), line);
        out.flush();
    }

    /** Prints a line, unless the last one is recent. */
    void left(String job, long bytes) {
        if (since(reportedNanos).compareTo(REPORT_INTERVAL) > 0) {
            say(job + ": " + Human.bytes(Math.max(0, bytes)) + " left");
        }
    }

    /**
     * Waits until nothing remains, and the value has been steady for a while.
     *
     * @return false if the value has stopped changing above zero
     */
    boolean settle(String job, Duration steady, Duration poll, Remainder remainder)
            throws IOException, InterruptedException {
        long changedNanos = System.nanoTime();
        long last = 0;
        while (true) {
            long now = remainder.bytes();
            // An idle server writes a little too.
            if (Math.abs(now - last) > 500_000) {
                last = now;
                changedNanos = System.nanoTime();
            }
            if (since(changedNanos).compareTo(now <= 0 ? steady : STALL_TIMEOUT) >= 0) {
                return now <= 0;
            }
            left(job, now);
            Thread.sleep(poll.toMillis());
        }
    }

    /** Waits until nothing remains, or fails. */
    void await(String job, Duration steady, Duration poll, Remainder remainder)
            throws IOException, InterruptedException {
        if (!settle(job, steady, poll, remainder)) {
            throw CommandFailure.refused(job + " has made no progress for " + Human.duration(STALL_TIMEOUT)
                    + "; use --keep to look at the logs of the servers");
        }
    }

    private static Duration since(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos);
    }
}
