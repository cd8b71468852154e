package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ProducerId;
import io.millrace.node.reader.RemoteBlocks;
import io.millrace.node.reader.ShardPositions;
import io.millrace.node.replica.repair.ShardDigestResult;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.MoveState;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.internal.v1.ReadFrozenRequest;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MoveShards;
import io.millrace.proto.storage.v1.MoveShards.Step;
import io.millrace.proto.storage.v1.ShardBackfill;
import io.millrace.testkit.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MovedShardTest {
    private static final long UID = 7;
    private static final long MOVE = 2;

    @TempDir
    Path directory;

    @Test
    void copiedBlocksDoNotStayInTheLogFilesToo() {
        try (ReplicaRig source = new ReplicaRig(directory.resolve("source"));
                ReplicaRig target = new ReplicaRig(directory.resolve("target"))) {
            source.apply(Commands.open(UID));
            source.append(1, Commands.block(UID, Commands.random(1, 20, 100_000)));
            handOver(source, target);
            target.append(2, Commands.block(UID, Commands.records("new")));
            ShardBackfill part = source.replica
                    .moves()
                    .orElseThrow()
                    .nextPart(
                            UID,
                            ReadFrozenRequest.Backfill.newBuilder()
                                    .setBelowOffset(20)
                                    .setMaxBytes(1)
                                    .build());
            apply(target, step(Step.BACKFILL).setBackfill(part));
            target.persist();

            Await.until(
                    "the log file is deleted",
                    () -> target.replica.maintenance().diskBytes() < 3_000_000);
            assertThat(target.payloads(UID, 0)).hasSize(21).endsWith("new");
        }
    }

    /** The target's log is shorter than the source's, and the least recent of a thousand producers is forgotten. */
    @Test
    void producersOfTheFormerGroupAreForgottenFirst() {
        try (ReplicaRig source = new ReplicaRig(directory.resolve("source"));
                ReplicaRig target = new ReplicaRig(directory.resolve("target"))) {
            source.applyAt(5000, Commands.open(UID));
            source.apply(Commands.append(
                    1,
                    IntStream.rangeClosed(1, 1000)
                            .mapToObj(MovedShardTest::firstBlock)
                            .toArray(BlockAppend[]::new)));
            handOver(source, target);
            target.append(2, firstBlock(1001));
            target.append(2, firstBlock(1002));

            assertThat(target.append(3, firstBlock(1001))).isEqualTo(Commands.stored(UID, 1000, 2, true));
        }
    }

    /** The shard has too few producers to show by their number that it has forgotten some. */
    @Test
    void aMovedShardKnowsThatItHasForgottenIdleProducers() {
        long now = Duration.ofDays(3).toMillis();
        long[] shards = LongStream.rangeClosed(1, 200).toArray();
        try (ReplicaRig source = new ReplicaRig(directory.resolve("source"));
                ReplicaRig target = new ReplicaRig(directory.resolve("target"))) {
            source.apply(Commands.open(shards));
            for (int producer = 1; producer <= 501; producer++) {
                BlockAppend.Builder block = firstBlock(producer).toBuilder();
                source.apply(Commands.append(
                        1,
                        LongStream.of(shards)
                                .mapToObj(uid -> block.setShardUid(uid).build())
                                .toArray(BlockAppend[]::new)));
            }
            source.applyAt(
                    3 * 251,
                    Commands.append(now).toBuilder()
                            .setFeatureLevel(FeatureLevels.IDLE_PRODUCERS)
                            .build());
            handOver(source, target);

            assertThat(target.append(
                            now,
                            firstBlock(1).toBuilder().setRetryAgeMillis(now).build()))
                    .isInstanceOfSatisfying(
                            AppendOutcome.Refused.class,
                            refused -> assertThat(refused.code()).isEqualTo(ErrorCode.UNKNOWN_PRODUCER));
            assertThat(target.append(now, firstBlock(2))).isEqualTo(Commands.stored(UID, 1, 1, true));
        }
    }

    @Test
    void manyObjectsAreHandedOverInParts() {
        int objects = 2 * MoveState.OBJECTS_PER_PART + 1;
        try (ReplicaRig source = new ReplicaRig(directory.resolve("source"));
                ReplicaRig target = new ReplicaRig(directory.resolve("target"))) {
            tierEachRecord(source, objects);
            assertThat(apply(source, step(Step.FREEZE))).as("below level 8").isInstanceOf(GroupResult.Refused.class);
            GroupResult.Frozen frozen =
                    (GroupResult.Frozen) apply(source, step(Step.FREEZE).setKeepTiering(true));
            apply(source, step(Step.SETTLE));
            apply(target, step(Step.ADOPT).addAllHandovers(frozen.shards()));
            apply(target, step(Step.ACTIVATE));
            TierRows copied = target.replica.tier();

            for (int parts = 0; parts < 3; parts++) {
                assertThat(new ShardPositions(RemoteBlocks.NONE).expiredBelow(target.replica, UID, 2))
                        .as("expiry asks the source, which is unreachable, and does not trust a part of the rows")
                        .isCompletedExceptionally();
                ShardBackfill part = source.replica
                        .moves()
                        .orElseThrow()
                        .nextPart(
                                UID,
                                ReadFrozenRequest.Backfill.newBuilder()
                                        .setBelowOffset(objects)
                                        .setObjectsCopiedTo(copied.shard(UID).getTieredBelow())
                                        .setMaxBytes(1)
                                        .build());
                apply(target, step(Step.BACKFILL).setBackfill(part));
                // A former leader may repeat it.
                apply(target, step(Step.BACKFILL).setBackfill(part));
            }

            assertThat(target.replica.moves().orElseThrow().hasEnded(UID, MOVE)).isTrue();
            assertThat(copied.shard(UID)).isEqualTo(source.replica.tier().shard(UID));
            assertThat(copied.storedAfter(UID, 0, objects))
                    .hasSize(objects)
                    .isEqualTo(source.replica.tier().storedAfter(UID, 0, objects));
        }
    }

    /** Makes a shard whose records are all evicted. It arrives in a move, which takes far fewer entries than uploads do. */
    private void tierEachRecord(ReplicaRig rig, int records) {
        try (ReplicaRig origin = new ReplicaRig(directory.resolve("origin"))) {
            origin.apply(Commands.open(UID));
            for (int left = records; left > 0; left -= 500) {
                origin.append(1, Commands.block(UID, Commands.random(1, Math.min(left, 500), 1)));
            }
            GroupResult.Frozen frozen =
                    (GroupResult.Frozen) apply(origin, step(Step.FREEZE).setMoveId(MOVE - 1));
            apply(rig, step(Step.ADOPT).setMoveId(MOVE - 1).addAllHandovers(frozen.shards()));
        }
        ShardBackfill.Builder all = ShardBackfill.newBuilder()
                .setShardUid(UID)
                .setBelowOffset(records)
                .setLast(true);
        for (long offset = 0; offset < records; offset++) {
            all.addObjectsBuilder()
                    .setShardUid(UID)
                    .setFromOffset(offset)
                    .setToOffset(offset + 1)
                    .setBytes(10);
        }
        apply(rig, step(Step.ACTIVATE).setMoveId(MOVE - 1));
        apply(rig, step(Step.BACKFILL).setMoveId(MOVE - 1).setBackfill(all));
    }

    @Test
    void theProgressOfShareGroupsMovesAndRejectsLateWrites() {
        try (ReplicaRig source = new ReplicaRig(directory.resolve("source"));
                ReplicaRig target = new ReplicaRig(directory.resolve("target"))) {
            source.apply(Commands.open(UID));
            ShardDigestResult without = source.replica.maintenance().digest(UID);
            assertThat(writeShares(source, 1, 1)).containsExactly(true, false);
            assertThat(writeShares(source, 1, 3, 2)).containsExactly(false, false, true);
            assertThat(source.replica.maintenance().digest(UID).sha256()).isNotEqualTo(without.sha256());

            handOver(source, target);
            assertThat(writeShares(source, 3)).containsExactly(false);
            assertThat(writeShares(target, 3)).containsExactly(true);

            apply(source, step(Step.RELEASE));
            assertThat(source.replica.shares().shards()).isEmpty();
            assertThat(target.replica.shares().shards()).containsExactly(UID);
        }
    }

    private static List<Boolean> writeShares(ReplicaRig rig, int... versions) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        for (int version : versions) {
            command.getShareWritesBuilder()
                    .addWritesBuilder()
                    .setShardUid(UID)
                    .getRowBuilder()
                    .setGroup("workers")
                    .setVersion(version);
        }
        return ((GroupResult.SharesWritten) rig.apply(command.build())).applied();
    }

    private static BlockAppend firstBlock(int producer) {
        return Commands.block(UID, new ProducerId(1, producer), 0, Commands.records("x"));
    }

    private static void handOver(ReplicaRig source, ReplicaRig target) {
        GroupResult.Frozen frozen = (GroupResult.Frozen) apply(source, step(Step.FREEZE));
        apply(target, step(Step.ADOPT).addAllHandovers(frozen.shards()));
        apply(target, step(Step.ACTIVATE));
    }

    private static MoveShards.Builder step(Step step) {
        return MoveShards.newBuilder()
                .setMoveId(MOVE)
                .setSourceGroup(1)
                .setStep(step)
                .addShardUids(UID);
    }

    private static GroupResult apply(ReplicaRig rig, MoveShards.Builder step) {
        return rig.apply(GroupCommand.newBuilder().setMoveShards(step).build());
    }
}
