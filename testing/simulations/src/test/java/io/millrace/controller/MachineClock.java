package io.millrace.controller;

import io.millrace.common.env.TimeSource;

/** A machine's clocks; the one on the wall is wrong when a test says so. */
final class MachineClock implements TimeSource {

    private final TimeSource real;
    private long aheadMillis;

    MachineClock(TimeSource real) {
        this.real = real;
    }

    /** Is wrong by so much from now on. */
    void ahead(long millis) {
        aheadMillis = millis;
    }

    @Override
    public long wallMillis() {
        return real.wallMillis() + aheadMillis;
    }

    @Override
    public long monotonicNanos() {
        return real.monotonicNanos();
    }
}
