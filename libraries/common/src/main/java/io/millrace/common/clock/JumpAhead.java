package io.millrace.common.clock;

/**
 * A jump ahead of the cluster's time that a server has seen while it was running, so it cannot be a downtime.
 *
 * @param byMillis how far the time jumped
 * @param skippedMillis a time that the jump has skipped, which separates the times before it from those after it on every server
 */
public record JumpAhead(long byMillis, long skippedMillis) {

    public static final JumpAhead NONE = new JumpAhead(0, 0);

    /** Returns the latest jump after a server has replaced its time. A jump back leaves none. */
    public JumpAhead after(ClusterTime before, ClusterTime now) {
        long by = now.millis() - before.millis();
        if (!before.isKnown() || ClockRule.isSmall(by) || now.followed().equals(before.followed())) {
            return this;
        }
        long jumpedTo = now.followed().untilMillis() - ClockRule.PROBATION.toMillis();
        return by < 0 ? NONE : new JumpAhead(by, jumpedTo - ClockRule.TOLERANCE.toMillis() / 2);
    }
}
