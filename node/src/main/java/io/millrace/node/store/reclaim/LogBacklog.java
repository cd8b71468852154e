package io.millrace.node.store.reclaim;

import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.FileContents;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.reclaim.plan.LogBatch;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.rocksdb.RocksDBException;

/** Finds the log files that are packed next, oldest first. */
final class LogBacklog implements Survey {

    private final ReclaimContext context;
    private final Consumer<Path> unreadable;
    /** The first indexes of the files whose records mostly leave soon. They are examined again after each delay. */
    private final Set<Long> shortLived = new HashSet<>();
    /** The first indexes of the files that have had their turn in this round. */
    private final Set<Long> tried = new HashSet<>();

    private long examinedNanos;
    private long waitingSinceNanos;
    private long oldestWaiting = -1;

    private record Candidate(EntryFiles.Kept file, FileContents contents, LogBatch.Offer offer) {}

    /** @param unreadable receives each file whose blocks cannot be looked up */
    LogBacklog(ReclaimContext context, Consumer<Path> unreadable) {
        this.context = context;
        this.unreadable = unreadable;
        examinedNanos = context.time().monotonicNanos();
    }

    @Override
    public void beginRound() {
        tried.clear();
        if (context.hasWaited(examinedNanos)) {
            shortLived.clear();
            examinedNanos = context.time().monotonicNanos();
        }
    }

    @Override
    public Optional<JobInput> next() throws RocksDBException {
        LogBatch<Candidate> batch = new LogBatch<>(context.rules().packBytes());
        for (EntryFiles.Kept file : context.db().entries().view()) {
            Candidate candidate = examine(file).orElse(null);
            if (candidate != null && !batch.offer(candidate, candidate.offer)) {
                break;
            }
        }
        return batch.isDue() || hasWaited(batch.files()) ? Optional.of(take(batch.files())) : Optional.empty();
    }

    private Optional<Candidate> examine(EntryFiles.Kept file) throws RocksDBException {
        if (!context.isApplied(file) || shortLived.contains(file.first()) || tried.contains(file.first())) {
            return Optional.empty();
        }
        context.checkOpen();
        try {
            FileContents estimate = FileContents.estimate(context.db(), file);
            if (2 * estimate.livingBytes(this::firstLasting) < estimate.livingBytes(context.shards()::firstInLog)) {
                shortLived.add(file.first());
                return Optional.empty();
            }
            FileContents contents = estimate.reliable() ? estimate : FileContents.of(context.db(), file);
            return Optional.of(new Candidate(file, contents, offer(file, contents)));
        } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
            tried.add(file.first());
            unreadable.accept(file.path());
            return Optional.empty();
        }
    }

    private LogBatch.Offer offer(EntryFiles.Kept file, FileContents contents) {
        long liveBytes = contents.livingBytes(context.shards()::firstInLog);
        SpaceBudget.Priority priority = RewriteSpace.priorityOf(file.path());
        boolean shared = priority == SpaceBudget.Priority.SPARE;
        LogBatch.Work work = LogBatch.Work.REWRITE;
        // A crash can leave a file that was adopted but not retired. The other link to it is then its own pack.
        if (shared && liveBytes > 0 && LogInput.isEmpty(context, file, contents)) {
            work = LogBatch.Work.RETIRE;
        } else if (new LogAdoption(context, file, contents).isWorthwhile()) {
            work = LogBatch.Work.ADOPT;
            tried.add(file.first());
        }
        return new LogBatch.Offer(
                work,
                file.bytes(),
                liveBytes,
                contents.parts().size(),
                shared,
                context.space().available(priority));
    }

    private long firstLasting(long shardUid) {
        return context.rules().lasts(context.shards().streamUid(shardUid))
                ? context.shards().firstInLog(shardUid)
                : Long.MAX_VALUE;
    }

    private boolean hasWaited(List<Candidate> waiting) {
        long oldest = waiting.isEmpty() ? -1 : waiting.get(0).file.first();
        if (oldest != oldestWaiting) {
            oldestWaiting = oldest;
            waitingSinceNanos = context.time().monotonicNanos();
        }
        return !waiting.isEmpty() && context.hasWaited(waitingSinceNanos);
    }

    private LogInput take(List<Candidate> batch) {
        Map<EntryFiles.Kept, FileContents> files = new LinkedHashMap<>();
        for (Candidate candidate : batch) {
            tried.add(candidate.file.first());
            files.put(candidate.file, candidate.contents);
        }
        return new LogInput(
                context, files, needing(LogBatch.Work.ADOPT, batch), Set.copyOf(needing(LogBatch.Work.RETIRE, batch)));
    }

    private static List<EntryFiles.Kept> needing(LogBatch.Work work, List<Candidate> batch) {
        return batch.stream()
                .filter(candidate -> candidate.offer.work() == work)
                .map(Candidate::file)
                .toList();
    }
}
