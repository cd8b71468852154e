package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * What the nodes have last reported about their disks and their replica groups.
 *
 * @param disks the disks of the live nodes that have measured them
 * @param storedBytes the size of one replica of each group, as far as it is known
 * @param writeRates the bytes per second that each group accepts; a missing group is idle
 * @param leaders the leader of each group, as far as it is known
 * @param unmeasured the nodes that have reported their disk, but not yet the sizes of their replicas
 * @param slowAt the used fraction of a disk at which writers are throttled, from which the limits of placement follow
 */
public record Usage(
        Map<NodeId, Disk> disks,
        Map<GroupId, Long> storedBytes,
        Map<GroupId, Double> writeRates,
        Map<GroupId, NodeId> leaders,
        Set<NodeId> unmeasured,
        double slowAt) {

    /** The default of {@code data.slow-at-percent}. */
    public static final double DEFAULT_SLOW_AT = 0.85;

    /** With this, all disks and all replicas count as equal. */
    public static final Usage UNKNOWN = new Usage(Map.of(), Map.of(), Map.of(), Map.of(), Set.of(), DEFAULT_SLOW_AT);

    private static final double HIGH_FILL_MARGIN = 0.10;

    /**
     * The disk of a node.
     *
     * @param usedBytes the bytes in the data directory
     * @param freeBytes the bytes that are free on its file system
     * @param fill the used fraction of the file system, including the files of other programs
     */
    public record Disk(long usedBytes, long freeBytes, double fill) {

        /** Returns the bytes that the node could store in all. */
        public long capacity() {
            return usedBytes + freeBytes;
        }

        double fillWith(long moreBytes) {
            return fill + (1 - fill) * moreBytes / Math.max(1, freeBytes);
        }
    }

    /** Returns the same usage with other write rates for some groups. */
    public Usage withWriteRates(Map<GroupId, Double> others) {
        Map<GroupId, Double> rates = new TreeMap<>(writeRates);
        rates.putAll(others);
        return new Usage(disks, storedBytes, rates, leaders, unmeasured, slowAt);
    }

    /** Returns the fill beyond which a disk gets no new shards and, if there is a choice, no replicas. */
    public double highFill() {
        return slowAt - HIGH_FILL_MARGIN;
    }

    /** Returns whether a node's disk is fuller than {@link #highFill}. An unknown disk is not. */
    public boolean isShortOfSpace(NodeId node) {
        return disks.containsKey(node) && fill(node, 0) > highFill();
    }

    /** Returns whether a group has a replica on a disk that is fuller than {@link #highFill}. */
    public boolean isShortOfSpace(GroupInfo group) {
        return group.replicas().stream().anyMatch(this::isShortOfSpace);
    }

    /** Returns the used fraction of a disk after it has received more bytes, or 0 if the disk is unknown. */
    double fill(NodeId node, long moreBytes) {
        Disk disk = disks.get(node);
        return disk == null ? 0 : disk.fillWith(moreBytes);
    }

    long bytes(GroupId group) {
        return storedBytes.getOrDefault(group, 0L);
    }
}
