package io.millrace.client;

import io.millrace.client.internal.admin.Placements;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.hash.KeyHash;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the partition of a key in a topic with fixed shards. Instances are immutable, so create a new one to follow added partitions.
 * {@link Producer#send(NewRecord)} follows the topic's stored placement by itself, so only a writer that overrides it needs this class.
 *
 * <pre>{@code
 * KeyPlacement placement = KeyPlacement.of(client.topics().describe("orders"), client.admin().listShards("orders"));
 * producer.sendTo(placement.hashKey(placement.partition(Partitioner.JAVA, key)), key, value, List.of());
 * }</pre>
 */
public final class KeyPlacement {

    /** Kafka's producer learns of new partitions this often by default. */
    private static final long MAX_AGE_NANOS = Duration.ofMinutes(5).toNanos();

    private final List<HashKeyRange> partitions;

    /**
     * Creates a placement.
     *
     * @param partitions the hash keys of the newest shard of each partition, in the order of the partitions
     */
    public KeyPlacement(List<HashKeyRange> partitions) {
        if (partitions.isEmpty()) {
            throw new IllegalArgumentException("a topic has at least one partition");
        }
        this.partitions = List.copyOf(partitions);
    }

    /**
     * Creates the placement of a topic.
     *
     * @param topic a topic with fixed shards
     * @param shards its shards, listed after it was described
     * @return the placement
     * @throws MillraceException with RESOURCE_IN_USE if the topic is still being created
     */
    public static KeyPlacement of(TopicDescription topic, List<ShardDescription> shards) {
        Map<String, HashKeyRange> ranges =
                shards.stream().collect(Collectors.toMap(ShardDescription::shardId, ShardDescription::range));
        List<HashKeyRange> partitions = topic.partitions().stream()
                .filter(partition -> !partition.shards().isEmpty())
                .map(partition -> partition.shards().get(partition.shards().size() - 1))
                .flatMap(shard -> Stream.ofNullable(ranges.get(shard.shardId())))
                .toList();
        if (partitions.isEmpty() || partitions.size() < topic.partitions().size()) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "The partitions of topic " + topic.name() + " are not ready yet; try again.");
        }
        return new KeyPlacement(partitions);
    }

    /**
     * Follows added partitions, for a writer that runs for long.
     *
     * @param first the present placement
     * @param renewal creates a new placement; it is called when the last attempt is five minutes old
     * @param time the clock
     * @param failures gets the failure of a renewal, after which the previous placement stays in use
     * @return a supplier of the current placement, which is not thread-safe
     */
    public static Supplier<KeyPlacement> renewed(
            KeyPlacement first, Supplier<KeyPlacement> renewal, TimeSource time, Consumer<MillraceException> failures) {
        return new Supplier<>() {
            private KeyPlacement current = first;
            private long renewedNanos = time.monotonicNanos();

            @Override
            public KeyPlacement get() {
                if (time.monotonicNanos() - renewedNanos > MAX_AGE_NANOS) {
                    renewedNanos = time.monotonicNanos();
                    try {
                        current = renewal.get();
                    } catch (MillraceException e) {
                        failures.accept(e);
                    }
                }
                return current;
            }
        };
    }

    /**
     * Makes sure that a topic places keys with a partitioner. If it has another that no writer depends on, this sets its config
     * {@code key.placement}.
     *
     * @param topics the client that changes the config
     * @param topic the topic
     * @param wanted the partitioner
     * @return false if the topic has no one placement, so that the caller has to choose partitions itself
     * @throws MillraceException with INVALID_ARGUMENT if the topic's writers or its config have settled on another partitioner
     */
    public static boolean require(TopicClient topics, TopicDescription topic, Partitioner wanted) {
        TopicDescription.Placement stored =
                topic.placement().filter(it -> !it.possible().isEmpty()).orElse(null);
        if (stored == null || stored.partitioner() == wanted) {
            return stored != null;
        }
        if (!stored.possible().contains(wanted)) {
            throw Placements.contradiction(topic.name(), stored.partitioner(), wanted);
        }
        try {
            topics.configure(
                    topic.name(), Map.of(Placements.CONFIG, wanted.name().toLowerCase(Locale.ROOT)), List.of());
        } catch (MillraceException e) {
            throw e.code() == ErrorCode.ACCESS_DENIED
                    ? Placements.contradiction(topic.name(), stored.partitioner(), wanted)
                    : e;
        }
        return true;
    }

    /** {@return the number of partitions} */
    public int partitionCount() {
        return partitions.size();
    }

    /**
     * Returns the partition that a partitioner chooses.
     *
     * @param partitioner the rule
     * @param key the bytes of the key
     * @return the number of the partition, from 0
     */
    public int partition(Partitioner partitioner, byte[] key) {
        return partitioner == Partitioner.MD5
                ? partition(md5(key))
                : KeyHash.valueOf(partitioner.name()).partition(ByteBuffer.wrap(key), partitions.size());
    }

    /**
     * Returns the partition that has a hash key.
     *
     * @param hash the hash key
     * @return the number of the partition, from 0
     */
    public int partition(HashKey hash) {
        for (int number = 0; number < partitions.size(); number++) {
            if (partitions.get(number).contains(hash)) {
                return number;
            }
        }
        return 0;
    }

    /**
     * Returns a hash key that selects a partition, also after partitions are added.
     *
     * @param partition the number of the partition, from 0
     * @return the lowest hash key of the partition
     */
    public HashKey hashKey(int partition) {
        return partitions.get(partition).start();
    }

    /**
     * Returns the hash key by which {@link Partitioner#MD5} selects a shard.
     *
     * @param key the bytes of the key
     * @return the MD5 hash of the partition key that {@link NewRecord} derives from the key
     */
    public static HashKey md5(byte[] key) {
        return KeyHash.md5(ByteBuffer.wrap(key));
    }
}
