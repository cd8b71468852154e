package io.millrace.controller.kafkagroup.live;

import io.millrace.controller.kafkagroup.state.StreamPartition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;

/** Computes the target assignment of the consumer protocol. An assignment that it has computed is left as it is. */
final class PartitionAssignor {

    /** Balances all partitions, and moves as few as it can. */
    static final String UNIFORM = "uniform";

    /** Gives each member the same range of numbers in all topics that have the same partition count and subscribers. */
    static final String RANGE = "range";

    private static final int MAX_BALANCING_PASSES = 10;

    /**
     * A member.
     *
     * @param streams the UIDs of the existing streams to which it subscribes
     * @param partitions its previous target, which the assignor turns into the new one
     */
    record Subscriber(Set<Long> streams, NavigableSet<StreamPartition> partitions) {

        private int load() {
            return partitions.size();
        }
    }

    private static final Comparator<Subscriber> BY_LOAD = Comparator.comparingInt(Subscriber::load);

    private final List<Subscriber> members;
    private final NavigableMap<Long, Integer> counts;
    private final Map<Long, List<Subscriber>> subscribers = new HashMap<>();

    private PartitionAssignor(List<Subscriber> members, NavigableMap<Long, Integer> counts) {
        this.members = members;
        this.counts = counts;
        for (Subscriber member : members) {
            member.streams()
                    .forEach(uid -> subscribers
                            .computeIfAbsent(uid, key -> new ArrayList<>())
                            .add(member));
        }
    }

    /**
     * Updates the partitions of all members.
     *
     * @param members in an order that stays the same between calls
     * @param counts the number of partitions of each stream that has a subscriber
     */
    static void assign(String assignor, List<Subscriber> members, NavigableMap<Long, Integer> counts) {
        PartitionAssignor run = new PartitionAssignor(members, counts);
        if (assignor.equals(RANGE)) {
            run.assignRanges();
        } else {
            run.assignUniformly();
        }
    }

    private List<Subscriber> subscribersOf(long stream) {
        return Objects.requireNonNull(subscribers.get(stream));
    }

    private void assignRanges() {
        members.forEach(member -> member.partitions().clear());
        counts.forEach((stream, count) -> {
            List<Subscriber> eligible = subscribersOf(stream);
            for (int number = 0; number < count; number++) {
                eligible.get((int) ((long) number * eligible.size() / count))
                        .partitions()
                        .add(new StreamPartition(stream, number));
            }
        });
    }

    private void assignUniformly() {
        Set<StreamPartition> kept = new HashSet<>();
        for (Subscriber member : members) {
            member.partitions()
                    .removeIf(partition -> !member.streams().contains(partition.streamUid())
                            || partition.number() >= counts.getOrDefault(partition.streamUid(), 0));
            kept.addAll(member.partitions());
        }
        // Streams with few subscribers leave the least choice, so they go first.
        List<Long> streams = new ArrayList<>(counts.keySet());
        streams.sort(Comparator.comparingInt(stream -> subscribersOf(stream).size()));
        for (long stream : streams) {
            for (int number = 0; number < counts.getOrDefault(stream, 0); number++) {
                StreamPartition partition = new StreamPartition(stream, number);
                if (!kept.contains(partition)) {
                    Collections.min(subscribersOf(stream), BY_LOAD).partitions().add(partition);
                }
            }
        }
        boolean moved = true;
        for (int pass = 0; moved && pass < MAX_BALANCING_PASSES; pass++) {
            moved = balance();
        }
    }

    /** Moves partitions away from the fullest members, and returns whether any has moved. */
    private boolean balance() {
        boolean moved = false;
        List<Subscriber> donors = new ArrayList<>(members);
        while (!donors.isEmpty()) {
            Subscriber donor = Collections.max(donors, BY_LOAD);
            if (donor.load() - Collections.min(members, BY_LOAD).load() < 2) {
                break;
            }
            if (donate(donor)) {
                moved = true;
            } else {
                donors.remove(donor);
            }
        }
        return moved;
    }

    private boolean donate(Subscriber donor) {
        NavigableSet<StreamPartition> candidates = donor.partitions();
        while (!candidates.isEmpty()) {
            StreamPartition partition = candidates.last();
            Subscriber receiver = Collections.min(subscribersOf(partition.streamUid()), BY_LOAD);
            if (donor.load() - receiver.load() >= 2) {
                donor.partitions().remove(partition);
                receiver.partitions().add(partition);
                return true;
            }
            candidates = candidates.headSet(new StreamPartition(partition.streamUid(), 0), false);
        }
        return false;
    }
}
