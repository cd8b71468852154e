package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.store.files.BadDisk;
import io.millrace.node.store.index.DatabaseGuard;
import io.millrace.node.store.index.ForgedPacks;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreBatch;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.log.EntryFile;
import io.millrace.testkit.Await;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.RocksDBException;

/** No file with a live block is deleted, whatever the jobs believe and whoever else is at work. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RetirementTest {

    private static final int BLOCKS = 10;

    private final BadDisk disk = new BadDisk();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2 * BLOCKS - 1})
    void theIndexOverrulesTheShardsInMemory(long trimmedTo) {
        Path file = write(Commands.trim(1, trimmedTo));
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.floor = Long.MAX_VALUE;
            bare.round();

            assertThat(file).exists();
            assertThat(bare.store.faults().violations()).isPositive();
        }
    }

    @Test
    void aWrongSummaryOfALogFileIsReportedAndRebuilt() {
        Path file = write(Commands.trim(1, 2));
        ForgedPacks.trustOnlyFirstBlock(directory.resolve("db"), 1, block(0).length);
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.expectedViolations = 1;
            Await.until(
                    "the status has the defect", () -> !rig.storage.problems().isEmpty());
            assertThat(rig.payloads(1, 2)).hasSize(2 * BLOCKS - 2);

            var unused = rig.replica
                    .maintenance()
                    .space()
                    .purge(1, entry -> true, activity -> {})
                    .join();

            assertThat(file).doesNotExist();
            assertThat(rig.payloads(1, 2)).hasSize(2 * BLOCKS - 2);
        }
    }

    @Test
    void aPackWhoseRowCallsItEmptyStaysWhileItHasRuns() {
        write();
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.round();
            bare.round(Duration.ofDays(2));
        }
        assertThat(ForgedPacks.uncountRuns(directory.resolve("db"), 1)).isZero();
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.round();

            assertThat(directory.resolve("db/packs")).isNotEmptyDirectory();
            assertThat(bare.store.faults().violations()).isOne();
        }
        assertThat(ForgedPacks.uncountRuns(directory.resolve("db"), 1))
                .as("reports of a negative sum")
                .isPositive();
    }

    /** The other shard has only whole blocks, and none of them is in the file. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void theCheckDoesNotReadAllBlocksOfOtherShards() throws IOException {
        Path file = writeWithWholeBlocks(500);
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.floor = 2 * BLOCKS;
            bare.packsAllowed = false;
            long before = StoreCostTest.counted("rchar");
            bare.round();

            assertThat(file).doesNotExist();
            assertThat(StoreCostTest.counted("rchar") - before).isLessThan(500 * 20_000 / 2);
        }
    }

    @Test
    void unreadableRowsOfAnotherShardDoNotKeepAFile() throws IOException {
        Path file = writeWithWholeBlocks(1);
        try (BareStore bare = new BareStore(directory, disk)) {
            for (File blob : directory
                    .resolve("db")
                    .toFile()
                    .listFiles(it -> it.getName().endsWith(".blob"))) {
                Files.write(blob.toPath(), new byte[0]);
            }
            assertThatThrownBy(() -> bare.store.inspect(2, cursor -> cursor.seek(0)))
                    .isInstanceOf(RuntimeException.class);
            bare.floor = 2 * BLOCKS;
            bare.packsAllowed = false;
            bare.round();

            assertThat(file).doesNotExist();
        }
    }

    private Path writeWithWholeBlocks(int count) {
        Path file = write(Commands.trim(1, 2 * BLOCKS));
        try (ReplicaRig rig = new ReplicaRig(directory, 0, 32 << 20, Duration.ofDays(1)).storingWhole()) {
            for (int i = 0; i < count; i++) {
                rig.append(0, Commands.block(2, Commands.random(i, 1, 20_000)));
            }
            rig.persist();
        }
        return file;
    }

    /** RocksDB deletes its files without a sync, and the simulated disk does not see that. */
    @Test
    void anErasureEndsOnlyWhenTheDeletionOfOldFilesIsDurable() throws IOException {
        write();
        try (BareStore bare = new BareStore(directory, disk)) {
            Path checkpoint = bare.store.checkpoints().create();
            CompletableFuture<PurgedStore> purge = bare.reclaimer.purge(1, entry -> true, activity -> {});
            Await.until("the purge ends", () -> {
                bare.round();
                return purge.isDone();
            });
            bare.store.checkpoints().delete(checkpoint);
            var unused = disk.takeSynced();

            Await.until("the old files are gone", () -> purge.join().remaining().isEmpty());

            assertThat(disk.takeSynced())
                    .contains(directory, directory.resolve("db"), directory.resolve("checkpoints"));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 10, 5_000})
    void anErasureDoesNotWaitForABlobFileThatACrashInterrupted(int length) throws IOException {
        writeWithWholeBlocks(1);
        File[] finished =
                directory.resolve("db").toFile().listFiles(it -> it.getName().endsWith(".blob"));
        Path interrupted = Files.write(
                directory.resolve("db/000900.blob"), Arrays.copyOf(Files.readAllBytes(finished[0].toPath()), length));
        try (BareStore bare = new BareStore(directory, disk)) {
            assertThat(interrupted).doesNotExist();
            assertThat(finished).allMatch(File::exists);
            bare.floor = 0;
            CompletableFuture<PurgedStore> purge = bare.reclaimer.purge(2, entry -> false, activity -> {});
            Await.until("the purge ends", () -> {
                bare.round();
                return purge.isDone() && purge.join().remaining().isEmpty();
            });
        }
    }

    @Test
    void aPlaceInAnEarlierEntryIsReported() {
        write();
        try (BareStore bare = new BareStore(directory, disk);
                StoreBatch batch = bare.store.batch(64)) {
            batch.putPlace(1, 100, new Place(1, 0, Arrays.copyOf(block(0), BlockHeader.SIZE)));
            bare.store.write(batch);

            assertThat(bare.store.faults().violations()).isOne();
        }
    }

    @Test
    void entriesToWhichTheIndexRefersAreNotForgotten() {
        Path file = write();
        try (BareStore bare = new BareStore(directory, disk)) {
            assertThatThrownBy(() -> bare.store.forgetEntriesAfter(3)).hasMessageContaining("after its position 3");

            assertThat(file).exists();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 2 * BLOCKS})
    void aFileIsLeftAloneUntilAllOfItIsApplied(long trimmedTo) {
        Path file = write(Commands.trim(1, trimmedTo));
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.floor = trimmedTo;
            bare.applied = BLOCKS - 1;
            bare.round();
            bare.round(Duration.ofDays(2));
            CompletableFuture<PurgedStore> purge = bare.reclaimer.purge(1, entry -> true, activity -> {});
            Await.until("the purge ends", () -> {
                bare.round();
                return purge.isDone();
            });

            assertThat(purge).isCompletedExceptionally();
            assertThat(file).exists();
        }
    }

    /** A thread that installs a checkpoint holds the lock until it knows the new shards. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noFileIsJudgedWhileTheShardsAreUnknown(boolean purges) {
        write();
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.store
                    .applying()
                    .call(() -> {
                        bare.floor = Long.MAX_VALUE;
                        if (purges) {
                            var unused = bare.reclaimer.purge(1, entry -> true, activity -> {});
                        }
                        Contender round = new Contender(purges ? bare::runTasks : bare::round).assertWaiting();
                        bare.floor = 0;
                        return round;
                    })
                    .join();

            assertThat(bare.store.faults().violations()).isZero();
        }
    }

    @Test
    void aJobThatWaitsForTheApplyLockLetsItsHolderCloseTheStore() {
        write();
        BareStore bare = new BareStore(directory, disk);
        bare.store.applying().run(() -> {
            Contender round = new Contender(bare::round).assertWaiting();
            bare.store.close();
            round.join();
        });
        bare.close();
    }

    @Test
    void aDeadFileOutlivesTheCursorsThatWereOpenedBefore() {
        Path file = write(Commands.trim(1, 2 * BLOCKS));
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.floor = 2 * BLOCKS;

            bare.store
                    .read(1, cursor -> {
                        Contender round = new Contender(bare::round).assertWaiting();
                        assertThat(cursor.seek(0).orElseThrow().bytes()).isEqualTo(block(0));
                        return round;
                    })
                    .join();

            assertThat(file).doesNotExist();
        }
    }

    @Test
    void noFileIsDeletedWhileACheckpointLinksIt() {
        Path file = write(Commands.trim(1, 2 * BLOCKS));
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.floor = 2 * BLOCKS;
            List<Contender> rounds = new ArrayList<>();
            disk.beforeNextCall(() -> rounds.add(new Contender(bare::round).assertWaiting()));

            assertThat(bare.store.checkpoints().create().resolve("entries")).isNotEmptyDirectory();

            rounds.get(0).join();
            assertThat(file).doesNotExist();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"read", "call", "background"})
    void theDatabaseIsNotClosedWhileItIsInUse(String access) throws RocksDBException, IOException {
        try (RocksShared shared = new RocksShared(StoreConfig.SMALL, disk, new SimulatedEnvironment(1))) {
            DatabaseGuard database = new DatabaseGuard(directory, shared);
            database.reopen(() -> Files.createDirectories(directory), () -> {});
            List<Contender> closing = new ArrayList<>();
            Function<RocksDatabase, Boolean> work = db -> closing.add(new Contender(database::close).assertWaiting());

            switch (access) {
                case "read" -> database.read(work);
                case "call" -> database.call("testing", work::apply);
                default -> database.background(db -> assertThat(work.apply(db)).isTrue());
            }

            closing.get(0).join();
        }
    }

    @Test
    void theDatabaseIsNotReplacedWhileItIsRead() {
        write();
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.store
                    .read(1, cursor -> new Contender(bare.store::open).assertWaiting())
                    .join();
        }
    }

    @Test
    void aFileThatAnEarlierVersionJudgedTooEarlyIsReadBeforeItIsPacked() {
        Path file = write();
        ForgedPacks.knowOnlyFirstBlock(directory.resolve("db"), 1, block(0).length);
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.round();
            bare.round(Duration.ofDays(2));

            assertThat(file).doesNotExist();
            assertThat(bare.store.faults().violations()).isZero();
        }
    }

    @Test
    void aCorruptFileWithoutAReliableRowMayHaveAnyShard() throws IOException {
        Path file = write();
        ForgedPacks.knowOnlyFirstBlock(directory.resolve("db"), 1, block(0).length);
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1] ^= 1;
        Files.write(file, bytes);
        try (BareStore bare = new BareStore(directory, disk)) {
            bare.round();
            bare.round(Duration.ofDays(2));

            assertThat(file).doesNotExist();
            assertThat(bare.store.faults().violations()).isZero();
        }
    }

    @Test
    void theBlocksOfLostEntriesAreReportedAsCorruptAndNotAsADefect() throws IOException {
        Path file = write();
        ForgedPacks.knowOnlyFirstBlock(directory.resolve("db"), 1, block(0).length);
        EntryFiles.Kept kept = EntryFiles.Kept.named(file, 0).orElseThrow();
        DurableFiles.write(file, EntryFile.contents(kept.first(), kept.last(), index -> null));
        try (BareStore bare = new BareStore(directory, disk)) {
            Set<Long> corrupt = new HashSet<>();
            bare.onCorrupt = corrupt::add;
            bare.round();
            bare.round(Duration.ofDays(2));

            assertThat(bare.store.faults().violations()).isZero();
            assertThat(corrupt).hasSize(BLOCKS);
            assertThat(file).exists();
        }
    }

    @Test
    void aBlockThatIsReplacedWhileItIsCopiedKeepsItsReplacement() {
        write(Commands.drop(2));
        try (BareStore bare = new BareStore(directory, disk)) {
            disk.beforeNextCall(() -> bare.store.putBlock(1, 0, block(99)));

            bare.round();

            assertThat(bare.store.<byte[]>read(
                            1, cursor -> cursor.seek(0).orElseThrow().bytes()))
                    .isEqualTo(block(99));
        }
    }

    /** Writes one log file, and applies commands without freeing any space. A shard that they drop has most of the bytes. */
    private Path write(GroupCommand... later) {
        boolean second = Arrays.stream(later).anyMatch(GroupCommand::hasDropShards);
        try (ReplicaRig rig = new ReplicaRig(directory, 0, 4 << 20, Duration.ofDays(1))) {
            rig.apply(Commands.open(1, 2));
            for (int i = 0; i < BLOCKS; i++) {
                rig.append(0, Commands.block(1, block(i)));
            }
            if (second) {
                rig.append(0, Commands.block(2, Commands.random(0, 1, 100_000)));
            }
            Arrays.stream(later).forEach(rig::apply);
            rig.persist();
        }
        return directory.resolve("db/entries").toFile().listFiles()[0].toPath();
    }

    private static byte[] block(int seed) {
        return Commands.random(seed, 2, 1000);
    }
}
