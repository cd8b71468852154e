package io.millrace.controller.topic.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.metadata.Growth;
import io.millrace.common.metadata.KeyHomes;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.metadata.PlacementRules;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import io.millrace.proto.storage.v1.CreateTopicCommand;
import io.millrace.proto.storage.v1.GrowTopicCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.TopicCommand;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GrowthHandlerTest {
    private World world = World.withGroups();

    @Test
    void theShardOfEachPartitionBecomesTheParentOfThoseThatGetItsKeys() {
        create(2);
        // After 5, neither the numbers nor the ranges of the shards follow the partitions.
        world.accept(grow(5, false));
        finish();
        for (int target : List.of(15, 30)) {
            StreamInfo before = topic();
            int from = Partitions.count(before);
            world.accept(grow(target, true));
            Growth growth = Growth.of(world.image(), topic()).orElseThrow();
            finish();

            assertThat(Partitions.count(topic())).isEqualTo(target).isEqualTo(growth.to());
            for (int partition = 0; partition < target; partition++) {
                ShardInfo shard = KeyHomes.openShard(topic(), partition).orElseThrow();
                assertThat(shard.parents())
                        .containsExactly(KeyHomes.openShard(before, partition % from)
                                .orElseThrow()
                                .id());
                assertThat(growth.shard(partition).map(ShardInfo::id).orElse(shard.id()))
                        .isEqualTo(shard.id());
            }
        }
        assertThat(topic().topic().placement().formerCounts()).containsExactly(15, 5, 2);
    }

    @Test
    void thePartitionsStayAnnouncedUntilTheyExist() {
        create(2);
        world.accept(grow(6, true));
        long process = world.process("t").id();
        assertThat(Growth.waiting(world.image())).hasSize(1);
        assertThat(Partitions.count(topic())).isEqualTo(2);

        world.accept(TopicCommands.growthAnnounced(process));
        assertThat(Growth.waiting(world.image())).isEmpty();
        world.accept(MetadataCommands.parentsSealed(process, 0));
        world.ignore(TopicCommands.growthAnnounced(process));
        assertThat(Growth.of(world.image(), topic()).orElseThrow().to()).isEqualTo(6);

        finish();
        assertThat(Growth.of(world.image(), topic())).isEmpty();
    }

    @Test
    void beforeTheUpgradeIsFinalizedTheWidestShardsSplitAtOnce() {
        world = World.withGroups(FeatureLevels.ORDERED_GROWTH - 1);
        create(2);
        world.accept(grow(6, false));

        assertThat(((ProcessInfo.Resharding) world.process("t")).phase()).isEqualTo(ProcessInfo.ReshardPhase.SEALING);
        assertThat(Growth.of(world.image(), topic())).isEmpty();
        finish();
        assertThat(Partitions.all(topic()).stream()
                        .map(PartitionInfo::openLink)
                        .map(link -> link.orElseThrow().shard().number()))
                .containsExactly(2, 5, 3, 4, 6, 7);
        assertThat(topic().topic().placement()).isEqualTo(PlacementInfo.INHERITED);
    }

    @Test
    void otherCountsAreRefusedIfKeysMayHaveBeenHashedModuloTheCount() {
        create(4);
        PlacementInfo unused = PlacementInfo.unused(KeyHash.JAVA);
        for (PlacementInfo keyed : List.of(
                unused.withRouted(true),
                unused.withCandidates(Set.of(KeyHash.JAVA)),
                unused.withCandidates(Set.of()),
                PlacementInfo.INHERITED)) {
            place(keyed);
            world.refuse(grow(5, true), ErrorCode.INVALID_ARGUMENT, "such as 8 or 12");
            world.refuse(grow(14, true), ErrorCode.INVALID_ARGUMENT, "such as 12 or 16");
        }
        world.accept(grow(5, false));
        finish();

        place(unused);
        world.accept(grow(6, true));
        finish();
        place(PlacementInfo.unused(KeyHash.MD5).withRouted(true));
        world.accept(grow(7, true));
    }

    @Test
    void theFirstRoutedWriteWaitsForAGrowthThatMovesKeysWithoutABarrier() {
        create(4);
        world.accept(grow(5, true));
        MetadataEntry claim =
                TopicCommands.entry(TopicCommand.newBuilder().setClaimPlacement(PlacementRules.routed(topic())));
        world.refuse(claim, ErrorCode.RESOURCE_IN_USE, "try again");
        finish();

        world.accept(grow(10, true));
        world.accept(claim);
    }

    private void create(int partitions) {
        world.accept(TopicCommands.entry(TopicCommand.newBuilder()
                .setCreate(CreateTopicCommand.newBuilder().setName("t").setPartitionCount(partitions))));
        finish();
    }

    private void place(PlacementInfo placement) {
        world.resume(MetadataDelta.next(
                world.image(),
                world.image().version() + 1,
                List.of(TopicRecords.topic(topic().uid(), topic().topic().withPlacement(placement)))));
    }

    private void finish() {
        world.finish("t", shard -> 10);
    }

    private StreamInfo topic() {
        return world.stream("t");
    }

    private static MetadataEntry grow(int partitions, boolean onlyMultiples) {
        return TopicCommands.entry(TopicCommand.newBuilder()
                .setGrow(GrowTopicCommand.newBuilder()
                        .setName("t")
                        .setPartitionCount(partitions)
                        .setOnlyMultiples(onlyMultiples)));
    }
}
