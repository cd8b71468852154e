package io.millrace.formats.key;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import io.millrace.client.KeyPlacement;
import io.millrace.client.Partitioner;
import io.millrace.client.ReadRecord;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.ShardId;
import io.millrace.formats.search.ShardCalls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Some of the newest records of a topic, from which a tool learns how the topic's producers write and place their keys.
 *
 * <p>A partitioner explains a record if it would choose the record's partition. One that the producers do not use explains at most about
 * half of the keys, so a few keys identify the right one. Null and empty keys are left out, because clients place those at random. So are
 * tombstones if there are other records, because a tool that placed them wrongly may have written them. Not thread-safe.
 */
public final class KeySample {

    /** Partitions without records do not count. */
    private static final int MAX_PARTITIONS = 8;

    private static final int RECORDS_PER_PARTITION = 100;
    private static final int BYTES_PER_PARTITION = 1 << 20;

    /**
     * A sampled record.
     *
     * @param shard the hash keys of the record's shard, which differ from those of its partition after partitions were added
     */
    record Entry(int partition, HashKeyRange shard, ReadRecord record) {}

    /**
     * The likeliest partitioner for a key.
     *
     * @param doubt why the sample leaves several partitions for the key; empty if it does not
     */
    public record Choice(Partitioner partitioner, Optional<String> doubt) {

        /**
         * Returns the partitions for a record, or none for MD5. Unless the partitioner is a guess, its partition is among them, because
         * a search does not see the values that are written meanwhile.
         *
         * @param withValues for a tombstone, the partitions in which a search has found its key; otherwise none
         */
        public List<Integer> partitions(KeyPlacement placement, byte[] key, Collection<Integer> withValues) {
            int chosen = placement.partition(partitioner, key);
            Set<Integer> all = new TreeSet<>(withValues);
            if (all.isEmpty() || doubt.isEmpty()) {
                all.add(chosen);
            }
            return partitioner == Partitioner.MD5 && all.equals(Set.of(chosen)) ? List.of() : List.copyOf(all);
        }
    }

    /** A few records that were put into a chosen partition must not change the placement of all others. */
    private static final int MAJORITY_PERCENT = 90;

    /** MD5 comes first, because scripts of earlier releases rely on it. */
    private static final List<Partitioner> PREFERENCE =
            List.of(Partitioner.MD5, Partitioner.JAVA, Partitioner.CRC32, Partitioner.FNV1A);

    private final List<Entry> entries;
    private @Nullable Map<KeyNotation, TopicKeys.Printed> examples;
    private @Nullable Boolean isReproduced;
    private final Map<Partitioner, Long> explained = new EnumMap<>(Partitioner.class);

    KeySample(List<Entry> records) {
        List<Entry> keyed = records.stream()
                .filter(entry -> !entry.record().partitionKey().isEmpty())
                .toList();
        List<Entry> withValues =
                keyed.stream().filter(entry -> entry.record().value() != null).toList();
        entries = withValues.isEmpty() ? keyed : withValues;
    }

    /**
     * Reads the sample of a topic.
     *
     * @param partitions the IDs of each partition's shards, oldest first
     * @param ranges the hash keys of the shards that have not expired
     */
    public static KeySample read(ShardCalls calls, List<List<String>> partitions, Map<String, HashKeyRange> ranges) {
        List<Entry> entries = new ArrayList<>();
        for (int partition = 0, sampled = 0; partition < partitions.size() && sampled < MAX_PARTITIONS; partition++) {
            int before = entries.size();
            for (String shard : Lists.reverse(partitions.get(partition))) {
                int wanted = RECORDS_PER_PARTITION - (entries.size() - before);
                HashKeyRange range = ranges.get(shard);
                if (wanted > 0 && range != null) {
                    for (ReadRecord record : calls.newest(shard, wanted, BYTES_PER_PARTITION)) {
                        entries.add(new Entry(partition, range, record));
                    }
                }
            }
            sampled += entries.size() > before ? 1 : 0;
        }
        return new KeySample(entries);
    }

    /** Adding partitions replaces shards, so that their numbers differ from those of their partitions. The argument is as for {@link #read}. */
    public static boolean hasGrown(List<List<String>> partitions) {
        return IntStream.range(0, partitions.size())
                .anyMatch(number -> partitions.get(number).stream()
                        .anyMatch(id -> ShardId.parse(id).number() != number));
    }

    public static KeySample empty() {
        return new KeySample(List.of());
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /**
     * Chooses the first partitioner that explains every sampled key. If there is none, it is one that explains nearly all, or else MD5.
     *
     * @param placement the sample is judged by the first one that is given
     */
    public Choice choose(KeyPlacement placement, byte[] key) {
        List<Partitioner> candidates = explaining(100, placement);
        if (candidates.isEmpty()) {
            return new Choice(
                    explaining(MAJORITY_PERCENT, placement).stream().findFirst().orElse(Partitioner.MD5),
                    Optional.of("no partitioner explains all of the topic's newest keys, as with several kinds of"
                            + " producers or after partitions were added"));
        }
        int first = placement.partition(candidates.get(0), key);
        return new Choice(
                candidates.get(0),
                candidates.stream().allMatch(other -> placement.partition(other, key) == first)
                        ? Optional.empty()
                        : Optional.of("the topic has too few keys to show its partitioner"));
    }

    private List<Partitioner> explaining(int percent, KeyPlacement placement) {
        Function<Partitioner, Long> count = partitioner -> entries.stream()
                .filter(entry -> explains(partitioner, entry, placement))
                .count();
        return PREFERENCE.stream()
                .filter(partitioner ->
                        100 * explained.computeIfAbsent(partitioner, count) >= (long) percent * entries.size())
                .toList();
    }

    private static boolean explains(Partitioner partitioner, Entry entry, KeyPlacement placement) {
        ReadRecord record = entry.record();
        byte[] key = Objects.requireNonNull(record.key());
        if (partitioner == Partitioner.MD5) {
            return entry.shard().contains(KeyPlacement.md5(key));
        }
        // The servers accept such a record only in the shard of its MD5 hash.
        boolean isOfKinesis = record.details() == null && record.explicitHashKey() == null;
        return !isOfKinesis && placement.partition(partitioner, key) == entry.partition();
    }

    Stream<byte[]> keys() {
        return entries.stream()
                .map(entry -> Objects.requireNonNull(entry.record().key()));
    }

    /** Returns one key in each notation that occurs. */
    Map<KeyNotation, TopicKeys.Printed> examples(TopicKeys keys) {
        if (examples == null) {
            Map<KeyNotation, TopicKeys.Printed> found = new EnumMap<>(KeyNotation.class);
            entries.forEach(
                    entry -> keys.guess(entry.record()).ifPresent(key -> found.putIfAbsent(key.notation(), key)));
            examples = found;
        }
        return examples;
    }

    /** Returns false if keys with a schema were sampled, and none of them has the bytes that encoding its value gives. */
    boolean isReproducedBy(TopicKeys keys) {
        if (isReproduced == null) {
            Iterator<Boolean> results = entries.stream()
                    .flatMap(entry -> keys.reproduces(entry.record()).stream())
                    .iterator();
            isReproduced = !results.hasNext() || Iterators.contains(results, true);
        }
        return isReproduced;
    }
}
