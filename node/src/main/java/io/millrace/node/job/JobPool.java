package io.millrace.node.job;

import io.millrace.common.env.TimeSource;
import io.millrace.common.job.JobFailures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs pieces of work on a few threads. Each step of their job replaces the list of waiting work, which has at most one piece for
 * each subject. Thread-safe.
 */
public final class JobPool {
    public static final int THREADS = 4;

    private final Executor threads;
    private final JobFailures<String> failures;
    private final TimeSource time;
    private final Deque<Work> waiting = new ArrayDeque<>();
    private final Map<String, Long> runningSince = new HashMap<>();
    private int workers;

    /**
     * A piece of work.
     *
     * @param subject says what it does, as the subject of a sentence, and identifies it
     * @param step returns whether there is more to do at once
     */
    public record Work(String subject, BooleanSupplier step) {}

    JobPool(Executor threads, JobFailures<String> failures, TimeSource time) {
        this.threads = threads;
        this.failures = failures;
        this.time = time;
    }

    /** Makes this the work that waits, in this order. */
    public void replace(List<Work> wanted) {
        int more;
        synchronized (this) {
            Map<String, Work> bySubject = new LinkedHashMap<>();
            wanted.forEach(work -> bySubject.putIfAbsent(work.subject(), work));
            failures.retain(bySubject.keySet());
            waiting.clear();
            bySubject.values().stream()
                    .filter(work -> !runningSince.containsKey(work.subject()) && !failures.mustWait(work.subject()))
                    .forEach(waiting::add);
            more = Math.min(THREADS - workers, waiting.size());
            workers += more;
        }
        for (int i = 0; i < more; i++) {
            threads.execute(this::work);
        }
    }

    /** Returns a sentence for each piece that keeps failing or does not end. */
    public synchronized List<String> problems() {
        List<String> problems = new ArrayList<>(failures.sentences());
        runningSince.forEach((subject, nanos) -> {
            if (time.monotonicNanos() - nanos >= JobRunner.MAX_STEP_TIME.toNanos()) {
                problems.add(JobRunner.overdue(subject));
            }
        });
        problems.sort(Comparator.naturalOrder());
        return problems;
    }

    private void work() {
        for (Work work = next(); work != null; work = next()) {
            boolean more = false;
            try {
                more = work.step().getAsBoolean();
                failures.succeeded(work.subject());
            } catch (RuntimeException e) {
                failures.failed(work.subject(), work.subject(), e);
            }
            ended(work, more);
        }
    }

    private synchronized @Nullable Work next() {
        Work work = waiting.poll();
        if (work == null) {
            workers--;
        } else {
            runningSince.put(work.subject(), time.monotonicNanos());
        }
        return work;
    }

    private synchronized void ended(Work work, boolean more) {
        runningSince.remove(work.subject());
        if (more) {
            waiting.add(work);
        }
    }
}
