package io.millrace.web;

import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.limits.Pressure;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The memory for the requests of a port, or for its responses. When somebody asks for more while over half of it is held, the {@link
 * StallWatch} ends stalled transfers until three quarters are free. The other half serves the callers meanwhile. Thread-safe.
 */
public final class TransferMemory {

    /** Long enough for the watch to see a shortage. */
    private static final long SHORTAGE_NANOS = 2 * StallWatch.INTERVAL.toNanos();

    private static final Duration TURN_INTERVAL = Duration.ofMillis(50);

    private final long capacity;
    private final BytesInFlight bytes;
    private final StallWatch stalls;

    /** Guarded by this. */
    private final Set<Runnable> line = new LinkedHashSet<>();

    private volatile boolean hasLine;
    private volatile long shortUntilNanos;

    public TransferMemory(long capacity, StallWatch stalls) {
        this.capacity = capacity;
        this.stalls = stalls;
        bytes = new BytesInFlight(capacity);
        shortUntilNanos = nanos();
    }

    /** Returns a part of the heap's size, but at least enough for two of the largest messages. */
    public static long heapShare(int divisor, int messageBytes) {
        return Math.max(Runtime.getRuntime().maxMemory() / divisor, 2L * messageBytes);
    }

    public long held() {
        return bytes.held();
    }

    /** Returns the bytes that are not held, which may be negative. */
    public long free() {
        return capacity - held();
    }

    /** @param end ends the transfer and frees what it refers to; runs on the timer thread, and must not block */
    public Hold hold(Runnable end) {
        return new Hold(end);
    }

    /** Returns a hold for bytes that no client can hold up. */
    public Hold unwatched() {
        Hold hold = new Hold(() -> {});
        hold.complete();
        return hold;
    }

    /**
     * Returns whether there is room for another response, which is charged when it exists.
     *
     * @param mayBeLarge false lets it exceed the capacity by half, so that unread records do not stop writers
     */
    public boolean admits(boolean mayBeLarge) {
        if (free() > (mayBeLarge ? 0 : -capacity / 2)) {
            return true;
        }
        noteRejection();
        return false;
    }

    /**
     * Returns whether a subscription may produce its next event. Subscriptions leave room for other calls, and those that are behind
     * take turns and leave room for those that keep up.
     *
     * @param wake runs on the timer thread when the caller should ask again, if the result is false
     */
    public boolean admitsEvent(boolean isBehind, Runnable wake) {
        if (isBehind ? !hasLine && !isHalfFull() : free() > capacity / 4) {
            return true;
        }
        synchronized (this) {
            line.add(wake);
            if (!hasLine) {
                hasLine = true;
                planTurn();
            }
        }
        return false;
    }

    private void planTurn() {
        stalls.environment().timers().after(TURN_INTERVAL, this::turn);
    }

    private void turn() {
        if (isHalfFull()) {
            noteRejection();
            planTurn();
            return;
        }
        List<Runnable> woken;
        synchronized (this) {
            woken = List.copyOf(line);
            line.clear();
            hasLine = false;
        }
        woken.forEach(Runnable::run);
    }

    private boolean isHalfFull() {
        return held() > capacity / 2;
    }

    private void noteRejection() {
        noteShortage();
        stalls.pressures().note(Pressure.PORT_MEMORY);
    }

    private void noteShortage() {
        shortUntilNanos = nanos() + SHORTAGE_NANOS;
    }

    private long nanos() {
        return stalls.environment().time().monotonicNanos();
    }

    /** The bytes of one transfer, which is watched while it has any. Changes after its release are ignored. */
    public final class Hold implements StallWatch.Holder {

        private final BytesInFlight.Reservation reservation = bytes.reservation();
        private final StallWatch.Transfer transfer = stalls.transfer(this);
        private final Runnable end;

        // Both guarded by this.
        private long mine;
        private boolean isOver;

        private Hold(Runnable end) {
            this.end = end;
        }

        /** Takes more, unless that is beyond the capacity. */
        public boolean tryAdd(long count) {
            if (!reservation.tryAdd(count)) {
                noteRejection();
                return false;
            }
            added(count);
            return true;
        }

        /** Takes more for something that exists already, even beyond the capacity. */
        public void add(long count) {
            reservation.add(count);
            added(count);
        }

        public void remove(long count) {
            reservation.remove(count);
            changed(-count);
        }

        private void added(long count) {
            if (isHalfFull()) {
                noteShortage();
            }
            changed(count);
        }

        private synchronized void changed(long count) {
            mine += count;
            transfer.watch(mine > 0 && !isOver);
        }

        /** Notes that bytes were sent or received. */
        public void moved(long count) {
            transfer.moved(count);
        }

        /** Notes that the client has done its part. The bytes stay, but it cannot hold them up any longer. */
        public synchronized void complete() {
            isOver = true;
            transfer.watch(false);
        }

        /** Gives everything back. */
        public void release() {
            complete();
            reservation.release();
        }

        @Override
        public boolean isInTheWay() {
            return nanos() - shortUntilNanos < 0 && held() > capacity / 4;
        }

        @Override
        public void end() {
            end.run();
            release();
        }
    }
}
