package io.millrace.node.store.index;

import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackTotals;
import io.millrace.node.store.pack.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/** Reads the rows of packs and runs. Nothing about them is kept in memory, so that opening a store costs the same at any size. */
public final class PackRows {

    public static final int PAGE = 4096;

    private final RocksDatabase db;

    PackRows(RocksDatabase db) {
        this.db = db;
    }

    public PackTotals totals() throws RocksDBException {
        return get(Keys.packTotals()).map(PackTotals::decode).orElse(PackTotals.NONE);
    }

    public Optional<Pack> find(long id) throws RocksDBException {
        return get(Keys.pack(Keys.PACK, id)).map(Pack::decode);
    }

    public List<Pack.Part> parts(long id) throws RocksDBException {
        return get(Keys.pack(Keys.PACK_PARTS, id)).map(Pack::decodeParts).orElse(List.of());
    }

    public List<Pack> all() throws RocksDBException {
        return packs(Keys.PACK);
    }

    /** See {@link Pack#isUnsettled}. */
    public List<Pack> unsettled() throws RocksDBException {
        return packs(Keys.UNSETTLED_PACK);
    }

    /** Returns the first runs of a shard that overlap a range of offsets. */
    public List<Run> runs(long shardUid, long from, long to, int limit) throws RocksDBException {
        List<Run> runs = new ArrayList<>();
        if (from >= to) {
            return runs;
        }
        try (Slice begin = new Slice(Keys.block(shardUid, 0));
                Slice end = new Slice(Keys.block(shardUid, to));
                ReadOptions within = new ReadOptions(db.verified())
                        .setIterateLowerBound(begin)
                        .setIterateUpperBound(end);
                RocksIterator rows = db.rocks().newIterator(db.runs(), within)) {
            rows.seekForPrev(Keys.block(shardUid, from));
            if (!rows.isValid()) {
                rows.status();
                rows.seek(Keys.block(shardUid, from));
            }
            for (; rows.isValid() && runs.size() < limit; rows.next()) {
                Run run = Run.decode(rows.key(), rows.value());
                if (run.to() > from) {
                    runs.add(run);
                }
            }
            rows.status();
        }
        return runs;
    }

    /** Returns the rows of a part that refer to some packs. */
    public List<Run> runs(Pack.Part part, Set<Long> packs) throws RocksDBException {
        List<Run> found = new ArrayList<>();
        for (long from = part.from(); from < part.to(); ) {
            List<Run> page = runs(part.shardUid(), from, part.to(), PAGE);
            page.stream().filter(run -> packs.contains(run.pack())).forEach(found::add);
            from = page.size() < PAGE ? part.to() : page.get(PAGE - 1).to();
        }
        return found;
    }

    /** Returns all rows that refer to a pack. */
    public List<Run> runs(long pack) throws RocksDBException {
        List<Run> found = new ArrayList<>();
        for (Pack.Part part : parts(pack)) {
            found.addAll(runs(part, Set.of(pack)));
        }
        return found;
    }

    private List<Pack> packs(byte kind) throws RocksDBException {
        List<Pack> packs = new ArrayList<>();
        try (Slice end = new Slice(new byte[] {(byte) (kind + 1)});
                ReadOptions within = new ReadOptions(db.scanning()).setIterateUpperBound(end);
                RocksIterator rows = db.rocks().newIterator(db.state(), within)) {
            for (rows.seek(new byte[] {kind}); rows.isValid(); rows.next()) {
                packs.add(Pack.decode(rows.value()));
            }
            rows.status();
        }
        return packs;
    }

    private Optional<byte[]> get(byte[] key) throws RocksDBException {
        return Optional.ofNullable(db.rocks().get(db.state(), db.verified(), key));
    }
}
