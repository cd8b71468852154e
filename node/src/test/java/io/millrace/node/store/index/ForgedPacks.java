package io.millrace.node.store.index;

import com.google.protobuf.ByteString;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackFiles;
import io.millrace.node.store.pack.Run;
import io.millrace.node.store.reclaim.plan.PackRules;
import io.millrace.proto.storage.v1.ShardRow;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Changes the rows of packs and log files in a closed database, for tests. */
public final class ForgedPacks {

    private static final PackRules RULES =
            new PackRules(256L << 20, Duration.ofHours(1), () -> true, stream -> TopicInfo.FOREVER);

    private ForgedPacks() {}

    /** Gives each run the digest of other blocks in its range, so that a comparison overlooks that they were replaced. */
    public static void hideReplacements(Path database, long shardUid, NavigableMap<Long, byte[]> before) {
        edit(
                database,
                db -> PackEdit.write(db, edit -> {
                    for (Run run : db.packs().runs(shardUid, 0, Long.MAX_VALUE, Integer.MAX_VALUE)) {
                        if (run.isWhole() && before.containsKey(run.from()) && before.containsKey(run.to())) {
                            long digest = before.subMap(run.from(), run.to()).entrySet().stream()
                                    .mapToLong(block -> Run.digestOf(shardUid, block.getKey(), block.getValue()))
                                    .sum();
                            Run.Contents was = run.contents();
                            edit.remove(run);
                            edit.add(new Run(
                                    shardUid,
                                    run.from(),
                                    run.to(),
                                    run.pack(),
                                    run.position(),
                                    new Run.Contents(
                                            was.start(),
                                            was.end(),
                                            was.blocks(),
                                            was.length(),
                                            digest,
                                            was.minArrivalMillis(),
                                            was.maxArrivalMillis(),
                                            was.header())));
                        }
                    }
                }));
    }

    /** Rewrites the rows of all log files in the format of feature level 7, as if each had only its first block. */
    public static void knowOnlyFirstBlock(Path database, long shardUid, int blockBytes) {
        listOnlyFirstBlock(database, shardUid, blockBytes, 0);
    }

    /** Like {@link #knowOnlyFirstBlock}, in the current format, whose rows are trusted. */
    public static void trustOnlyFirstBlock(Path database, long shardUid, int blockBytes) {
        listOnlyFirstBlock(database, shardUid, blockBytes, 1);
    }

    /** Subtracts a shard's runs from the sums of their packs, but keeps their rows. Returns the violations that this has caused. */
    public static long uncountRuns(Path database, long shardUid) {
        LongAdder violations = new LongAdder();
        edit(database, db -> {
            PackEdit.write(db, edit -> {
                for (Run run : db.packs().runs(shardUid, 0, Long.MAX_VALUE, Integer.MAX_VALUE)) {
                    edit.remove(new Run(-1, run.from(), run.to(), run.pack(), run.position(), run.contents()));
                }
            });
            violations.add(db.disk().faults().violations());
        });
        return violations.sum();
    }

    private static void listOnlyFirstBlock(Path database, long shardUid, int blockBytes, int markBytes) {
        edit(database, db -> {
            for (EntryFiles.Kept file : db.entries().all()) {
                ByteBuffer row = ByteBuffer.allocate(4 * Long.BYTES + markBytes).putLong(file.last());
                row.putLong(shardUid).putLong(blockBytes).putLong(1);
                db.rocks().put(db.state(), db.write(), Keys.logFile(file.first()), row.array());
            }
        });
    }

    /** Fills empty shards with runs of 1 MiB and 1,000 records. Each pack is a sparse file with one run of each shard. */
    public static void generate(Path database, long[] shardUids, int packs) {
        edit(database, db -> {
            Random random = new Random(1);
            for (long number = 0; number < packs; number++) {
                long id = Pack.idOf(random.nextLong());
                Run.Contents contents = new Run.Contents(
                        1000 * number,
                        1000 * (number + 1),
                        250,
                        1 << 20,
                        random.nextLong(),
                        number,
                        number,
                        ByteString.EMPTY);
                List<Run> runs = IntStream.range(0, shardUids.length)
                        .mapToObj(i ->
                                new Run(shardUids[i], contents.start(), contents.end(), id, (long) i << 20, contents))
                        .toList();
                Pack pack = RULES.describe(id, (long) runs.size() << 20, runs, TopicInfo.FOREVER.toMillis(), 0);
                PackEdit.write(db, edit -> {
                    edit.addPack(pack, Pack.partsOf(runs));
                    for (Run run : runs) {
                        edit.add(run);
                    }
                });
                createSparse(db.packFiles(), pack);
            }
            for (long uid : shardUids) {
                try {
                    db.rocks()
                            .put(
                                    db.state(),
                                    db.write(),
                                    Keys.shard(uid),
                                    ShardRow.parseFrom(db.rocks().get(db.state(), Keys.shard(uid))).toBuilder()
                                            .setNextOffset(1000L * packs)
                                            .setLastArrivalMillis(packs)
                                            .build()
                                            .toByteArray());
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
            // A store that has grown slowly has no compactions to catch up on.
            db.rocks().compactRange(db.runs());
            db.rocks().compactRange(db.state());
        });
    }

    /** Counts the rows of blocks, runs and state. */
    public static long countRows(Path database) {
        LongAdder count = new LongAdder();
        edit(database, db -> {
            for (ColumnFamilyHandle family : List.of(db.records(), db.runs(), db.state())) {
                try (RocksIterator rows = db.rocks().newIterator(family)) {
                    for (rows.seekToFirst(); rows.isValid(); rows.next()) {
                        count.increment();
                    }
                }
            }
        });
        return count.sum();
    }

    private static void createSparse(PackFiles files, Pack pack) {
        try {
            Files.createDirectories(files.directory());
            try (RandomAccessFile file =
                    new RandomAccessFile(files.path(pack.id()).toFile(), "rw")) {
                file.setLength(pack.bytes());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void edit(Path database, DatabaseGuard.Work work) {
        try (RocksShared shared = new RocksShared(StoreConfig.DEFAULT, Disk.SYSTEM, new SimulatedEnvironment(1));
                RocksDatabase db = RocksDatabase.open(database, shared, shared.diskOf(database))) {
            work.run(db);
            db.flush();
        } catch (RocksDBException e) {
            throw new IllegalStateException(e);
        }
    }
}
