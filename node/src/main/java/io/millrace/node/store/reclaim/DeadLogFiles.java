package io.millrace.node.store.reclaim;

import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.StoreFaults;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.FileContents;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.reclaim.plan.LogUsage;
import io.millrace.node.store.reclaim.plan.Planner;
import io.millrace.node.store.reclaim.plan.Pressure;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.rocksdb.RocksDBException;

/**
 * Finds the log files whose records were deleted. Shards with different retention share these files, so a file that is partly dead is
 * worth emptying too. The files that are not final are examined whenever records were deleted or files were added. Of the final ones,
 * only those are examined that {@link DyingFiles} finds. A pass over all of them, which may take several rounds, follows after each delay
 * and when the disk fills.
 */
final class DeadLogFiles implements Survey {

    /** Limits the live blocks of one job, which are on disk twice until it ends. */
    private static final long MAX_MOVED_BYTES = 64L << 20;

    /** Limits the files examined in one step. For each of them, the step reads how much of each shard it contains. */
    private static final int MAX_FILES = 1000;

    /** A step also ends when it has read this much of the files whose rows are missing or not reliable. */
    static final long MAX_SCANNED_BYTES = 256L << 20;

    /** A round that finds nothing to delete pauses after this many shards of files, which takes a fraction of a second. */
    private static final int MAX_FRUITLESS_PARTS = 1_000_000;

    /** A pass also begins when the pressure has risen this much since the last one. */
    private static final double PRESSURE_STEP = 0.1;

    private final ReclaimContext context;
    /** The first indexes of the files to examine, which take turns after {@link #seen}. */
    private final NavigableSet<Long> pending = new TreeSet<>();
    /** The files that have had their turn in this round, and get another in the next one if they still exist. */
    private final Set<Long> postponed = new HashSet<>();
    /** The dead bytes of the files that have any, by their first indexes. */
    private final Map<Long, Long> deadBytes = new HashMap<>();

    private final Deque<JobInput> ready = new ArrayDeque<>();
    private final DyingFiles dying = new DyingFiles();
    private long lastPassNanos;
    private long seen = -1;
    private long fruitlessParts;
    private long scannedBytes;
    private double lowestPressure;
    private Optional<String> obstacle = Optional.empty();

    DeadLogFiles(ReclaimContext context) {
        this.context = context;
        lastPassNanos = context.time().monotonicNanos();
    }

    void examine(EntryFiles.Kept file) {
        pending.add(file.first());
    }

    void examineUnsettled() {
        context.db().entries().unsettled().forEach(this::examine);
    }

    /** Notes that a shard needs fewer of its records from the log. */
    void trimmed(long shardUid) {
        dying.trimmed(shardUid);
    }

    private void examineAll() {
        context.db().entries().view().forEach(this::examine);
        lastPassNanos = context.time().monotonicNanos();
        lowestPressure = context.pressure().level();
    }

    @Override
    public void beginRound() {
        double pressure = context.pressure().level();
        if (pressure >= lowestPressure + PRESSURE_STEP || context.hasWaited(lastPassNanos)) {
            examineAll();
        }
        lowestPressure = Math.min(lowestPressure, pressure);
        examineBadFiles();
        pending.addAll(postponed);
        postponed.clear();
        ready.clear();
        fruitlessParts = 0;
        obstacle = Optional.empty();
    }

    private void examineBadFiles() {
        StoreFaults faults = context.db().disk().faults();
        for (String name : faults.badFiles()) {
            EntryFiles.Kept.named(Path.of(name), 0)
                    .flatMap(named -> context.db().entries().from(named.first()))
                    .filter(file -> file.path().endsWith(name))
                    .ifPresentOrElse(
                            file -> {
                                context.db().entries().scanAgain(file);
                                examine(file);
                            },
                            () -> faults.forgetFraming(name));
        }
    }

    @Override
    public Optional<String> obstacle() {
        return obstacle;
    }

    /** Returns whether {@link #next} may find work in this round although it has just found none. */
    boolean hasMore() {
        return (!pending.isEmpty() || dying.isWalking()) && fruitlessParts < MAX_FRUITLESS_PARTS;
    }

    /** Returns the dead bytes of the log files, as of their last examination. */
    long deadBytes() {
        deadBytes.keySet().removeIf(first -> context.db().entries().from(first).isEmpty());
        return deadBytes.values().stream().mapToLong(Long::longValue).sum();
    }

    @Override
    public Optional<JobInput> next() throws RocksDBException {
        if (ready.isEmpty() && hasMore()) {
            walk();
            examineSome();
        }
        return Optional.ofNullable(ready.poll());
    }

    /** A file without a row is not final, and so is examined anyway. */
    private void walk() throws RocksDBException {
        for (int files = 0; files < MAX_FILES && dying.isWalking(); files++) {
            EntryFiles.Kept file = context.db()
                    .entries()
                    .next(dying.position())
                    .filter(context::isApplied)
                    .orElse(null);
            if (file == null) {
                dying.stop(context.shards()::firstInLog);
                continue;
            }
            FileContents contents = FileContents.stored(context.db(), file).orElse(FileContents.NONE);
            fruitlessParts += contents.parts().size();
            if (dying.visit(file, contents, context.shards()::firstInLog)) {
                examine(file);
            }
        }
    }

    /** Dead files are a job of their own, because deleting them needs no space and must not fail with a copy. */
    private void examineSome() throws RocksDBException {
        Map<EntryFiles.Kept, FileContents> dead = new TreeMap<>(Comparator.comparingLong(EntryFiles.Kept::first));
        Map<EntryFiles.Kept, FileContents> moved = new TreeMap<>(Comparator.comparingLong(EntryFiles.Kept::first));
        Pressure pressure = context.pressure();
        long limit = Math.min(
                MAX_MOVED_BYTES,
                Math.max(
                        context.space().available(SpaceBudget.Priority.SPARE) / 2,
                        context.space().available(SpaceBudget.Priority.ESSENTIAL) / 8));
        long movedBytes = 0;
        scannedBytes = 0;
        for (int files = 0;
                files < MAX_FILES && movedBytes <= limit && scannedBytes < MAX_SCANNED_BYTES && !pending.isEmpty();
                files++) {
            seen = Objects.requireNonNullElse(pending.higher(seen), pending.first());
            pending.remove(seen);
            EntryFiles.Kept file = context.db().entries().from(seen).orElse(null);
            FileContents contents =
                    file == null ? null : ifWorthEmptying(file, pressure).orElse(null);
            if (file != null && contents != null) {
                long liveBytes = usage(file, contents).liveBytes();
                (liveBytes == 0 ? dead : moved).put(file, contents);
                movedBytes += liveBytes;
                fruitlessParts = 0;
            }
        }
        if (pending.isEmpty()) {
            seen = -1;
        }
        Stream.of(dead, moved)
                .filter(files -> !files.isEmpty())
                .forEach(files -> ready.add(new LogInput(context, files)));
    }

    private Optional<FileContents> ifWorthEmptying(EntryFiles.Kept file, Pressure pressure) throws RocksDBException {
        postponed.add(file.first());
        if (!context.isApplied(file)) {
            return Optional.empty();
        }
        try {
            Optional<FileContents> stored = FileContents.stored(context.db(), file);
            scannedBytes += stored.isEmpty() ? file.bytes() : 0;
            FileContents contents = stored.isPresent() ? stored.get() : FileContents.of(context.db(), file);
            fruitlessParts += contents.parts().size();
            if (!contents.reliable() && isWorthEmptying(file, contents, pressure)) {
                scannedBytes += file.bytes();
                contents = FileContents.of(context.db(), file);
            }
            if (isWorthEmptying(file, contents, pressure)) {
                Optional<String> noRoom = context.obstacleToMoving(
                        Math.min(file.bytes(), usage(file, contents).liveBytes()), file.path());
                obstacle = noRoom.or(() -> obstacle);
                return noRoom.isEmpty() ? Optional.of(contents) : Optional.empty();
            }
            postponed.remove(file.first());

        } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
            obstacle = Optional.of("cannot empty " + file.path() + " (" + e.getMessage() + ")");
        }
        return Optional.empty();
    }

    private boolean isWorthEmptying(EntryFiles.Kept file, FileContents contents, Pressure pressure) {
        LogUsage usage = usage(file, contents);
        deadBytes.compute(file.first(), (first, before) -> usage.deadBytes() > 0 ? usage.deadBytes() : null);
        return Planner.empties(usage, pressure)
                || (contents.isFinal() && Planner.emptiesFinal(usage, pressure))
                || context.db().disk().faults().isBad(file.path());
    }

    private LogUsage usage(EntryFiles.Kept file, FileContents contents) {
        return new LogUsage(
                file.bytes(),
                file.last() - file.first() + 1,
                contents.parts().stream().mapToLong(FileContents.Part::bytes).sum(),
                contents.livingBytes(context.shards()::firstInLog));
    }
}
