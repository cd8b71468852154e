package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.placement.PlacementSettings.ZoneRule;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the imbalances that the planners cannot fix, each with its cause and a remedy. Pure. */
public final class Imbalances {

    private static final double MEGABYTE = 1e6;

    /** A group that accepts fewer bytes per second than this is no burden for its leader. */
    private static final double MIN_RATE = 5 * MEGABYTE;

    /** A group is named if it accepts this many times the mean of the nodes. */
    private static final double OVERLOAD = 1.5;

    /** Zones are named if one has this many times the nodes of another. */
    private static final double UNEVEN_ZONES = 1.2;

    private static final int MAX_OF_A_KIND = 3;

    private final MetadataImage image;
    private final ReplicaHealth health;
    private final Usage usage;
    private final PlacementSettings settings;
    private final Layout layout;
    private final List<NodeInfo> serving;

    /** Creates a description of one snapshot of the cluster. */
    public Imbalances(MetadataImage image, ReplicaHealth health, Usage usage, PlacementSettings settings) {
        this.image = image;
        this.health = health;
        this.usage = usage;
        this.settings = settings;
        layout = new Layout(image, usage);
        serving = image.nodes().values().stream()
                .filter(node -> node.serves() && (health.isAlive(node.id()) || layout.count(node.id()) > 0))
                .toList();
    }

    /** Returns a few sentences for each imbalance, the most urgent first. */
    public List<String> describe(DeadNodes deadNodes) {
        return Stream.of(
                        spared(deadNodes),
                        notEmptied(deadNodes),
                        fullDisks(),
                        busyGroups(),
                        smallZones().stream(),
                        replaced(deadNodes))
                .flatMap(Imbalances::firstFew)
                .toList();
    }

    private static Stream<String> firstFew(Stream<String> ofOneKind) {
        List<String> all = ofOneKind.toList();
        List<String> shown = new ArrayList<>(all.subList(0, Math.min(MAX_OF_A_KIND, all.size())));
        if (all.size() > shown.size()) {
            shown.set(
                    MAX_OF_A_KIND - 1,
                    shown.get(MAX_OF_A_KIND - 1) + " The same applies to " + (all.size() - shown.size()) + " more.");
        }
        return shown.stream();
    }

    private Stream<String> spared(DeadNodes deadNodes) {
        return deadNodes.spared().entrySet().stream()
                .map(node ->
                        "Node " + node.getKey() + " is not replaced automatically, because " + node.getValue() + "."
                                + (settings.replicas() == 1
                                        ? ""
                                        : " If it is lost for good, run 'millrace node drain " + node.getKey() + "'."));
    }

    private Stream<String> notEmptied(DeadNodes deadNodes) {
        RelocationPlanner planner = new RelocationPlanner(image, health, usage, settings);
        return image.nodes().values().stream()
                .filter(node -> !node.serves() || deadNodes.dead().contains(node.id()))
                .filter(node -> layout.count(node.id()) > 0)
                .flatMap(node -> planner.objections(node.id()).stream()
                        .limit(1)
                        .map(objection -> "Node " + node.id() + " cannot be " + (node.serves() ? "replaced" : "drained")
                                + ". " + objection));
    }

    private Stream<String> replaced(DeadNodes deadNodes) {
        return deadNodes.dead().stream()
                .sorted()
                .filter(node -> image.groups().values().stream()
                        .noneMatch(group -> group.replicas().contains(node)))
                .map(node -> "Node " + node + " is silent and holds no replicas. If it will not return, and is not a"
                        + " controller, run 'millrace node remove " + node + "'.");
    }

    private Stream<String> fullDisks() {
        if (serving.size() == 1) {
            return Stream.empty();
        }
        return serving.stream()
                .filter(node -> usage.isShortOfSpace(node.id()))
                .filter(node -> layout.count(node.id()) > 0
                        && image.relocations().noneMatch(move -> move.from().equals(node.id())))
                .map(node -> "The disk of node " + node.id() + " is " + Math.round(100 * usage.fill(node.id(), 0))
                        + "% full, and no other node can take one of its replicas now. Add a node in zone "
                        + node.zone()
                        + ", enlarge the disk, or give up old records by shortening the retention of streams.");
    }

    private Stream<String> busyGroups() {
        double total = usage.writeRates().values().stream()
                .mapToDouble(Double::doubleValue)
                .sum();
        double limit = Math.max(MIN_RATE, OVERLOAD * total / Math.max(1, serving.size()));
        String remedy = image.groups().size() < serving.size()
                ? "Set cluster.groups-per-three-nodes to 3, so that every node leads a group."
                : "If 'millrace cluster balance' shows no moves, add shards or partitions to the busy streams.";
        return usage.writeRates().entrySet().stream()
                .filter(group -> group.getValue() > limit)
                .sorted(Map.Entry.<GroupId, Double>comparingByValue().reversed())
                .map(group -> "Group " + group.getKey().value() + " takes " + Math.round(100 * group.getValue() / total)
                        + "% of all writes (" + Math.round(group.getValue() / MEGABYTE)
                        + " MB/s), so its leader does more"
                        + " than the other nodes. " + remedy);
    }

    /** With as many zones as replicas, each zone holds a full copy, however few nodes it has. */
    private Optional<String> smallZones() {
        Map<String, Long> sizes =
                serving.stream().collect(Collectors.groupingBy(NodeInfo::zone, TreeMap::new, Collectors.counting()));
        if (settings.zones() == ZoneRule.SHARED_ZONES
                || sizes.size() != settings.replicas()
                || image.groups().isEmpty()) {
            return Optional.empty();
        }
        Map.Entry<String, Long> smallest = Collections.min(sizes.entrySet(), Map.Entry.comparingByValue());
        Map.Entry<String, Long> largest = Collections.max(sizes.entrySet(), Map.Entry.comparingByValue());
        if (largest.getValue() < UNEVEN_ZONES * smallest.getValue()) {
            return Optional.empty();
        }
        long unused = largest.getValue() - image.groups().size();
        boolean limited = image.groups().size() >= smallest.getValue() * settings.maxReplicasPerNode();
        return Optional.of("Zone " + largest.getKey() + " has " + largest.getValue() + " nodes, but zone "
                + smallest.getKey()
                + " has only " + smallest.getValue() + ". Each zone holds a copy of all records, so the nodes of zone "
                + smallest.getKey() + " store more"
                + (limited && unused > 0 ? ", and " + unused + " in zone " + largest.getKey() + " cannot be used" : "")
                + ". Add the next node in zone " + smallest.getKey() + ".");
    }
}
