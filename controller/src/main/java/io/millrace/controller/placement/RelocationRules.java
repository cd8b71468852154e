package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.placement.PlacementSettings.ZoneRule;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides which replicas may move now, and to which nodes. Pure. */
final class RelocationRules {

    /** Nodes that share a file system report slightly different figures for it. */
    private static final double FILL_TOLERANCE = 0.01;

    private final MetadataImage image;
    private final ReplicaHealth health;
    private final Usage usage;
    private final ZoneRule zoneRule;
    private final Map<NodeId, String> zones = new HashMap<>();
    private final Set<GroupId> moving = new HashSet<>();
    private final Set<NodeId> sending = new HashSet<>();
    private final Set<NodeId> receiving = new HashSet<>();

    RelocationRules(MetadataImage image, ReplicaHealth health, Usage usage, ZoneRule zoneRule) {
        this.image = image;
        this.health = health;
        this.usage = usage;
        this.zoneRule = zoneRule;
        image.nodes().values().forEach(node -> zones.put(node.id(), node.zone()));
        image.relocations().forEach(move -> {
            moving.add(move.group());
            receiving.add(move.to());
            sender(move.group()).ifPresent(sending::add);
        });
    }

    boolean isMoving(GroupId group) {
        return moving.contains(group);
    }

    /** A group moves one replica at a time, and a node sends one copy and receives one copy at a time. */
    boolean canStart(Relocation move) {
        return !isMoving(move.group())
                && !receiving.contains(move.to())
                && sender(move.group()).filter(sending::contains).isEmpty();
    }

    /** Returns the nodes that are alive, serving, not yet members, and in a zone that the zone rule allows. */
    Stream<NodeInfo> places(GroupInfo group, NodeId from) {
        return placesOutside(group, zonesOfOthers(group, from));
    }

    /** Returns the nodes that could hold one more replica of a group. */
    Stream<NodeInfo> furtherPlaces(GroupInfo group) {
        return placesOutside(group, group.replicas().stream().map(this::zone).collect(Collectors.toSet()));
    }

    private Stream<NodeInfo> placesOutside(GroupInfo group, Set<String> taken) {
        return image.nodes().values().stream()
                .filter(node -> node.serves() && health.isAlive(node.id()))
                .filter(node -> !group.replicas().contains(node.id()))
                .filter(node -> zoneRule == ZoneRule.SHARED_ZONES || !taken.contains(node.zone()));
    }

    /** Returns whether a move leaves a group in at least as many zones as before. */
    boolean keepsZones(GroupInfo group, NodeId from, NodeId to) {
        return !hasOtherIn(group, from, zone(to))
                || (zoneRule == ZoneRule.SHARED_ZONES && hasOtherIn(group, from, zone(from)));
    }

    /** Returns whether the target has room for a replica that need not move. */
    boolean hasAmpleRoom(Relocation move) {
        return staysBelow(move, usage.highFill());
    }

    /** Returns whether the target has room for a replica that must leave its node. */
    boolean hasRoom(Relocation move) {
        return staysBelow(move, usage.slowAt());
    }

    Set<String> zonesOfOthers(GroupInfo group, NodeId without) {
        return group.replicas().stream()
                .filter(node -> !node.equals(without))
                .map(this::zone)
                .collect(Collectors.toSet());
    }

    String zone(NodeId node) {
        return zones.getOrDefault(node, "");
    }

    private boolean hasOtherIn(GroupInfo group, NodeId without, String zone) {
        for (NodeId node : group.replicas()) {
            if (!node.equals(without) && zone(node).equals(zone)) {
                return true;
            }
        }
        return false;
    }

    /** Beyond the limit, a move is still allowed if the target will be no fuller than the source is. */
    private boolean staysBelow(Relocation move, double limit) {
        double after = usage.fill(move.to(), usage.bytes(move.group()));
        return after <= Math.max(limit, usage.fill(move.from(), 0) + FILL_TOLERANCE);
    }

    /** A new replica copies from the group's leader. */
    private Optional<NodeId> sender(GroupId group) {
        return Optional.ofNullable(usage.leaders().get(group));
    }
}
