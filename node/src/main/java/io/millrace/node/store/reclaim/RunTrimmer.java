package io.millrace.node.store.reclaim;

import io.millrace.node.store.index.PackRows;
import io.millrace.node.store.pack.Run;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.rocksdb.RocksDBException;

/** Deletes the rows of trimmed runs. */
final class RunTrimmer {

    private final ReclaimContext context;

    /** By shard, an offset at or below which no run ends. A search from the start would pass all deleted rows again. */
    private final Map<Long, Long> trimmedBelow = new HashMap<>();

    RunTrimmer(ReclaimContext context) {
        this.context = context;
    }

    /** @param anew whether dead runs may have appeared below the earlier floor, because the shard was dropped or a run was cut */
    void trimmed(long shardUid, boolean anew) throws RocksDBException {
        long from = Objects.requireNonNullElse(trimmedBelow.remove(shardUid), 0L);
        long floor = context.shards().garbageBelow(shardUid);
        if (floor != Long.MAX_VALUE && context.db().packs().totals().packs() > 0) {
            trim(shardUid, anew ? 0 : Math.max(0, from - 1));
            trimmedBelow.put(shardUid, floor);
        }
    }

    /** Deletes the dead runs that end after an offset. */
    void trim(long shardUid, long fromOffset) throws RocksDBException {
        List<Run> dead = new ArrayList<>();
        do {
            long from = dead.isEmpty() ? fromOffset : dead.get(dead.size() - 1).to();
            dead.clear();
            context.edit(edit -> {
                // The runs of a dropped shard went with it.
                long floor = context.shards().garbageBelow(shardUid);
                for (Run run :
                        context.db().packs().runs(shardUid, from, floor == Long.MAX_VALUE ? 0 : floor, PackRows.PAGE)) {
                    if (run.to() <= floor) {
                        edit.remove(run);
                        dead.add(run);
                    }
                }
            });
        } while (dead.size() == PackRows.PAGE);
    }
}
