package io.millrace.node.store.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;

/** A flush begins while an earlier one still writes a column family that has not changed since. */
class OverlappingFlushesTest {
    private static final int ROUNDS = 10;

    private final SystemEnvironment environment = new SystemEnvironment();
    private final RocksShared shared = new RocksShared(
            new StoreConfig(1 << 20, 256 << 20, 64 << 20, 0, 64, 1, 0, 4096, Duration.ofHours(1)),
            Disk.SYSTEM,
            environment);
    private GroupStore store;

    @BeforeEach
    void open(@TempDir Path directory) {
        store = new GroupStore(directory, shared);
        store.open();
    }

    @AfterEach
    void close() {
        store.close();
        shared.close();
        environment.close();
    }

    @Test
    void aFlushLeavesNothingInMemory() {
        for (byte round = 0; round < ROUNDS; round++) {
            writeDuringAFlush(round);
            store.flush();
            assertThat(store.property("rocksdb.num-immutable-mem-table")).isZero();
        }
    }

    @Test
    void aCheckpointHasEveryEarlierWrite() throws IOException {
        for (byte round = 0; round < ROUNDS; round++) {
            writeDuringAFlush(round);
            Path checkpoint = store.checkpoints().create();
            assertThat(store.checkpoints().appliedRow(checkpoint).orElseThrow()).containsExactly(round);
            store.checkpoints().delete(checkpoint);
        }
    }

    @Test
    void aFlushMayBeginWhileWritesAreStalled(@TempDir Path other) throws RocksDBException {
        try (RocksDatabase db = RocksDatabase.open(other, shared, shared.diskOf(other));
                FlushOptions stalling =
                        new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true)) {
            for (int round = 0; round < ROUNDS; round++) {

                db.rocks().put(db.state(), db.write(), new byte[] {1}, new byte[1]);
                // RocksDB stops writes when four buffers wait. The first one is large, so that the others queue
                // behind it.
                for (int bytes : new int[] {8 << 20, 1, 1, 1}) {
                    db.rocks().put(db.records(), db.write(), Keys.block(1, 0), new byte[bytes]);
                    db.rocks().flush(stalling, db.records());
                }
                db.beginFlush();
                db.endFlush();
                assertThat(db.rocks().getLongProperty(db.state(), "rocksdb.num-entries-active-mem-table"))
                        .isZero();
                assertThat(db.rocks().getAggregatedLongProperty("rocksdb.num-immutable-mem-table"))
                        .isZero();
            }
        }
    }

    private void writeDuringAFlush(byte round) {
        try (StoreBatch first = store.batch(64);
                StoreBatch second = store.batch(64)) {
            first.putBlock(1, round, new byte[1 << 20]);
            first.putApplied(new byte[] {-1});
            second.putApplied(new byte[] {round});
            store.write(first);
            store.beginFlush();
            store.write(second);
        }
    }
}
