package io.millrace.node.job.tier;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the work that waits for the store on a few threads. Each run of {@link TierTask} replaces the list of waiting jobs,
 * which has at most one for each subject. A job that fails is held back for a growing time. Thread-safe.
 */
final class TierJobs {
    static final int THREADS = 4;

    private static final Logger LOG = LoggerFactory.getLogger(TierJobs.class);
    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(30);
    /** Single failures are normal, for example when a leader changes. */
    private static final int REPORTED_FAILURES = 3;

    private static final Duration STALLED_AFTER = Duration.ofMinutes(5);

    private final Executor threads;
    private final TimeSource time;
    private final Deque<Job> waiting = new ArrayDeque<>();
    private final Map<Job, Long> runningSince = new IdentityHashMap<>();
    private final Map<String, Failure> failures = new HashMap<>();
    private int workers;

    /**
     * A piece of work.
     *
     * @param subject says what it does, as the subject of a sentence, and identifies it
     * @param work returns whether there is more to do at once
     */
    record Job(String subject, BooleanSupplier work) {}

    private record Failure(int count, String message, long nanos) {}

    TierJobs(Executor threads, TimeSource time) {
        this.threads = threads;
        this.time = time;
    }

    /** Makes these the jobs that wait, in this order. */
    void replace(List<Job> jobs) {
        int more;
        synchronized (this) {
            Set<String> running =
                    runningSince.keySet().stream().map(Job::subject).collect(Collectors.toSet());
            failures.keySet().retainAll(jobs.stream().map(Job::subject).collect(Collectors.toSet()));
            waiting.clear();
            jobs.stream()
                    .filter(job -> !running.contains(job.subject()) && !isHeldBack(job))
                    .forEach(waiting::add);
            more = Math.min(THREADS - workers, waiting.size());
            workers += more;
        }
        for (int i = 0; i < more; i++) {
            threads.execute(this::work);
        }
    }

    /** Returns a sentence for each job that keeps failing or does not end. */
    synchronized List<String> problems() {
        List<String> problems = new ArrayList<>();
        failures.forEach((subject, failure) -> {
            if (failure.count() >= REPORTED_FAILURES) {
                problems.add(subject + " keeps failing. " + failure.message());
            }
        });
        runningSince.forEach((job, nanos) -> {
            if (time.monotonicNanos() - nanos >= STALLED_AFTER.toNanos()) {
                problems.add(
                        job.subject() + " has been running for more than " + STALLED_AFTER.toMinutes() + " minutes.");
            }
        });
        problems.sort(Comparator.naturalOrder());
        return problems;
    }

    private boolean isHeldBack(Job job) {
        Failure failure = failures.get(job.subject());
        return failure != null
                && time.monotonicNanos() - failure.nanos()
                        < Math.min(MAX_PAUSE.toNanos(), FIRST_PAUSE.toNanos() << Math.min(failure.count() - 1, 10));
    }

    private void work() {
        for (Job job = next(); job != null; job = next()) {
            try {
                ended(job, job.work().getAsBoolean(), null);
            } catch (RuntimeException e) {
                ended(job, false, e);
            }
        }
    }

    private synchronized @Nullable Job next() {
        Job job = waiting.poll();
        if (job == null) {
            workers--;
        } else {
            runningSince.put(job, time.monotonicNanos());
        }
        return job;
    }

    private synchronized void ended(Job job, boolean more, @Nullable RuntimeException failure) {
        runningSince.remove(job);
        Failure before = failures.remove(job.subject());
        if (more) {
            waiting.add(job);
        }
        if (failure != null) {
            int count = before == null ? 1 : before.count() + 1;
            failures.put(
                    job.subject(), new Failure(count, String.valueOf(failure.getMessage()), time.monotonicNanos()));
            if (!(failure instanceof MillraceException)) {
                LOG.error("{} failed", job.subject(), failure);
            } else if (count == REPORTED_FAILURES) {
                LOG.warn("{} keeps failing. {}", job.subject(), failure.getMessage());
            } else {
                LOG.debug("{} failed and will be retried", job.subject(), failure);
            }
        }
    }
}
