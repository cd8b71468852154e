package io.millrace.node.store.reclaim;

import com.google.common.collect.ImmutableRangeSet;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.index.PackEdit;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackReader;
import io.millrace.node.store.pack.Run;
import io.millrace.node.store.pack.RunTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.rocksdb.RocksDBException;

/**
 * A pack that is written, and to which no row refers yet. All replicas run the same packer, so its faults could not be repaired from
 * another. Therefore nothing here trusts the writer: every block is read back, and a run takes the place of the blocks in its range only
 * if a reader finds exactly the same ones there at that moment. That also leaves out what was replaced or deleted in the meantime.
 */
record NewPack(ReclaimContext context, Pack pack, List<Run> runs) {

    /**
     * Makes the pack a part of the store. Its rows become durable with the next {@code Retirements.unfinishedPacks}.
     *
     * @return the runs that were left out
     * @throws DamagedStoreException if the pack does not read back, in which case nothing has changed
     */
    List<Run> install() throws IOException, RocksDBException {
        context.db().disk().sync(context.db().packFiles().directory());
        readBack();
        context.edit(edit -> edit.addPack(pack, Pack.partsOf(runs)));
        List<Run> rejected = new ArrayList<>();
        for (Run run : runs) {
            context.edit(edit -> {
                if (!swap(edit, run)) {
                    rejected.add(run);
                }
            });
        }

        return rejected;
    }

    private void readBack() {
        try (PackReader reader = new PackReader(context.db().packFiles(), false)) {
            for (Run run : runs) {
                context.checkOpen();
                RunTable table = reader.table(Run.decode(run.key(), run.encode()));
                if (table.entries().size() != run.contents().blocks()
                        || !IntStream.range(0, run.contents().blocks())
                                .allMatch(i -> reader.block(table, i).isIntact())) {
                    throw new DamagedStoreException("the new pack "
                            + context.db().packFiles().path(pack.id()) + " does not read back; check the disk");
                }
            }
        }
    }

    private boolean swap(PackEdit edit, Run run) throws RocksDBException {
        long uid = run.shardUid();

        List<Long> loose = new ArrayList<>();
        long freedBytes = 0;
        long digest = 0;
        try (BlockCursor cursor = BlockCursor.lenient(context.db(), uid)) {
            RawBlock block = cursor.seekFrom(run.from()).orElse(null);
            for (;
                    block != null && block.baseOffset() < run.to();
                    block = cursor.next().orElse(null)) {
                digest += Run.digestOf(uid, block.baseOffset(), block.bytes());
                if (!cursor.isInPack()) {
                    loose.add(block.baseOffset());
                    freedBytes += 2L * Place.SIZE + block.bytes().length;
                }
            }
        }
        if (digest != run.digest()) {
            return false;
        }
        if (loose.size() < run.contents().blocks()) {
            edit.cut(uid, ImmutableRangeSet.of(run.range()));
        }
        if (!loose.isEmpty()) {
            edit.removeLoose(uid, loose);
            context.index().deleted(uid, run.to(), freedBytes);
        }
        edit.add(run);
        return true;
    }
}
