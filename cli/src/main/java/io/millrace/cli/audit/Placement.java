package io.millrace.cli.audit;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * Where some partitions were at one moment. A group's audit compares what the group holds when the audit comes to it, so it has
 * compared a partition completely only if the partition was there, and did not move, from before the audit until after it.
 */
record Placement(Map<Partition, Place> places) {

    static final Placement NONE = new Placement(Map.of());

    record Partition(long streamUid, int number) {}

    /** Each move raises the epoch, so a partition that has left and returned has another one. Deleting a stream renames it. */
    record Place(String stream, int group, int epoch, boolean moving) {

        boolean hasStayedSince(Place earlier) {
            return !moving && !earlier.moving && group == earlier.group && epoch == earlier.epoch;
        }
    }

    static Placement of(MetadataImage image) {
        Map<Partition, Place> places = new HashMap<>();
        for (StreamInfo info : image.streams().values()) {
            Partitions.all(info)
                    .forEach(partition ->
                            places.put(new Partition(info.uid(), partition.number()), place(image, info, partition)));
        }
        return new Placement(places);
    }

    private static Place place(MetadataImage image, StreamInfo stream, PartitionInfo partition) {
        return new Place(
                stream.name(),
                partition.group().value(),
                image.leaderEpoch(stream.uid(), partition.number(), 0),
                image.balance().moveOf(stream.uid(), partition.number()).isPresent());
    }

    /**
     * Selects partitions.
     *
     * @param stream empty for all streams
     * @param groups empty for all groups
     */
    Placement select(String stream, Set<Integer> groups) {
        return where((partition, place) -> (stream.isEmpty() || stream.equals(place.stream()))
                && (groups.isEmpty() || groups.contains(place.group())));
    }

    /** Returns those of these partitions that an earlier placement has too. */
    Placement within(Placement earlier) {
        return where((partition, place) -> earlier.places.containsKey(partition));
    }

    Placement without(Placement others) {
        return where((partition, place) -> !others.places.containsKey(partition));
    }

    /** Returns the partitions of an earlier placement that have moved since, or were moving at either moment. */
    Placement movedSince(Placement earlier) {
        return where((partition, place) -> {
            Place before = earlier.places.get(partition);
            return before != null && !place.hasStayedSince(before);
        });
    }

    private Placement where(BiPredicate<Partition, Place> condition) {
        Map<Partition, Place> kept = new HashMap<>(places);
        kept.entrySet().removeIf(entry -> !condition.test(entry.getKey(), entry.getValue()));
        return new Placement(kept);
    }

    boolean isMoving() {
        return places.values().stream().anyMatch(Place::moving);
    }

    Set<Integer> groups() {
        return places.values().stream().map(Place::group).collect(Collectors.toCollection(TreeSet::new));
    }
}
