package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Pairs as many nodes as possible with a group of their own to lead. Equal numbers of replicas do not ensure that: three
 * nodes that hold only the same two groups cannot all lead one. This is a maximum bipartite matching, found by augmenting
 * paths.
 */
final class LeaderMatching {

    private final Map<GroupId, List<NodeId>> members;
    private final Set<NodeId> nodes;
    private final Map<NodeId, GroupId> pairs = new HashMap<>();
    private final List<GroupId> unpaired = new ArrayList<>();

    /**
     * Finds a matching.
     *
     * @param members the members of each group; earlier groups are paired in preference to later ones
     * @param nodes the nodes that may lead
     */
    LeaderMatching(Map<GroupId, List<NodeId>> members, Set<NodeId> nodes) {
        this.members = members;
        this.nodes = nodes;
        for (GroupId group : members.keySet()) {
            if (pairs.size() == nodes.size() || !pair(group, new HashSet<>())) {
                unpaired.add(group);
            }
        }
    }

    boolean isPaired(NodeId node) {
        return pairs.containsKey(node);
    }

    /** Returns the groups whose members are all needed to lead other groups. */
    List<GroupId> unpairedGroups() {
        return unpaired;
    }

    /** Returns whether as many nodes could lead after a move as before. */
    boolean survives(Relocation move) {
        if (!move.group().equals(pairs.get(move.from()))) {
            return true;
        }
        Map<GroupId, List<NodeId>> after = new LinkedHashMap<>(members);
        after.computeIfPresent(
                move.group(),
                (group, before) -> before.stream()
                        .map(node -> node.equals(move.from()) ? move.to() : node)
                        .toList());
        return new LeaderMatching(after, nodes).pairs.size() >= pairs.size();
    }

    private boolean pair(GroupId group, Set<NodeId> visited) {
        for (NodeId node : members.getOrDefault(group, List.of())) {
            if (nodes.contains(node) && visited.add(node)) {
                GroupId other = pairs.get(node);
                if (other == null || pair(other, visited)) {
                    pairs.put(node, group);
                    return true;
                }
            }
        }
        return false;
    }
}
