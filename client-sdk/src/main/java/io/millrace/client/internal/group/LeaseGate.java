package io.millrace.client.internal.group;

import io.millrace.common.env.TimeSource;
import java.util.concurrent.TimeUnit;

/**
 * Says whether the worker may act on its leases (INV-7). Asked before every record, by the monotonic clock: a process that was
 * stopped for long finds it shut when it goes on. Written by the worker's thread, read by any.
 */
final class LeaseGate {

    private final TimeSource time;
    private final long began;
    private volatile long actUntil;
    /** The servers' time when the worker began. Until a server has told its time, the local clock stands in. */
    private volatile long beganMillis;

    LeaseGate(TimeSource time) {
        this.time = time;
        this.began = time.monotonicNanos();
        this.beganMillis = time.wallMillis();
    }

    /** Nanoseconds since the worker began. */
    long now() {
        return time.monotonicNanos() - began;
    }

    /** Returns the time of the servers, which have given the records their arrival times. */
    long serverMillis() {
        return beganMillis + TimeUnit.NANOSECONDS.toMillis(now());
    }

    void serverMillis(long millis) {
        beganMillis = millis - TimeUnit.NANOSECONDS.toMillis(now());
    }

    void actUntil(long nanos) {
        actUntil = nanos;
    }

    boolean isOpen() {
        return now() < actUntil;
    }
}
