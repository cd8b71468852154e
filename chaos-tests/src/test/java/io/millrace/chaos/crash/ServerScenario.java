package io.millrace.chaos.crash;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/**
 * A single server under a mixed load. The first run begins with no data directory. Each of the next ones recovers from a crash
 * of the run before it, so that recoveries are interrupted too. The load has rolls, purges, packs, final log files,
 * compaction, expiry and deleted topics. Each state must have every acknowledged record, and none of the deleted topics.
 */
final class ServerScenario implements Scenario {
    /** The kept records add up, and make each check slower, so a chain of recoveries ends after this many runs. */
    private static final int GENERATIONS = 4;

    /** A long interval lets the store link log files that its durable state has not reached. A short one adds flushes. */
    private static final List<Integer> FLUSH_SECONDS = List.of(3, 1, 4, 2, 3);

    private int runs;

    @Override
    public Set<Step> covers() {
        return Set.of(
                Step.ROLL, Step.PURGE, Step.FLUSH, Step.BLOB, Step.PACK, Step.LOG_FILE_DELETION, Step.PACK_DELETION);
    }

    @Override
    public Recording record(Site site, Optional<Recording> previous, Random random) throws IOException {
        Trace before = Trace.of(Image.EMPTY);
        Promises promises = Promises.none();
        if (runs % GENERATIONS != 0) {
            Trace last = previous.orElseThrow().trace();
            int point = last.operations().size() - 1 - random.nextInt(last.own().size() / 2);
            before = Crash.any(random).survivor(last.through(point), random);
            promises = previous.orElseThrow().promisesAt(point);
        }
        TraceRecorder recorder = new TraceRecorder(before);
        Ledger ledger = new Ledger(promises, recorder::position);
        Duration flushInterval = Duration.ofSeconds(FLUSH_SECONDS.get(runs++ % FLUSH_SECONDS.size()));
        try (RunningServer server =
                new RunningServer(site.single(recorder.root().resolve(DATA), flushInterval))) {
            server.awaitReady();
            RecoveryCheck.verify(server, promises, "after a recorded recovery");
            work(server, new Load(server, ledger, random), recorder);
            RecoveryCheck.verify(server, ledger.latest(), "without a further crash");
        }
        return new Recording(recorder.finish(), ledger);
    }

    private void work(RunningServer server, Load load, TraceRecorder recorder) {
        String small = "small-" + runs;
        String large = "large-" + runs;
        load.create(Load.KEPT, Load.COMPACTED, Load.BRIEF, small, large);
        load.smallBlocks(1.5, Load.COMPACTED, Load.BRIEF, small);
        load.trickleUntil("the store is flushed", () -> Step.FLUSH.countIn(recorder.trace()) > 0);
        load.smallBlocks(1, Load.COMPACTED, small);
        load.largeBlocks(3.2, large);
        load.trickleUntil("a log file is final", () -> server.sum("millrace_store_adopted_files_total") > 0);
        load.smallBlocks(1.5, Load.COMPACTED, Load.BRIEF);
        load.delete(large);
        load.delete(small);
        load.trickleUntil(
                "the trace has " + covers(),
                () -> covers().stream().allMatch(step -> step.countIn(recorder.trace()) > 0));
    }

    @Override
    public boolean check(Site site, Path state, Promises promises) throws IOException {
        try (RunningServer server = new RunningServer(site.single(state.resolve(DATA)))) {
            RecoveryCheck.run(server, promises);
        }
        return true;
    }
}
