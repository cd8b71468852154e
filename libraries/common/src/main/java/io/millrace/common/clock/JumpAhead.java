package io.millrace.common.clock;

/**
 * A jump ahead of the cluster's time while the cluster was running, so it cannot be a downtime.
 *
 * @param byMillis how far the time jumped
 * @param skippedMillis a time that the jump has skipped, which separates the times before it from those after it on every server
 */
public record JumpAhead(long byMillis, long skippedMillis) {

    public static final JumpAhead NONE = new JumpAhead(0, 0);
}
