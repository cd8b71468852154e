package io.millrace.node.store;

import io.millrace.common.metadata.TopicInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongUnaryOperator;
import java.util.stream.Collectors;

/**
 * Decides what is packed, and with what else. Pure, except for its two suppliers.
 *
 * @param packBytes the size of a full pack, from which all other sizes follow
 * @param delay how long records wait if they are too few to fill a pack
 * @param allowed whether every version that may open the store knows packs
 * @param lifetimes how long the records of a stream stay on this disk, by the stream's UID
 */
public record PackRules(long packBytes, Duration delay, BooleanSupplier allowed, LongFunction<Duration> lifetimes) {

    /** For tools. Packs that exist can be read and purged. */
    public static final PackRules NEVER =
            new PackRules(256L << 20, Duration.ofHours(1), () -> false, stream -> TopicInfo.FOREVER);

    private static final int MERGED_PACKS = 16;
    private static final int MIN_MERGED_PACKS = 4;
    private static final int MAX_LEVEL = 4;

    /** Shards that share packs, because their records expire together. */
    record Company(long lifetimeMillis, List<Long> shardUids) {}

    long runBytes() {
        return Math.min(1 << 20, packBytes / 16);
    }

    /** Blocks of this size are read about as fast as runs. A producer that is tuned for batches of 128 KiB reaches it. */
    long largeBlockBytes() {
        return runBytes() * 3 / 32;
    }

    /** Returns whether a stream's records stay long enough to be worth a second write. */
    boolean lasts(long streamUid) {
        return lifetimes.apply(streamUid).compareTo(delay.multipliedBy(6)) >= 0;
    }

    /** Gives a stream with a sixteenth of a pack its own, so that deleting it is an unlink. The others share by their lifetime. */
    List<Company> companies(Map<Long, Long> bytesByShard, LongUnaryOperator streams) {
        Map<Long, List<Long>> byStream = bytesByShard.keySet().stream()
                .sorted()
                .collect(Collectors.groupingBy(streams::applyAsLong, TreeMap::new, Collectors.toList()));
        List<Company> companies = new ArrayList<>();
        Map<Long, List<Long>> shared = new TreeMap<>();
        byStream.forEach((stream, shards) -> {
            long lifetime = lifetimes.apply(stream).toMillis();
            if (shards.stream()
                            .mapToLong(uid -> bytesByShard.getOrDefault(uid, 0L))
                            .sum()
                    >= packBytes / 16) {
                companies.add(new Company(lifetime, shards));
            } else {
                shared.computeIfAbsent(lifetime, it -> new ArrayList<>()).addAll(shards);
            }
        });
        shared.forEach((lifetime, shards) -> companies.add(new Company(lifetime, shards)));
        return companies;
    }

    /** Describes a new pack. Small packs are merged until they are large, and large ones with short runs are merged once. */
    Pack describe(long id, long bytes, List<Run> runs, long lifetimeMillis, int level) {
        boolean merges =
                bytes < packBytes / 32 ? level < MAX_LEVEL : level == 0 && bytes / runs.size() < runBytes() / 16;
        return new Pack(
                id,
                bytes,
                0,
                lifetimeMillis,
                merges ? level : Pack.FINAL,
                runs.stream()
                        .mapToLong(run -> run.contents().minArrivalMillis())
                        .min()
                        .orElseThrow(),
                runs.stream()
                        .mapToLong(run -> run.contents().maxArrivalMillis())
                        .max()
                        .orElseThrow());
    }

    /**
     * Chooses the pack whose rewrite frees the most for its cost. The oldest pack of a stream empties by itself, so a rewrite waits
     * until it is nearly free, or until a fifth of all packed bytes are dead.
     */
    static Optional<Pack> sparsest(List<Pack> packs, PackTotals totals, long nowMillis) {
        boolean wasteful = 5 * totals.liveBytes() < 4 * totals.bytes();
        return packs.stream()
                .filter(pack -> wasteful ? pack.isSparse() : 8 * pack.liveBytes() < pack.bytes())
                .filter(pack -> Math.abs(pack.maxArrivalMillis() + pack.lifetimeMillis() - nowMillis)
                        > pack.lifetimeMillis() / 10)
                .min(Comparator.comparingDouble(pack -> (double) pack.liveBytes() / (double) pack.bytes()));
    }

    /** Chooses neighbors of one level and lifetime. Together they span at most a tenth of that lifetime, so they expire together. */
    static List<Pack> toMerge(List<Pack> packs, long nowMillis) {
        List<Pack> chosen = new ArrayList<>();
        for (Pack pack : packs.stream()
                .filter(it -> it.level() != Pack.FINAL
                        && it.maxArrivalMillis() - it.minArrivalMillis() <= it.lifetimeMillis() / 10)
                .filter(it -> nowMillis - it.minArrivalMillis() < it.lifetimeMillis() / 2)
                .sorted(Comparator.comparingLong(Pack::lifetimeMillis)
                        .thenComparingInt(Pack::level)
                        .thenComparingLong(Pack::minArrivalMillis))
                .toList()) {
            Pack first = chosen.isEmpty() ? pack : chosen.get(0);
            boolean alike = first.lifetimeMillis() == pack.lifetimeMillis() && first.level() == pack.level();
            if (!alike || pack.maxArrivalMillis() - first.minArrivalMillis() > pack.lifetimeMillis() / 10) {
                if (alike && chosen.size() >= MIN_MERGED_PACKS) {
                    return chosen;
                }
                chosen.clear();
            }
            chosen.add(pack);
            if (chosen.size() == MERGED_PACKS) {
                return chosen;
            }
        }
        return List.of();
    }
}
