package io.millrace.node.store.reclaim.plan;

import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackTotals;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Decides which files are worth a rewrite. The shares are those of a roomy disk, and shrink with its {@link Pressure}. */
public final class Planner {

    /** A log file is emptied when this share of it is dead. */
    private static final double DEAD_LOG_SHARE = 0.5;

    /** Packs with this share of dead bytes are rewritten while {@link #DEAD_STORE_SHARE} of all packed bytes are dead. */
    private static final double DEAD_PACK_SHARE = 0.25;

    private static final double DEAD_STORE_SHARE = 0.2;

    /** The rewriting of blob files begins at the first of these shares of garbage, and ends below the second. */
    private static final double DEAD_BLOB_SHARE = 0.5;

    private static final double RESIDUAL_BLOB_SHARE = 0.125;

    private static final int MERGED_PACKS = 16;
    private static final int MIN_MERGED_PACKS = 4;

    private Planner() {}

    /** Returns whether a log file is deleted now, after its live blocks were moved. */
    public static boolean empties(LogUsage file, Pressure pressure) {
        long dead = file.blockBytes() - file.liveBytes();
        return file.liveBytes() == 0
                || file.hasCopies()
                || (dead > 0 && 2 * file.liveBytes() <= file.fileBytes())
                || pressure.exceeds(dead, file.blockBytes(), DEAD_LOG_SHARE);
    }

    /** A final log file would otherwise keep its dead records for their whole retention, so it has the limit of a pack. */
    public static boolean emptiesFinal(LogUsage file, Pressure pressure) {
        return pressure.exceeds(file.blockBytes() - file.liveBytes(), file.blockBytes(), DEAD_PACK_SHARE);
    }

    /** Returns whether {@link #toRewrite} may choose packs that are not {@linkplain Pack#isUnsettled unsettled}. */
    public static boolean needsAllPacks(PackTotals totals, Pressure pressure) {
        return pressure.level() > 0 && isWasteful(totals, pressure);
    }

    /**
     * Returns the packs to rewrite, beginning with the one that frees the most for its cost. The oldest pack of a stream empties by
     * itself, so a rewrite waits until it is nearly free, or until too many packed bytes are dead. A pack that expires soon is left to
     * that, unless writers are waiting for its space.
     */
    public static List<Pack> toRewrite(List<Pack> packs, PackTotals totals, Pressure pressure, long nowMillis) {
        boolean wasteful = isWasteful(totals, pressure);
        return packs.stream()
                .filter(pack -> wasteful
                        ? pressure.exceeds(pack.bytes() - pack.liveBytes(), pack.bytes(), DEAD_PACK_SHARE)
                        : 8 * pack.liveBytes() < pack.bytes())
                .filter(pack -> pressure.slowsWriters()
                        || Math.abs(pack.maxArrivalMillis() + pack.lifetimeMillis() - nowMillis)
                                > pack.lifetimeMillis() / 10)
                .sorted(Comparator.comparingDouble(pack -> (double) pack.liveBytes() / (double) pack.bytes()))
                .toList();
    }

    private static boolean isWasteful(PackTotals totals, Pressure pressure) {
        return pressure.exceeds(totals.bytes() - totals.liveBytes(), totals.bytes(), DEAD_STORE_SHARE);
    }

    /** Chooses neighbors of one level and lifetime. Together they span at most a tenth of that lifetime, so they expire together. */
    public static List<Pack> toMerge(List<Pack> packs, long nowMillis) {
        List<Pack> chosen = new ArrayList<>();
        for (Pack pack : packs.stream()
                .filter(it -> it.level() != Pack.FINAL
                        && it.maxArrivalMillis() - it.minArrivalMillis() <= it.lifetimeMillis() / 10)
                .filter(it -> nowMillis - it.minArrivalMillis() < it.lifetimeMillis() / 2)
                .sorted(Comparator.comparingLong(Pack::lifetimeMillis)
                        .thenComparingInt(Pack::level)
                        .thenComparingLong(Pack::minArrivalMillis))
                .toList()) {
            Pack first = chosen.isEmpty() ? pack : chosen.get(0);
            boolean alike = first.lifetimeMillis() == pack.lifetimeMillis() && first.level() == pack.level();
            if (!alike || pack.maxArrivalMillis() - first.minArrivalMillis() > pack.lifetimeMillis() / 10) {
                if (alike && chosen.size() >= MIN_MERGED_PACKS) {
                    return chosen;
                }
                chosen.clear();
            }
            chosen.add(pack);
            if (chosen.size() == MERGED_PACKS) {
                return chosen;
            }
        }
        return List.of();
    }

    /**
     * Returns whether the rewriting of blob files begins.
     *
     * @param negligibleBytes less garbage than this is not worth a rewrite of the index
     * @param blocksPacking whether the garbage takes the space that is needed to pack the live blocks
     */
    public static boolean beginsBlobs(
            long garbageBytes, long allBytes, long negligibleBytes, boolean blocksPacking, Pressure pressure) {
        return (blocksPacking && 16 * garbageBytes > allBytes)
                || (garbageBytes > negligibleBytes && pressure.exceeds(garbageBytes, allBytes, DEAD_BLOB_SHARE));
    }

    /** Returns whether a rewriting of blob files that has begun goes on. */
    public static boolean continuesBlobs(long garbageBytes, long allBytes, boolean blocksPacking, Pressure pressure) {
        return blocksPacking || pressure.exceeds(garbageBytes, allBytes, RESIDUAL_BLOB_SHARE);
    }
}
