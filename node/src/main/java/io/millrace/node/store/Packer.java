package io.millrace.node.store;

import com.google.common.collect.Range;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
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
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Sorts the aged blocks of one open database into packs, and keeps those dense and few (ADR 0128). It runs one {@link PackJob} at a
 * time, and the kinds of jobs take turns. Within a round, each file is tried once, so one that cannot be emptied does not stop the others.
 * Only the reclaiming thread uses it.
 */
final class Packer {

    private static final int MAX_DELETED_PACKS = 256;

    /** A replacement can keep an input from being emptied once. That it happens this often is reported until the file is gone. */
    private static final int MAX_ATTEMPTS = 3;

    private final PackContext context;
    private final PackRemover remover;
    private final LogBacklog log;
    private final Deque<Planner> planners;
    private final Set<Long> tried = new HashSet<>();
    private final Map<Path, Integer> failedAttempts = new TreeMap<>();
    private @Nullable PackJob job;
    private boolean searched;
    private long databaseEmptiedNanos;
    private Optional<String> obstacle = Optional.empty();

    @FunctionalInterface
    private interface Planner {
        Optional<PackInput> next() throws IOException, RocksDBException;
    }

    Packer(PackContext context, LongSupplier applied) {
        this.context = context;
        remover = new PackRemover(context);
        log = new LogBacklog(context, applied, this::remains);
        planners = new ArrayDeque<>(List.<Planner>of(this::sparsePack, log::next, this::wholeBlocks, this::smallPacks));
        databaseEmptiedNanos = context.time().monotonicNanos();
    }

    void beginRound() {
        failedAttempts.keySet().removeIf(Files::notExists);
        tried.clear();
        log.beginRound();
        obstacle = Optional.empty();
    }

    /** See {@link PackRemover#trimmed}. */
    void trimmed(long shardUid, boolean anew) throws RocksDBException {
        remover.trimmed(shardUid, anew);
    }

    /** Says what went wrong in this round or keeps going wrong, as the predicate of a sentence. */
    Optional<String> obstacle() {
        return obstacle.or(() -> failedAttempts.entrySet().stream()
                .filter(file -> file.getValue() >= MAX_ATTEMPTS)
                .findFirst()
                .map(file -> "cannot empty " + file.getKey() + ", which may be corrupt or unreadable"));
    }

    /** Returns whether whole blocks wait for space, which collecting the garbage of blob files would give them. */
    boolean needsSpace() {
        return searched
                && context.db().wholeBlocks().bytes() >= context.rules().packBytes() / 8
                && !hasSpareSpace(context.rules().packBytes() / 8);
    }

    /** Returns whether the next step should follow at once. */
    boolean step() throws RocksDBException {
        if (!context.rules().allowed().getAsBoolean()) {
            return false;
        }
        // This waits until the shards of a newly installed checkpoint are known.
        context.edit(edit -> {});
        PackJob running = job;
        job = null;
        try {
            if (running == null) {
                return deleteEmptyPacks() || plan();
            }
            if (running.step()) {
                job = running;
            } else {
                running.input().release().ifPresent(this::remains);
            }
            return true;
        } catch (SpaceBudget.NoSpaceException e) {
            obstacle = Optional.ofNullable(e.getMessage());
        } catch (IOException | DamagedStoreException | UnreadableStoreException | MillraceException e) {
            obstacle = Optional.of("cannot write a pack (" + e.getMessage() + ")");
        } catch (CancellationException closing) {
            throw closing;
        } catch (RuntimeException unexpected) {
            // Otherwise, each retry would leave another unfinished pack behind.
            job = running;
            abandonJob();
            throw unexpected;
        }
        job = running;
        abandonJob();
        return false;
    }

    private void remains(Path file) {
        failedAttempts.merge(file, 1, Integer::sum);
    }

    /** Deletes the pack that is in the making. Those that the job has committed stay. */
    void abandonJob() throws RocksDBException {
        searched &= job == null || !(job.input() instanceof DatabaseInput);
        job = null;
        try {
            context.settle();
        } catch (IOException e) {
            throw new UnreadableStoreException("cannot delete an unfinished pack: " + e, e);
        }
    }

    /** Rewrites a pack at once if it has dead blocks of some shards, and returns whether it had any. */
    boolean purge(Pack pack, LongPredicate shardUids)
            throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        if (!hasDeadBlocks(pack, shardUids)) {
            return false;
        }
        abandonJob();
        try {
            PackJob rewrite = new PackJob(context, new RewriteInput(context, remover, List.of(pack)));
            while (rewrite.step()) {}
            Optional<Path> left = rewrite.input().release();
            if (left.isPresent()) {
                throw new IOException("the remaining records cannot be moved out of " + left.get() + " now");
            }
            return true;
        } finally {
            abandonJob();
        }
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

    private boolean deleteEmptyPacks() throws IOException, RocksDBException {
        List<Pack> empty = untried().stream()
                .filter(pack -> pack.liveBytes() == 0)
                .limit(MAX_DELETED_PACKS)
                .toList();
        empty.forEach(pack -> tried.add(pack.id()));
        remover.delete(empty).forEach(this::remains);
        return !empty.isEmpty();
    }

    private boolean plan() throws IOException, RocksDBException {
        for (int i = 0; i < planners.size() && job == null; i++) {
            planners.add(planners.element());
            job = planners.remove()
                    .next()
                    .map(input -> new PackJob(context, input))
                    .orElse(null);
        }
        return job != null;
    }

    private Optional<PackInput> sparsePack() throws RocksDBException {
        return rewrite(
                PackRules.sparsest(
                                untried(),
                                context.db().packs().totals(),
                                context.time().wallMillis())
                        .stream()
                        .toList());
    }

    private Optional<PackInput> smallPacks() throws RocksDBException {
        List<Pack> packs = PackRules.toMerge(untried(), context.time().wallMillis());
        return hasSpareSpace(packs.stream().mapToLong(Pack::liveBytes).sum()) ? rewrite(packs) : Optional.empty();
    }

    private Optional<PackInput> rewrite(List<Pack> packs) throws RocksDBException {
        packs.forEach(pack -> tried.add(pack.id()));
        return packs.isEmpty() ? Optional.empty() : Optional.of(new RewriteInput(context, remover, packs));
    }

    /** Every copy and backup takes the whole database, so its blocks are packed sooner than those of the log. */
    private Optional<PackInput> wholeBlocks() throws RocksDBException {
        WholeBlocks waiting = context.db().wholeBlocks();
        if (!searched) {
            searched = true;
            long stored = BlobRewriter.liveBytes(context.db());
            if (stored > 0) {
                context.shards().uids().forEach(uid -> waiting.add(uid, Range.closedOpen(0L, Long.MAX_VALUE), 0));
                waiting.setBytes(stored);
            }
        }
        long enough = context.rules().packBytes() / 8;
        if ((waiting.bytes() < enough && !context.hasWaited(databaseEmptiedNanos)) || !hasSpareSpace(enough)) {
            return Optional.empty();
        }
        databaseEmptiedNanos = context.time().monotonicNanos();
        DatabaseInput input = new DatabaseInput(
                context,
                waiting.shardUids().stream()
                        .filter(uid -> context.rules().lasts(context.shards().streamUid(uid)))
                        .toList());
        return input.bytesByShard().isEmpty() ? Optional.empty() : Optional.of(input);
    }

    private boolean hasSpareSpace(long bytes) {
        return context.space().available(SpaceBudget.Priority.SPARE) >= 2 * bytes;
    }

    private List<Pack> untried() throws RocksDBException {
        return context.db().packs().unsettled().stream()
                .filter(pack -> !tried.contains(pack.id()))
                .toList();
    }
}
