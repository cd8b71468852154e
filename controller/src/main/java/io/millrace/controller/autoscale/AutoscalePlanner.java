package io.millrace.controller.autoscale;

import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.autoscale.ScalePlan.Merge;
import io.millrace.controller.autoscale.ScalePlan.Split;
import io.millrace.controller.autoscale.ShardLoad.SplitPoint;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Plans the splits and merges of an on-demand stream. A shard whose average utilization is too high is split at the key
 * that halves its load, and adjacent shards that have long been almost idle are merged. One plan splits all shards that
 * need it, so a stream can double within one cooldown period. A plan that contains splits contains no merges.
 *
 * <p>Splits and merges do not oscillate. Adjacent shards are merged only if their combined load stayed below
 * {@code mergeBelow}, which is less than half of {@code splitAbove}. The load must therefore more than double before a
 * merged shard is split again, and must fall by more than half, for a long time, before split shards are merged again.
 * A shard that is hot because of a single key is not split, because a split would not help.
 */
public final class AutoscalePlanner {

    /** A split is useless if it leaves less than this fraction of the load on one side. */
    private static final double MIN_SIDE = 0.1;

    /** The history of a shard restarts if the shard was not observed for this long. */
    private static final Duration LONGEST_GAP = Duration.ofSeconds(30);

    private final AutoscaleSettings settings;

    public AutoscalePlanner(AutoscaleSettings settings) {
        this.settings = settings;
    }

    /**
     * Returns the history with one more observation.
     *
     * @param open the open shards of the stream
     * @param loads the loads by shard UID; the load of a missing shard is unknown, not zero
     */
    public StreamHistory observe(
            StreamHistory before, List<ShardInfo> open, Map<Long, ShardLoad> loads, long nowNanos) {
        Map<Long, ShardHistory> shards = new HashMap<>();
        for (ShardInfo shard : open) {
            ShardHistory known = before.shards().get(shard.uid());
            ShardLoad load = loads.get(shard.uid());
            if (load != null) {
                shards.put(shard.uid(), next(known, load.use(), nowNanos));
            } else if (known != null) {
                shards.put(shard.uid(), known);
            }
        }
        return new StreamHistory(shards, before.changedNanos());
    }

    private ShardHistory next(@Nullable ShardHistory known, double use, long nowNanos) {
        return known == null || nowNanos - known.lastNanos() > LONGEST_GAP.toNanos()
                ? ShardHistory.beginning(use, nowNanos)
                : known.and(use, nowNanos, settings);
    }

    /**
     * Returns the splits or merges to perform now.
     *
     * @param history the observations so far
     * @param open the open shards, which cover the hash key space, ordered by range
     * @param loads the most recently observed loads
     * @param room the number of additional shards that the limits allow
     */
    public ScalePlan plan(
            StreamHistory history, List<ShardInfo> open, Map<Long, ShardLoad> loads, long room, long nowNanos) {
        if (nowNanos - history.changedNanos() < settings.coolDown().toNanos()) {
            return ScalePlan.NONE;
        }
        List<ShardInfo> hot = open.stream()
                .filter(shard -> isHot(history.shards().get(shard.uid())))
                .sorted(Comparator.comparingDouble((ShardInfo shard) -> use(history, shard))
                        .reversed())
                .toList();
        List<Split> splits = hot.stream()
                .flatMap(shard -> split(shard, loads.get(shard.uid())).stream())
                .limit(Math.max(0, room))
                .toList();
        return splits.isEmpty()
                ? new ScalePlan(List.of(), merges(history, open, loads))
                : new ScalePlan(splits, List.of());
    }

    private boolean isHot(@Nullable ShardHistory history) {
        return history != null && history.isWatchedFor(settings.splitAfter()) && history.use() > settings.splitAbove();
    }

    private static double use(StreamHistory history, ShardInfo shard) {
        ShardHistory known = history.shards().get(shard.uid());
        return known == null ? 0 : known.use();
    }

    /** Splits at the weighted median of the observed keys, or in the middle if too few keys were observed. */
    private static Optional<Split> split(ShardInfo shard, @Nullable ShardLoad load) {
        if (load == null) {
            return Optional.empty();
        }
        Optional<SplitPoint> median = load.split();
        HashKey key = median.map(SplitPoint::key).orElseGet(shard.range()::middle);
        boolean helps = median.map(point -> Math.min(point.lowerShare(), 1 - point.lowerShare()) >= MIN_SIDE)
                .orElse(true);
        return helps && isInside(key, shard.range()) ? Optional.of(new Split(shard.id(), key)) : Optional.empty();
    }

    /** Returns whether the key is a valid split point: greater than start + 1 and less than the end. */
    private static boolean isInside(HashKey key, HashKeyRange range) {
        return range.start().compareTo(range.end()) < 0
                && key.compareTo(range.start().next()) > 0
                && key.compareTo(range.end()) < 0;
    }

    private List<Merge> merges(StreamHistory history, List<ShardInfo> open, Map<Long, ShardLoad> loads) {
        List<Integer> cold = new ArrayList<>();
        for (int lower = 0; lower + 1 < open.size(); lower++) {
            boolean known = loads.containsKey(open.get(lower).uid())
                    && loads.containsKey(open.get(lower + 1).uid());
            if (known && isCold(history, open.get(lower), open.get(lower + 1))) {
                cold.add(lower);
            }
        }
        // Merge the smallest ranges first, so that an idle stream returns to even ranges.
        cold.sort(Comparator.comparing(lower -> width(open.get(lower)).add(width(open.get(lower + 1)))));
        List<Merge> merges = new ArrayList<>();
        Set<Integer> taken = new HashSet<>();
        for (int lower : cold) {
            boolean free = !taken.contains(lower) && !taken.contains(lower + 1);
            if (free && open.size() - merges.size() > settings.leastShards()) {
                merges.add(new Merge(open.get(lower).id(), open.get(lower + 1).id()));
                taken.add(lower);
                taken.add(lower + 1);
            }
        }
        return merges;
    }

    private static BigInteger width(ShardInfo shard) {
        return shard.range().size();
    }

    private boolean isCold(StreamHistory history, ShardInfo lower, ShardInfo upper) {
        ShardHistory one = history.shards().get(lower.uid());
        ShardHistory other = history.shards().get(upper.uid());
        return one != null
                && other != null
                && one.isWatchedFor(settings.mergeAfter())
                && other.isWatchedFor(settings.mergeAfter())
                && one.peak() + other.peak() < settings.mergeBelow();
    }
}
