package io.millrace.node.store.index;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackFiles;
import io.millrace.node.store.pack.PackTotals;
import io.millrace.node.store.pack.Run;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * The only writer of the rows of runs and packs, which keeps the sums of the packs equal to their runs. It reads what is stored, not
 * its own batch, so it cuts each shard once and before it adds runs there. Its user excludes the thread that applies the log.
 */
public final class PackEdit {

    private final RocksDatabase db;
    private final WriteBatch batch;
    private final Map<Long, Long> liveChanges = new HashMap<>();
    private final Map<Long, Pack> added = new HashMap<>();
    private final Set<Long> removed = new HashSet<>();

    /** Writes changes while it holds the {@link ApplyLock}. */
    @FunctionalInterface
    public interface Editor {
        void edit(Changes changes) throws RocksDBException;
    }

    /** Changes that are written together. */
    @FunctionalInterface
    public interface Changes {
        void make(PackEdit edit) throws RocksDBException;
    }

    PackEdit(RocksDatabase db, WriteBatch batch) {
        this.db = db;
        this.batch = batch;
    }

    public static void write(RocksDatabase db, Changes changes) throws RocksDBException {
        try (WriteBatch batch = new WriteBatch()) {
            PackEdit edit = new PackEdit(db, batch);
            changes.make(edit);
            edit.finish();
            if (batch.count() > 0) {
                db.rocks().write(db.write(), batch);
            }
        }
    }

    /** Deletes the packed blocks that begin in some ranges, without reading a pack. */
    public void cut(long shardUid, RangeSet<Long> ranges) throws RocksDBException {
        long done = 0;
        for (Range<Long> range : ranges.asRanges()) {
            List<Run> page;
            do {
                page = db.packs()
                        .runs(shardUid, Math.max(done, range.lowerEndpoint()), range.upperEndpoint(), PackRows.PAGE);
                for (Run run : page) {
                    remove(run);
                    for (Range<Long> rest :
                            ranges.complement().subRangeSet(run.range()).asRanges()) {
                        add(run.within(rest));
                    }
                    done = run.to();
                }
            } while (page.size() == PackRows.PAGE);
        }
    }

    /** Deletes the rows of the loose blocks that begin at these offsets, between which no other begins. */
    public void removeLoose(long shardUid, List<Long> baseOffsets) throws RocksDBException {
        // Every new iterator pays for each range deletion in memory, so a few keys are deleted one by one.
        if (baseOffsets.size() > 64) {
            batch.deleteRange(
                    db.records(),
                    Keys.block(shardUid, baseOffsets.get(0)),
                    Keys.block(shardUid, baseOffsets.get(baseOffsets.size() - 1) + 1));
            return;
        }
        for (long baseOffset : baseOffsets) {
            batch.delete(db.records(), Keys.block(shardUid, baseOffset));
        }
    }

    public void add(Run run) throws RocksDBException {
        batch.put(db.runs(), run.key(), run.encode());
        liveChanges.merge(run.pack(), (long) run.bytes(), Long::sum);
    }

    public void remove(Run run) throws RocksDBException {
        batch.delete(db.runs(), run.key());
        liveChanges.merge(run.pack(), (long) -run.bytes(), Long::sum);
    }

    /** Adds a pack without live runs, unless it is known. */
    public void addPack(Pack pack, List<Pack.Part> parts) throws RocksDBException {
        batch.put(db.state(), Keys.pack(Keys.PACK_PARTS, pack.id()), Pack.encodeParts(parts));
        added.put(pack.id(), pack.withLiveBytes(0));
        liveChanges.putIfAbsent(pack.id(), 0L);
    }

    public void removePack(long id) throws RocksDBException {
        batch.delete(db.state(), Keys.pack(Keys.PACK_PARTS, id));
        batch.delete(db.state(), Keys.pack(Keys.PACK, id));
        removed.add(id);
        liveChanges.putIfAbsent(id, 0L);
    }

    void finish() throws RocksDBException {
        if (liveChanges.isEmpty()) {
            return;
        }
        PackTotals totals = db.packs().totals();
        for (Map.Entry<Long, Long> change : liveChanges.entrySet()) {
            long id = change.getKey();
            Pack before = db.packs().find(id).orElse(null);
            if (before == null) {
                before = added.get(id);
            } else {
                totals = totals.plus(-1, before);
                if (before.isUnsettled()) {
                    batch.delete(db.state(), Keys.pack(Keys.UNSETTLED_PACK, id));
                }
            }
            long liveBytes = (before == null ? 0 : before.liveBytes()) + change.getValue();
            if (liveBytes < 0 || (liveBytes > 0 && (before == null || removed.contains(id)))) {
                db.disk().faults().violated("the rows of " + PackFiles.name(id) + " do not match its runs");
            }
            if (before != null && !removed.contains(id)) {
                Pack after = before.withLiveBytes(liveBytes);
                totals = totals.plus(1, after);
                batch.put(db.state(), Keys.pack(Keys.PACK, id), after.encode());
                if (after.isUnsettled()) {
                    batch.put(db.state(), Keys.pack(Keys.UNSETTLED_PACK, id), after.encode());
                }
            }
        }
        batch.put(db.state(), Keys.packTotals(), totals.encode());
    }
}
