package io.millrace.node.job.tier;

import io.millrace.common.metadata.TierPolicy;
import io.millrace.node.throttle.DiskWatermarks;

/**
 * When the blocks of a shard are uploaded and evicted. Pure.
 *
 * @param policy the policy of the shard's stream
 * @param pressure from 0 while the disks have room to 1 when they are about to slow writers down
 * @param maxObjectBytes the size at which an object is full, unless the stream keeps less than that on disk
 */
record TierRules(TierPolicy policy, double pressure, int maxObjectBytes) {
    /** Space is freed with a delay, so the pressure rises between these distances from the mark that slows writers. */
    private static final double PRESSURE_BEGINS = 0.15;

    private static final double PRESSURE_IS_FULL = 0.05;
    /** Even a full disk is no reason for an object that is smaller and younger than this. */
    private static final int SMALL_BYTES = 1 << 20;

    private static final long YOUNG_MILLIS = 30_000;

    /** @param fill the used part of the fullest disk of a group, from 0 to 1 */
    static double pressure(double fill, DiskWatermarks watermarks) {
        double begins = Math.max(watermarks.slowAt() / 2, watermarks.slowAt() - PRESSURE_BEGINS);
        double full = begins + (watermarks.slowAt() - begins) * (1 - PRESSURE_IS_FULL / PRESSURE_BEGINS);
        return Math.min(1, Math.max(0, (fill - begins) / (full - begins)));
    }

    int objectBytes() {
        return policy.localRetentionBytes() < 0
                ? maxObjectBytes
                : (int) Math.min(maxObjectBytes, Math.max(SMALL_BYTES, policy.localRetentionBytes() / 2));
    }

    /** Returns the age at which uploaded records are evicted. */
    long retentionMillis() {
        return (long) (policy.localRetention().toMillis() * (1 - pressure));
    }

    /** Returns whether blocks of this size, of which the oldest has this age, should become an object now. */
    boolean isDue(long bytes, long ageMillis) {
        return bytes >= objectBytes()
                || ageMillis >= policy.localRetention().toMillis() / 2
                || (ageMillis >= retentionMillis() / 2 && (bytes >= SMALL_BYTES || ageMillis >= YOUNG_MILLIS));
    }

    /** Returns how long ago a block of this age should have been uploaded at the latest. */
    long delayMillis(long ageMillis) {
        return Math.max(0, ageMillis - policy.localRetention().toMillis() / 2);
    }
}
