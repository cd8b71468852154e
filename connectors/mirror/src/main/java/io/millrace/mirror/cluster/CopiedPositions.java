package io.millrace.mirror.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Sets;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MirrorName;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ItemKey;
import io.millrace.proto.api.v1.ItemWrite;
import io.millrace.proto.api.v1.StreamLayout;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The positions that mirrors have stored in the cluster that has the copies. A group that has any other position got it in that cluster,
 * whether or not a mirror has seen it running.
 *
 * <p>A table has an entry for each group and copy, with the hashes of {@link StoredPositions}. A mirror adds them before it stores the
 * positions, and some earlier ones stay, so neither an interrupted write nor a second copier looks like a consumer. The hashes of
 * higher partitions and shards are in further entries, the <i>pages</i>. A group that finds no room in the table is not copied.
 *
 * <p>A copy is <i>tracked</i> from its creation, which a further item says. One that is not, such as a former source, first adopts the
 * positions that its groups have when they stop. An instance serves one pass, on one thread. Calls block.
 */
final class CopiedPositions {
    /** The lease tables share a limit on their items with this one. */
    static final int MAX_ITEMS = 2500;

    /** The partitions or shards of a page. Three times as many hashes fit into an item. */
    private static final int PAGE_SIZE = 1000;

    private static final int EARLIER_POSITIONS = 8;
    private static final String KEY = "key";
    private static final String VERSION = "version";
    private static final CreateTableRequest TABLE = CreateTableRequest.newBuilder()
            .setTableName("millrace-mirror-positions")
            .setKeyAttribute(KEY)
            .build();

    /**
     * An item of the table.
     *
     * @param era the history of the copy for which it holds
     * @param acceptsAny whether the group's positions are not known, so that all count as copied
     * @param hasNamesake whether the source has a group of this name
     * @param hashes the newest first
     */
    private record Entry(String era, boolean acceptsAny, boolean hasNamesake, Set<Integer> hashes) {

        static Entry none(StreamLayout copy) {
            return new Entry(eraOf(copy), false, false, Set.of());
        }

        static Entry of(Attributes item) {
            Set<Integer> hashes = new LinkedHashSet<>();
            ByteBuffer bytes = item.getValuesOrThrow("hashes").getB().asReadOnlyByteBuffer();
            while (bytes.hasRemaining()) {
                hashes.add(bytes.getInt());
            }
            return new Entry(
                    item.getValuesOrThrow("era").getS(),
                    item.getValuesOrThrow("acceptsAny").getTruth(),
                    item.getValuesOrThrow("hasNamesake").getTruth(),
                    hashes);
        }

        Attributes.Builder item() {
            ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES * hashes.size());
            hashes.forEach(bytes::putInt);
            return Attributes.newBuilder()
                    .putValues("era", AttributeValue.newBuilder().setS(era).build())
                    .putValues(
                            "acceptsAny",
                            AttributeValue.newBuilder().setTruth(acceptsAny).build())
                    .putValues(
                            "hasNamesake",
                            AttributeValue.newBuilder().setTruth(hasNamesake).build())
                    .putValues(
                            "hashes",
                            AttributeValue.newBuilder()
                                    .setB(ByteString.copyFrom(bytes.array()))
                                    .build());
        }

        boolean covers(Collection<String> positions) {
            return positions.stream().allMatch(position -> hashes.contains(hash(position)));
        }

        Entry with(Collection<String> present, Collection<String> next) {
            int count = Math.max(present.size(), next.size());
            if (!acceptsAny && covers(present) && covers(next)) {
                return this;
            }
            Set<Integer> newest = Stream.concat(
                            Stream.concat(next.stream(), present.stream()).map(Entry::hash), hashes.stream())
                    .distinct()
                    .limit(3L * count + EARLIER_POSITIONS)
                    .collect(Collectors.toCollection(LinkedHashSet::new));
            return new Entry(era, false, hasNamesake, newest);
        }

        Entry withNamesake(boolean has) {
            return new Entry(era, acceptsAny, has, hashes);
        }

        private static int hash(String position) {
            return Hashing.murmur3_32_fixed().hashString(position, UTF_8).asInt();
        }
    }

    private final Site site;
    private final StoredPositions stored;
    private final Map<String, GroupSummary> groups;
    private final Map<String, Attributes> items = new HashMap<>();
    private boolean hasTable;

    /** @param groups those of the cluster that has the copies */
    CopiedPositions(Site site, List<GroupSummary> groups) {
        this.site = site;
        this.groups = groups.stream().collect(Collectors.toMap(GroupSummary::getGroupName, group -> group));
        stored = new StoredPositions(site);
        hasTable = site.table(TABLE.getTableName()).isPresent();
        if (hasTable) {
            site.items(TABLE)
                    .forEach(item -> items.put(item.getValuesOrThrow(KEY).getS(), item));
        }
    }

    /** Tracks a copy that is about to be created. After a promotion, the cluster may still have the leases of the former source. */
    static void trackNew(Site site, StreamLayout original) {
        if (original.getLineage().getPromotions() > 0) {
            return;
        }
        try {
            site.ensure(TABLE);
            site.write(
                    TABLE,
                    List.of(ItemWrite.newBuilder()
                            .setPut(item(original.getStreamName(), Entry.none(original), 0))
                            .build()));
        } catch (MillraceException e) {
            // The records must not wait for this. The same failure is reported when positions are copied.
            if (ClusterCalls.isTransient(e)) {
                throw e;
            }
        }
    }

    /**
     * Tracks the copies, and forgets the groups that are gone.
     *
     * @param originals the names of the source's groups
     */
    void update(Collection<StreamLayout> copies, Set<String> originals, Map<String, String> kclStreams) {
        Map<String, StreamLayout> byName =
                copies.stream().collect(Collectors.toMap(StreamLayout::getStreamName, copy -> copy));
        if (isFull()) {
            forgetFormerCopies(byName.keySet());
        }
        copies.stream().filter(copy -> !isTracked(copy)).forEach(copy -> adopt(copy, kclStreams));
        for (String key : List.copyOf(items.keySet())) {
            String[] parts = key.split(" ", 2);
            if (parts.length < 2) {
                continue;
            }
            GroupSummary group = groups.get(parts[1]);
            StreamLayout copy = byName.get(streamOf(key));
            if (group == null && !originals.contains(parts[1]) && isAbandoned(parts[1], streamOf(key), copy)) {
                delete(key);
            } else if (copy != null && key.equals(key(parts[1], copy))) {
                entry(key, copy).ifPresent(entry -> {
                    Entry now = entry.withNamesake(entry.hasNamesake() && originals.contains(parts[1]));
                    if (entry.acceptsAny() && group != null && !OwnGroups.runs(group)) {
                        add(parts[1], copy, now, List.of());
                    } else {
                        put(key, copy, now);
                    }
                });
            }
        }
    }

    /** This waits until the room is needed, because leases outlast a copy that is replaced. */
    private void forgetFormerCopies(Set<String> copies) {
        items.keySet().stream()
                .collect(Collectors.groupingBy(CopiedPositions::streamOf, TreeMap::new, Collectors.toList()))
                .forEach((stream, keys) -> {
                    if (!copies.contains(stream) && !isCopy(stream)) {
                        keys.forEach(this::delete);
                    }
                });
    }

    private boolean isCopy(String stream) {
        return site.find(stream)
                .flatMap(other -> MirrorName.ofOwner(other.getOwner()))
                .isPresent();
    }

    /**
     * Another copier may be about to store the first positions of a group that this one has not seen. So an entry loses its namesake one
     * pass before it goes, and those of another mirror's copies are left to that mirror.
     */
    private boolean isAbandoned(String name, String stream, @Nullable StreamLayout copy) {
        return copy == null
                ? !isCopy(stream)
                : entry(key(name, copy), copy).filter(Entry::hasNamesake).isEmpty();
    }

    /** The positions of groups that find no room count as their own. */
    private void adopt(StreamLayout copy, Map<String, String> kclStreams) {
        List<String> keys = groups.values().stream()
                .filter(group -> {
                    List<String> streams = Positions.streamsOf(group, kclStreams);
                    // Leases may fit the stream in which a rejoin has saved records, or several streams.
                    return streams.contains(copy.getStreamName())
                            || (group.getKafkaProtocol().isEmpty()
                                    && site.table(group).isPresent()
                                    && (streams.isEmpty() || streams.contains(Rejoin.savedName(copy))));
                })
                .map(group -> key(group.getGroupName(), copy))
                .filter(key -> entry(key, copy).isEmpty())
                .toList();
        keys.stream()
                .filter(key -> !isFull() || items.containsKey(key))
                .forEach(key -> put(key, copy, new Entry(eraOf(copy), true, false, Set.of())));
        put(copy.getStreamName(), copy, Entry.none(copy));
    }

    /** Returns whether a group has a position in a copy that no mirror has stored. */
    boolean hasOwn(String name, StreamLayout copy) {
        Map<String, List<String>> present = pages(name, copy, present(name, copy));
        if (covers(name, copy, present)) {
            return false;
        }
        // Another copier may have stored them since the table was read.
        Stream.concat(Stream.of(key(name, copy), copy.getStreamName()), present.keySet().stream())
                .distinct()
                .forEach(key ->
                        items.compute(key, (any, old) -> site.item(TABLE, key).orElse(null)));
        return !covers(name, copy, present);
    }

    private boolean covers(String name, StreamLayout copy, Map<String, List<String>> pages) {
        return entry(key(name, copy), copy).map(Entry::acceptsAny).orElseGet(() -> !isTracked(copy))
                || pages.entrySet().stream()
                        .allMatch(page -> entry(page.getKey(), copy)
                                .filter(entry -> entry.covers(page.getValue()))
                                .isPresent());
    }

    /** Returns whether a group can have an entry, without which its positions must not be stored. */
    boolean hasRoom(String name, StreamLayout copy) {
        return !isFull() || items.containsKey(key(name, copy));
    }

    private boolean isFull() {
        return items.size() >= MAX_ITEMS;
    }

    /** Notes that the source has a group of this name, and the positions that are about to be stored for it. */
    void announce(String name, StreamLayout copy, List<String> next) {
        if (!hasRoom(name, copy)) {
            return;
        }
        String key = key(name, copy);
        Entry entry = entry(key, copy).orElseGet(() -> Entry.none(copy)).withNamesake(true);
        if (next.isEmpty()) {
            put(key, copy, entry);
        } else {
            add(name, copy, entry, next);
        }
    }

    /** Adds the present and the next positions. The first entry comes last, because it may accept any until the pages are written. */
    private void add(String name, StreamLayout copy, Entry first, List<String> next) {
        Map<String, List<String>> before = pages(name, copy, present(name, copy));
        Map<String, List<String>> after = pages(name, copy, next);
        BiConsumer<String, Entry> write = (key, entry) ->
                put(key, copy, entry.with(before.getOrDefault(key, List.of()), after.getOrDefault(key, List.of())));
        String firstKey = key(name, copy);
        Sets.union(before.keySet(), after.keySet()).stream()
                .filter(key -> !key.equals(firstKey))
                .forEach(key -> write.accept(key, entry(key, copy).orElseGet(() -> Entry.none(copy))));
        write.accept(firstKey, first);
    }

    /** Returns positions by the key of the entry that has their hashes. */
    private static Map<String, List<String>> pages(String name, StreamLayout copy, List<String> positions) {
        return positions.stream()
                .collect(Collectors.groupingBy(
                        position -> {
                            int page = StoredPositions.number(position) / PAGE_SIZE;
                            return page == 0 ? key(name, copy) : copy.getStreamName() + "/" + page + " " + name;
                        },
                        TreeMap::new,
                        Collectors.toList()));
    }

    /** Returns whether the source has a group of this name, or whether there was no room to note that. */
    boolean mayHaveNamesake(String name, StreamLayout copy) {
        return !hasRoom(name, copy)
                || entry(key(name, copy), copy).filter(Entry::hasNamesake).isPresent();
    }

    private List<String> present(String name, StreamLayout copy) {
        GroupSummary group = groups.get(name);
        return group == null ? List.of() : stored.of(group, copy);
    }

    private boolean isTracked(StreamLayout copy) {
        return entry(copy.getStreamName(), copy).isPresent();
    }

    private Optional<Entry> entry(String key, StreamLayout copy) {
        return Optional.ofNullable(items.get(key))
                .map(Entry::of)
                .filter(entry -> entry.era().equals(eraOf(copy)));
    }

    private void put(String key, StreamLayout copy, Entry entry) {
        if (entry(key, copy).equals(Optional.of(entry))) {
            return;
        }
        if (!hasTable) {
            site.ensure(TABLE);
            hasTable = true;
        }
        long version = Optional.ofNullable(items.get(key))
                .map(item -> Long.parseLong(item.getValuesOrThrow(VERSION).getN()))
                .orElse(0L);
        Attributes item = item(key, entry, version + 1);
        site.write(
                TABLE,
                List.of(ifUnchanged(key)
                        .addCopies(ClusterCalls.fence(copy))
                        .setPut(item)
                        .build()));
        items.put(key, item);
    }

    private void delete(String key) {
        site.write(
                TABLE,
                List.of(ifUnchanged(key)
                        .setDelete(ItemKey.newBuilder().setAttribute(KEY).setValue(key))
                        .build()));
        items.remove(key);
    }

    private ItemWrite.Builder ifUnchanged(String key) {
        Attributes known = items.get(key);
        AttributeTest.Builder test = AttributeTest.newBuilder().setAttribute(VERSION);
        return ItemWrite.newBuilder()
                .setCondition(Condition.newBuilder()
                        .setTest(
                                known == null
                                        ? test.setExists(false)
                                        : test.setEquals(known.getValuesOrThrow(VERSION))));
    }

    private static Attributes item(String key, Entry entry, long version) {
        return entry.item()
                .putValues(KEY, AttributeValue.newBuilder().setS(key).build())
                .putValues(
                        VERSION,
                        AttributeValue.newBuilder().setN(Long.toString(version)).build())
                .build();
    }

    /** Leases outlast a copy that is replaced, so neither the key nor the era has its UID. */
    private static String key(String group, StreamLayout copy) {
        return copy.getStreamName() + " " + group;
    }

    private static String streamOf(String key) {
        return key.split("[ /]", 2)[0];
    }

    private static String eraOf(StreamLayout copy) {
        return copy.getLineage().getPromotions() + " " + copy.getLineage().getOrigin();
    }
}
