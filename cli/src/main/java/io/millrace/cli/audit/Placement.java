package io.millrace.cli.audit;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Where some partitions were at one moment. A group's audit compares what the group holds when the audit comes to it, so it has
 * compared a partition completely only if the partition was there, and did not move, from before the audit until after it.
 */
record Placement(Map<Partition, Place> places) {

    record Partition(long streamUid, int number) {}

    /** Each move raises the epoch, so a partition that has left and returned has another place. */
    record Place(int group, int epoch, boolean moving) {}

    /**
     * Selects partitions.
     *
     * @param stream empty for all streams
     * @param groups empty for all groups
     */
    static Placement of(MetadataImage image, String stream, Set<Integer> groups) {
        Map<Partition, Place> places = new HashMap<>();
        for (StreamInfo info : image.streams().values()) {
            if (stream.isEmpty() || stream.equals(info.name())) {
                Partitions.all(info)
                        .forEach(partition -> places.put(
                                new Partition(info.uid(), partition.number()), place(image, info.uid(), partition)));
            }
        }
        places.values().removeIf(place -> !groups.isEmpty() && !groups.contains(place.group()));
        return new Placement(places);
    }

    private static Place place(MetadataImage image, long streamUid, PartitionInfo partition) {
        return new Place(
                partition.group().value(),
                image.leaderEpoch(streamUid, partition.number(), 0),
                image.balance().moveOf(streamUid, partition.number()).isPresent());
    }

    /** Returns those of these partitions that an earlier placement has too. */
    Placement within(Placement earlier) {
        Map<Partition, Place> kept = new HashMap<>(places);
        kept.keySet().retainAll(earlier.places.keySet());
        return new Placement(kept);
    }

    /** Returns the partitions of an earlier placement that have moved since, or were moving at either moment. */
    Placement movedSince(Placement earlier) {
        Map<Partition, Place> moved = new HashMap<>(within(earlier).places);
        moved.entrySet()
                .removeIf(entry -> !entry.getValue().moving()
                        && Objects.equals(entry.getValue(), earlier.places.get(entry.getKey())));
        return new Placement(moved);
    }

    boolean isMoving() {
        return places.values().stream().anyMatch(Place::moving);
    }

    Set<Integer> groups() {
        return places.values().stream().map(Place::group).collect(Collectors.toCollection(TreeSet::new));
    }
}
