package io.millrace.controller.undelete;

import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.liveness.HeardDisks;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the disks that put writes at risk. A disk counts only as far as it would throttle writers ({@link HeardDisks}), so one that the
 * cluster can do without does not count. It must also stay that full for a while, because throttled writers recover and a purge is final.
 * One thread.
 */
final class DiskPressure {

    /** A tier keeps the disks five points below the mark, which must not count as full. */
    private static final double MARGIN = 0.03;

    /** How long a disk may stay within the margin. */
    private static final Duration NEAR_TIMEOUT = Duration.ofMinutes(5);

    /** How long a disk may throttle writers. The nodes take about as long to free the space of a stream. */
    private static final Duration THROTTLING_TIMEOUT = Duration.ofMinutes(1);

    private final Collection<NodeId> controllers;
    private final Map<NodeId, Long> nearSince = new HashMap<>();
    private final Map<NodeId, Long> throttlingSince = new HashMap<>();
    private long leaderSinceNanos;

    /**
     * A disk that needs room.
     *
     * @param neededBytes how much must go to take it out of the margin
     */
    record Shortage(NodeId node, long neededBytes, long sizeBytes) {}

    DiskPressure(Collection<NodeId> controllers) {
        this.controllers = controllers;
    }

    /** Looks at the disks, and returns those that have been too full for too long. */
    List<Shortage> observe(MetadataImage image, Liveness heard, double slowAt, long nowNanos) {
        if (heard.sinceNanos() != leaderSinceNanos) {
            leaderSinceNanos = heard.sinceNanos();
            restart();
        }
        nearSince.keySet().retainAll(image.nodes().keySet());
        throttlingSince.keySet().retainAll(image.nodes().keySet());
        HeardDisks disks = new HeardDisks(image, controllers, heard, nowNanos);
        double near = slowAt - MARGIN;
        List<Shortage> shortages = new ArrayList<>();
        for (NodeId node : image.nodes().keySet()) {
            double fill = disks.fill(node);
            double counted = fill < near ? fill : fill - disks.excess(node);
            long nearNanos = lasted(nearSince, node, counted >= near, nowNanos);
            long throttlingNanos = lasted(throttlingSince, node, counted >= slowAt, nowNanos);
            if (nearNanos >= NEAR_TIMEOUT.toNanos() || throttlingNanos >= THROTTLING_TIMEOUT.toNanos()) {
                long size = heard.report(node).map(DiskPressure::sizeBytes).orElse(0L);
                shortages.add(new Shortage(node, Math.round((fill - near) * size), size));
            }
        }
        return shortages;
    }

    /** Begins all waits again, for example so that a purge can take effect. */
    void restart() {
        nearSince.clear();
        throttlingSince.clear();
    }

    private static long lasted(Map<NodeId, Long> since, NodeId node, boolean holds, long nowNanos) {
        if (!holds) {
            since.remove(node);
            return 0;
        }
        return nowNanos - since.computeIfAbsent(node, unused -> nowNanos);
    }

    /** The used bytes leave out the files of other programs, so they serve only for a disk without any free space. */
    private static long sizeBytes(NodeReport report) {
        return report.diskFill() < 1
                ? Math.round(report.diskFreeBytes() / (1 - report.diskFill()))
                : report.diskUsedBytes();
    }
}
