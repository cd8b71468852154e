package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.Detail;
import io.millrace.node.comparison.ReplicaAnswer;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.repair.StoredRanges;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replacements, hidden ranges and evictions on a real store. */
class ReplaceBlocksTest {

    private static final long UID = 1;

    @TempDir
    Path directory;

    private ReplicaRig rig;

    @BeforeEach
    void start() {
        rig = new ReplicaRig(directory);
        rig.apply(Commands.open(UID));
        for (int i = 0; i < 10; i += 2) {
            rig.append(1000 + i, Commands.block(UID, Commands.records("" + i, "" + (i + 1))));
        }
    }

    @AfterEach
    void stop() {
        rig.close();
    }

    private void restart() {
        rig.persist();
        rig.close();
        rig = new ReplicaRig(directory);
    }

    private ShardView shard() {
        return rig.replica.shard(UID).orElseThrow();
    }

    @Test
    void readersGetTheNewBlocksAlthoughTheOldOnesWereCached() {
        assertThat(rig.payloads(UID, 0)).hasSize(10);

        rig.apply(new Replacement(UID, 0, List.of(Commands.sparse(2, 1004, 3, 5))).command());
        rig.apply(Commands.gap(UID, 1, 8, 10, 1008));

        assertThat(rig.payloads(UID, 0)).containsExactly("0", "1", "3", "5", "6", "7");
        assertThat(rig.payloads(UID, 4)).containsExactly("5", "6", "7");
        restart();
        assertThat(rig.payloads(UID, 0)).containsExactly("0", "1", "3", "5", "6", "7");
        assertThat(shard().generation()).isEqualTo(2);
        assertThat(shard().offsets()).isEqualTo(ShardOffsets.of(0, 10));
    }

    @Test
    void aReplacementIsRejectedUnlessItsGenerationAndRangeFit() {
        rig.apply(Commands.gap(UID, 0, 2, 4, 1002));
        rig.apply(Commands.trim(UID, 2));
        GroupCommand.Builder tooShort = Commands.gap(UID, 1, 4, 6, 1004).toBuilder();
        tooShort.getReplaceBlocksBuilder().setToOffset(8);

        assertThat(Stream.of(
                                Commands.gap(UID, 0, 4, 6, 1004),
                                Commands.gap(UID, 1, 0, 4, 1002),
                                Commands.gap(UID, 1, 8, 12, 1008),
                                Commands.gap(9, 0, 4, 6, 1004),
                                tooShort.build())
                        .map(rig::apply))
                .allMatch(GroupResult.Refused.class::isInstance);
        assertThat(shard().generation()).isEqualTo(1);
        assertThat(rig.payloads(UID, 0)).containsExactly("4", "5", "6", "7", "8", "9");
    }

    @Test
    void aBlockThatIsPartlyTrimmedCanBeReplacedFromTheFirstOffset() {
        rig.apply(Commands.trim(UID, 3));

        rig.apply(new Replacement(UID, 0, List.of(Commands.sparse(3, 1004, 5))).command());

        assertThat(rig.payloads(UID, 0)).containsExactly("5", "6", "7", "8", "9");
    }

    @Test
    void anOldCopyRepairsNothingAfterAReplacement() {
        StoredRun old = rig.replica.records().peek(UID, 2);
        rig.apply(Commands.gap(UID, 0, 2, 4, 1002));

        assertThat(rig.replica
                        .maintenance()
                        .ranges()
                        .replace(UID, old.generation(), old.blocks(), StoredRanges.ReplaceReason.DIVERGENT))
                .isFalse();
        assertThat(rig.replica
                        .maintenance()
                        .repair(UID, old.generation(), 2, old.blocks().get(0).bytes()))
                .isFalse();
        assertThat(rig.payloads(UID, 0)).doesNotContain("2", "3");
    }

    @Test
    void aSkipThatWasDecidedBeforeAReplacementIsIgnored() {
        rig.apply(new Replacement(UID, 0, List.of(Commands.sparse(2, 1004, 3, 5))).command());
        GroupCommand.Builder skip = GroupCommand.newBuilder();
        skip.getSkipRecordsBuilder()
                .addRangesBuilder()
                .setShardUid(UID)
                .setFromOffset(2)
                .setToOffset(4);

        rig.apply(skip.build());

        assertThat(rig.payloads(UID, 2)).startsWith("3", "5");
    }

    @Test
    void aReadNeverMixesTwoGenerations() {
        AtomicBoolean replacing = new AtomicBoolean(true);
        CompletableFuture<Void> reading = CompletableFuture.runAsync(() -> {
            while (replacing.get()) {
                try {
                    StoredRun run = rig.replica.records().read(UID, 0, Integer.MAX_VALUE, Integer.MAX_VALUE);
                    assertThat(run.blocks())
                            .extracting(StoredBlock::baseOffset)
                            .isEqualTo(run.generation() % 2 == 0 ? List.of(0L, 2L, 4L, 6L, 8L) : List.of(0L, 5L));
                } catch (MillraceException e) {
                    assertThat(e.code()).isEqualTo(ErrorCode.UNAVAILABLE);
                }
            }
        });
        List<StoredBlock> even =
                rig.replica.records().read(UID, 0, 10, Integer.MAX_VALUE).blocks();
        List<StoredBlock> odd = List.of(Commands.sparse(0, 1004, 4), Commands.sparse(5, 1008, 9));

        for (int generation = 0; generation < 400; generation++) {
            rig.apply(new Replacement(UID, generation, generation % 2 == 0 ? odd : even).command());
        }
        replacing.set(false);

        reading.join();
        assertThat(rig.damaged).isEmpty();
    }

    @Test
    void theLogFilesOfReplacedBlocksAreDeleted() {
        for (int i = 0; i < 200; i++) {
            rig.append(2000, Commands.block(UID, Commands.random(i, 1, 20_000)));
        }
        rig.persist();
        assertThat(logFileBytes()).isGreaterThan(4_000_000);

        rig.apply(new Replacement(UID, 0, List.of(Commands.sparse(0, 2000, 1, 209))).command());

        Await.until("the deletion of the files", () -> logFileBytes() < 100_000);
        assertThat(rig.payloads(UID, 0)).containsExactly("1", "209");
    }

    private long logFileBytes() {
        try (Stream<Path> files = Files.walk(directory.resolve("db"))) {
            return files.filter(file -> file.getParent().endsWith("entries"))
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        } catch (IOException | UncheckedIOException deletedMeanwhile) {
            return Long.MAX_VALUE;
        }
    }

    @Test
    void anEvictedOffsetIsNeitherExpiredNorCorrupt() {
        rig.apply(Commands.evict(UID, 6));
        restart();

        assertThat(shard().offsets()).isEqualTo(new ShardOffsets(0, 6, 10, 10));
        assertThatThrownBy(() -> rig.payloads(UID, 2))
                .isInstanceOfSatisfying(
                        MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNAVAILABLE));
        assertThat(rig.payloads(UID, 6)).containsExactly("6", "7", "8", "9");
        assertThat(rig.replica.maintenance().ranges().read(new AuditRange(UID, 0, 10), Detail.DIGEST))
                .isEqualTo(new ReplicaAnswer.Trimmed(6));
        assertThat(rig.replica.maintenance().digest(UID).bytes()).isPositive();
        assertThat(rig.damaged).isEmpty();
    }

    @Test
    void hiddenRangesAreStoredHashedAndDeletedWithTheirRecords() {
        long uid = UID + 1;
        rig.apply(Commands.open(uid));
        for (int block = 0; block < 5; block++) {
            rig.append(1, Commands.inTransaction(Commands.block(uid, Commands.records("a", "b")), block % 2));
        }
        byte[] before = rig.replica.maintenance().digest(uid).sha256();
        rig.apply(Commands.abort(1));
        restart();

        assertThat(rig.replica.records().read(uid, 0, 6, Integer.MAX_VALUE).hidden())
                .containsExactly(new OffsetRange(2, 4));
        assertThat(rig.replica.maintenance().digest(uid).sha256()).isNotEqualTo(before);
        rig.apply(Commands.trim(uid, 4));
        assertThat(rig.replica.records().hidden(uid, new OffsetRange(0, 10), 10))
                .containsExactly(new OffsetRange(6, 8));
    }
}
