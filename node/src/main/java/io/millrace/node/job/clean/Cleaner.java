package io.millrace.node.job.clean;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.RetentionGrace;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.removal.Hold;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.job.JobKind;
import io.millrace.node.job.JobRunner;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts the partitions that this node leads, one at a time, beginning with the dirtiest. A pass that fails is retried with
 * a backoff, and does not hold up other partitions. Between passes, the {@link Sweeper} cleans their ancestors in other partitions.
 * Only {@link #stalls} may be called concurrently with {@link #step}.
 */
public final class Cleaner {

    private static final Logger LOG = LoggerFactory.getLogger(Cleaner.class);
    private static final Duration AUDIT_PAUSE = Duration.ofMillis(50);

    private final Environment env;
    private final ClusterView view;
    private final MetadataFreshness freshness;
    private final ShardRewriter rewriter;
    private final Supplier<CleanerSettings> settings;
    private final LongPredicate isAudited;
    private final UnreadRecords unread;
    private final RandomSource random;
    private final JobFailures<PartitionKey> failures;
    private final List<JobFailures<PartitionKey>> allFailures;
    private final CleanerMetrics metrics;
    private final Sweeper sweeper;

    /** The partitions that were due at the last survey, most urgent first. */
    private final Deque<PartitionKey> due = new ArrayDeque<>();

    private @Nullable CleanPass pass;

    /** Whether the next survey follows at once, because a pass may have left work behind. */
    private boolean surveyNow = true;

    /** @param isAudited whether the replicas of a shard are being compared, which a replacement would prevent */
    public Cleaner(
            Environment env,
            ClusterView view,
            MetadataFreshness freshness,
            ShardRewriter rewriter,
            AncestorLeaders ancestors,
            Supplier<CleanerSettings> settings,
            LongPredicate isAudited,
            UnreadRecords unread,
            JobRunner jobs,
            CollectorRegistry registry) {
        this.env = env;
        this.view = view;
        this.freshness = freshness;
        this.rewriter = rewriter;
        this.settings = settings;
        this.isAudited = isAudited;
        this.unread = unread;
        random = env.random("cleaner");
        failures = jobs.failures(JobKind.CLEANER);
        JobFailures<PartitionKey> sweepFailures = jobs.failures(JobKind.CLEANER);
        allFailures = List.of(failures, sweepFailures);
        metrics = new CleanerMetrics(allFailures, registry).register(registry);
        sweeper = new Sweeper(env, view, freshness, rewriter, ancestors, settings, sweepFailures, metrics);
    }

    /** Returns why cleaning keeps failing, by the UID of the stream. */
    public Map<Long, String> stalls() {
        Map<Long, String> reasons = new TreeMap<>();
        allFailures.forEach(list -> list.stalls()
                .forEach((key, stall) ->
                        reasons.putIfAbsent(key.streamUid(), "Partition " + key.number() + ": " + stall.reason())));
        return reasons;
    }

    /** Does a bounded amount of work, and returns how long to pause before the next call. It blocks on the disk and the log. */
    public Duration step() {
        CleanPass running = pass;
        if (running != null) {
            return advance(running);
        }
        if (!due.isEmpty()) {
            begin(due.removeFirst());
            return Duration.ZERO;
        }
        if (sweeper.hasWork()) {
            return sweeper.step();
        }
        if (!surveyNow) {
            surveyNow = true;
            return settings.get().interval();
        }
        surveyNow = false;
        survey();
        return Duration.ZERO;
    }

    private void survey() {
        Map<PartitionKey, Double> urgencies = new LinkedHashMap<>();
        Set<PartitionKey> led = new HashSet<>();
        List<LedChain> chains = view.image().streams().values().stream()
                .filter(Cleaner::isCleaned)
                .flatMap(stream -> LedChain.all(view, stream).stream())
                .toList();
        for (LedChain chain : chains) {
            led.add(PartitionKey.of(chain));
            if (!failures.mustWait(PartitionKey.of(chain)) && obstacle(chain).isEmpty()) {
                plan(chain).ifPresent(plan -> urgencies.put(PartitionKey.of(chain), plan.urgency()));
            }
        }
        failures.retain(led);
        sweeper.survey(chains);
        urgencies.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .forEach(entry -> due.add(entry.getKey()));
    }

    /**
     * Returns the time by which records age, or 0 if nothing is due. That is so during a grace period, and while the cluster's time is
     * unknown or in doubt, which the controllers report.
     */
    static long cleaningTime(StreamInfo stream, TimeSource time) {
        return RetentionGrace.postponesCleaning(stream, time.clusterTime())
                ? 0
                : time.clusterTime().expiryMillis();
    }

    private Optional<CleanPlan> plan(LedChain chain) {
        try {
            long now = cleaningTime(chain.stream(), env.time());
            Optional<CleanPlan> plan = now == 0
                    ? Optional.empty()
                    : CleanPlan.of(
                            chain.stream().topic(),
                            chain.state(),
                            chain,
                            Math.min(
                                    chain.firstNeededTombstone(view.image().cluster()),
                                    chain.firstHeld(shard -> unread.holds(view.image(), chain.stream(), shard))),
                            now);
            if (plan.isEmpty()) {
                failures.succeeded(PartitionKey.of(chain));
            }
            return plan;
        } catch (RuntimeException e) {
            failed(chain, e);
            return Optional.empty();
        }
    }

    /** The metadata is confirmed first, because compaction may have just been turned off. */
    private void begin(PartitionKey key) {

        boolean confirmed = freshness.confirm().join();
        current(key.streamUid())
                .flatMap(stream -> Partitions.get(stream, key.number())
                        .flatMap(partition -> LedChain.find(view, stream, partition)))
                .ifPresent(chain -> {
                    if (confirmed) {
                        plan(chain).ifPresent(plan -> begin(chain, plan));
                    } else {
                        failed(chain, unconfirmed());
                    }
                });
    }

    /** A plan that was made before a backup began contains nothing that a restore of that backup discards. */
    private void begin(LedChain chain, CleanPlan plan) {
        if (!freshness.confirm().join() || obstacle(chain).isPresent()) {
            return;
        }
        LOG.debug("Cleaning {} from offset {} to {}", chain, plan.dirtyFrom(), plan.dirtyTo());
        KeyOffsets map =
                new KeyOffsets(plan.dirtyTo() - plan.dirtyFrom(), settings.get().mapBytes(), random);
        pass = new CleanPass(
                chain, plan, map, chain.keepsAllTombstones(view.image().cluster()), rewriter, env.time());
    }

    private Duration advance(CleanPass running) {
        LedChain chain = running.chain();
        Optional<StreamInfo> stream = current(chain.stream().uid())
                .filter(now -> now.topic().equals(chain.stream().topic()));
        Optional<Hold> hold = obstacle(chain);
        if (stream.isEmpty()
                || !chain.isStillLed()
                || hold.filter(it -> it != Hold.BACKUP).isPresent()) {
            pass = null;
            return Duration.ZERO;
        }
        // A backup holds all other partitions too, and frequent backups must not keep a long pass from ending.
        if (hold.isPresent()) {
            return settings.get().interval();
        }
        if (running.nextShard().filter(isAudited::test).isPresent()) {
            return AUDIT_PAUSE;
        }
        long startNanos = env.time().monotonicNanos();
        try {
            CleanPass.Step step = running.step(stream.get());
            metrics.stepped(step);
            if (running.isDone()) {
                pass = null;
                surveyNow |= running.hasLeftWork();
                failures.succeeded(PartitionKey.of(chain));
                metrics.completed();
            }
            Duration took = Duration.ofNanos(env.time().monotonicNanos() - startNanos);
            return settings.get()
                    .pauseAfter(
                            step.readBytes(),
                            took,
                            chain.replica().log().status().pendingBytes() > 0);
        } catch (RuntimeException e) {
            pass = null;
            failed(chain, e);
            return Duration.ZERO;
        }
    }

    private void failed(LedChain chain, RuntimeException cause) {
        if (chain.isStillLed() && obstacle(chain).isEmpty()) {
            metrics.failed();
            failures.failed(PartitionKey.of(chain), "Cleaning " + chain, cause);
        }
    }

    private Optional<Hold> obstacle(LedChain chain) {
        return chain.obstacle(view.image().cluster(), env.time().clusterTime());
    }

    private Optional<StreamInfo> current(long streamUid) {
        return view.image().stream(streamUid).filter(Cleaner::isCleaned);
    }

    static MillraceException unconfirmed() {
        return new MillraceException(
                ErrorCode.UNAVAILABLE, "No controller has confirmed that the stream is still compacted.");
    }

    static boolean isCleaned(StreamInfo stream) {
        return stream.topic().isCleaned() && stream.status() != StreamStatus.DELETING;
    }
}
