package io.millrace.node.job.clean;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.removal.Hold;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.replica.state.CleanedPartition;
import io.millrace.node.shard.CleanState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the streams that this node has partitions of need a {@link Sweep}, runs one at a time, and stores the results. The dirty
 * ratio does not apply, because an old value in another partition can make a table wrong. Instead, a stream rests between two sweeps.
 * It runs on the thread of the {@link Cleaner}, between passes.
 */
final class Sweeper {

    /** A stream rests at least this many times as long as its last sweep took. */
    private static final int REST_FACTOR = 4;

    private static final Duration CALL_PAUSE = Duration.ofMillis(5);

    private final TimeSource time;
    private final RandomSource random;
    private final ClusterView view;
    private final MetadataFreshness freshness;
    private final ShardRewriter rewriter;
    private final AncestorLeaders leaders;
    private final Supplier<CleanerSettings> settings;
    private final JobFailures<PartitionKey> failures;
    private final CleanerMetrics metrics;
    private final Map<Long, Memory> streams = new HashMap<>();
    private final Deque<Long> due = new ArrayDeque<>();
    private final Deque<Sweep.Result> results = new ArrayDeque<>();
    private @Nullable Running running;

    /** What saves work in a stream. It is lost in a restart. */
    private static final class Memory {
        final Set<Integer> emptied = new HashSet<>();
        long restsUntilNanos;

        /** The next sweep begins with this partition, so that a busy one cannot fill every map. */
        int firstPartition;

        Memory(long nowNanos) {
            restsUntilNanos = nowNanos;
        }
    }

    /** @param first one of the sweep's partitions */
    private record Running(Sweep sweep, LedChain first, Memory memory, long startNanos) {}

    Sweeper(
            Environment env,
            ClusterView view,
            MetadataFreshness freshness,
            ShardRewriter rewriter,
            AncestorLeaders leaders,
            Supplier<CleanerSettings> settings,
            JobFailures<PartitionKey> failures,
            CleanerMetrics metrics) {
        time = env.time();
        random = env.random("sweeper");
        this.view = view;
        this.freshness = freshness;
        this.rewriter = rewriter;
        this.leaders = leaders;
        this.settings = settings;
        this.failures = failures;
        this.metrics = metrics;
    }

    /** Finds the streams that are due, given all compacted partitions that this node leads. */
    void survey(List<LedChain> led) {
        Set<PartitionKey> unswept = new HashSet<>();
        Set<Long> wanted = new HashSet<>();
        Set<Long> found = new HashSet<>();
        for (LedChain chain : led) {
            if (chain.unsweptFrom(view.image().cluster()).isPresent()) {
                long uid = chain.stream().uid();
                unswept.add(PartitionKey.of(chain));
                wanted.add(uid);
                Memory memory = streams.computeIfAbsent(uid, any -> new Memory(time.monotonicNanos()));
                if (!found.contains(uid)
                        && time.monotonicNanos() - memory.restsUntilNanos >= 0
                        && range(chain).isPresent()) {
                    found.add(uid);
                    due.add(uid);
                }
            }
        }
        failures.retain(unswept);
        streams.keySet().retainAll(wanted);
    }

    boolean hasWork() {
        return running != null || !results.isEmpty() || !due.isEmpty();
    }

    /** Does a bounded amount of work, and returns the pause before the next call. */
    Duration step() {
        if (running != null) {
            return advance(running);
        }
        if (results.isEmpty()) {
            begin(due.removeFirst());
        } else {
            store(results.removeFirst());
        }
        return Duration.ZERO;
    }

    /** Returns the records of a partition that are old enough to supersede others, and that no sweep has seen. */
    private Optional<Sweep.Range> range(LedChain chain) {
        OptionalLong unswept = chain.unsweptFrom(view.image().cluster());
        long now = Cleaner.cleaningTime(chain.stream(), time);
        if (unswept.isEmpty()
                || now == 0
                || failures.mustWait(PartitionKey.of(chain))
                || obstacle(chain).isPresent()) {
            return Optional.empty();
        }
        try {
            long from = unswept.getAsLong();
            long to = from >= chain.end()
                    ? from
                    : chain.offsetAt(now - CleanPlan.lagMillis(chain.stream().topic(), 0));
            if (to > from) {
                return Optional.of(new Sweep.Range(chain, from, to));
            }
            failures.succeeded(PartitionKey.of(chain));
        } catch (RuntimeException e) {
            failed(chain, e);
        }
        return Optional.empty();
    }

    /**
     * The metadata is confirmed before the ranges are chosen, because compaction may have just been turned off. It is confirmed again
     * afterward, because ranges that were chosen before a backup began contain nothing that a restore of that backup discards.
     */
    private void begin(long streamUid) {
        boolean confirmed = freshness.confirm().join();
        Optional<StreamInfo> stream = view.image().stream(streamUid).filter(Cleaner::isCleaned);
        Memory memory = streams.get(streamUid);
        if (stream.isEmpty() || memory == null) {
            return;
        }
        List<Sweep.Range> ranges = new ArrayList<>();
        List<LedChain> led = LedChain.all(view, stream.get());
        led.forEach(chain -> range(chain).ifPresent(ranges::add));
        if (!confirmed || !freshness.confirm().join()) {
            ranges.forEach(range -> failed(range.chain(), Cleaner.unconfirmed()));
            return;
        }
        ranges.removeIf(range -> obstacle(range.chain()).isPresent());
        if (ranges.isEmpty()) {
            return;
        }
        ranges.sort(Comparator.comparing(range -> range.chain().number() < memory.firstPartition));
        long offsets =
                ranges.stream().mapToLong(range -> range.to() - range.from()).sum();
        LaterKeys later = new LaterKeys(new KeyOffsets(offsets, settings.get().mapBytes(), random));
        HashEvidence evidence = new HashEvidence(
                stream.get(),
                led.stream().anyMatch(chain -> chain.state().swept().below() > 0));
        running = new Running(
                new Sweep(stream.get(), ranges, later, evidence, memory.emptied, rewriter, leaders, time),
                ranges.get(0).chain(),
                memory,
                time.monotonicNanos());
    }

    private Duration advance(Running now) {
        Sweep sweep = now.sweep();
        if (view.image().stream(sweep.stream().uid())
                .filter(stream -> Cleaner.isCleaned(stream)
                        && stream.topic().equals(sweep.stream().topic()))
                .isEmpty()) {
            running = null;
            return Duration.ZERO;
        }
        if (now.first().isStillLed() && obstacle(now.first()).equals(Optional.of(Hold.BACKUP))) {
            return settings.get().interval();
        }
        long startNanos = time.monotonicNanos();
        Optional<CleanPass.Step> step = sweep.step();
        if (step.isEmpty()) {
            return CALL_PAUSE;
        }
        metrics.stepped(step.get());
        if (sweep.isDone()) {
            finish(now);
        }
        return settings.get()
                .pauseAfter(
                        step.get().readBytes(),
                        Duration.ofNanos(time.monotonicNanos() - startNanos),
                        now.first().replica().log().status().pendingBytes() > 0);
    }

    private void finish(Running done) {
        running = null;
        results.addAll(done.sweep().results());
        Optional<LedChain> filledBy = done.sweep().filledBy();
        if (filledBy.isPresent()) {
            done.memory().firstPartition = filledBy.get().number() + 1;
            return;
        }
        long now = time.monotonicNanos();
        long protectionNanos = Duration.ofMillis(
                        CleanPlan.protectionMillis(done.sweep().stream().topic(), 0))
                .toNanos();
        done.memory().restsUntilNanos = now + Math.max(protectionNanos, REST_FACTOR * (now - done.startNanos()));
    }

    private void store(Sweep.Result result) {
        LedChain chain = result.chain();
        if (result instanceof Sweep.Failed failed) {
            failed(chain, failed.cause());
        } else if (result instanceof Sweep.TooFewKeys) {
            failures.succeeded(PartitionKey.of(chain));
        } else if (result instanceof Sweep.Swept swept
                && chain.isStillLed()
                && obstacle(chain).filter(hold -> hold != Hold.BACKUP).isEmpty()) {
            try {
                CleanState after = chain.state()
                        .afterSweep(
                                swept.from(),
                                swept.progress(),
                                time.clusterTime().millis());
                var unused = ShardRewriter.commit(
                        chain.replica(), new CleanedPartition(chain.last().shardUid(), after).command());
                failures.succeeded(PartitionKey.of(chain));
            } catch (RuntimeException e) {
                failed(chain, e);
            }
        }
    }

    private void failed(LedChain chain, RuntimeException cause) {
        if (chain.isStillLed() && obstacle(chain).isEmpty()) {
            metrics.failed();
            failures.failed(PartitionKey.of(chain), "Cleaning the ancestors of " + chain, cause);
        }
    }

    private Optional<Hold> obstacle(LedChain chain) {
        return chain.obstacle(view.image().cluster(), time.clusterTime());
    }
}
