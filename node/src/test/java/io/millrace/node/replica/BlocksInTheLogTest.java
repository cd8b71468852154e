package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.FileTree;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogPosition;
import io.millrace.node.store.index.ForgedPacks;
import io.millrace.raft.log.CoveredEntries;
import io.millrace.raft.log.EntryFile;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A block is on disk once: in the log's file, which becomes the store's before the log deletes it. */
class BlocksInTheLogTest {

    private static final int ALL = Integer.MAX_VALUE;

    @TempDir
    Path directory;

    @Test
    void aBlockIsWrittenOnceAndReadFromTheLogAndItsFiles() throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            for (int i = 0; i < 5; i++) {
                rig.append(i, Commands.block(1, Commands.random(i, 4, 100_000)));
            }
            byte[] digest = rig.replica.maintenance().digest(1).sha256();
            rig.replica.flush();
            assertThat(bytes("db")).as("beside the log").isLessThan(200_000);
            rig.log.close(rig.replica);
            assertThat(rig.log.size()).isZero();
            assertThat(bytes("db")).isBetween(2_000_000L, 2_300_000L);
            assertThat(rig.replica.maintenance().digest(1).sha256()).isEqualTo(digest);
            rig.append(9, Commands.block(1, Commands.records("new")));
            assertThat(rig.payloads(1, 20)).containsExactly("new");
        }
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            assertThat(rig.replica.records().read(1, 0, ALL, ALL).blocks()).hasSize(6);
        }
    }

    /** The arrival time of a block may differ from the one in the entry, which is the leader's. */
    @Test
    void headersAreThoseThatWereStored() {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            rig.append(500, Commands.block(1, Commands.records("a")));
            rig.append(400, Commands.block(1, Commands.records("b")));
            assertThat(rig.replica.records().read(1, 0, ALL, ALL).blocks())
                    .extracting(block -> block.header().arrivalMillis())
                    .containsExactly(500L, 500L);
        }
    }

    @Test
    void onlyTheBlockOfAnOldEntryIsStoredBesideTheLog() throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0).atLevel(FeatureLevels.BLOCKS_IN_THE_LOG)) {
            rig.apply(Commands.open(1));
            rig.append(1, Commands.block(1, Commands.random(1, 4, 100_000)));
            rig.replica.flush();
            assertThat(bytes("db")).isLessThan(200_000);

            rig.atLevel(FeatureLevels.BLOCKS_IN_THE_LOG - 1);
            rig.append(2, Commands.block(1, Commands.random(2, 4, 100_000)));
            rig.replica.flush();
            assertThat(bytes("db")).isGreaterThan(400_000);
        }
    }

    @Test
    void oldAndNewBlocksOfAShardAreReadInOrder() {
        try (ReplicaRig rig = new ReplicaRig(directory, 0).storingWhole()) {
            rig.apply(Commands.open(1));
            rig.append(1, Commands.block(1, Commands.records("old")));
        }
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.append(2, Commands.block(1, Commands.records("new")));
            rig.log.close(rig.replica);
            assertThat(rig.payloads(1, 0)).containsExactly("old", "new");
            rig.storingWhole().append(3, Commands.block(1, Commands.records("whole")));
            assertThat(rig.payloads(1, 0)).containsExactly("old", "new", "whole");
        }
    }

    @Test
    void aCheckpointHasWhatIsOnlyInTheLogYet() {
        try (ReplicaRig rig = new ReplicaRig(directory.resolve("a"), 0);
                ReplicaRig other = new ReplicaRig(directory.resolve("b"), 0)) {
            rig.apply(Commands.open(1));
            rig.append(1, Commands.block(1, Commands.records("closed")));
            rig.log.close(rig.replica);
            rig.append(2, Commands.block(1, Commands.records("open")));
            try (Checkpoint checkpoint = rig.replica.checkpoint()) {
                other.replica.install(checkpoint);
            }
            assertThat(other.payloads(1, 0)).containsExactly("closed", "open");
        }
    }

    /** Its links would keep deleted and erased records on the disk until the next start. */
    @Test
    void aCheckpointThatCannotReadTheLogLeavesNothingBehind() throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            rig.append(1, Commands.block(1, Commands.records("unreadable")));
            Path entry = directory.resolve("log").resolve("1");
            Files.delete(entry);
            Files.createDirectory(entry);

            assertThatThrownBy(rig.replica::checkpoint).isInstanceOf(UncheckedIOException.class);

            assertThat(directory.resolve("checkpoints")).isEmptyDirectory();
        }
    }

    /** The store gets a file when it is applied, so after a crash its link may reach beyond the state at which the log is cut. */
    @Test
    void cuttingTheLogInsideAFileLeavesTheStoresLinkWhole() throws IOException {
        Path log = directory.resolve("raft");
        Path file = Files.createDirectories(log.resolve("current")).resolve("log_0-2");
        try (ReplicaRig rig = new ReplicaRig(directory.resolve("a"), 0);
                ReplicaRig other = new ReplicaRig(directory.resolve("b"), 0)) {
            rig.apply(Commands.open(1));
            rig.append(1, Commands.block(1, Commands.records("covered")));
            rig.append(2, Commands.block(1, Commands.records("later")));
            DurableFiles.write(file, EntryFile.contents(0, 2, rig.log::command));
            rig.replica.logFileClosed(new LogFile(file, 0, 2));

            new CoveredEntries(log, new LogPosition(1, 1)).separate();

            assertThat(file.resolveSibling("log_2-2")).exists();
            try (Checkpoint checkpoint = rig.replica.checkpoint()) {
                other.replica.install(checkpoint);
            }
            assertThat(other.payloads(1, 0)).containsExactly("covered", "later");
        }
    }

    /** Whoever gives space back would take the blocks for gone that are not applied again yet. */
    @Test
    void aFileIsNotJudgedUntilAllOfItIsAppliedAgain() throws IOException {
        Path image;
        try (ReplicaRig rig = new ReplicaRig(directory.resolve("steady"), 0, 16 << 20, Duration.ofDays(1))) {
            rig.apply(Commands.open(1, 2));
            rig.append(0, Commands.block(1, Commands.records("gone")));
            rig.log.close(rig.replica);
            rig.apply(Commands.trim(1, 1));
            rig.append(1, Commands.block(1, Commands.records("before the flush")));
            rig.append(1, Commands.block(2, Commands.random(1, 1, 10_000)));
            rig.replica.flush();
            rig.append(2, Commands.block(1, Commands.records("after the flush")));
            rig.log.close(rig.replica);
            image = LiveCopy.of(rig.directory, directory.resolve("crashed"));
        }
        try (ReplicaRig rig = new ReplicaRig(image, 0)) {
            Await.until("space was given back", () -> files(image) == 1);
            rig.offerUnappliedFile();
            rig.append(2, Commands.block(1, Commands.records("after the flush")));
            FileTree.delete(image.resolve("log"));
            rig.apply(Commands.trim(1, 2));
            rig.apply(Commands.trim(2, 1));
            Await.until("space was given back", () -> files(image) == 0);
            assertThat(rig.payloads(1, 2)).containsExactly("after the flush");
        }
    }

    /** The row lacks one shard, and has too few bytes and too low an end for another. */
    @Test
    void aFileThatAnEarlierVersionJudgedTooEarlyIsJudgedAgain() {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1, 2, 3));
            for (String text : List.of("a", "b", "c")) {
                rig.append(0, Commands.block(1, Commands.records(text)));
            }
            rig.append(0, Commands.block(2, Commands.random(1, 1, 10_000)));
            rig.append(0, Commands.block(3, Commands.records("d")));
            rig.log.close(rig.replica);
            rig.replica.flush();
        }
        ForgedPacks.knowOnlyFirstBlock(directory.resolve("db"), 1, Commands.records("a").length);
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.drop(2));
            rig.apply(Commands.trim(1, 1));
            Await.until("the file is gone", () -> files().isEmpty());
            assertThat(rig.payloads(1, 1)).containsExactly("b", "c");
            assertThat(rig.payloads(3, 0)).containsExactly("d");
        }
    }

    private static long files(Path store) {
        try (Stream<Path> files = Files.list(store.resolve("db/entries"))) {
            return files.count();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Raft begins its log anew where the state already is. */
    @Test
    void whatTheLogLosesIsKept() throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            rig.append(1, Commands.block(1, Commands.records("a")));
            rig.replica.logIsCut(rig.index());
            FileTree.delete(directory.resolve("log"));
            assertThat(rig.payloads(1, 0)).containsExactly("a");
        }
    }

    @Test
    void anEntryThatIsNowhereIsDamageThatAPeerRepairs() throws IOException {
        byte[] block = Commands.records("a");
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            rig.append(0, Commands.block(1, block));
            rig.append(1, Commands.block(1, Commands.records("b")));
            FileTree.delete(directory.resolve("log"));
            assertThatThrownBy(() -> rig.replica.records().read(1, 0, ALL, ALL).blocks())
                    .isInstanceOfSatisfying(
                            MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT));
            assertThat(rig.damaged).containsExactly(0L);
            assertThat(rig.replica.maintenance().repair(1, 0, 0, block)).isTrue();
            assertThat(rig.replica.records().read(1, 0, 1, ALL).blocks()).hasSize(1);
        }
    }

    /** One shard keeps a tenth of each file: that moves, and the files go. */
    @Test
    void livingBlocksLeaveFilesThatAreMostlyDead() throws IOException {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1, 2));
            for (int i = 0; i < 100; i++) {
                rig.append(i, Commands.block(i % 10 == 0 ? 1 : 2, Commands.random(i, 4, 10_000)));
            }
            rig.log.close(rig.replica);
            byte[] kept = rig.replica.maintenance().digest(1).sha256();
            assertThat(files()).hasSize(3);
            rig.apply(Commands.trim(2, 360));
            Await.until("the files are gone", () -> files().isEmpty());
            assertThat(rig.replica.maintenance().digest(1).sha256()).isEqualTo(kept);
            assertThat(rig.damaged).isEmpty();
            assertThat(bytes("db")).isLessThan(1_000_000);
        }
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            assertThat(rig.replica.records().read(1, 0, ALL, ALL).blocks()).hasSize(10);
        }
    }

    /** The file with the records may still be open when their shard is dropped. */
    @Test
    void aFileThatArrivesAfterItsRecordsWereDeletedIsDeleted() {
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            rig.append(0, Commands.block(1, Commands.records("in a closed file")));
            rig.log.close(rig.replica);
            rig.append(1, Commands.block(1, Commands.records("in the open file")));
            rig.apply(Commands.drop(1));
            Await.until("the first file is gone", () -> files().isEmpty());
            rig.log.close(rig.replica);
            Await.until("the second file is gone", () -> files().isEmpty());
        }
    }

    @Test
    void halfOfACopyIsReplacedWhenTheLogOffersTheFileAgain() throws IOException {
        Path file = directory.resolve("closed");
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.apply(Commands.open(1));
            rig.append(0, Commands.block(1, Commands.records("a")));
            rig.log.close(rig.replica);
            rig.replica.flush();
        }
        Path kept = files().get(0);
        byte[] bytes = Files.readAllBytes(Files.copy(kept, file));
        Files.write(kept, Arrays.copyOf(bytes, bytes.length - 20));
        try (ReplicaRig rig = new ReplicaRig(directory, 0)) {
            rig.replica.logFileClosed(new LogFile(file, 0, 1));
            assertThat(rig.payloads(1, 0)).containsExactly("a");
        }
    }

    @Test
    void everyCheckpointThatIsTakenWhileBlocksArriveHasAllThatItNames() {
        try (ReplicaRig rig = new ReplicaRig(directory.resolve("a"), 0);
                ReplicaRig other = new ReplicaRig(directory.resolve("b"), 0)) {
            rig.apply(Commands.open(1));
            for (int round = 0; round < 10; round++) {
                rig.log.close(rig.replica);
                CompletableFuture<Checkpoint> taken = CompletableFuture.supplyAsync(rig.replica::checkpoint);
                for (int i = 0; i < 3; i++) {
                    rig.append(round, Commands.block(1, Commands.records("r")));
                }
                try (Checkpoint checkpoint = taken.join()) {
                    other.replica.install(checkpoint);
                }
                assertThat(other.payloads(1, 0)).hasSize((int)
                        other.replica.shard(1).orElseThrow().offsets().end());
            }
        }
    }

    private List<Path> files() {
        try (Stream<Path> files = Files.list(directory.resolve("db/entries"))) {
            return files.toList();
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private long bytes(String part) throws IOException {
        long sum = 0;
        try (Stream<Path> files = Files.walk(directory.resolve(part))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                sum += Files.size(file);
            }
        }
        return sum;
    }
}
