package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.placement.PlacementSettings.ZoneRule;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Plans new replica groups. There are {@code groupsPerReplicaSet} groups for every {@code replicas} live nodes, rounded
 * up, and enough for every node to hold a replica. New groups go to the nodes with the fewest replicas, one in each zone.
 * Pure.
 */
public final class GroupPlanner {

    private GroupPlanner() {}

    /**
     * Groups to make now.
     *
     * @param image metadata
     * @param alive nodes that new replicas may be placed on
     * @param large those of them that add a whole group each
     * @param settings how groups are made
     * @return new groups with numbers going on from the highest; empty when there are enough or no place for more
     */
    public static List<GroupInfo> plan(
            MetadataImage image, Collection<NodeId> alive, Set<NodeId> large, PlacementSettings settings) {
        if (settings.replicas() == 1 && isReplicated(image)) {
            // Shards would move to the new groups, and lose their other replicas.
            return List.of();
        }
        List<NodeInfo> nodes = alive.stream()
                .flatMap(id -> image.node(id).stream())
                .filter(NodeInfo::serves)
                .toList();
        int wanted = wantedGroups(nodes, large, settings);
        Map<NodeId, Integer> replicas = replicaCounts(image);
        int next = image.nextGroupNumber();
        List<GroupInfo> plan = new ArrayList<>();
        for (int have = image.groups().size(); have < wanted; have++) {
            Optional<List<NodeId>> members = members(nodes, replicas, settings);
            if (members.isEmpty()) {
                break;
            }
            members.get().forEach(node -> replicas.merge(node, 1, Integer::sum));
            plan.add(new GroupInfo(new GroupId(next++), members.get(), 0));
        }
        return plan;
    }

    /** A sentence about why there are no groups or not as many as there should be; empty when all is well. */
    public static Optional<String> problem(MetadataImage image, PlacementSettings settings) {
        int nodes = image.nodes().size();
        int zones = zones(image);
        List<NodeInfo> serving =
                image.nodes().values().stream().filter(NodeInfo::serves).toList();
        if (image.groups().isEmpty() && nodes < settings.replicas()) {
            return Optional.of("No replica groups: " + nodes + " nodes have joined, but " + settings.replicas()
                    + " are needed for " + settings.replicas() + " replicas."
                    + (nodes == 1 ? " For a single server, set cluster.replication-factor: 1." : ""));
        }
        if (settings.zones() == ZoneRule.ONE_REPLICA_PER_ZONE
                && zones < settings.replicas()
                && image.groups().size() < wantedGroups(serving, Set.of(), settings)) {
            return Optional.of("Replica groups are missing: the nodes are in " + zones + " zones, and "
                    + settings.replicas() + " replicas need as many zones. Set the nodes' zones, or allow replicas of"
                    + " a group to share a zone.");
        }
        return Optional.empty();
    }

    /** Returns a sentence if a cluster that should survive the loss of a server keeps single replicas. */
    public static Optional<String> singleReplicaProblem(
            MetadataImage image, PlacementSettings settings, int controllers) {
        String risk = ", so records may be on one disk only. Set cluster.replication-factor: 3 on ";
        if (settings.replicas() == 1 && controllers > 1) {
            return Optional.of("The cluster has " + controllers + " controllers and a replication factor of 1" + risk
                    + "all controllers, and restart them.");
        }
        if (settings.assumesSingleServer() && image.nodes().size() > 1) {
            return Optional.of("The cluster has " + image.nodes().size() + " nodes and the replication factor of a"
                    + " single server" + risk + "the controller, or 1 to accept the risk, and restart it.");
        }
        return Optional.empty();
    }

    private static boolean isReplicated(MetadataImage image) {
        return image.groups().values().stream()
                .anyMatch(group -> group.replicas().size() > 1);
    }

    /** Returns the number of groups that these nodes should have. */
    public static int wantedGroups(List<NodeInfo> nodes, Set<NodeId> large, PlacementSettings settings) {
        int replicas = nodes.stream()
                .mapToInt(node -> large.contains(node.id()) ? settings.replicas() : settings.groupsPerReplicaSet())
                .sum();
        long largestZone = settings.zones() == ZoneRule.SHARED_ZONES
                ? 0
                : nodes.stream().collect(Collectors.groupingBy(NodeInfo::zone, Collectors.counting())).values().stream()
                        .reduce(0L, Math::max);
        return (int) Math.max((replicas + settings.replicas() - 1) / settings.replicas(), largestZone);
    }

    private static int zones(MetadataImage image) {
        return (int)
                image.nodes().values().stream().map(NodeInfo::zone).distinct().count();
    }

    /** Nodes for one group: emptiest first, then by id; zones that are not in yet first. */
    private static Optional<List<NodeId>> members(
            List<NodeInfo> nodes, Map<NodeId, Integer> replicas, PlacementSettings settings) {
        List<NodeInfo> candidates = new ArrayList<>(nodes);
        candidates.removeIf(node -> replicas.getOrDefault(node.id(), 0) >= settings.maxReplicasPerNode());
        candidates.sort(Comparator.comparingInt((NodeInfo node) -> replicas.getOrDefault(node.id(), 0))
                .thenComparing(NodeInfo::id));
        List<NodeId> members = new ArrayList<>();
        Set<String> zones = new HashSet<>();
        for (NodeInfo node : candidates) {
            if (members.size() < settings.replicas() && zones.add(node.zone())) {
                members.add(node.id());
            }
        }
        if (settings.zones() == ZoneRule.SHARED_ZONES) {
            for (NodeInfo node : candidates) {
                if (members.size() < settings.replicas() && !members.contains(node.id())) {
                    members.add(node.id());
                }
            }
        }
        return members.size() == settings.replicas() ? Optional.of(List.copyOf(members)) : Optional.empty();
    }

    private static Map<NodeId, Integer> replicaCounts(MetadataImage image) {
        Map<NodeId, Integer> counts = new HashMap<>();
        Layout layout = new Layout(image, Usage.UNKNOWN);
        image.nodes().keySet().forEach(node -> counts.put(node, layout.count(node)));
        return counts;
    }
}
