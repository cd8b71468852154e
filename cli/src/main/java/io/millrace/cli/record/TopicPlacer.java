package io.millrace.cli.record;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.BadRecordException;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.client.KeyPlacement;
import io.millrace.client.Partitioner;
import io.millrace.client.TopicDescription;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.formats.key.KeySample;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the partition of each record that {@code put} writes. Only in a topic with fixed shards is there a choice; other streams place
 * every key by MD5. Not thread-safe.
 */
final class TopicPlacer {

    /** Kafka's producer learns of new partitions this often by default. */
    private static final long MAX_AGE_NANOS = Duration.ofMinutes(5).toNanos();

    private static final String OPTIONS = "--partitioner java, crc32 or md5, or --partition";

    private final Cluster cluster;
    private final String stream;
    private final PlacementOptions options;
    private final TimeSource time;
    private final ConnectionOptions connection;
    private final Set<String> remarked = new HashSet<>();
    private final Optional<TopicDescription> topic;
    private @Nullable KeySample sample;
    /** Why the topic could not be described or sampled. */
    private @Nullable MillraceException failure;

    private @Nullable KeyPlacement placement;
    private @Nullable List<Partitioner> candidates;
    private Partitioner likeliest = Partitioner.MD5;
    private long listedNanos;

    TopicPlacer(Cluster cluster, String stream, PlacementOptions options, ConnectionOptions connection) {
        this.cluster = cluster;
        this.stream = stream;
        this.options = options;
        this.connection = connection;
        time = connection.context().environment().time();
        Integer partition = options.partition;
        boolean needsTopic =
                partition != null || (options.partitioner != null && options.partitioner != Partitioner.MD5);
        topic = describe(needsTopic).filter(it -> it.partitioning() == TopicDescription.Partitioning.FIXED);
        if (needsTopic && topic.isEmpty()) {
            throw CommandFailure.refused("Stream '" + stream + "' places keys by MD5, because its shards can split and"
                    + " merge. To choose partitions, run `millrace stream topic " + stream + " --fixed`.");
        }
        topic.ifPresent(this::list);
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
            // Older clusters have no topics, and a writer of Kinesis records need not be allowed to describe them.
            if (!EnumSet.of(ErrorCode.UNSUPPORTED, ErrorCode.RESOURCE_IN_USE, ErrorCode.ACCESS_DENIED)
                    .contains(e.code())) {
                failure = e;
            }
            return Optional.empty();
        }
    }

    private void list(TopicDescription description) {
        listedNanos = time.monotonicNanos();
        placement = KeyPlacement.of(description, cluster.admin().listShards(stream));
    }

    /** Returns whether records may have no key, or an empty one. */
    boolean isTopic() {
        return topic.isPresent();
    }

    boolean isCompacted() {
        return topic.filter(it -> it.cleaning() != TopicDescription.Cleaning.NONE)
                .isPresent();
    }

    /** Returns empty if the stream is not a topic, or cannot be read. */
    Optional<KeySample> sample() {
        if (sample == null && failure == null && topic.isPresent()) {
            try {
                sample = KeySamples.read(cluster, topic.get());
            } catch (MillraceException e) {
                failure = e;
            }
        }
        return Optional.ofNullable(sample);
    }

    /** Returns the partition for a record of a topic that has no key. Records with the same number share one. */
    HashKey placeWithoutKey(long number) {
        KeyPlacement current = Objects.requireNonNull(current());
        Integer chosen = options.partition;
        return current.hashKey(chosen != null ? chosen : Math.floorMod(number, current.partitionCount()));
    }

    /**
     * Returns the partition of a key, or empty for MD5.
     *
     * @param isRandom whether the key was made up, so that nobody cares where it goes
     * @throws BadRecordException for a tombstone that might miss its key's records
     */
    Optional<HashKey> place(byte[] key, boolean isTombstone, boolean isRandom) {
        KeyPlacement current = current();
        if (current == null) {
            if (failure != null && options.partitioner == null && !isRandom) {
                warnOfFailure(failure, isTombstone);
            }
            return Optional.empty();
        }
        if (options.partition != null) {
            return Optional.of(current.hashKey(options.partition));
        }
        Partitioner partitioner = options.partitioner;
        if (partitioner == null) {
            partitioner = current.partitionCount() == 1 ? Partitioner.MD5 : detect(current, key, isTombstone, isRandom);
        }
        return partitioner == Partitioner.MD5
                ? Optional.empty()
                : Optional.of(current.hashKey(current.partition(partitioner, key)));
    }

    private Partitioner detect(KeyPlacement current, byte[] key, boolean isTombstone, boolean isRandom) {
        Consumer<String> say = isRandom ? text -> {} : this::remarkOnce;
        KeySample keys = sample().orElse(null);
        if (keys == null) {
            if (!isRandom) {
                warnOfFailure(Objects.requireNonNull(failure), isTombstone);
            }
            return Partitioner.MD5;
        }
        if (keys.isEmpty()) {
            say.accept(
                    "Topic '" + stream + "' has no keys yet, so keys are placed by MD5. If Kafka producers will write"
                            + " to it too, add --partitioner java, or crc32 for librdkafka.");
            return Partitioner.MD5;
        }
        if (candidates == null) {
            candidates = keys.partitioners(current);
            likeliest = keys.likeliest(current);
        }
        KeySample.Choice choice = KeySample.choose(candidates, current, key);
        if (choice.isCertain()) {
            if (choice.partitioner() != Partitioner.MD5) {
                say.accept("Keys are placed with --partitioner " + label(choice.partitioner())
                        + ", like the topic's newest records.");
            }
            return choice.partitioner();
        }
        Partitioner chosen = candidates.isEmpty() ? likeliest : choice.partitioner();
        String cause = candidates.isEmpty()
                ? "no partitioner explains all of the topic's newest keys, as with several kinds of producers or after"
                        + " partitions were added"
                : "the topic has too few keys to show its partitioner";
        if (isTombstone) {
            throw new BadRecordException(
                    "is a tombstone that might miss its key's partition, because " + cause,
                    "`millrace get " + stream + " --key KEY` shows that partition, then add " + OPTIONS);
        }
        if (!isRandom) {
            warnOnce("Keys are placed with --partitioner " + label(chosen) + ", which may be wrong, because " + cause
                    + ". To choose, add " + OPTIONS + ".");
        }
        return chosen;
    }

    private static String label(Partitioner partitioner) {
        return partitioner.name().toLowerCase(Locale.ROOT);
    }

    /**
     * A caller that may not read keeps the placement that it always had. So does a Kinesis stream while the controllers are away, but a
     * topic that cannot be sampled just now would get its keys in other partitions than the previous run chose.
     */
    private void warnOfFailure(MillraceException cause, boolean isTombstone) {
        String problem = "the stream's partitioner is unknown (" + cause.getMessage() + ")";
        if (cause.code() != ErrorCode.ACCESS_DENIED && (isTombstone || isTopic())) {
            throw new BadRecordException("cannot be placed, because " + problem, "try again, or add " + OPTIONS);
        }
        warnOnce("Keys are placed by MD5, which Kafka's producers do not use, because " + problem + ". To choose, add "
                + OPTIONS + ".");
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

    private @Nullable KeyPlacement current() {
        if (placement != null && time.monotonicNanos() - listedNanos > MAX_AGE_NANOS) {
            try {
                list(cluster.topics().describe(stream));
            } catch (MillraceException e) {
                listedNanos = time.monotonicNanos();
                connection.remark("Topic '" + stream + "' could not be checked for new partitions: " + e.getMessage());
            }
        }
        return placement;
    }
}
