package io.millrace.workers;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one worker running on this server for each active definition. It starts missing workers, replaces those whose
 * definition has changed, stops those that are no longer wanted, and restarts failed ones after a pause.
 *
 * <p>One thread, usually that of a {@link PeriodicTask}, calls {@link #reconcile} and {@link #stopAll}; both may block.
 * Any thread may call {@link #check}, {@link #stall} and {@link #stopStarting}.
 */
public final class WorkerRunner {

    private static final Logger LOG = LoggerFactory.getLogger(WorkerRunner.class);
    private static final Duration RESTART_DELAY = Duration.ofSeconds(5);

    /** A restarted worker counts as stalled for this long. Otherwise one that fails after every start would appear healthy. */
    private static final Duration PROBATION = Duration.ofSeconds(30);

    private static final String NO_START = "the worker cannot start: ";

    /**
     * A worker that should be running.
     *
     * @param revision compared with {@code equals}; the worker is replaced when it changes
     * @param start starts the worker, or throws an exception
     */
    public record Definition(Object revision, Supplier<Worker> start) {}

    private record Running(Object revision, Worker worker, long startedNanos) {}

    private final String kind;
    private final TimeSource time;
    private final Function<RuntimeException, String> reasons;
    private final Map<String, Running> running = new ConcurrentHashMap<>();
    private final Map<String, Stall> failed = new ConcurrentHashMap<>();
    private final Map<String, Long> notBefore = new HashMap<>();
    private final Set<String> checking = ConcurrentHashMap.newKeySet();
    /** The definitions whose failure to reach the controllers has been logged. */
    private final Set<String> unreported = ConcurrentHashMap.newKeySet();

    private volatile boolean stopping;

    /**
     * Creates a runner without workers.
     *
     * @param kind names the definitions in logs and thread names, such as {@code Delivery}
     * @param reasons describes a failure to start for the user
     */
    public WorkerRunner(String kind, TimeSource time, Function<RuntimeException, String> reasons) {
        this.kind = kind;
        this.time = time;
        this.reasons = reasons;
    }

    /** Starts and stops workers so that they match the active definitions, which are given by name. */
    public void reconcile(Map<String, Definition> active) {
        Map.copyOf(running).forEach((name, one) -> review(name, one, active.get(name)));
        failed.keySet().retainAll(active.keySet());
        notBefore.keySet().retainAll(active.keySet());
        active.forEach(this::start);
    }

    private void review(String name, Running one, @Nullable Definition wanted) {
        Optional<String> failure = one.worker().failure();
        if (wanted == null
                || !wanted.revision().equals(one.revision())
                || failure.isPresent()
                || one.worker().isOutdated()) {
            running.remove(name);
            one.worker().close();
        }
        if (failure.isPresent()) {
            delayRestart(name, failure.get());
        } else if (time.monotonicNanos() - one.startedNanos() > PROBATION.toNanos()) {
            failed.remove(name);
        }
    }

    private void start(String name, Definition definition) {
        long now = time.monotonicNanos();
        if (stopping || running.containsKey(name) || now - notBefore.getOrDefault(name, now) < 0) {
            return;
        }
        try {
            running.put(
                    name, new Running(definition.revision(), definition.start().get(), now));
            notBefore.remove(name);
            failed.computeIfPresent(name, (key, stall) -> stall.reason().startsWith(NO_START) ? null : stall);
        } catch (RuntimeException e) {
            delayRestart(name, NO_START + reasons.apply(e));
            LOG.warn("{} {} cannot start on this server; retrying: {}", kind, SafeText.of(name), e.getMessage());
        }
    }

    private void delayRestart(String name, String reason) {
        long since =
                Optional.ofNullable(failed.get(name)).map(Stall::sinceMillis).orElseGet(time::wallMillis);
        failed.put(name, new Stall(Stall.Cause.WORKER, since, reason));
        notBefore.put(name, time.monotonicNanos() + RESTART_DELAY.toNanos());
    }

    /**
     * Starts a check of the named definition, unless one is under way. The caller repeats this until the definition shows the result.
     *
     * @param check reports its result to the controllers, or throws MillraceException
     */
    public void check(String name, Executor executor, Runnable check) {
        if (stopping || !checking.add(name)) {
            return;
        }
        executor.execute(() -> {
            try {
                check.run();
                unreported.remove(name);
            } catch (MillraceException e) {
                if (unreported.add(name)) {
                    LOG.warn(
                            "{} {} cannot report to the controllers; retrying: {}",
                            kind,
                            SafeText.of(name),
                            e.getMessage());
                }
            } finally {
                checking.remove(name);
            }
        });
    }

    /** Returns what keeps the named worker from making progress, or empty if nothing does. */
    public Optional<Stall> stall(String name) {
        return Optional.ofNullable(failed.get(name))
                .or(() -> Optional.ofNullable(running.get(name))
                        .flatMap(it -> it.worker().stall()));
    }

    /** Prevents further starts and checks, including those of a reconciliation that is in progress. */
    public void stopStarting() {
        stopping = true;
    }

    /** Stops all workers in parallel, because each may wait for its destination. */
    public void stopAll() {
        List<Running> all = List.copyOf(running.values());
        running.clear();
        ExecutorService closers =
                WorkerThreads.pool("millrace-" + kind.toLowerCase(Locale.ROOT) + "-close-", Math.max(1, all.size()));
        all.forEach(one -> closers.execute(one.worker()::close));
        WorkerThreads.stop(closers);
    }
}
