package io.millrace.kafka.net;

import io.millrace.common.auth.RateUsage;
import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Holds one connection to its user's write rate, even if the client pipelines its requests and ignores throttle times. Writes are
 * charged after they have started, so only one second's worth may be in progress. After each, the connection waits for the debt
 * that the user has then, which lets the user's connections take turns. Used only on the connection's thread.
 */
final class WriteThrottle {

    /** A paused connection does not notice that its client has gone. */
    private static final Duration MAX_PAUSE = Duration.ofMinutes(5);

    /** A pause notices a changed quota after this time. */
    private static final Duration RECHECK = Duration.ofSeconds(1);

    private final Supplier<RateUsage> usage;
    private final LongSupplier nanos;
    private long bytesInProgress;
    private long resumeNanos;

    WriteThrottle(Supplier<RateUsage> usage, LongSupplier nanos) {
        this.usage = usage;
        this.nanos = nanos;
        resumeNanos = nanos.getAsLong();
    }

    void started(int bytes) {
        bytesInProgress += bytes;
    }

    void finished(int bytes) {
        bytesInProgress -= bytes;
        resumeNanos = nanos.getAsLong() + Math.min(usage.get().debt().toNanos(), MAX_PAUSE.toNanos());
    }

    /** Returns whether a write must finish before another request is read. */
    boolean isFull() {
        return bytesInProgress > 0 && bytesInProgress >= usage.get().bytesPerSecond();
    }

    /** Returns how long the connection must pause before it asks again, or zero. */
    Duration pause() {
        long left = resumeNanos - nanos.getAsLong();
        return left <= 0 || usage.get().debt().isZero()
                ? Duration.ZERO
                : Duration.ofNanos(Math.min(left, RECHECK.toNanos()));
    }
}
