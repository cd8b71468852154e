package io.millrace.controller.balance.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.RunningBackups;
import io.millrace.controller.cluster.command.BackupCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.controller.stream.command.ShardRemovalHandlers;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.proto.api.v1.DemoteStreamRequest;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.OrphanShardReport;
import io.millrace.proto.storage.v1.PartitionMove.Phase;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BalanceCommandsTest {
    private static final GroupId ONE = new GroupId(1);
    private static final GroupId THREE = new GroupId(3);

    private final World world = World.withGroups();

    @BeforeEach
    void createStream() {
        world.stream("s", 1);
    }

    @Test
    void aPartitionTakesItsClosedShardsAlong() {
        split();
        PartitionInfo before = partition();
        long id = begin(3);
        world.accept(BalanceCommands.switchGroup(id, 500, 2));

        assertThat(partition().group()).isEqualTo(THREE);
        assertThat(partition().links())
                .isEqualTo(before.links())
                .hasSize(2)
                .allMatch(
                        link -> world.shard("s", link.shard().number()).group().equals(THREE));
        assertThat(world.image().leaderEpoch(world.stream("s").uid(), 0, 2)).isGreaterThan(500);
        world.wait(World.DAY)
                .ignore(MetadataCommands.forgetShards(
                        List.of(world.shard("s", 0).uid())));
    }

    @Test
    void aReshardDuringTheHandoverCancelsIt() {
        long id = begin(3);
        split();
        world.accept(BalanceCommands.switchGroup(id, 1, 1));

        assertThat(world.image().balance().moves().get(id).getPhase()).isEqualTo(Phase.CANCELING);
        assertThat(partition().group()).isEqualTo(ONE);
    }

    @Test
    void aDemotionCancelsTheHandoverAndAMirrorStreamStays() {
        long id = begin(3);
        world.accept(MetadataEntry.newBuilder()
                .setDemoteStream(DemoteStreamRequest.newBuilder()
                        .setStreamName("s")
                        .setOwner("mirror m")
                        .setOrigin(MirrorStreams.lineage(world.image().cluster(), world.stream("s"))
                                .getOrigin())
                        .setSuccessor("other"))
                .build());
        world.finishReshard("s").accept(BalanceCommands.switchGroup(id, 1, 1));
        world.accept(BalanceCommands.end(id));

        assertThat(partition().group()).isEqualTo(ONE);
        world.refuse(move("s", 3), ErrorCode.RESOURCE_IN_USE, "is a mirror stream");
    }

    @Test
    void aRepeatedRequestChangesNothingAndAnotherTargetIsRejected() {
        world.ignore(move("s", 1));
        long id = begin(3);
        world.ignore(move("s", 3));
        world.refuse(move("s", 2), ErrorCode.RESOURCE_IN_USE, "already moving");
        world.accept(BalanceCommands.switchGroup(id, 1, 1));
        world.ignore(BalanceCommands.cancel(id, "It is too late."));
        world.ignore(BalanceCommands.end(id));
    }

    @Test
    void deletingTheStreamEndsItsMovesAndMakesTheOtherCopyAnOrphan() {
        world.accept(BalanceCommands.switchGroup(begin(3), 1, 1));
        List<OrphanShardReport> copy = List.of(OrphanShardReport.newBuilder()
                .setStreamUid(world.stream("s").uid())
                .setShardUid(world.shard("s", 0).uid())
                .setGroup(1)
                .build());
        assertThat(ShardRemovalHandlers.orphans(world.image(), copy)).isEmpty();

        world.accept(MetadataCommands.deleteStream("s", true));
        world.accept(MetadataCommands.streamDropped(world.process("s").id()));

        assertThat(world.image().balance().moves()).isEmpty();
        assertThat(world.image().balance().moved()).isEmpty();
        assertThat(ShardRemovalHandlers.orphans(world.image(), copy)).isEqualTo(copy);
    }

    @Test
    void aGroupIsDeletedOnlyWhenNothingNeedsItAndItsNumberIsNotUsedAgain() {
        world.refuse(BalanceCommands.retire(List.of(1, 2, 3)), ErrorCode.RESOURCE_IN_USE, "out of date");
        world.accept(BalanceCommands.retire(List.of(1, 3)));
        world.refuse(move("s", 3), ErrorCode.INVALID_ARGUMENT, "being emptied");
        long id = begin(2);
        world.accept(BalanceCommands.switchGroup(id, 1, 1));
        world.refuse(BalanceCommands.deleteGroup(ONE), ErrorCode.RESOURCE_IN_USE, "out of date");

        world.accept(BackupCommands.announce(BackupAnnouncement.newBuilder()
                .setId(1)
                .setPhase(BackupPhase.BACKUP_PHASE_BEGINNING)
                .build()));
        world.refuse(BalanceCommands.copied(id), ErrorCode.RESOURCE_IN_USE, "backup");
        world.refuse(BalanceCommands.deleteGroup(THREE), ErrorCode.RESOURCE_IN_USE, "backup");
        world.wait(RunningBackups.TIMEOUT).accept(BalanceCommands.copied(id));
        world.accept(BalanceCommands.end(id));
        world.accept(BalanceCommands.deleteGroup(THREE));
        world.accept(BalanceCommands.deleteGroup(ONE));

        assertThat(world.image().groups()).containsOnlyKeys(new GroupId(2));
        assertThat(world.image().nextGroupNumber()).isEqualTo(4);
    }

    @Test
    void aPausedBalancerBeginsNothingButAnOperatorDoes() {
        world.accept(BalanceCommands.pause(true));
        world.ignore(
                BalanceCommands.planned(move("s", 3).getBalance().getBegin().getMovesList()));
        assertThat(begin(3)).isPositive();
    }

    private MetadataEntry move(String stream, int group) {
        return BalanceCommands.move(world.stream(stream).uid(), 0, group);
    }

    private long begin(int group) {
        world.accept(move("s", group));
        return world.image().balance().moves().lastKey();
    }

    private PartitionInfo partition() {
        return Partitions.get(world.stream("s"), 0).orElseThrow();
    }

    private void split() {
        world.accept(MetadataCommands.splitShard("s", new ShardId(0), HashKey.parse("1000")));
        world.accept(TopicCommands.withParentEnds(
                MetadataCommands.childrenOpened(world.process("s").id(), 0), Map.of(0, 7L)));
    }
}
