package io.millrace.chaos.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.crash.Promises.Written;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The erasure of a key whose records lie in packs and in the log. All other records must survive a crash. A finished erasure
 * stays finished: its bytes are in no file of the state. An interrupted one finishes when it is run again.
 */
final class ErasureScenario implements Scenario {
    private static final String OTHER = "other";
    private static final String KEY = "forgotten";
    private static final String SECRET = "the value of an erased record";
    private static final String FINISHED = "finished";
    private static final Duration ERASURE_LIMIT = Duration.ofMinutes(3);

    @Override
    public Set<Step> covers() {
        return Set.of(Step.ROLL, Step.PURGE, Step.PACK, Step.PACK_DELETION, Step.LOG_FILE_DELETION);
    }

    /** A first server writes the records, so that the trace has little else than the erasure. */
    @Override
    public Recording record(Site site, Optional<Recording> previous, Random random) throws IOException {
        Path home = site.directory().resolve("erasure");
        Image.EMPTY.write(home);
        Ledger written = Ledger.untraced(Promises.none());
        try (RunningServer server = new RunningServer(site.single(home.resolve(DATA)))) {
            server.awaitReady();
            Load load = new Load(server, written, random);
            load.create(Load.KEPT, OTHER);
            for (int i = 0; i < 6; i++) {
                server.client().put(Load.KEPT, KEY, SECRET.getBytes(UTF_8));
                load.smallBlocks(0.4, OTHER);
            }
            server.await(
                    "the key is in a pack",
                    () -> filesWithSecret(home).stream()
                            .anyMatch(file -> file.toString().endsWith(".pack")));
        }
        TraceRecorder recorder = new TraceRecorder(Trace.of(Image.read(home)));
        Ledger ledger = new Ledger(written.latest(), recorder::position);
        try (RunningServer server =
                new RunningServer(site.single(recorder.root().resolve(DATA)))) {
            server.awaitReady();
            server.client().put(Load.KEPT, KEY, SECRET.getBytes(UTF_8));
            assertThat(erase(server)).as("erased records").isGreaterThanOrEqualTo(7);
            ledger.milestone(promises -> promises.facts().put(FINISHED, "true"));
            new Load(server, ledger, random).smallBlocks(0.1, OTHER);
        }
        return new Recording(recorder.finish(), ledger);
    }

    @Override
    public boolean check(Site site, Path state, Promises promises) throws IOException {
        boolean finished = promises.facts().containsKey(FINISHED);
        if (finished) {
            assertThat(filesWithSecret(state)).as("files with erased bytes").isEmpty();
        }
        try (RunningServer server = new RunningServer(site.single(state.resolve(DATA)))) {
            server.awaitReady();
            if (!finished) {
                RecoveryCheck.verify(server, promises, "before the erasure is repeated");
                erase(server);
            }
            RecoveryCheck.run(server, promises);
            assertThat(RecoveryCheck.read(server.client(), Load.KEPT))
                    .extracting(Written::key)
                    .doesNotContain(KEY);
        }
        assertThat(filesWithSecret(state))
                .as("files with erased bytes after the recovery")
                .isEmpty();
        return true;
    }

    /** An erasure itself waits without limit. This one ends when its client is closed. */
    private static long erase(RunningServer server) {
        AtomicReference<Object> latest = new AtomicReference<>("no progress");
        CompletableFuture<Long> erasure = CompletableFuture.supplyAsync(
                () -> server.client()
                        .erasure()
                        .erase(Load.KEPT, List.of(KEY.getBytes(UTF_8)), Set.of(), latest::set)
                        .erasedRecords(),
                task -> new Thread(task).start());
        Await.until("the erasure ends", ERASURE_LIMIT, erasure::isDone, () -> String.valueOf(latest.get()));
        return erasure.join();
    }

    /** The manual says that an erasure does not reach the saved end of a torn log. */
    private static List<Path> filesWithSecret(Path directory) {
        return FileSearch.filesWith(directory, SECRET).stream()
                .filter(file -> !file.getParent().endsWith("quarantine"))
                .toList();
    }
}
