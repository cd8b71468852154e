package io.millrace.common.concurrent;

import io.millrace.common.env.Environment;
import io.millrace.common.limits.Pressure;
import java.time.Duration;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Ends the transfers that make no progress while others need their memory, on every port. Those that are most overdue go first, and only
 * as many as necessary. Thread-safe.
 *
 * <p>A transfer has stalled if it takes longer than its patience for {@link #STEP_BYTES}, so a trickle does not count as progress. Sockets
 * and flow control pass a slow reader's progress on in bursts. Its patience therefore grows to twice the longest pause after which it
 * has continued.
 */
public final class StallWatch {

    /** The least that counts as progress. */
    public static final int STEP_BYTES = 64 << 10;

    /** The patience with a transfer that has never paused. */
    public static final Duration PATIENCE = Duration.ofSeconds(2);

    /** The time between two checks. */
    public static final Duration INTERVAL = Duration.ofMillis(500);

    private static final Duration MAX_PATIENCE = Duration.ofSeconds(30);

    private final Environment environment;
    private final Pressures pressures;
    private final Set<Transfer> watched = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isPlanned = new AtomicBoolean();

    /** The owner of a transfer's memory. Its methods run on the timer thread, and must not block. */
    public interface Holder {
        /** {@return whether others need the memory} */
        boolean isInTheWay();

        /** Ends the transfer and frees its memory, so that the client can only repeat it. */
        void end();
    }

    private record Overdue(Transfer transfer, long nanos) {}

    /**
     * Creates a watch, which has a timer only while it has transfers.
     *
     * @param environment provides the time and the timer
     * @param pressures is told about each transfer that is ended
     */
    public StallWatch(Environment environment, Pressures pressures) {
        this.environment = environment;
        this.pressures = pressures;
    }

    /** {@return the source of this watch's time and timer} */
    public Environment environment() {
        return environment;
    }

    /** {@return the counts of this watch's server} */
    public Pressures pressures() {
        return pressures;
    }

    /**
     * Creates a transfer, which is not yet watched.
     *
     * @param holder has its memory
     * @return the transfer
     */
    public Transfer transfer(Holder holder) {
        return new Transfer(holder);
    }

    private void plan() {
        if (!isPlanned.get() && isPlanned.compareAndSet(false, true)) {
            environment.timers().after(INTERVAL, this::check);
        }
    }

    private void check() {
        isPlanned.set(false);
        if (!watched.isEmpty()) {
            plan();
        }
        long now = nanos();
        watched.stream()
                .map(transfer -> new Overdue(transfer, transfer.overdueNanos(now)))
                .filter(overdue -> overdue.nanos() > 0)
                .sorted(Comparator.comparingLong(Overdue::nanos).reversed())
                .forEachOrdered(overdue -> {
                    if (overdue.transfer().isDue()) {
                        pressures.note(Pressure.TRANSFER_MEMORY);
                        overdue.transfer().holder.end();
                    }
                });
    }

    private long nanos() {
        return environment.time().monotonicNanos();
    }

    /** One direction of a call or a connection. */
    public final class Transfer {

        private final Holder holder;

        // All guarded by this.
        private boolean isWatched;
        private long stepStartedNanos;
        private long stepBytes;
        private long patienceNanos = PATIENCE.toNanos();

        private Transfer(Holder holder) {
            this.holder = holder;
        }

        /**
         * Says whether the transfer holds memory and waits for its client. Its time begins when that becomes true.
         *
         * @param awaitsClient false also while the server itself holds the transfer up
         */
        public synchronized void watch(boolean awaitsClient) {
            if (awaitsClient && !isWatched) {
                stepStartedNanos = nanos();
                stepBytes = 0;
                watched.add(this);
                plan();
            } else if (!awaitsClient && isWatched) {
                endStep();
                watched.remove(this);
            }
            isWatched = awaitsClient;
        }

        /**
         * Notes that bytes were sent or received.
         *
         * @param bytes their number
         */
        public synchronized void moved(long bytes) {
            stepBytes += bytes;
            if (isWatched && stepBytes >= STEP_BYTES) {
                endStep();
            }
        }

        /** {@return whether the transfer has stalled, and is in the way} */
        public boolean isDue() {
            return overdueNanos(nanos()) > 0 && holder.isInTheWay();
        }

        private void endStep() {
            long now = nanos();
            patienceNanos = Math.clamp(2 * (now - stepStartedNanos), patienceNanos, MAX_PATIENCE.toNanos());
            stepStartedNanos = now;
            stepBytes = 0;
        }

        private synchronized long overdueNanos(long now) {
            return isWatched ? now - stepStartedNanos - patienceNanos : 0;
        }
    }
}
