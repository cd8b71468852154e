package io.millrace.node.store;

import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.rocksdb.RocksDBException;

/** Deletes the rows of trimmed runs, and the packs that have none left. */
final class PackRemover {

    private final PackContext context;

    /** By shard, an offset at or below which no run ends. A search from the start would pass all deleted rows again. */
    private final Map<Long, Long> trimmedBelow = new HashMap<>();

    PackRemover(PackContext context) {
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

    /** Deletes packs whose sum and whose rows agree that they are empty, and returns the files of the others. */
    List<Path> delete(List<Pack> packs) throws IOException, RocksDBException {
        RocksDatabase db = context.db();
        List<Long> empty = new ArrayList<>();
        List<Path> used = new ArrayList<>();
        for (Pack pack : packs) {
            if (db.packs().find(pack.id()).filter(now -> now.liveBytes() != 0).isEmpty()
                    && db.packs().runs(pack.id()).isEmpty()) {
                empty.add(pack.id());
            } else {
                used.add(db.packFiles().path(pack.id()));
            }
        }
        if (!empty.isEmpty()) {
            db.flush();
            db.entries().awaitReaders(() -> {});
            for (long id : empty) {
                Files.deleteIfExists(db.packFiles().path(id));
            }
            DurableFiles.sync(Files.createDirectories(db.packFiles().directory()));
            context.edit(edit -> {
                for (long id : empty) {
                    edit.removePack(id);
                }
            });
        }
        return used;
    }
}
