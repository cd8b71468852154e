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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.rocksdb.RocksDBException;

/**
 * A pack that is written, and to which no row refers yet. All replicas run the same packer, so its faults could not be repaired from
 * another. Therefore nothing here trusts the writer: every block is read back, and a run takes the place of the blocks in its range only
 * if a reader finds exactly the same ones there at that moment. That also leaves out what was replaced or deleted in the meantime.
 */
record NewPack(ReclaimContext context, Pack pack, List<Run> runs) {
    /** A batch of runs ends at this many blocks, because the log is not applied during its swap. */
    private static final int BATCH_BLOCKS = 16_384;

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
        for (List<Run> batch : batches()) {
            Map<Run, Long> freed = new HashMap<>();
            context.edit(edit -> {
                for (Run run : batch) {
                    if (!swap(edit, run, freed)) {
                        rejected.add(run);
                    }
                }
            });
            freed.forEach((run, bytes) -> context.index().deleted(run.shardUid(), run.to(), bytes));
        }
        return rejected;
    }

    /**
     * Swapping run by run would be quadratic, for the reason that {@link IndexTrimmer#delete} gives. An edit does not read its own
     * changes, so a batch has at most one run of each shard.
     */
    private List<List<Run>> batches() {
        Map<Long, Integer> counts = new HashMap<>();
        Map<Integer, List<Run>> turns = new TreeMap<>();
        for (Run run : runs) {
            turns.computeIfAbsent(counts.merge(run.shardUid(), 1, Integer::sum), turn -> new ArrayList<>())
                    .add(run);
        }
        List<List<Run>> batches = new ArrayList<>();
        for (List<Run> turn : turns.values()) {
            int from = 0;
            int blocks = 0;
            for (int i = 0; i < turn.size(); i++) {
                // Opening a cursor costs as much as reading some tens of rows.
                blocks += 32 + turn.get(i).contents().blocks();
                if (blocks >= BATCH_BLOCKS || i == turn.size() - 1) {
                    batches.add(turn.subList(from, i + 1));
                    from = i + 1;
                    blocks = 0;
                }
            }
        }
        return batches;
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

    private boolean swap(PackEdit edit, Run run, Map<Run, Long> freed) throws RocksDBException {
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
            freed.put(run, freedBytes);
        }
        edit.add(run);
        return true;
    }
}
