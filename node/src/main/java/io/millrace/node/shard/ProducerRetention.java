package io.millrace.node.shard;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ProducerId;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Decides how long shards remember producers. A shard keeps its {@link #MIN_PER_SHARD} latest producers for at least a day. It keeps
 * the others, its surplus, for at most a day, within one limit for the shard and one for its replica group. Replicas must agree on these
 * numbers, so they cannot change within a feature level. Pure.
 *
 * <p>After their day, the latest producers stay while there is room, because a Flink job or an agent may repeat a stored batch after
 * weeks. From feature level 10, that room is {@link #ROOM_PER_GROUP}. Beyond it, each open shard keeps an equal share, so that the
 * short-lived producers of one topic do not displace the few of another. The store therefore holds the producers of one day and a
 * fixed amount of history, of which the heap caches a part ({@link ProducerTable}).
 *
 * <p>The rule covers the producers of Kafka and of the SDK, from feature level 8. A Kafka producer cannot be told that an outcome
 * is unknown, so a forgotten one stores its retry again. With thousands of producers on a partition, the latest 1,000 change within
 * moments. Time alone, as in Kafka, would put no limit on the rows that a reshard or a move has to copy in one log entry.
 *
 * <p>Producers are forgotten while appends are applied, by the time in the log entry, so a replica group without writes forgets
 * nothing.
 */
public final class ProducerRetention {

    /** The number of latest producers that a shard keeps for at least a day. */
    public static final int MIN_PER_SHARD = 1_000;

    private static final int MAX_PER_SHARD = 100_000;

    /** The number of producers beyond the latest of each shard that a replica group keeps at most. */
    public static final int MAX_SURPLUS_PER_GROUP = 250_000;

    /** The number of producers up to which the open shards of a replica group keep the idle ones among their latest. */
    public static final int ROOM_PER_GROUP = 100_000;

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

    /**
     * If it is this entry's turn, forgets the producers that have expired or exceed the group's limit, oldest first.
     *
     * @param changed is notified of each shard whose own row has changed too
     */
    public static void sweep(
            Collection<Shard> shards,
            int featureLevel,
            long logIndex,
            long nowMillis,
            BiConsumer<Shard, ProducerId> forgotten,
            Consumer<Shard> changed) {
        if (logIndex % SWEEP_INTERVAL != 0) {
            return;
        }
        long excess =
                shards.stream().mapToLong(shard -> Math.max(0, surplus(shard))).sum() - MAX_SURPLUS_PER_GROUP;
        forEachOldest(
                shards,
                MIN_PER_SHARD,
                excess,
                MAX_EXPIRED_PER_SWEEP,
                nowMillis,
                shard -> forgotten.accept(shard, shard.producers().forgetOldest()));
        if (featureLevel >= FeatureLevels.IDLE_PRODUCERS) {
            expireBeyondRoom(shards, nowMillis, shard -> {
                forgotten.accept(shard, shard.producers().expireOldest());
                changed.accept(shard);
            });
        }
    }

    /**
     * Closed shards are left alone until they expire. A replayed batch must get the same answer from one as its first attempt, because
     * the client derives from that answer the IDs under which the children recognize the records.
     */
    private static void expireBeyondRoom(Collection<Shard> shards, long nowMillis, Consumer<Shard> expire) {
        List<Shard> open = shards.stream()
                .filter(shard -> shard.producerCount() > 0 && !shard.progress().sealed())
                .toList();
        long beyondRoom = open.stream().mapToLong(Shard::producerCount).sum() - ROOM_PER_GROUP;
        if (beyondRoom > 0) {
            long share = ROOM_PER_GROUP / open.size();
            forEachOldest(open, share, 0, Math.min(beyondRoom, MAX_EXPIRED_PER_SWEEP), nowMillis, expire);
        }
    }

    /**
     * Has the oldest producers of a group forgotten, one at a time.
     *
     * @param kept the number of producers that each shard keeps
     * @param required the number to forget even if they have not expired
     * @param wanted the number to forget if enough of them have expired
     */
    private static void forEachOldest(
            Collection<Shard> shards, long kept, long required, long wanted, long nowMillis, Consumer<Shard> forget) {
        PriorityQueue<Shard> crowded = new PriorityQueue<>(Comparator.comparingLong(
                        (Shard shard) -> shard.producers().table().oldestArrivalMillis())
                .thenComparingLong(shard -> shard.spec().uid()));
        shards.stream()
                .filter(shard -> shard.producerCount() > kept)
                // Finding the oldest reads rows, and cannot matter in a shard where none has expired.
                .filter(shard ->
                        required > 0 || nowMillis - shard.producers().table().earliestMillis() >= EXPIRY.toMillis())
                .forEach(crowded::add);
        for (int count = 0; count < Math.max(required, wanted) && !crowded.isEmpty(); count++) {
            Shard shard = crowded.remove();
            if (count >= required && nowMillis - shard.producers().table().oldestArrivalMillis() < EXPIRY.toMillis()) {
                return;
            }
            forget.accept(shard);
            if (shard.producerCount() > kept) {
                crowded.add(shard);
            }
        }
    }

    /** Returns the producers that a shard takes to another group. Only one of the shards of a move is open. */
    public static Map<ProducerId, ProducerMemory> moving(Shard shard) {
        return surplus(shard) <= 0
                ? shard.producerMemories()
                : shard.producers()
                        .table()
                        .newest(shard.progress().sealed() ? MIN_PER_SHARD : MIN_PER_SHARD + MAX_SURPLUS_PER_MOVE);
    }

    private static int surplus(Shard shard) {
        return shard.producerCount() - MIN_PER_SHARD;
    }
}
