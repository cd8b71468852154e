package io.millrace.controller.placement;

import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Adds replicas to the groups that have fewer than the replication factor, which an operator has raised. Pure. */
public final class ReplicaGrowth {
    private final MetadataImage image;
    private final ReplicaHealth health;
    private final PlacementSettings settings;
    private final Usage usage;
    private final RelocationRules rules;

    /** Creates a planner for one snapshot of the cluster. */
    public ReplicaGrowth(MetadataImage image, ReplicaHealth health, Usage usage, PlacementSettings settings) {
        this.image = image;
        this.health = health;
        this.settings = settings;
        this.usage = usage;
        rules = new RelocationRules(image, health, usage, settings.zones());
    }

    /** Two replicas both have to run, so a group that has begun to grow comes first. */
    Optional<Relocation> next() {
        return shortGroups()
                .filter(group -> obstacle(group).isEmpty())
                .filter(group -> group.replicas().stream().allMatch(node -> health.isWell(group.id(), node)))
                .sorted(Comparator.comparingInt(this::missing))
                .flatMap(group -> best(group).stream())
                .filter(rules::canStart)
                .findFirst();
    }

    /** Returns sentences for each group that lacks replicas. */
    public List<String> problems() {
        return shortGroups()
                .map(group -> "Group " + group.id().value() + " has "
                        + group.replicas().size() + " of " + settings.replicas() + " replicas. "
                        + obstacle(group).orElse("More are being added; 'millrace node list' shows the progress."))
                .toList();
    }

    private Stream<GroupInfo> shortGroups() {
        return image.groups().values().stream().filter(group -> missing(group) > 0);
    }

    private int missing(GroupInfo group) {
        return settings.replicas() - group.replicas().size();
    }

    /** A group grows only if it can get all of its replicas, because two are less available than one. */
    private Optional<String> obstacle(GroupInfo group) {
        long places = additions(group)
                .map(move -> settings.zones() == PlacementSettings.ZoneRule.SHARED_ZONES
                        ? move.to().value()
                        : rules.zone(move.to()))
                .distinct()
                .count();
        return places >= missing(group) || rules.isMoving(group.id())
                ? Optional.empty()
                : Optional.of("Each needs a running node with enough free disk space and a node.zone of its own.");
    }

    private Optional<Relocation> best(GroupInfo group) {
        Layout layout = new Layout(image, usage);
        return additions(group)
                .filter(move -> health.isFree(group.id(), move.to()))
                .min(Comparator.comparingDouble((Relocation move) -> layout.shareWith(move.to(), group.id()))
                        .thenComparing(Relocation::to));
    }

    private Stream<Relocation> additions(GroupInfo group) {
        return rules.furtherPlaces(group)
                .map(node -> new Relocation(group.id(), node.id(), node.id()))
                .filter(rules::hasRoom);
    }
}
