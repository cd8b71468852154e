package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.record.BlockEncoder;
import io.millrace.node.replica.state.Changes;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.node.replica.state.RowCodec;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.KafkaSequences;
import io.millrace.node.shard.MirrorState;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.proto.storage.v1.BackupHold;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.ShardFence;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Imports and fences, as the log applies them. */
class ImportEntryTest {
    private static final long UID = 7;
    private static final long NOW = 1_000_000;

    private final GroupState state = new GroupState();
    private long index;

    ImportEntryTest() {
        GroupCommand.Builder open = GroupCommand.newBuilder();
        open.getOpenShardsBuilder()
                .addShardsBuilder()
                .setShardUid(UID)
                .setEpochSeconds(1)
                .setStartingHashKey(ByteString.copyFrom(HashKeyRange.ALL.start().toBytes()))
                .setEndingHashKey(ByteString.copyFrom(HashKeyRange.ALL.end().toBytes()))
                .setFence(ShardFence.newBuilder().setEpoch(1).setMirror(true));
        apply(open);
    }

    @Test
    void startsAtTheSourcesFirstOffsetAndLeavesGaps() {
        assertThat(apply(imported(0, 100, 103, 110, 500))).isInstanceOf(GroupResult.Done.class);

        assertThat(shard().offsets()).isEqualTo(new ShardOffsets(100, 100, 110, 110));
        assertThat(shard().progress().lastArrivalMillis()).isEqualTo(500);
        assertThat(RowCodec.shard(RowCodec.shard(shard())).mirror()).isEqualTo(new MirrorState(true, 1, "after 110"));
    }

    @Test
    void aBackupDefersTheDeletionsOfTheSourceButNotItsRecords() {
        apply(imported(0, 0, 0, 1, 500));
        apply(ReplicaHolds.command(7, BackupHold.Step.PLACE, 0).toBuilder());
        apply(imported(1, 100, 103, 110, 500));
        assertThat(shard().offsets()).isEqualTo(new ShardOffsets(0, 0, 110, 110));
        assertThat(RowCodec.shard(RowCodec.shard(shard())).deferredTrim()).isEqualTo(100);

        apply(ReplicaHolds.command(7, BackupHold.Step.LIFT, 0).toBuilder());
        assertThat(shard().offsets()).isEqualTo(new ShardOffsets(100, 100, 110, 110));
    }

    @Test
    void aVastSkipWaitsForTheBackupInsteadOfBeingStoredAsGaps() {
        long far = 1L << 61;
        apply(imported(0, 0, 0, 1, 500));
        apply(ReplicaHolds.command(7, BackupHold.Step.PLACE, 0).toBuilder());
        assertThat(code(apply(imported(1, far, far, far + 1, 500)))).isEqualTo(ErrorCode.UNAVAILABLE);

        apply(ReplicaHolds.command(7, BackupHold.Step.LIFT, 0).toBuilder());
        apply(imported(1, far, far, far + 1, 500));
        assertThat(shard().offsets().first()).isEqualTo(far);
    }

    @Test
    void storesARepeatedImportOnce() {
        apply(imported(0, 0, 0, 1, 500));

        assertThat(code(apply(imported(0, 0, 0, 1, 500)))).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE);
        assertThat(shard().offsets().end()).isEqualTo(1);
    }

    @Test
    void keepsArrivalTimesInOrderAndOutOfTheFuture() {
        apply(imported(0, 0, 0, 1, NOW + 5));
        apply(imported(1, 0, 1, 2, 500));

        assertThat(shard().progress().lastArrivalMillis()).isEqualTo(NOW);
    }

    @Test
    void theLatestFenceDecidesWhoMayWrite() {
        assertThat(put())
                .isEqualTo(new AppendOutcome.Refused(ErrorCode.RESOURCE_IN_USE, MirrorState.rejection("The stream")));

        fence(2, false);
        fence(1, true);

        assertThat(code(apply(imported(0, 0, 0, 1, 500)))).isEqualTo(ErrorCode.RESOURCE_IN_USE);
        assertThat(put()).isInstanceOf(AppendOutcome.Stored.class);
    }

    @Test
    void aBlockThatWasStoredBeforeTheFenceIsStillAcknowledged() {
        fence(2, false);
        put();
        fence(3, true);

        assertThat(put())
                .isInstanceOfSatisfying(
                        AppendOutcome.Stored.class,
                        stored -> assertThat(stored.duplicate()).isTrue());
    }

    /** The replicas of an earlier version do not sweep here. A rejected import takes the sweep's turn like any other. */
    @ParameterizedTest
    @CsvSource({"9, 0, 1005", "10, 0, 1000", "10, 77, 1000"})
    void importsSweepTheCopiedProducersFromLevelTen(int level, long from, int remaining) {
        for (int producer = 0; producer < 1005; producer++) {
            shard().remember(
                            KafkaSequences.producer(producer), new ProducerBlock(0, 0, 1, 1), producer, 2000, id -> {});
        }
        GroupCommand.Builder command = imported(from, from, from, from + 1, 500).setFeatureLevel(level);
        command.getAppendBuilder().setArrivalMillis(Duration.ofDays(2).toMillis());

        var unused = state.apply(command.build(), 251, new Changes());

        assertThat(shard().producerMemories()).hasSize(remaining).containsKey(KafkaSequences.producer(1004));
    }

    @ParameterizedTest
    @CsvSource({"0, 1000", "47, 1005"})
    void producersDoNotExpireForAJumpOnProbation(int hours, int remaining) {
        for (int producer = 0; producer < 1005; producer++) {
            shard().remember(
                            KafkaSequences.producer(producer), new ProducerBlock(0, 0, 1, 1), producer, 2000, id -> {});
        }
        GroupCommand.Builder command = GroupCommand.newBuilder().setFeatureLevel(10);
        command.getAppendBuilder()
                .setArrivalMillis(Duration.ofDays(2).toMillis())
                .setProbationMillis(Duration.ofHours(hours).toMillis());

        var unused = state.apply(command.build(), 251, new Changes());

        assertThat(shard().producerMemories()).hasSize(remaining);
    }

    private AppendOutcome put() {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getAppendBuilder().setArrivalMillis(NOW).addBlocks(block().setProducerLow(1));
        return ((GroupResult.Appended) apply(command)).blocks().get(0);
    }

    private void fence(long epoch, boolean mirror) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getReshardBuilder()
                .addFenceShardUids(UID)
                .getFenceBuilder()
                .setEpoch(epoch)
                .setMirror(mirror);
        apply(command);
    }

    private static GroupCommand.Builder imported(long from, long first, long base, long to, long arrivalMillis) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getAppendBuilder()
                .setArrivalMillis(NOW)
                .addBlocks(block())
                .getImportedBuilder()
                .setShardUid(UID)
                .setFromOffset(from)
                .setFirstOffset(first)
                .setToOffset(to)
                .setSourcePosition("after " + to)
                .addPlacesBuilder()
                .setBaseOffset(base)
                .setArrivalMillis(arrivalMillis);
        return command;
    }

    private static BlockAppend.Builder block() {
        BlockEncoder records = new BlockEncoder(64);
        records.add(new byte[] {'k'}, null, ByteBuffer.allocate(1));
        return BlockAppend.newBuilder().setShardUid(UID).setBlock(ByteString.copyFrom(records.encode(0)));
    }

    private static ErrorCode code(GroupResult result) {
        return ((GroupResult.Refused) result).code();
    }

    private GroupResult apply(GroupCommand.Builder command) {
        return state.apply(command.build(), ++index, new Changes());
    }

    private Shard shard() {
        return state.shard(UID).orElseThrow();
    }
}
