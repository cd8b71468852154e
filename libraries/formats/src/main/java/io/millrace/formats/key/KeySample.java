package io.millrace.formats.key;

import com.google.common.collect.Iterators;
import io.millrace.client.KeyPlacement;
import io.millrace.client.Partitioner;
import io.millrace.client.ReadRecord;
import io.millrace.common.hash.HashKeyRange;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

    /** A reader samples this many partitions that have records. */
    public static final int MAX_PARTITIONS = 8;

    public static final int RECORDS_PER_PARTITION = 100;
    public static final int BYTES_PER_PARTITION = 1 << 20;

    /**
     * A sampled record.
     *
     * @param shard the hash keys of the record's shard, which differ from those of its partition after partitions were added
     */
    public record Entry(int partition, HashKeyRange shard, ReadRecord record) {}

    /**
     * The likeliest partitioner for a key.
     *
     * @param isCertain whether the sample leaves only one partition for the key
     */
    public record Choice(Partitioner partitioner, boolean isCertain) {}

    /** A few records that were put into a chosen partition must not change the placement of all others. */
    private static final int MAJORITY_PERCENT = 90;

    /** MD5 comes first, because scripts of earlier releases rely on it. */
    private static final List<Partitioner> PREFERENCE = List.of(Partitioner.MD5, Partitioner.JAVA, Partitioner.CRC32);

    private final List<Entry> entries;
    private @Nullable Map<KeyNotation, TopicKeys.Printed> examples;
    private @Nullable Boolean isReproduced;

    public KeySample(List<Entry> records) {
        List<Entry> keyed = records.stream()
                .filter(entry -> !entry.record().partitionKey().isEmpty())
                .toList();
        List<Entry> withValues =
                keyed.stream().filter(entry -> entry.record().value() != null).toList();
        entries = withValues.isEmpty() ? keyed : withValues;
    }

    public boolean isEmpty() {
        return entries.isEmpty();
    }

    /** Returns the partitioners that explain every sampled key, in the order of preference. */
    public List<Partitioner> partitioners(KeyPlacement placement) {
        return PREFERENCE.stream()
                .filter(partitioner -> entries.stream().allMatch(entry -> explains(partitioner, entry, placement)))
                .toList();
    }

    /** Returns the partitioner for a topic that none explains entirely: one that explains nearly all keys, or else MD5. */
    public Partitioner likeliest(KeyPlacement placement) {
        for (Partitioner partitioner : PREFERENCE) {
            long explained = entries.stream()
                    .filter(entry -> explains(partitioner, entry, placement))
                    .count();
            if (100 * explained >= (long) MAJORITY_PERCENT * entries.size()) {
                return partitioner;
            }
        }
        return Partitioner.MD5;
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

    /**
     * Chooses the partitioner for a key.
     *
     * @param candidates from {@link #partitioners}
     */
    public static Choice choose(List<Partitioner> candidates, KeyPlacement placement, byte[] key) {
        List<Partitioner> possible = candidates.isEmpty() ? PREFERENCE : candidates;
        long partitions = possible.stream()
                .map(partitioner -> placement.partition(partitioner, key))
                .distinct()
                .count();
        return new Choice(
                possible.get(0), partitions == 1 && (!candidates.isEmpty() || placement.partitionCount() == 1));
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
