package io.millrace.chaos.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.crash.Scenario.Recording;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Records one scenario several times, and checks states of each recording. It runs in a JVM with {@code trace.c}. A server
 * mostly waits for its timers, so several states are checked at once.
 */
final class Explorer {
    private static final int PARALLEL_STATES = 6;
    private static final int STATES_OF_RECORDING = 60;

    /** A bug that breaks every state would otherwise fill the disk, and cost a timeout for each. */
    private static final int MAX_FAILURES = 20;

    private final Subject subject;
    private final Path failures;
    private final Site recordingSite;
    private final BlockingQueue<Site> sites = new ArrayBlockingQueue<>(PARALLEL_STATES);
    private final PrintStream report;
    private final CrashPoints points = new CrashPoints();
    private final Map<Step, Long> steps = new EnumMap<>(Step.class);
    private final AtomicInteger passed = new AtomicInteger();
    private final AtomicInteger served = new AtomicInteger();
    private final AtomicInteger failed = new AtomicInteger();
    private Duration checking = Duration.ZERO;

    /** A crash after the operation with an index. */
    private record Cut(int point, Crash crash) {}

    /**
     * @param work an empty directory
     * @param failures where states that fail are saved
     */
    Explorer(Subject subject, Path work, Path failures, PrintStream report) {
        this.subject = subject;
        this.failures = failures;
        this.report = report;
        recordingSite = new Site(work.resolve("recording"));
        for (int i = 0; i < PARALLEL_STATES; i++) {
            sites.add(new Site(work.resolve("check-" + i)));
        }
    }

    /** Returns whether all states have passed. */
    boolean explore(int states, long seed) throws IOException, InterruptedException, ExecutionException {
        Random random = new Random(seed);
        Scenario scenario = subject.newScenario();
        // Only a second run of the server begins with a recovery.
        int recordings = Math.max(subject == Subject.SERVER ? 2 : 1, states / STATES_OF_RECORDING);
        Optional<Recording> previous = Optional.empty();
        for (int i = 0; i < recordings && failed.get() < MAX_FAILURES; i++) {
            Recording recording = scenario.record(recordingSite, previous, new Random(random.nextLong()));
            for (Step step : scenario.covers()) {
                long count = step.countIn(recording.trace());
                assertThat(count).as("%s in the trace of the %s", step, subject).isPositive();
                steps.merge(step, count, Long::sum);
            }
            checkStates(recording, (i + 1) * states / recordings - i * states / recordings, random, seed);
            previous = Optional.of(recording);
        }
        report.printf(
                Locale.ROOT,
                "%s: %d states passed, %d of them with a running server, and %d failed, at %s; %.2f s of CPU for each%n"
                        + "  traces: %d, with %s%n",
                subject,
                passed.get(),
                served.get(),
                failed.get(),
                points,
                checking.toMillis() / 1000.0 / Math.max(1, passed.get() + failed.get()),
                recordings,
                steps);
        return failed.get() == 0;
    }

    private void checkStates(Recording recording, int count, Random random, long seed)
            throws InterruptedException, ExecutionException {
        List<Callable<Void>> checks = new ArrayList<>();
        for (Cut cut : cuts(recording, count, random)) {
            Random choices = new Random(random.nextLong());
            checks.add(() -> {
                if (failed.get() < MAX_FAILURES) {
                    check(state(recording, cut.point(), cut.crash(), choices), seed);
                }
                return null;
            });
        }
        Duration before = cpuTime();
        ExecutorService threads = Executors.newFixedThreadPool(PARALLEL_STATES);
        try {
            for (Future<Void> check : threads.invokeAll(checks)) {
                check.get();
            }
        } finally {
            threads.shutdown();
        }
        checking = checking.plus(cpuTime().minus(before));
    }

    private List<Cut> cuts(Recording recording, int count, Random random) {
        // A missing sync shows best at the moment when a command has just reported success.
        List<Cut> cuts = new ArrayList<>();
        recording.milestones().forEach(point -> cuts.add(new Cut(point, Crash.SYNCED)));
        // Appends are synced at once, so few other states have a torn tail.
        for (Crash crash : List.of(Crash.HALF, Crash.PAGES)) {
            CrashPoints.longAppend(recording.trace(), random).ifPresent(point -> cuts.add(new Cut(point, crash)));
        }
        cuts.subList(Math.min(cuts.size(), count / 2), cuts.size()).clear();
        points.choose(recording.trace(), count - cuts.size(), random)
                .forEach(point -> cuts.add(new Cut(point, Crash.any(random))));
        return cuts;
    }

    private CrashState state(Recording recording, int point, Crash crash, Random random) throws IOException {
        Operation last = recording.trace().operations().get(point);
        String origin = crash + " after operation " + point + ", " + last.type() + " " + last.path();
        return CrashState.of(
                new CrashState.Description(subject, origin, recording.promisesAt(point)),
                crash.leave(recording.trace().through(point), random),
                recording.companions());
    }

    private void check(CrashState state, long seed) throws IOException, InterruptedException {
        Site site = sites.take();
        try {
            if (state.check(site)) {
                served.incrementAndGet();
            }
            passed.incrementAndGet();
        } catch (AssertionError | IOException | RuntimeException e) {
            Path saved = failures.resolve(subject + "-" + seed + "-" + failed.incrementAndGet());
            state.save(saved);
            report.printf(
                    "FAILED: %s, %s%n  %.1000s%n  To check this state again, add -Dcrash.state=%s%n",
                    subject, state.description().origin(), e.toString().strip(), saved);
            e.printStackTrace();
        } finally {
            sites.add(site);
        }
    }

    private static Duration cpuTime() {
        return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    }
}
