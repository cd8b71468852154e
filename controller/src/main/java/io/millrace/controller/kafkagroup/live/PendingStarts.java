package io.millrace.controller.kafkagroup.live;

import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * The partitions in which a member has got no offset because only its {@code auto.offset.reset} can tell whether it wants the records from
 * before its group began. Its next lookup shows that. If it asks for the latest offset, it gets the one that was the latest when its
 * group began, so that it skips no later record. One thread.
 */
public final class PendingStarts {

    /** Beyond this number of clients' partitions, the oldest is forgotten. */
    private static final int MAX_PARTITIONS = 100_000;

    /** Sarama and kafka-go look up both ends, and more than once. After this time, a lookup is taken to be about the lag. */
    private static final Duration LOOKUPS = Duration.ofSeconds(5);

    private final LongSupplier millis;
    private final SequencedMap<Key, Map<String, Start>> byGroup = new LinkedHashMap<>();

    private record Key(StartSearches.Client client, StreamPartition partition) {}

    private record Start(long offset, long untilMillis) {

        boolean awaitsLookup() {
            return untilMillis == Long.MAX_VALUE;
        }
    }

    PendingStarts(LongSupplier millis) {
        this.millis = millis;
    }

    /** Notes the offsets of the first records since the group began. Other clients than members may be monitoring tools, and are ignored. */
    public void add(KafkaGroup group, StartSearches.Client client, Map<StreamPartition, Long> offsets) {
        if (!isMember(group, client)) {
            return;
        }
        offsets.forEach(
                (partition, offset) -> byGroup.computeIfAbsent(new Key(client, partition), key -> new HashMap<>())
                        .put(group.name(), new Start(offset, Long.MAX_VALUE)));
        while (byGroup.size() > MAX_PARTITIONS) {
            byGroup.pollFirstEntry();
        }
    }

    /** Notes any lookup, and returns the latest offset that the client may get. If it may belong to several groups, that is the lowest. */
    public OptionalLong lookedUp(KafkaGroups groups, StartSearches.Client client, StreamPartition partition) {
        Key key = new Key(client, partition);
        Map<String, Start> starts = byGroup.get(key);
        if (starts == null) {
            return OptionalLong.empty();
        }
        retain(groups, key, starts);
        long until = millis.getAsLong() + LOOKUPS.toMillis();
        starts.replaceAll((group, start) -> new Start(start.offset(), Math.min(start.untilMillis(), until)));
        return starts.values().stream().mapToLong(Start::offset).min();
    }

    /** Notes that a client has chosen another start than the latest offset, so that it gets the real end. Only a first lookup can show that. */
    public void startsElsewhere(StartSearches.Client client, StreamPartition partition) {
        byGroup.computeIfPresent(
                new Key(client, partition),
                (key, starts) ->
                        starts.size() == 1 && starts.values().stream().allMatch(Start::awaitsLookup) ? null : starts);
    }

    /** Forgets the starts that no member waits for. */
    void retain(KafkaGroups groups) {
        byGroup.forEach((key, starts) -> retain(groups, key, starts));
        byGroup.values().removeIf(Map::isEmpty);
    }

    private void retain(KafkaGroups groups, Key key, Map<String, Start> starts) {
        starts.entrySet().removeIf(start -> {
            KafkaGroup group = groups.groupOrEmpty(start.getKey());
            return start.getValue().untilMillis() <= millis.getAsLong()
                    || group.offsets().containsKey(key.partition())
                    || !isMember(group, key.client());
        });
    }

    private static boolean isMember(KafkaGroup group, StartSearches.Client client) {
        return group.members().values().stream().anyMatch(client::is);
    }
}
