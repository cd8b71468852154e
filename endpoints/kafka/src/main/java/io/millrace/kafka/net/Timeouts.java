package io.millrace.kafka.net;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Tells when a connection has waited too long for its client. Used only on the channel's thread. */
final class Timeouts {

    /** For authenticating, for sending one request, and for reading one response. */
    static final Duration STALL = Duration.ofSeconds(60);

    /** As in Kafka, whose Java client closes an idle connection after nine minutes. */
    static final Duration IDLE = Duration.ofMinutes(10);

    private final LongSupplier nanos;
    private final long openedNanos;
    private long readNanos;
    private long writtenNanos;

    Timeouts(LongSupplier nanos) {
        this.nanos = nanos;
        openedNanos = nanos.getAsLong();
        readNanos = openedNanos;
        writtenNanos = openedNanos;
    }

    void restartReading() {
        readNanos = nanos.getAsLong();
    }

    void restartWriting() {
        writtenNanos = nanos.getAsLong();
    }

    boolean hasReadingStalled() {
        return hasPassed(STALL, readNanos);
    }

    boolean hasWritingStalled() {
        return hasPassed(STALL, writtenNanos);
    }

    boolean isIdle() {
        return hasPassed(IDLE, readNanos) && hasPassed(IDLE, writtenNanos);
    }

    boolean isOlderThan(Duration age) {
        return hasPassed(age, openedNanos);
    }

    private boolean hasPassed(Duration time, long sinceNanos) {
        return nanos.getAsLong() - sinceNanos > time.toNanos();
    }
}
