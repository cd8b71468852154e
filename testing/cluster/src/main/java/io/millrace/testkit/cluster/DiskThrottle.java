package io.millrace.testkit.cluster;

import io.millrace.common.file.SpaceBudget;
import java.nio.file.Path;
import java.util.Map;

/** Makes a disk count as nearly full without filling it, by putting the servers' thresholds around its present fill. */
public final class DiskThrottle {

    /** The share of the writes that a disk at 86% throttles with the default thresholds. */
    public static final double SLIGHT = 1.0 / 7;

    private DiskThrottle() {}

    /**
     * Returns settings that servers can reload. The thresholds are as far apart as possible, so that the files of other programs
     * hardly change the share.
     *
     * @param directory an existing directory on the servers' disk
     * @param share the part of the writes to throttle, above 0 and below 1
     * @throws IllegalStateException if the disk is too empty or too full for thresholds in whole percents
     */
    public static Map<String, String> settings(Path directory, double share) {
        SpaceBudget.Disk disk = SpaceBudget.Disk.of(directory);
        double fill = 100 - 100.0 * disk.freeBytes() / disk.sizeBytes();
        if (!(fill > 1 && fill < 98)) {
            throw new IllegalStateException("The disk of " + directory + " is " + Math.round(fill)
                    + "% full. Use one that is more than 1% and less than 98% full.");
        }
        double width = Math.min((fill - 1) / share, (99 - fill) / (1 - share));
        return Map.of(
                "data.slow-at-percent", String.valueOf(Math.max(1, (int) Math.floor(fill - share * width))),
                "data.refuse-at-percent", String.valueOf(Math.min(99, (int) Math.ceil(fill + (1 - share) * width))));
    }
}
