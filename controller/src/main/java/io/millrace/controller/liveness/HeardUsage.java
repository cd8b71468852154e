package io.millrace.controller.liveness;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.autoscale.NodeLoad;
import io.millrace.controller.placement.Usage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Collects the {@link Usage} of a cluster from heartbeats. Pure. */
public final class HeardUsage {

    private HeardUsage() {}

    public static Usage of(MetadataImage image, Liveness heard, long nowNanos) {
        Map<NodeId, Usage.Disk> disks = new HashMap<>();
        Set<NodeId> unmeasured = new HashSet<>();
        for (NodeId node : image.nodes().keySet()) {
            heard.report(node)
                    .filter(report -> heard.isAlive(node, nowNanos))
                    .map(report -> new Usage.Disk(report.diskUsedBytes(), report.diskFreeBytes(), report.diskFill()))
                    .filter(disk -> disk.capacity() > 0)
                    .ifPresent(disk -> disks.put(node, disk));
            if (disks.containsKey(node) && !heard.loads().containsKey(node)) {
                unmeasured.add(node);
            }
        }
        Map<GroupId, Long> sizes = new HashMap<>();
        Map<GroupId, Double> rates = new TreeMap<>();
        Map<GroupId, NodeId> leaders = new HashMap<>();
        for (GroupInfo group : image.groups().values()) {
            GroupId id = group.id();
            heard.leader(id).ifPresent(claim -> leaders.put(id, claim.node()));
            for (NodeId node : group.replicas()) {
                NodeLoad load = heard.loads().get(node);
                NodeLoad.Replica replica = load == null ? null : load.replicas().get(id);
                if (replica != null && heard.isAlive(node, nowNanos)) {
                    sizes.merge(id, replica.storedBytes(), Math::max);
                    // After a transfer, the old and the new leader have each measured a part of the interval.
                    rates.merge(id, replica.bytesPerSecond(), Math::max);
                }
            }
        }
        return new Usage(disks, sizes, rates, leaders, unmeasured, heard.slowAt());
    }
}
