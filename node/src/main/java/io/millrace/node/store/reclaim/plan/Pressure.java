package io.millrace.node.store.reclaim.plan;

/**
 * How urgently the disk needs the space of deleted records. A rewrite of a mostly live file frees little for its cost, so a roomy disk
 * tolerates much garbage. The tolerance falls evenly while the disk fills, and is least shortly before writers are slowed down.
 *
 * @param headroom the share of the disk that may still fill before writers are slowed down; negative once they are
 */
public record Pressure(double headroom) {

    public static final Pressure NONE = new Pressure(1);

    private static final double BEGINS_AT = 0.25;
    private static final double HIGHEST_AT = 0.05;

    /** What is left of each tolerance under the highest pressure. */
    private static final double LEAST_TOLERANCE = 0.1;

    /** Returns the pressure from 0 to 1. */
    public double level() {
        return Math.max(0, Math.min(1, (BEGINS_AT - headroom) / (BEGINS_AT - HIGHEST_AT)));
    }

    public boolean slowsWriters() {
        return headroom < 0;
    }

    /** Returns whether dead bytes reach what is tolerated, which is the given share of all bytes on a roomy disk. */
    boolean exceeds(long deadBytes, long allBytes, double share) {
        return deadBytes > 0 && (double) deadBytes >= (double) allBytes * share * (1 - level() * (1 - LEAST_TOLERANCE));
    }
}
