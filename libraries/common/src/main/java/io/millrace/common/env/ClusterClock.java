package io.millrace.common.env;

import io.millrace.common.clock.ClockReading;
import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * The cluster time on one server. It advances with the monotonic clock, so a jump of the machine's clock has no effect.
 * On the leading controller it {@linkplain #look compares} the clocks of all machines; the other servers
 * {@linkplain #told receive} the time. Until a server knows the time, {@link #wallMillis} returns the machine's clock
 * and {@link #clusterTime} is unknown. Thread-safe.
 */
public final class ClusterClock implements TimeSource {

    private static final long NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);

    /** Small differences are corrected by at most one tenth of the elapsed time, so the time never stops or races. */
    private static final int SLOWNESS = 10;

    private final TimeSource machine;
    private volatile Known known;

    /** This field and the next are guarded by this. */
    private long correctedNanos;

    private long lookedNanos;

    private record Known(ClusterTime time, long atNanos) {

        /** Advances to a later instant, leaving out any remaining fraction of a millisecond. */
        Known at(long nanos) {
            if (!time.isKnown()) {
                return this;
            }
            long passed = (nanos - atNanos) / NANOS_PER_MILLI;
            return new Known(time.plus(passed), atNanos + passed * NANOS_PER_MILLI);
        }

        Known with(ClusterTime other) {
            return new Known(other, atNanos);
        }
    }

    /** @param machine the clocks of this machine */
    public ClusterClock(TimeSource machine) {
        this.machine = machine;
        known = new Known(ClusterTime.UNKNOWN, 0);
        correctedNanos = machine.monotonicNanos();
        lookedNanos = correctedNanos - 1;
    }

    @Override
    public long wallMillis() {
        // This is called for each record that is read, so it must not allocate.
        Known last = known;
        return last.time.isKnown()
                ? last.time.millis() + (monotonicNanos() - last.atNanos) / NANOS_PER_MILLI
                : machineMillis();
    }

    @Override
    public long monotonicNanos() {
        return machine.monotonicNanos();
    }

    @Override
    public ClusterTime clusterTime() {
        return known.at(monotonicNanos()).time;
    }

    /** Returns the reading of the machine's own wall clock. */
    public long machineMillis() {
        return machine.wallMillis();
    }

    /** Returns the reading that this server reports to the controllers. */
    public ClockReading reading() {
        return new ClockReading(machineMillis(), clusterTime());
    }

    /** Continues from the given time. */
    public synchronized void set(ClusterTime now) {
        known = new Known(now, monotonicNanos());
    }

    /**
     * Compares the machines' clocks on the leading controller. The cluster time must be known.
     *
     * @param clocks the current readings, in milliseconds since the epoch
     * @param needed the number of clocks that form a majority
     */
    public synchronized ClusterTime look(Collection<Long> clocks, int needed) {
        Known now = known.at(monotonicNanos());
        ClusterTime next = ClockRule.next(now.time, clocks, needed, most());
        known = now.with(next);
        lookedNanos = monotonicNanos();
        return next;
    }

    /**
     * Adopts the leading controller's time, unless that controller runs on this server and has compared the clocks
     * since it responded.
     *
     * @param answer the cluster time when the controller responded
     * @param tookNanos the round-trip time; the age of the response is half of it, plus or minus the other half
     */
    public synchronized void told(ClusterTime answer, long tookNanos) {
        if (monotonicNanos() - tookNanos <= lookedNanos) {
            return;
        }
        long half = tookNanos / NANOS_PER_MILLI / 2;
        ClusterTime time = answer.plus(half);
        Known now = known.at(monotonicNanos());
        long ahead = time.millis() - now.time.millis();
        if (!now.time.isKnown() || !ClockRule.isSmall(ahead)) {
            set(time);
            return;
        }
        long most = Math.abs(ahead) <= half + 1 ? 0 : most();
        long taken = Math.max(-most, Math.min(most, ahead));
        known = now.with(new ClusterTime(now.time.millis() + taken, time.doubt(), time.followed()));
    }

    private long most() {
        long now = monotonicNanos();
        long most = (now - correctedNanos) / NANOS_PER_MILLI / SLOWNESS;
        if (most > 0) {
            correctedNanos = now;
        }
        return most;
    }
}
