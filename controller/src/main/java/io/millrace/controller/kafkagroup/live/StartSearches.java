package io.millrace.controller.kafkagroup.live;

import io.millrace.controller.kafkagroup.state.TopicStart;
import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.storage.v1.KafkaMemberState;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Learns how groups begin to read topics, until their first commit stores that. No request carries {@code auto.offset.reset}, but a
 * client that has found no offset then looks up the earliest or the latest one. A lookup names no group, so it counts for all groups
 * for which the same client has asked. One thread.
 */
public final class StartSearches {

    /** Beyond this number, the oldest search is forgotten. */
    static final int MAX_SEARCHES = 20_000;

    private final LongSupplier clusterMillis;
    private final Map<Key, Search> searches = new LinkedHashMap<>();

    /** What tells Kafka clients apart. Several processes can have the same values. */
    public record Client(String principal, String host, String id) {

        /** Returns whether a member has this client's address and ID. */
        public boolean is(KafkaMemberState member) {
            return member.getClientId().equals(id) && member.getClientHost().equals(host);
        }
    }

    private record Key(String group, long streamUid, Client client) {}

    private record Search(long millis, Set<KafkaStartPosition> lookups) {}

    StartSearches(LongSupplier clusterMillis) {
        this.clusterMillis = clusterMillis;
    }

    /** Notes that a client has asked for offsets in a topic in which its group has none. */
    public void begin(String group, long streamUid, Client client) {
        searches.computeIfAbsent(
                new Key(group, streamUid, client),
                key -> new Search(clusterMillis.getAsLong(), EnumSet.noneOf(KafkaStartPosition.class)));
        if (searches.size() > MAX_SEARCHES) {
            searches.remove(searches.keySet().iterator().next());
        }
    }

    /** Notes the positions that a client has looked up, by the UID of the topic. */
    public void lookedUp(Client client, Map<Long, Set<KafkaStartPosition>> positions) {
        searches.forEach((key, search) -> {
            if (key.client().equals(client)) {
                search.lookups().addAll(positions.getOrDefault(key.streamUid(), Set.of()));
            }
        });
    }

    /**
     * Returns how a group has begun in a topic, if a client has asked for its offsets. Monitoring tools ask and look up too, so only
     * the committer's lookups show the position, and only if they agree. Another client moves the start back only if it has looked
     * up the same, as an earlier member has.
     */
    public Optional<TopicStart> find(String group, long streamUid, Predicate<Client> isCommitter) {
        Set<KafkaStartPosition> lookups = EnumSet.noneOf(KafkaStartPosition.class);
        List<Search> ofGroup = new ArrayList<>();
        for (Map.Entry<Key, Search> entry : searches.entrySet()) {
            Key key = entry.getKey();
            Search search = entry.getValue();
            if (key.streamUid() == streamUid
                    && key.group().equals(group)
                    && !search.lookups().isEmpty()) {
                ofGroup.add(search);
                if (isCommitter.test(key.client())) {
                    lookups.addAll(search.lookups());
                }
            }
        }
        KafkaStartPosition position =
                lookups.size() == 1 ? lookups.iterator().next() : KafkaStartPosition.KAFKA_START_OTHER;
        return ofGroup.stream()
                .filter(search -> lookups.containsAll(search.lookups()))
                .map(Search::millis)
                .min(Long::compare)
                .map(first -> new TopicStart(first, position));
    }

    /** Forgets the searches whose group and stream UID match. */
    void forget(BiPredicate<String, Long> which) {
        searches.keySet().removeIf(key -> which.test(key.group(), key.streamUid()));
    }
}
