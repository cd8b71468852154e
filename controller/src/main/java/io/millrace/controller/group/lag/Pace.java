package io.millrace.controller.group.lag;

import com.google.common.hash.Hashing;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** How fast a group reads and its shards fill, from measures some seconds apart. It keeps only sums over the shards. One thread. */
final class Pace {

    private static final long APART_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int KEPT = 3;

    private final Deque<Sample> samples = new ArrayDeque<>(KEPT + 1);
    private Rates rates = new Rates(0, 0);

    /** @param shards a hash of the set of shards that were measured */
    private record Sample(long atNanos, long shards, long processed, long incoming) {}

    /** Records per second: processed, come in. */
    record Rates(double processed, double incoming) {}

    /** Compares new measures with the oldest that are kept. Sums over other shards are not comparable, so the last rates then stay. */
    Rates next(long nowNanos, Map<Long, ShardMeter.Measure> measures) {
        Sample now = new Sample(
                nowNanos,
                measures.keySet().stream()
                        .mapToLong(uid -> Hashing.murmur3_128().hashLong(uid).asLong())
                        .sum(),
                measures.values().stream().mapToLong(ShardMeter.Measure::offset).sum(),
                measures.values().stream()
                        .mapToLong(ShardMeter.Measure::nextOffset)
                        .sum());
        samples.removeIf(sample -> sample.shards() != now.shards());
        if (!samples.isEmpty() && nowNanos > samples.getFirst().atNanos()) {
            Sample before = samples.getFirst();
            double seconds = (nowNanos - before.atNanos()) / 1e9;
            rates = new Rates(
                    Math.max(0, now.processed() - before.processed()) / seconds,
                    Math.max(0, now.incoming() - before.incoming()) / seconds);
        }
        if (samples.isEmpty() || nowNanos - samples.getLast().atNanos() >= APART_NANOS) {
            samples.add(now);
            if (samples.size() > KEPT) {
                samples.remove();
            }
        }
        return rates;
    }
}
