package io.millrace.node.shard;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ProducerId;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/**
 * Decides how long shards remember producers. A shard always keeps its {@link #MIN_PER_SHARD} latest producers. It keeps the
 * others, its surplus, for a day, within one limit for the shard and one for its replica group. Replicas must agree on these
 * numbers, so they cannot change within a feature level. Pure.
 *
 * <p>The rule covers the producers of Kafka and of the SDK, from feature level 8. A Kafka producer cannot be told that an outcome
 * is unknown, so a forgotten one stores its retry again. With thousands of producers on a partition, the latest 1,000 change within
 * moments. Time alone, as in Kafka, would let short-lived producers fill the heap. Keeping older producers only on disk would cost
 * a read on the apply thread for each new one, and reshards and moves would have to copy the rows in steps.
 *
 * <p>Producers are forgotten while appends are applied, by the time in the log entry, so a replica group without writes forgets
 * nothing.
 */
public final class ProducerRetention {

    static final int MIN_PER_SHARD = 1_000;
    private static final int MAX_PER_SHARD = 100_000;
    private static final int MAX_SURPLUS_PER_GROUP = 250_000;

    /** A move carries its producers in one log entry, which may be limited to 1 MiB. */
    private static final int MAX_SURPLUS_PER_MOVE = 4_000;

    /** Kafka's default for {@code producer.id.expiration.ms}. */
    private static final Duration EXPIRY = Duration.ofDays(1);

    /** In log entries. It is prime, so that no regular pattern of other commands can take every turn. */
    private static final int SWEEP_INTERVAL = 251;

    private static final int MAX_EXPIRED_PER_SWEEP = 10_000;

    private ProducerRetention() {}

    /** Returns how many producers a shard may remember when it applies an entry of this level. */
    public static int maxPerShard(int featureLevel) {
        return featureLevel >= FeatureLevels.PRODUCERS_BY_TIME ? MAX_PER_SHARD : MIN_PER_SHARD;
    }

    /** If it is this entry's turn, forgets the surplus that has expired or exceeds the group's limit, oldest first. */
    public static void sweep(
            Collection<Shard> shards, long logIndex, long nowMillis, BiConsumer<Shard, ProducerId> forgotten) {
        if (logIndex % SWEEP_INTERVAL != 0) {
            return;
        }
        PriorityQueue<Shard> crowded = new PriorityQueue<>(
                Comparator.comparingLong((Shard shard) -> shard.producers().oldestArrivalMillis())
                        .thenComparingLong(shard -> shard.spec().uid()));
        shards.stream().filter(shard -> surplus(shard) > 0).forEach(crowded::add);
        long excess = crowded.stream().mapToLong(ProducerRetention::surplus).sum() - MAX_SURPLUS_PER_GROUP;
        for (int count = 0; count < Math.max(excess, MAX_EXPIRED_PER_SWEEP) && !crowded.isEmpty(); count++) {
            Shard shard = crowded.remove();
            if (count >= excess && nowMillis - shard.producers().oldestArrivalMillis() < EXPIRY.toMillis()) {
                return;
            }
            forgotten.accept(shard, shard.producers().forgetOldest());
            if (surplus(shard) > 0) {
                crowded.add(shard);
            }
        }
    }

    /** Returns the producers that a shard takes to another group. Only one of the shards of a move is open. */
    public static Map<ProducerId, ProducerMemory> moving(Shard shard) {
        return surplus(shard) <= 0
                ? shard.producerMemories()
                : shard.producers()
                        .newestFirst()
                        .limit(shard.progress().sealed() ? MIN_PER_SHARD : MIN_PER_SHARD + MAX_SURPLUS_PER_MOVE)
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private static int surplus(Shard shard) {
        return shard.producerCount() - MIN_PER_SHARD;
    }
}
