package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.BadRecordException;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.client.KeyPlacement;
import io.millrace.client.Partitioner;
import io.millrace.client.ShardDescription;
import io.millrace.client.TopicDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.formats.key.KeySample;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the partition of each record that {@code put} writes. Only in a topic with fixed shards is there a choice; other streams place
 * every key by MD5. Not thread-safe.
 */
final class TopicPlacer {

    private static final String OPTIONS = "--partitioner java, crc32, fnv1a or md5, or --partition";

    private final Cluster cluster;
    private final String stream;
    private final PlacementOptions options;
    private final ConnectionOptions connection;
    private final Set<String> remarked = new HashSet<>();
    private final Optional<TopicDescription> topic;
    private @Nullable KeySample sample;
    /** Why the topic could not be described or sampled. */
    private @Nullable MillraceException failure;

    private final Optional<Supplier<KeyPlacement>> placement;
    private @Nullable KeyLocations locations;
    /** Why the topic could not be searched for the keys of tombstones. */
    private @Nullable RuntimeException searchFailure;

    /** The number of partitions that the topic had at the last search. */
    private int searchedCount;

    /** The placements with which this command has written values, by their number of partitions. */
    private final Map<Integer, KeyPlacement> used = new HashMap<>();

    TopicPlacer(Cluster cluster, String stream, PlacementOptions options, ConnectionOptions connection) {
        this.cluster = cluster;
        this.stream = stream;
        this.options = options;
        this.connection = connection;
        Integer partition = options.partition;
        boolean needsTopic = partition != null
                || options.keepsPartitions
                || (options.partitioner != null && options.partitioner != Partitioner.MD5);
        topic = describe(needsTopic).filter(it -> it.partitioning() == TopicDescription.Partitioning.FIXED);
        if (needsTopic && topic.isEmpty()) {
            throw CommandFailure.refused("Stream '" + stream + "' places keys by MD5, because its shards can split and"
                    + " merge. To choose partitions, run `millrace stream topic " + stream + " --fixed`.");
        }
        placement = topic.map(it -> KeyPlacement.renewed(
                KeyPlacement.of(it, cluster.admin().listShards(stream)),
                () -> KeyPlacement.of(
                        cluster.topics().describe(stream), cluster.admin().listShards(stream)),
                connection.context().environment().time(),
                e -> connection.remark(
                        "Topic '" + stream + "' could not be checked for new partitions: " + e.getMessage())));
        int count = topic.map(it -> it.partitions().size()).orElse(0);
        if (partition != null && (partition < 0 || partition >= count)) {
            throw CommandFailure.refused("Topic '" + stream + "' has " + Human.count(count, "partition")
                    + ", numbered from 0, so there is no partition " + partition + ".");
        }
    }

    private Optional<TopicDescription> describe(boolean isRequired) {
        try {
            return Optional.of(cluster.topics().describe(stream));
        } catch (MillraceException e) {
            if (isRequired || e.code() == ErrorCode.RESOURCE_NOT_FOUND) {
                throw e;
            }
            // A writer of Kinesis records need not be allowed to describe topics.
            if (e.code() != ErrorCode.ACCESS_DENIED) {
                failure = e;
            }
            return Optional.empty();
        }
    }

    /** Returns whether records may have no key, or an empty one. */
    boolean isTopic() {
        return topic.isPresent();
    }

    boolean isCompacted() {
        return topic.filter(it -> it.cleaning() != TopicDescription.Cleaning.NONE)
                .isPresent();
    }

    /** The sample is empty if the stream is not a topic, or cannot be read. */
    KeySample sample() {
        if (sample == null && failure == null && topic.isPresent()) {
            try {
                sample = KeySample.read(
                        OpenTransactions.calls(cluster, stream),
                        shardIds(),
                        cluster.admin().listShards(stream).stream()
                                .collect(Collectors.toMap(ShardDescription::shardId, ShardDescription::range)));
            } catch (MillraceException e) {
                failure = e;
            }
        }
        return sample == null ? KeySample.empty() : sample;
    }

    /** Returns the partition that an option chooses for a record, whatever its key is. */
    Optional<HashKey> chosenPartition(InputRecord record) {
        if (!options.keepsPartitions) {
            return Optional.ofNullable(options.partition)
                    .map(number -> current().hashKey(number));
        }
        int number = record.origin().partition();
        if (number < 0) {
            throw new BadRecordException("has no member \"partition\"", "add it, or omit --keep-partitions");
        }
        if (number >= current().partitionCount()) {
            throw new BadRecordException(
                    "is from partition " + number + ", which '" + stream + "' does not have",
                    "add partitions, or omit --keep-partitions");
        }
        return Optional.of(current().hashKey(number));
    }

    /** Returns a record's explicit hash key, unless an option sends the record elsewhere. */
    Optional<HashKey> explicitHashKey(InputRecord record) {
        Optional<HashKey> chosen = chosenPartition(record);
        return record.origin()
                .hashKey()
                .filter(hash -> options.partitioner == null
                        && chosen.stream()
                                .allMatch(start ->
                                        start.equals(current().hashKey(current().partition(hash)))));
    }

    /** Returns the partition for a record of a topic that has no key. Records with the same number share one. */
    HashKey placeWithoutKey(long number) {
        return current().hashKey(Math.floorMod(number, current().partitionCount()));
    }

    /**
     * Returns the partitions of a key, or none for MD5. Only a tombstone may have several, because it goes wherever its key has values.
     *
     * @param isRandom whether the key was made up, so that nobody cares where it goes
     * @throws BadRecordException for a tombstone that might miss its key's records
     */
    List<HashKey> place(byte[] key, boolean isTombstone, boolean isRandom) {
        if (placement.isEmpty()) {
            if (failure != null && options.partitioner == null && !isRandom) {
                if (isTombstone) {
                    throw mightMiss(failure);
                }
                warnOfFailure(failure);
            }
            return List.of();
        }
        KeyPlacement current = current();
        if (!isTombstone) {
            used.putIfAbsent(current.partitionCount(), current);
        }
        if (current.partitionCount() == 1) {
            return List.of();
        }
        Partitioner named = options.partitioner;
        KeySample.Choice choice =
                named != null ? new KeySample.Choice(named, Optional.empty()) : sample().choose(current, key);
        Optional<KeyLocations> known = isTombstone && !isRandom && (named == null || hasGrown(current))
                ? locations(current.partitionCount())
                : Optional.empty();
        Set<Integer> withValues = new HashSet<>(known.map(it -> it.of(key)).orElse(List.of()));
        if (isTombstone) {
            // The search may have come before this command's own values.
            used.values().forEach(earlier -> withValues.add(earlier.partition(choice.partitioner(), key)));
        }
        List<Integer> partitions = choice.partitions(current, key, withValues);
        if (partitions.size() > 1) {
            remarkOnce("Some tombstones go to several partitions, so that they reach the older values of their keys.");
        }
        if (named == null && !isRandom && (known.isEmpty() || (choice.doubt().isEmpty() && !sample().isEmpty()))) {
            explain(choice);
        }
        return partitions.stream().map(current::hashKey).toList();
    }

    private boolean hasGrown(KeyPlacement current) {
        return current.partitionCount() > topic.orElseThrow().partitions().size() || KeySample.hasGrown(shardIds());
    }

    private List<List<String>> shardIds() {
        return topic.orElseThrow().partitions().stream()
                .map(it -> it.shards().stream()
                        .map(TopicDescription.Shard::shardId)
                        .toList())
                .toList();
    }

    /** A caller that may not read keeps the placement that it always had, and so does one that has named the partitioner. */
    private Optional<KeyLocations> locations(int partitionCount) {
        if (partitionCount != searchedCount) {
            searchedCount = partitionCount;
            locations = null;
            searchFailure = null;
            try {
                locations = new KeyLocations(connection, cluster, stream);
            } catch (MillraceException | CommandFailure e) {
                searchFailure = e;
            }
        }
        if (searchFailure != null) {
            if (options.partitioner == null
                    && !(searchFailure instanceof MillraceException e && e.code() == ErrorCode.ACCESS_DENIED)) {
                throw mightMiss(searchFailure);
            }
            warnOnce("Tombstones may miss older values of their keys, because the topic could not be searched: "
                    + searchFailure.getMessage());
        }
        return Optional.ofNullable(locations);
    }

    private static BadRecordException mightMiss(RuntimeException cause) {
        return new BadRecordException(
                "is a tombstone that might miss its key's partition, because the topic could not be searched ("
                        + cause.getMessage() + ")",
                "try again, or add " + OPTIONS);
    }

    private void explain(KeySample.Choice choice) {
        String placed = "Keys are placed with --partitioner "
                + choice.partitioner().name().toLowerCase(Locale.ROOT);
        if (failure != null) {
            warnOfFailure(failure);
        } else if (sample().isEmpty()) {
            remarkOnce(
                    "Topic '" + stream + "' has no keys yet, so keys are placed by MD5. If Kafka producers will write"
                            + " to it too, add --partitioner java, crc32 for librdkafka, or fnv1a for Sarama. A replay can"
                            + " use --keep-partitions.");
        } else if (choice.doubt().isPresent()) {
            warnOnce(placed + ", which may be wrong, because " + choice.doubt().get() + ". To choose, add " + OPTIONS
                    + ".");
        } else if (choice.partitioner() != Partitioner.MD5) {
            remarkOnce(placed + ", like the topic's newest records.");
        }
    }

    private void warnOfFailure(MillraceException cause) {
        warnOnce(
                "Keys are placed by MD5, which Kafka's producers do not use, because the stream's partitioner is unknown ("
                        + cause.getMessage() + "). To choose, add " + OPTIONS + ".");
    }

    void remarkOnce(String text) {
        if (remarked.add(text)) {
            connection.remark(text);
        }
    }

    void warnOnce(String text) {
        if (remarked.add(text)) {
            connection.warn(text);
        }
    }

    private KeyPlacement current() {
        return placement.orElseThrow().get();
    }
}
