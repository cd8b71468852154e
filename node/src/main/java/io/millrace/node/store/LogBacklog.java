package io.millrace.node.store;

import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.rocksdb.RocksDBException;

/** Chooses the log files that are packed next, oldest first. */
final class LogBacklog {

    /** Limits the memory of a job whose files each have many shards. */
    private static final int MAX_PARTS = 500_000;

    /**
     * How many files that wait for spare space are passed over. An interrupted adoption leaves one, whereas a checkpoint makes all
     * files wait, and reading them all would be futile.
     */
    private static final int MAX_SKIPPED_FILES = 16;

    private final PackContext context;
    private final LongSupplier applied;
    private final Consumer<Path> unreadable;

    /** The first indexes of the files whose records mostly leave soon. They are examined again after each delay. */
    private final Set<Long> shortLived = new HashSet<>();

    /** The first indexes of the files that have had their turn in this round. */
    private final Set<Long> tried = new HashSet<>();

    private long examinedNanos;
    private long waitingSinceNanos;
    private long oldestWaiting = -1;

    /** @param unreadable receives each file whose blocks cannot be looked up in the index */
    LogBacklog(PackContext context, LongSupplier applied, Consumer<Path> unreadable) {
        this.context = context;
        this.applied = applied;
        this.unreadable = unreadable;
        examinedNanos = context.time().monotonicNanos();
    }

    void beginRound() {
        tried.clear();
        if (context.hasWaited(examinedNanos)) {
            shortLived.clear();
            examinedNanos = context.time().monotonicNanos();
        }
    }

    /** Returns files that fill a pack or have waited long enough, or those that it has just adopted and that only have to be released. */
    Optional<PackInput> next() throws IOException, RocksDBException {
        Map<EntryFiles.Kept, FileContents> batch = new LinkedHashMap<>();
        Map<EntryFiles.Kept, FileContents> adopted = new LinkedHashMap<>();
        Set<EntryFiles.Kept> emptied = new HashSet<>();
        long bytes = 0;
        int parts = 0;
        int skipped = 0;
        for (EntryFiles.Kept file : context.db().entries().view()) {
            // After a crash, the blocks of the newest files are not known until the log has been replayed.
            if (file.last() > applied.getAsLong()
                    || shortLived.contains(file.first())
                    || tried.contains(file.first())) {
                continue;
            }
            context.checkOpen();
            FileContents contents;
            try {
                FileContents estimate = FileContents.estimate(context.db(), file);
                if (2 * estimate.livingBytes(this::firstLasting) < estimate.livingBytes(context.shards()::firstInLog)) {
                    shortLived.add(file.first());
                    continue;
                }
                contents = estimate.reliable() ? estimate : FileContents.of(context.db(), file);
            } catch (DamagedStoreException | UnreadableStoreException | MillraceException reportedByTheReclaimer) {
                tried.add(file.first());
                continue;
            }
            long living = contents.livingBytes(context.shards()::firstInLog);
            SpaceBudget.Priority priority = RewriteSpace.priorityOf(file.path());
            LogAdoption adoption = new LogAdoption(context, file, contents);
            boolean adoptable;
            try {
                // A crash can leave a file that was adopted but not released. The other link to it is then its own
                // pack.
                if (priority == SpaceBudget.Priority.SPARE && living > 0 && LogInput.isEmpty(context, file, contents)) {
                    tried.add(file.first());
                    emptied.add(file);
                    adopted.put(file, contents);
                    continue;
                }
                adoptable = adoption.isWorthwhile();
            } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
                tried.add(file.first());
                unreadable.accept(file.path());
                continue;
            }
            if (adoptable) {
                tried.add(file.first());
                if (priority != SpaceBudget.Priority.ESSENTIAL) {
                    continue;
                }
                if (adoption.run()) {
                    emptied.add(file);
                }
                adopted.put(file, contents);
                // A file that could not be adopted after all is rewritten, so the limits of a batch apply.
                if (file.bytes() * (adopted.size() + 1)
                        > Math.min(room(priority), context.rules().packBytes())) {
                    break;
                }
                continue;
            }
            if (!adopted.isEmpty()) {
                break;
            }
            bytes += Math.min(living, file.bytes());
            parts += contents.parts().size();
            long room = room(priority);
            if (!batch.isEmpty() && (bytes > Math.min(room, context.rules().packBytes()) || parts > MAX_PARTS)) {
                return take(batch);
            }
            if (bytes > room && priority == SpaceBudget.Priority.SPARE) {
                if (++skipped > MAX_SKIPPED_FILES) {
                    break;
                }
                bytes = 0;
                parts = 0;
                continue;
            }
            batch.put(file, contents);
        }
        if (!adopted.isEmpty()) {
            context.settle();
            return Optional.of(new LogInput(context, adopted, emptied));
        }
        long oldest = batch.keySet().stream()
                .mapToLong(EntryFiles.Kept::first)
                .findFirst()
                .orElse(-1);
        if (oldest != oldestWaiting) {
            oldestWaiting = oldest;
            waitingSinceNanos = context.time().monotonicNanos();
        }
        return !batch.isEmpty() && context.hasWaited(waitingSinceNanos) ? take(batch) : Optional.empty();
    }

    /** A batch is on disk twice for a moment, which should not take a small disk to where writers are slowed down. */
    private long room(SpaceBudget.Priority priority) {
        return context.space().available(priority) / (priority == SpaceBudget.Priority.SPARE ? 2 : 8);
    }

    private long firstLasting(long shardUid) {
        return context.rules().lasts(context.shards().streamUid(shardUid))
                ? context.shards().firstInLog(shardUid)
                : Long.MAX_VALUE;
    }

    private Optional<PackInput> take(Map<EntryFiles.Kept, FileContents> batch) {
        batch.keySet().forEach(file -> tried.add(file.first()));
        return Optional.of(new LogInput(context, batch, Set.of()));
    }
}
