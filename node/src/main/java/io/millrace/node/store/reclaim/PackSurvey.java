package io.millrace.node.store.reclaim;

import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackFiles;
import io.millrace.node.store.pack.PackTotals;
import io.millrace.node.store.reclaim.plan.Planner;
import io.millrace.node.store.reclaim.plan.Pressure;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.rocksdb.RocksDBException;

/** Finds the packs that are empty, have bad sectors, have too many dead records, or are small. */
final class PackSurvey implements Survey {

    private static final int MAX_DELETED_PACKS = 256;

    /** Limits the packs that one step passes over because they do not fit into the free space. */
    private static final int MAX_SKIPPED_PACKS = 256;

    private final ReclaimContext context;
    private final RunTrimmer runs;
    private final Set<Long> tried = new HashSet<>();
    private boolean mergesFirst;
    private Optional<String> obstacle = Optional.empty();

    PackSurvey(ReclaimContext context, RunTrimmer runs) {
        this.context = context;
        this.runs = runs;
    }

    @Override
    public void beginRound() {
        tried.clear();
        obstacle = Optional.empty();
    }

    @Override
    public Optional<String> obstacle() {
        return obstacle;
    }

    @Override
    public Optional<JobInput> next() throws RocksDBException {
        List<Pack> unsettled = untried(context.db().packs().unsettled());
        List<Pack> chosen = unsettled.stream()
                .filter(pack -> pack.liveBytes() == 0)
                .limit(MAX_DELETED_PACKS)
                .toList();
        // Rewrites and merges take turns.
        for (int turn = 0; turn < 2 && chosen.isEmpty(); turn++) {
            chosen = mergesFirst ? small(unsettled) : wasteful(unsettled);
            mergesFirst = !mergesFirst;
        }
        chosen.forEach(pack -> tried.add(pack.id()));
        return chosen.isEmpty() ? Optional.empty() : Optional.of(new RewriteInput(context, runs, chosen));
    }

    /** A rewrite that runs out of space halfway has made the disk fuller, so this takes the first pack that fits. */
    private List<Pack> wasteful(List<Pack> unsettled) throws RocksDBException {
        PackTotals totals = context.db().packs().totals();
        Pressure pressure = context.pressure();
        List<Pack> candidates = new ArrayList<>(untried(withBadSectors()));
        candidates.addAll(Planner.toRewrite(
                Planner.needsAllPacks(totals, pressure)
                        ? untried(context.db().packs().all())
                        : unsettled,
                totals,
                pressure,
                context.time().wallMillis()));
        obstacle = Optional.empty();
        for (Pack pack : candidates.subList(0, Math.min(candidates.size(), MAX_SKIPPED_PACKS))) {
            Optional<String> noRoom = context.obstacleToMoving(
                    pack.liveBytes(), context.db().packFiles().path(pack.id()));
            if (noRoom.isEmpty()) {
                return List.of(pack);
            }
            obstacle = obstacle.or(() -> noRoom);
        }
        return List.of();
    }

    private List<Pack> withBadSectors() throws RocksDBException {
        List<Pack> packs = new ArrayList<>();
        for (String name : context.db().disk().faults().badFiles()) {
            OptionalLong id = PackFiles.idOf(Path.of(name));
            if (id.isPresent()) {
                context.db().packs().find(id.getAsLong()).ifPresent(packs::add);
            }
        }
        return packs;
    }

    private List<Pack> small(List<Pack> unsettled) {
        List<Pack> packs = Planner.toMerge(unsettled, context.time().wallMillis());
        return context.hasSpareSpace(packs.stream().mapToLong(Pack::liveBytes).sum()) ? packs : List.of();
    }

    private List<Pack> untried(List<Pack> packs) {
        return packs.stream().filter(pack -> !tried.contains(pack.id())).toList();
    }
}
