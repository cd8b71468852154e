package io.millrace.node.store.reclaim;

import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.FileContents;
import io.millrace.node.store.index.Retirements;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.pack.Pack;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Runs one {@link ReclaimJob} at a time on one open database (ADR 0128). The surveys take turns in supplying the jobs, and one whose job
 * has failed rests until the next round. Only the reclaiming thread uses it.
 */
final class ReclaimWorker {

    /** A replacement can keep an input from being emptied once. That it happens this often is reported until the file is gone. */
    private static final int MAX_ATTEMPTS = 3;

    private final ReclaimContext context;
    private final RunTrimmer runs;
    private final DeadLogFiles deadFiles;
    private final LogBacklog backlog;
    private final DatabaseBacklog wholeBlocks;
    /** The last one has supplied the running job. */
    private final Deque<Survey> surveys;

    private final Set<Survey> resting = new HashSet<>();
    private final Map<Path, Integer> failedAttempts = new TreeMap<>();
    private @Nullable ReclaimJob job;
    private Optional<String> failure = Optional.empty();

    ReclaimWorker(ReclaimContext context) {
        this.context = context;
        runs = new RunTrimmer(context);
        deadFiles = new DeadLogFiles(context);
        backlog = new LogBacklog(context, this::remains, deadFiles::examine);
        wholeBlocks = new DatabaseBacklog(context);
        surveys = new ArrayDeque<>(List.of(deadFiles, new PackSurvey(context, runs), backlog, wholeBlocks));
    }

    RunTrimmer runs() {
        return runs;
    }

    DeadLogFiles deadFiles() {
        return deadFiles;
    }

    DatabaseBacklog wholeBlocks() {
        return wholeBlocks;
    }

    void beginRound() {
        failedAttempts.keySet().removeIf(Files::notExists);
        surveys.forEach(Survey::beginRound);
        resting.clear();
        failure = Optional.empty();
    }

    /** Says what went wrong in this round or keeps going wrong, as the predicate of a sentence. */
    Optional<String> obstacle() {
        return failure.or(() -> surveys.stream()
                        .flatMap(survey -> survey.obstacle().stream())
                        .findFirst())
                .or(() -> failedAttempts.entrySet().stream()
                        .filter(file -> file.getValue() >= MAX_ATTEMPTS)
                        .findFirst()
                        .map(file -> "cannot empty " + file.getKey() + ", which may be corrupt or unreadable"));
    }

    /** Returns whether the next step should follow at once. */
    boolean step() throws RocksDBException {
        context.awaitShards();
        try {
            if (job == null) {
                return plan() || (deadFiles.hasMore() && !resting.contains(deadFiles)) || backlog.takeHasMore();
            }
            if (!job.step()) {
                job.remaining().forEach(this::remains);
                job = null;
            }
            return true;
        } catch (SpaceBudget.NoSpaceException e) {
            failure = Optional.ofNullable(e.getMessage());
        } catch (IOException | DamagedStoreException | UnreadableStoreException | MillraceException e) {
            failure = Optional.of("cannot move records (" + e.getMessage() + ")");
        } catch (CancellationException closing) {
            // The next start deletes an unfinished pack. If the store stays open, the next job does.
            forgetJob();
            throw closing;
        } catch (RocksDBException | RuntimeException unexpected) {
            // Otherwise, each retry would leave another unfinished pack behind.
            abandonJob();
            throw unexpected;
        }
        resting.add(surveys.getLast());
        abandonJob();
        return true;
    }

    private boolean plan() throws IOException, RocksDBException {
        boolean packs = context.rules().allowed().getAsBoolean();
        for (int i = 0; i < surveys.size() && job == null; i++) {
            Survey survey = surveys.remove();
            surveys.add(survey);
            if (!resting.contains(survey) && (packs || survey.equals(deadFiles))) {
                job = survey.next().map(input -> new ReclaimJob(context, input)).orElse(null);
            }
        }
        return job != null;
    }

    private void remains(Path file) {
        failedAttempts.merge(file, 1, Integer::sum);
    }

    private void forgetJob() {
        if (job != null && job.input() instanceof DatabaseInput) {
            wholeBlocks.searchAgain();
        }
        job = null;
    }

    /** Deletes the pack that is in the making. Those that the job has committed stay. */
    void abandonJob() throws RocksDBException {
        forgetJob();
        try {
            Retirements.unfinishedPacks(context.db());
        } catch (IOException e) {
            throw new UnreadableStoreException("cannot delete an unfinished pack: " + e, e);
        }
    }

    LogFileSearch search(Predicate<ByteBuffer> unwanted, LongPredicate shardUids) {
        return new LogFileSearch(context, unwanted, shardUids);
    }

    /** Moves the live blocks out of a log file at once, however many they are, and deletes it. */
    void purge(EntryFiles.Kept file) throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        context.awaitShards();
        // A longer file may have taken its place since it was searched.
        EntryFiles.Kept listed = context.db().entries().from(file.first()).orElse(null);
        if (listed == null) {
            return;
        }
        if (!context.isApplied(listed)) {
            throw cannotEmpty(listed.path());
        }
        FileContents contents = FileContents.of(context.db(), listed);
        context.checkSpace(
                Math.min(listed.bytes(), contents.livingBytes(context.shards()::firstInLog)),
                RewriteSpace.priorityOf(listed.path()));
        runAtOnce(new LogInput(context, Map.of(listed, contents)));
    }

    /** Rewrites a pack at once if it has dead blocks of some shards, and returns whether it had any. */
    boolean purge(Pack pack, LongPredicate shardUids)
            throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        if (!hasDeadBlocks(pack, shardUids)) {
            return false;
        }
        runAtOnce(new RewriteInput(context, runs, List.of(pack)));
        return true;
    }

    private void runAtOnce(JobInput input) throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        abandonJob();
        try {
            ReclaimJob urgent = new ReclaimJob(context, input);
            while (urgent.step()) {}
            if (!urgent.remaining().isEmpty()) {
                throw cannotEmpty(urgent.remaining().get(0));
            }
        } finally {
            abandonJob();
        }
    }

    private static IOException cannotEmpty(Path file) {
        return new IOException("the remaining records cannot be moved out of " + file + " now");
    }

    private boolean hasDeadBlocks(Pack pack, LongPredicate shardUids) throws RocksDBException {
        for (Pack.Part part : context.db().packs().parts(pack.id())) {
            if (shardUids.test(part.shardUid())) {
                long floor = context.shards().garbageBelow(part.shardUid());
                long live = context.db().packs().runs(part, Set.of(pack.id())).stream()
                        .filter(run -> run.isWhole() && run.from() >= floor)
                        .mapToLong(run -> run.contents().length())
                        .sum();
                if (live < part.bytes()) {
                    return true;
                }
            }
        }
        return false;
    }
}
