package io.millrace.node.job;

import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.job.JobFailures;
import io.prometheus.client.Collector;
import io.prometheus.client.Collector.MetricFamilySamples;
import io.prometheus.client.GaugeMetricFamily;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Paces the background jobs of a node, retries them with a backoff, and reports those that make no progress. A job is a step that is
 * repeated. If it works on many shards, it gets {@link #failures} or a {@link #pool} here, so that one shard does not stop the others.
 * Thread-safe.
 */
public final class JobRunner extends Collector implements AutoCloseable {

    static final Duration MAX_STEP_TIME = Duration.ofMinutes(5);
    private static final int MAX_LISTED_STALLS = 5;

    private final Environment env;
    private final List<Loop> loops = new CopyOnWriteArrayList<>();
    private final List<Source> sources = new CopyOnWriteArrayList<>();
    private volatile boolean closed;

    /** @param general false for the stalls that the status shows with their stream or with the tier */
    private record Source(JobKind kind, boolean general, Supplier<List<String>> stalls) {}

    public JobRunner(Environment env) {
        this.env = env;
    }

    /**
     * Repeats a step until the runner is closed. The job has one task or timer at a time.
     *
     * @param step returns the pause before the next step
     */
    public void repeat(JobKind kind, Executor executor, Duration firstPause, Supplier<Duration> step) {
        Loop loop = new Loop(kind, executor, step);
        loops.add(loop);
        sources.add(new Source(kind, true, loop::stalls));
        loop.schedule(firstPause);
    }

    /** Repeats a step with a fixed pause. */
    public void every(JobKind kind, Executor executor, Duration pause, Runnable step) {
        repeat(kind, executor, pause, () -> {
            step.run();
            return pause;
        });
    }

    /** Returns a new list of a job's failing work. */
    public <K> JobFailures<K> failures(JobKind kind) {
        JobFailures<K> failures = new JobFailures<>(kind.policy(), env.time());
        sources.add(new Source(kind, kind != JobKind.CLEANER, failures::sentences));
        return failures;
    }

    /** Returns a new pool for a job's work that waits for other systems. Its owner lists the pool's stalls in the status. */
    public JobPool pool(JobKind kind, Executor threads) {
        JobPool pool = new JobPool(threads, new JobFailures<>(kind.policy(), env.time()), env.time());
        sources.add(new Source(kind, false, pool::problems));
        return pool;
    }

    /** Returns the first stalls as sentences, for the cluster's status. */
    public List<String> stalls() {
        return sources.stream()
                .filter(Source::general)
                .flatMap(source -> source.stalls().get().stream())
                .limit(MAX_LISTED_STALLS)
                .toList();
    }

    @Override
    public List<MetricFamilySamples> collect() {
        GaugeMetricFamily stalled = new GaugeMetricFamily(
                "millrace_job_stalls",
                "Pieces of background work on this node that keep failing or do not end.",
                List.of("kind"));
        for (JobKind kind : JobKind.values()) {
            stalled.addMetric(
                    List.of(kind.name().toLowerCase(Locale.ROOT)),
                    sources.stream()
                            .filter(source -> source.kind() == kind)
                            .mapToInt(source -> source.stalls().get().size())
                            .sum());
        }
        return List.of(stalled);
    }

    @Override
    public void close() {
        closed = true;
        loops.forEach(loop -> loop.timer.cancel());
    }

    static String overdue(String subject) {
        return subject + " has been running for more than " + MAX_STEP_TIME.toMinutes() + " minutes.";
    }

    private final class Loop {
        private final JobKind kind;
        private final Executor executor;
        private final Supplier<Duration> step;
        private final JobFailures<JobKind> failures;
        private volatile Timers.Timer timer = () -> {};
        private volatile OptionalLong runningSince = OptionalLong.empty();

        Loop(JobKind kind, Executor executor, Supplier<Duration> step) {
            this.kind = kind;
            this.executor = executor;
            this.step = step;
            failures = new JobFailures<>(kind.policy(), env.time());
        }

        List<String> stalls() {
            long now = env.time().monotonicNanos();
            return now - runningSince.orElse(now) >= MAX_STEP_TIME.toNanos()
                    ? List.of(overdue(kind.subject()))
                    : failures.sentences();
        }

        void schedule(Duration pause) {
            if (pause.isZero()) {
                executor.execute(this::run);
            } else if (!closed) {
                timer = env.timers().after(pause, () -> executor.execute(this::run));
            }
        }

        private void run() {
            if (closed) {
                return;
            }
            runningSince = OptionalLong.of(env.time().monotonicNanos());
            Duration pause = kind.policy().backoff().max();
            try {
                pause = step.get();
                failures.succeeded(kind);
            } catch (RuntimeException e) {
                pause = failures.failed(kind, kind.subject(), e);
            } finally {
                runningSince = OptionalLong.empty();
                schedule(pause);
            }
        }
    }
}
