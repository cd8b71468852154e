package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds a move that makes a cluster more even. Its goals are, in this order: every node can lead a group of its own, every
 * node holds a replica, and the fullest nodes have less to store. No move undoes an earlier goal, so the moves end. Pure.
 */
final class ReplicaLeveler {

    /** The target must stay this far below the source's share, so that sizes that fluctuate move nothing back and forth. */
    private static final double MIN_GAIN = 0.1;

    private final MetadataImage image;
    private final ReplicaHealth health;
    private final Layout layout;
    private final RelocationRules rules;
    private final int maxReplicas;
    private final Comparator<GroupId> smallestFirst;
    private final LeaderMatching matching;
    private final List<NodeId> emptiestFirst;

    /** @param staying the nodes that are neither drained nor replaced */
    ReplicaLeveler(
            MetadataImage image,
            ReplicaHealth health,
            Usage usage,
            Layout layout,
            PlacementSettings settings,
            Set<NodeId> staying) {
        this.image = image;
        this.health = health;
        this.layout = layout;
        rules = new RelocationRules(image, health, usage, settings.zones());
        maxReplicas = settings.maxReplicasPerNode();
        smallestFirst = Comparator.comparingLong(usage::bytes);
        Map<GroupId, List<NodeId>> largestFirst = new LinkedHashMap<>();
        layout.members().entrySet().stream()
                .sorted(Map.Entry.comparingByKey(smallestFirst.reversed()))
                .forEach(group -> largestFirst.put(group.getKey(), group.getValue()));
        matching = new LeaderMatching(largestFirst, staying);
        emptiestFirst = staying.stream()
                .filter(node -> health.isAlive(node) && !usage.unmeasured().contains(node))
                .sorted(Comparator.comparingDouble(layout::share).thenComparing(Comparator.naturalOrder()))
                .toList();
    }

    Optional<Relocation> next() {
        return toNodeWithoutGroupToLead().or(this::toEmptierNode);
    }

    private Optional<Relocation> toNodeWithoutGroupToLead() {
        List<GroupId> groups =
                matching.unpairedGroups().stream().sorted(smallestFirst).toList();
        for (NodeId to : emptiestFirst) {
            if (matching.isPaired(to)) {
                continue;
            }
            for (GroupId group : groups) {
                Optional<Relocation> move = emptiestFirst.stream()
                        .filter(from -> layout.groupsOf(from).contains(group))
                        .map(from -> new Relocation(group, from, to))
                        .filter(this::isAllowed)
                        .reduce((emptier, fuller) -> fuller);
                if (move.isPresent()) {
                    // A larger group would cost more than waiting for this one.
                    return move.filter(rules::canStart);
                }
            }
        }
        return Optional.empty();
    }

    /** Each node, from the fullest on, offers its best move. One that cannot start yet is not replaced with a worse one. */
    private Optional<Relocation> toEmptierNode() {
        for (int i = emptiestFirst.size() - 1; i > 0; i--) {
            Optional<Relocation> move = bestFrom(emptiestFirst.get(i)).filter(rules::canStart);
            if (move.isPresent()) {
                return move;
            }
        }
        return Optional.empty();
    }

    private Optional<Relocation> bestFrom(NodeId from) {
        if (layout.count(from) < 2) {
            return Optional.empty();
        }
        List<GroupId> groups =
                layout.groupsOf(from).stream().sorted(smallestFirst).toList();
        double limit = layout.share(from) * (1 - MIN_GAIN);
        for (NodeId to : emptiestFirst) {
            if (layout.share(to) >= limit) {
                break;
            }
            for (GroupId group : groups) {
                if (layout.count(to) == 0 || layout.shareWith(to, group) < limit) {
                    Relocation move = new Relocation(group, from, to);
                    if (isAllowed(move) && matching.survives(move)) {
                        return Optional.of(move);
                    }
                }
            }
        }
        return Optional.empty();
    }

    private boolean isAllowed(Relocation move) {
        GroupInfo group = image.group(move.group()).orElseThrow();
        return !rules.isMoving(group.id())
                && !group.replicas().contains(move.to())
                && layout.count(move.to()) < maxReplicas
                && rules.keepsZones(group, move.from(), move.to())
                && rules.hasAmpleRoom(move)
                && health.isFree(group.id(), move.to())
                // While the key service is down, the source may be the last node that has a key.
                && health.streamsWithoutKeys(move.from()).containsAll(health.streamsWithoutKeys(move.to()))
                && group.replicas().stream().allMatch(node -> health.isWell(group.id(), node));
    }
}
