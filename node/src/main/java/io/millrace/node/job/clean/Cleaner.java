package io.millrace.node.job.clean;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.PartitionInfo;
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
 * a backoff, and does not hold up other partitions. Only {@link #stalls} may be called concurrently with {@link #step}.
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
    private final CleanerMetrics metrics;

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
        metrics = new CleanerMetrics(failures, registry).register(registry);
    }

    /** Returns why cleaning keeps failing, by the UID of the stream. */
    public Map<Long, String> stalls() {
        Map<Long, String> reasons = new TreeMap<>();
        failures.stalls()
                .forEach((key, stall) ->
                        reasons.putIfAbsent(key.streamUid(), "Partition " + key.number() + ": " + stall.reason()));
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
        for (StreamInfo stream : view.image().streams().values()) {
            for (PartitionInfo partition : isCleaned(stream) ? Partitions.all(stream) : List.<PartitionInfo>of()) {
                LedChain.find(view, stream, partition).ifPresent(chain -> {
                    led.add(PartitionKey.of(chain));
                    if (!failures.mustWait(PartitionKey.of(chain))
                            && obstacle(chain).isEmpty()) {
                        plan(chain).ifPresent(plan -> urgencies.put(PartitionKey.of(chain), plan.urgency()));
                    }
                });
            }
        }
        failures.retain(led);
        urgencies.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .forEach(entry -> due.add(entry.getKey()));
    }

    /** Nothing is due while the cluster's time is unknown or in doubt, which the controllers report. */
    private Optional<CleanPlan> plan(LedChain chain) {
        long now = env.time().clusterTime().expiryMillis();
        try {
            Optional<CleanPlan> plan = now == 0
                            || RetentionGrace.postponesCleaning(
                                    chain.stream(), env.time().clusterTime().millis())
                    ? Optional.empty()
                    : CleanPlan.of(
                            chain.stream().topic(),
                            chain.state(),
                            chain,
                            chain.firstHeld(shard -> unread.holds(view.image(), chain.stream(), shard)),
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
                        failed(
                                chain,
                                new MillraceException(
                                        ErrorCode.UNAVAILABLE,
                                        "No controller has confirmed that the stream is still compacted."));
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
        pass = new CleanPass(chain, plan, map, rewriter, env.time());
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
        return chain.obstacle(chain.replica()
                .holds()
                .withAnnounced(view.image().cluster(), env.time().clusterTime()));
    }

    private Optional<StreamInfo> current(long streamUid) {
        return view.image().stream(streamUid).filter(Cleaner::isCleaned);
    }

    private static boolean isCleaned(StreamInfo stream) {
        return stream.topic().isCleaned() && stream.status() != StreamStatus.DELETING;
    }
}
