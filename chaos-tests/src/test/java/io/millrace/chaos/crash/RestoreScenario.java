package io.millrace.chaos.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.server.data.DataDirectoryException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A restore into a new directory. Until the command has finished, a crash may leave that directory empty, or such that a server
 * rejects it. A server that accepts it must have the whole backup.
 */
final class RestoreScenario implements Scenario {
    private static final String FINISHED = "finished";

    @Override
    public Set<Step> covers() {
        return Set.of(Step.PACK, Step.FINISHED_RESTORE);
    }

    @Override
    public Recording record(Site site, Optional<Recording> previous, Random random) throws IOException {
        Path place = site.directory().resolve("backups");
        FileTree.delete(place);
        Promises saved;
        try (BackedUpServer source = new BackedUpServer(site, random)) {
            saved = source.writeAndBackUp(place);
        }
        TraceRecorder recorder = new TraceRecorder(Trace.of(Image.EMPTY));
        Ledger ledger = new Ledger(saved, recorder::position);
        Path settings = site.single(recorder.root().resolve(DATA));
        assertThat(BackedUpServer.restore(place, settings)).startsWith("0:");
        ledger.milestone(promises -> promises.facts().put(FINISHED, "true"));
        // The first start completes a restore, for example by giving the cluster its ID.
        try (RunningServer server = new RunningServer(settings)) {
            server.awaitReady();
            new Load(server, ledger, random).smallBlocks(0.1, Load.COMPACTED);
        }
        return new Recording(recorder.finish(), ledger);
    }

    @Override
    public boolean check(Site site, Path state, Promises promises) throws IOException {
        boolean finished = promises.facts().containsKey(FINISHED);
        Path data = state.resolve(DATA);
        if (isEmpty(data)) {
            assertThat(finished).as("a finished restore has left no files").isFalse();
            return false;
        }
        try (RunningServer server = new RunningServer(site.single(data))) {
            RecoveryCheck.run(server, promises);
            return true;
        } catch (DataDirectoryException e) {
            if (finished || !e.getMessage().contains("whose restore did not finish")) {
                throw e;
            }
            return false;
        }
    }

    private static boolean isEmpty(Path data) throws IOException {
        if (!Files.exists(data)) {
            return true;
        }
        try (Stream<Path> files = Files.list(data)) {
            return files.allMatch(file -> file.endsWith("millrace.lock"));
        }
    }
}
