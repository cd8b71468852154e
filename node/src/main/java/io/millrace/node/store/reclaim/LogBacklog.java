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
import java.util.stream.Collectors;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides which log files are final, and finds those that are packed next, oldest first. */
final class LogBacklog implements Survey {

    private static final Logger LOG = LoggerFactory.getLogger(LogBacklog.class);

    private final ReclaimContext context;
    private final Consumer<Path> unreadable;
    private final Consumer<EntryFiles.Kept> settled;
    /** The first indexes of the files whose records mostly leave soon. They are examined again after each delay. */
    private final Set<Long> shortLived = new HashSet<>();
    /** The first indexes of the files that have had their turn in this round. */
    private final Set<Long> tried = new HashSet<>();

    private long scannedBytes;
    private long unpackedBytes;
    private long examinedNanos;
    private long waitingSinceNanos;
    private long oldestWaiting = -1;

    private record Candidate(EntryFiles.Kept file, FileContents contents, LogBatch.Offer offer) {}

    /**
     * @param unreadable receives each file whose blocks cannot be looked up
     * @param settled receives each file that is found to be final
     */
    LogBacklog(ReclaimContext context, Consumer<Path> unreadable, Consumer<EntryFiles.Kept> settled) {
        this.settled = settled;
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
        scannedBytes = 0;
        unpackedBytes = context.db().entries().unsettledBytes();
        for (EntryFiles.Kept file : context.db().entries().unsettled()) {
            if (scannedBytes >= DeadLogFiles.MAX_SCANNED_BYTES) {
                return Optional.empty();
            }
            Candidate candidate = examine(file).orElse(null);
            if (candidate != null && !batch.offer(candidate, candidate.offer)) {
                break;
            }
        }
        boolean isDue = (batch.isDue() && !(batch.rewrites() && yields())) || hasWaited(batch.files());
        return isDue ? Optional.of(take(batch.files())) : Optional.empty();
    }

    /** Returns, once, whether the last call of {@link #next} has ended early because it had to read many files. */
    boolean takeHasMore() {
        boolean more = scannedBytes >= DeadLogFiles.MAX_SCANNED_BYTES;
        scannedBytes = 0;
        return more;
    }

    private boolean yields() {
        return context.rules().yields(writersAreBusy(), unpackedBytes, context.pressure());
    }

    private boolean writersAreBusy() {
        return context.writes().isBusy(context.time().monotonicNanos());
    }

    private Optional<Candidate> examine(EntryFiles.Kept file) throws RocksDBException {
        if (!context.isApplied(file) || shortLived.contains(file.first()) || tried.contains(file.first())) {
            return Optional.empty();
        }
        context.checkOpen();
        try {
            scannedBytes += FileContents.needsReading(context.db(), file) ? file.bytes() : 0;
            FileContents estimate = FileContents.estimate(context.db(), file);
            if (estimate.isFinal()) {
                settle(file);
                return Optional.empty();
            }
            if (2 * estimate.livingBytes(this::firstLasting) < estimate.livingBytes(context.shards()::firstInLog)) {
                shortLived.add(file.first());
                return Optional.empty();
            }
            FileContents contents = FileContents.counted(context.db(), file);
            LogBatch.Offer offer = offer(file, contents);
            if (offer.work() == LogBatch.Work.REWRITE && isWorthKeeping(contents)) {
                contents.markFinal(context.db(), file);
                settle(file);
                context.counts().adopted();
                LOG.debug(
                        "Store {}: the log file {} is final, and needs no packing",
                        context.database().directories().base(),
                        file.path().getFileName());
                return Optional.empty();
            }
            return Optional.of(new Candidate(file, contents, offer));
        } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
            tried.add(file.first());
            unreadable.accept(file.path());
            return Optional.empty();
        }
    }

    private void settle(EntryFiles.Kept file) {
        context.db().entries().settle(file);
        unpackedBytes -= file.bytes();
        settled.accept(file);
    }

    private boolean isWorthKeeping(FileContents contents) {
        return context.rules()
                .isFinal(
                        contents.livingBytes(context.shards()::firstInLog),
                        contents.blocks(),
                        contents.parts().stream()
                                .filter(part -> part.lives(context.shards()::firstInLog))
                                .mapToLong(part -> context.shards().streamUid(part.shardUid())),
                        writersAreBusy() && !yields());
    }

    private LogBatch.Offer offer(EntryFiles.Kept file, FileContents contents) {
        long liveBytes = contents.livingBytes(context.shards()::firstInLog);
        SpaceBudget.Priority priority = RewriteSpace.priorityOf(file.path());
        boolean shared = priority == SpaceBudget.Priority.SPARE;
        LogBatch.Work work = LogBatch.Work.REWRITE;
        // Release 28823f99 linked log files as packs, and a crash could leave the first link too.
        if (shared && liveBytes > 0 && LogInput.isEmpty(context, file, contents)) {
            work = LogBatch.Work.RETIRE;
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
                context,
                files,
                batch.stream()
                        .filter(candidate -> candidate.offer.work() == LogBatch.Work.RETIRE)
                        .map(Candidate::file)
                        .collect(Collectors.toSet()));
    }
}
