package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ProcessInfo;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Where the replicas will be when the moves in progress have ended, and how much of each node they take. A replica weighs
 * its bytes plus an allowance for growth, so that empty replicas spread by number and large ones by size. A node's
 * <em>share</em> is the weight of its replicas divided by the capacity of its disk.
 */
final class Layout {

    private static final double MIN_ALLOWANCE_BYTES = 1L << 30;

    private final Usage usage;
    private final Map<GroupId, List<NodeId>> members = new TreeMap<>();
    private final Map<NodeId, List<GroupId>> held = new HashMap<>();
    private final Map<NodeId, Double> weights = new HashMap<>();
    private final double allowance;
    private final double meanCapacity;

    Layout(MetadataImage image, Usage usage) {
        this.usage = usage;
        double meanBytes = usage.storedBytes().values().stream()
                .mapToLong(Long::longValue)
                .average()
                .orElse(0);
        allowance = Math.max(MIN_ALLOWANCE_BYTES, meanBytes / 2);
        meanCapacity = usage.disks().values().stream()
                .mapToLong(Usage.Disk::capacity)
                .average()
                .orElse(1);
        image.groups().values().forEach(group -> members.put(group.id(), group.replicas()));
        image.relocations()
                .filter(move -> move.phase() == ProcessInfo.MovePhase.JOINING)
                .forEach(move -> members.put(move.group(), image.membersAfter(move)));
        members.forEach((group, nodes) -> nodes.forEach(node -> {
            held.computeIfAbsent(node, absent -> new ArrayList<>()).add(group);
            weights.merge(node, weight(group), Double::sum);
        }));
    }

    /** Returns the members of each group, in the order of the groups. */
    Map<GroupId, List<NodeId>> members() {
        return Collections.unmodifiableMap(members);
    }

    /** Returns the groups of which a node holds a replica, in their order. */
    List<GroupId> groupsOf(NodeId node) {
        return held.getOrDefault(node, List.of());
    }

    int count(NodeId node) {
        return groupsOf(node).size();
    }

    double share(NodeId node) {
        return weights.getOrDefault(node, 0.0) / capacity(node);
    }

    /** Returns the share that a node would have with one more replica. */
    double shareWith(NodeId node, GroupId group) {
        return share(node) + weight(group) / capacity(node);
    }

    private double weight(GroupId group) {
        return usage.bytes(group) + allowance;
    }

    private double capacity(NodeId node) {
        Usage.Disk disk = usage.disks().get(node);
        return disk == null ? meanCapacity : disk.capacity();
    }
}
