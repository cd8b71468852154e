package io.millrace.node.job.clean;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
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
    private final RandomSource random;
    private final CleanerFailures failures = new CleanerFailures();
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
            CollectorRegistry registry) {
        this.env = env;
        this.view = view;
        this.freshness = freshness;
        this.rewriter = rewriter;
        this.settings = settings;
        this.isAudited = isAudited;
        random = env.random("cleaner");
        metrics = new CleanerMetrics(failures, registry).register(registry);
    }

    /** Returns why cleaning keeps failing, by the UID of the stream. */
    public Map<Long, String> stalls() {
        return failures.reasons();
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
                    if (!failures.mustWait(chain, env.time().monotonicNanos())) {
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
            Optional<CleanPlan> plan =
                    now == 0 ? Optional.empty() : CleanPlan.of(chain.stream().topic(), chain.state(), chain, now);
            if (plan.isEmpty()) {
                failures.succeeded(chain);
            }
            return plan;
        } catch (RuntimeException e) {
            failed(chain, e);
            return Optional.empty();
        }
    }

    /** The metadata is confirmed first, because compaction may have just been turned off. */
    private void begin(PartitionKey key) {
        if (isBackupRunning()) {
            LOG.info("Cleaning {} partitions waits for a running backup.", due.size() + 1);
            due.clear();
            return;
        }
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
        if (!freshness.confirm().join() || isBackupRunning()) {
            return;
        }
        LOG.debug("Cleaning {} from offset {} to {}", chain, plan.dirtyFrom(), plan.dirtyTo());
        KeyOffsets map =
                new KeyOffsets(plan.dirtyTo() - plan.dirtyFrom(), settings.get().mapBytes(), random);
        pass = new CleanPass(chain, plan, map, rewriter, env.time());
    }

    private boolean isBackupRunning() {
        return view.image()
                .cluster()
                .backups()
                .isRunning(env.time().clusterTime().expiryMillis());
    }

    private Duration advance(CleanPass running) {
        LedChain chain = running.chain();
        Optional<StreamInfo> stream = current(chain.stream().uid())
                .filter(now -> now.topic().equals(chain.stream().topic()));
        if (stream.isEmpty() || !chain.isStillLed()) {
            pass = null;
            return Duration.ZERO;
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
                failures.succeeded(chain);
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
        if (!chain.isStillLed()) {
            return;
        }
        if (cause instanceof MillraceException) {
            LOG.warn("Cleaning {} has failed and will be retried: {}", chain, cause.getMessage());
        } else {
            LOG.error("Cleaning {} has failed and will be retried", chain, cause);
        }
        metrics.failed();
        failures.failed(chain, String.valueOf(cause.getMessage()), env.time().monotonicNanos());
    }

    private Optional<StreamInfo> current(long streamUid) {
        return view.image().stream(streamUid).filter(Cleaner::isCleaned);
    }

    private static boolean isCleaned(StreamInfo stream) {
        return stream.topic().isCleaned() && stream.status() != StreamStatus.DELETING;
    }
}
