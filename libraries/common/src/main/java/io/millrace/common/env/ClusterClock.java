package io.millrace.common.env;

import io.millrace.common.clock.ClockReading;
import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import java.util.Collection;
import java.util.concurrent.TimeUnit;

/**
 * The cluster's time on one server. It passes with the monotonic clock, so a jump of the machine's clock changes
 * nothing here. On the leading controller it {@linkplain #look compares} the clocks of all machines; the other servers
 * are {@linkplain #told told} the time. Until a server knows it, {@link #wallMillis} is the machine's clock and {@link
 * #clusterTime} is unknown. Any thread.
 */
public final class ClusterClock implements TimeSource {

    private static final long NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);

    /** Small differences are taken in by one tenth of the time that has passed: the time never stands still or runs. */
    private static final int SLOWNESS = 10;

    private final TimeSource machine;
    private volatile Known known;

    /** Guarded by this, as the other. */
    private long correctedNanos;

    private long lookedNanos;

    private record Known(ClusterTime time, long atNanos) {

        /** The same in a later moment, without the part of a millisecond that is left. */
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
        // Asked for each record that is read: makes no objects.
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

    /** What the machine's own wall clock shows. */
    public long machineMillis() {
        return machine.wallMillis();
    }

    /** What this server tells the controllers. */
    public ClockReading reading() {
        return new ClockReading(machineMillis(), clusterTime());
    }

    /** Goes on from this time. */
    public synchronized void set(ClusterTime now) {
        known = new Known(now, monotonicNanos());
    }

    /**
     * Looks at the machines' clocks, as the leading controller does; the time must be known.
     *
     * @param clocks what they show now, milliseconds since the epoch
     * @param needed how many are a majority
     */
    public synchronized ClusterTime look(Collection<Long> clocks, int needed) {
        Known now = known.at(monotonicNanos());
        ClusterTime next = ClockRule.next(now.time, clocks, needed, most());
        known = now.with(next);
        lookedNanos = monotonicNanos();
        return next;
    }

    /**
     * Takes the leading controller's word, unless that one is on this server and has looked at the clocks since.
     *
     * @param answer the cluster's time when it answered
     * @param tookNanos time from the question to the answer's arrival: its age is half of that, give or take the other half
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
