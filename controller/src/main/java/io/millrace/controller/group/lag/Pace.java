package io.millrace.controller.group.lag;

import com.google.common.hash.Hashing;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** How fast a group reads and its shards fill, from measures some seconds apart. It keeps only sums over the shards. One thread. */
final class Pace {

    private static final long APART_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int KEPT = 3;

    private final Deque<Sample> samples = new ArrayDeque<>(KEPT + 1);
    private Rates rates = new Rates(0, 0);

    /** @param shards a hash of the set of shards that were measured */
    private record Sample(long atNanos, long shards, boolean isStopped, long processed, long incoming) {}

    /** Records per second: processed, come in. */
    record Rates(double processed, double incoming) {}

    /** Compares new measures with the oldest that are kept. Sums over other shards are not comparable, so the last rates then stay. */
    Rates next(long nowNanos, boolean isStopped, Map<Long, ShardMeter.Measure> measures) {
        Sample now = new Sample(
                nowNanos,
                measures.keySet().stream()
                        .mapToLong(uid -> Hashing.murmur3_128().hashLong(uid).asLong())
                        .sum(),
                isStopped,
                measures.values().stream().mapToLong(ShardMeter.Measure::offset).sum(),
                measures.values().stream()
                        .mapToLong(ShardMeter.Measure::nextOffset)
                        .sum());
        // A reset moves the offsets of a stopped group, which is no progress of the workers that start afterward.
        if (samples.removeIf(sample -> sample.isStopped() != isStopped)) {
            rates = new Rates(0, rates.incoming());
        }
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
        if (isStopped && !movesSteadily()) {
            rates = new Rates(0, rates.incoming());
        }
        return rates;
    }

    /** Kafka consumers that assign their own partitions commit without being members. Unlike a reset, they do so again and again. */
    private boolean movesSteadily() {
        List<Sample> kept = List.copyOf(samples);
        return kept.size() == KEPT
                && IntStream.range(1, KEPT)
                        .allMatch(i -> kept.get(i).processed() > kept.get(i - 1).processed());
    }
}
