package io.millrace.controller.placement;

import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.placement.PlacementSettings.ZoneRule;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Plans replica moves (ADR 0026): first to groups that lack replicas, then away from nodes that are drained or dead, and then from fuller nodes to emptier
 * ones. It takes the moves in progress into account, so calling it again after each move has begun starts many in
 * parallel. The planner has no side effects.
 */
public final class RelocationPlanner {

    private final MetadataImage image;
    private final ReplicaHealth health;
    private final Usage usage;
    private final PlacementSettings settings;
    private final Layout layout;
    private final RelocationRules rules;

    /** Creates a planner for one snapshot of the cluster. */
    public RelocationPlanner(MetadataImage image, ReplicaHealth health, Usage usage, PlacementSettings settings) {
        this.image = image;
        this.health = health;
        this.usage = usage;
        this.settings = settings;
        layout = new Layout(image, usage);
        rules = new RelocationRules(image, health, usage, settings.zones());
    }

    /**
     * Returns the move to start now.
     *
     * @param dead the nodes to empty although nobody has drained them
     * @return empty if the nodes are balanced, or if every useful move must wait for another move or for its group to recover
     */
    public Optional<Relocation> next(Set<NodeId> dead) {
        return new ReplicaGrowth(image, health, usage, settings).next().or(() -> nextMove(dead));
    }

    private Optional<Relocation> nextMove(Set<NodeId> dead) {
        Set<NodeId> staying = image.nodes().values().stream()
                .filter(node -> node.serves() && !dead.contains(node.id()))
                .map(NodeInfo::id)
                .collect(Collectors.toSet());
        List<Relocation> evacuations = image.groups().values().stream()
                .filter(group -> !rules.isMoving(group.id()))
                .flatMap(group -> evacuations(group, staying))
                .toList();
        return evacuations.isEmpty()
                ? new ReplicaLeveler(image, health, usage, layout, settings, staying).next()
                : evacuations.stream().filter(rules::canStart).findFirst();
    }

    /**
     * Returns the reasons why a node cannot be emptied, as sentences.
     *
     * @return empty if each of its replicas has a destination and its group can temporarily do without a member
     */
    public List<String> objections(NodeId node) {
        List<String> objections = new ArrayList<>();
        for (GroupInfo group : image.groups().values()) {
            if (group.replicas().contains(node)) {
                unwell(group, node).ifPresent(objections::add);
                if (rules.places(group, node).findAny().isEmpty()) {
                    objections.add(noTarget(group, node));
                } else if (!rules.isMoving(group.id())
                        && movesWithRoom(group, node).findAny().isEmpty()) {
                    objections.add("Group " + group.id().value() + " has no place for the replica of " + node
                            + ": no node that may take it has enough free disk space; add a node in zone "
                            + rules.zone(node) + ".");
                }
            }
        }
        return objections;
    }

    private Stream<Relocation> evacuations(GroupInfo group, Set<NodeId> staying) {
        return group.replicas().stream()
                .filter(node -> image.node(node).isPresent() && !staying.contains(node))
                .filter(node -> unwell(group, node).isEmpty())
                .flatMap(node -> bestMove(group, node).stream());
    }

    /**
     * Chooses the emptiest node that can take a replica. A node that recently gave up a replica of this group must
     * delete it first. Otherwise the old replica would be mistaken for the new one and credited with data that it is
     * about to lose.
     */
    private Optional<Relocation> bestMove(GroupInfo group, NodeId from) {
        Set<String> taken = rules.zonesOfOthers(group, from);
        return movesWithRoom(group, from)
                .filter(move -> health.isFree(group.id(), move.to()))
                .min(Comparator.comparing((Relocation move) -> taken.contains(rules.zone(move.to())))
                        .thenComparing(move -> !rules.hasAmpleRoom(move))
                        .thenComparing(move -> layout.count(move.to()) >= settings.maxReplicasPerNode())
                        .thenComparingDouble(move -> layout.shareWith(move.to(), group.id()))
                        .thenComparing(Relocation::to));
    }

    private Stream<Relocation> movesWithRoom(GroupInfo group, NodeId from) {
        return rules.places(group, from)
                .map(to -> new Relocation(group.id(), from, to.id()))
                .filter(rules::hasRoom);
    }

    /** A member is moved only while all others are healthy, so that the move never depends on a single replica. */
    private Optional<String> unwell(GroupInfo group, NodeId node) {
        Map<NodeId, String> ill = StopCheck.unwell(group, health, node);
        if (ill.isEmpty()) {
            return Optional.empty();
        }
        int left = group.replicas().size() - 1 - ill.size();
        return Optional.of("Group " + group.id().value() + " would run on " + left + " of "
                + group.replicas().size() + " replicas while one is moved" + StopCheck.sentence(ill) + ".");
    }

    private String noTarget(GroupInfo group, NodeId node) {
        String others = String.join(
                ", ", rules.zonesOfOthers(group, node).stream().sorted().toList());
        return "Group " + group.id().value() + " has no place for the replica of " + node
                + ": no other serving node is "
                + (settings.zones() == ZoneRule.SHARED_ZONES
                        ? "alive and without a replica of the group; add a node"
                        : "alive in a zone other than " + others
                                + ", which hold the other replicas; add a node in zone " + rules.zone(node))
                + ".";
    }
}
