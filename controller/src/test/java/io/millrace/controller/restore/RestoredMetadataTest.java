package io.millrace.controller.restore;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.CopyOrigins;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.PlacementInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.Prepared;
import io.millrace.controller.log.command.CommandHandlers;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.CreateTopicCommand;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.GrowTopicCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MoveDefinitionCommand;
import io.millrace.proto.storage.v1.PartitioningRule;
import io.millrace.proto.storage.v1.PlacementClaim;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.QueueCommand;
import io.millrace.proto.storage.v1.SetPartitioningCommand;
import io.millrace.proto.storage.v1.TopicCommand;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RestoredMetadataTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");
    private static final NodeId NEW = new NodeId("new");

    private final World world = World.withGroups().stream("orders", 2).stream("clicks", 1);
    private final MetadataImage cut = world.image();

    @Test
    void nodesRegisterAnewAndGroupsKeepTheirPlacesUnderNewNames() {
        MetadataImage restored = restore(cut, Map.of(N2, NEW)).image();
        assertThat(restored.nodes()).isEmpty();
        assertThat(restored.groups().values()).extracting(GroupInfo::replicas).containsOnly(List.of(N1, NEW, N3));
        assertThat(restored.groups().values())
                .extracting(GroupInfo::shardCount)
                .containsExactlyElementsOf(cut.groups().values().stream()
                        .map(GroupInfo::shardCount)
                        .toList());
        assertThat(restored.streams()).isEqualTo(cut.streams());
        assertThat(restored.cluster().clusterId()).isEqualTo("another");
        assertThat(restored.cluster().tokenKeyHex()).isEqualTo(cut.cluster().tokenKeyHex());
    }

    @Test
    void whatWasDeletedMeanwhileIsGoneAndWhatWasMadeIsNotThere() {
        world.accept(MetadataCommands.deleteStream("clicks", false));
        world.stream("later", 1);
        MetadataImage restored = restore(world.image(), Map.of()).image();
        assertThat(world.stream("clicks").status()).isEqualTo(StreamStatus.DELETING);
        assertThat(restored.streams()).containsOnlyKeys("orders");
        assertThat(restored.processes()).isEmpty();
        assertThat(restored.cluster().nextUid())
                .as("no number is given out twice")
                .isEqualTo(world.image().cluster().nextUid());
        assertThat(restored.version()).isGreaterThan(world.image().version());
    }

    @Test
    void theErasuresKeepTheFollowersThatTheyGotDuringTheBackup() {
        ErasureFollower place = ErasureFollower.newBuilder().setName("/backups").build();
        ErasureFollower mirror = ErasureFollower.newBuilder()
                .setName("standby")
                .setStreamName("orders")
                .setStreamUid(world.stream("orders").uid())
                .build();
        world.accept(ErasureCommands.entry(
                ErasureCommand.newBuilder().setFollow(place.toBuilder().setName("/former"))));
        MetadataImage before = world.image();
        world.accept(ErasureCommands.entry(ErasureCommand.newBuilder().setForget("/former")));
        world.accept(ErasureCommands.entry(ErasureCommand.newBuilder().setFollow(place)));
        world.accept(ErasureCommands.entry(ErasureCommand.newBuilder().setFollow(mirror)));

        assertThat(between(before, world.image()).erasures().followersOf(mirror.getStreamUid()))
                .containsExactly(place, mirror);
    }

    @Test
    void aCopyKeepsTheOriginsThatItGotDuringTheBackup() {
        world.stream("later", 1);
        world.accept(MetadataCommands.putPolicy("later", "", "{}"));
        world.accept(deadLetters("orders", "clicks"));
        world.accept(deadLetters("later", "clicks"));

        assertThat(origins(restore(world.image(), Map.of()).image(), "clicks")).containsExactly("orders", "later{}");
    }

    @Test
    void aCopyKeepsTheRulesAndTheOriginsOfAStreamThatWasPurgedDuringTheBackup() {
        world.stream("failed", 1);
        world.accept(MetadataCommands.putPolicy("failed", "", "{}"));
        world.accept(deadLetters("orders", "failed"));
        world.accept(deadLetters("failed", "clicks"));
        world.accept(deadLetters("clicks", "failed"));
        MetadataImage before = world.image();

        world.accept(MetadataCommands.deleteStream("failed", false));
        assertThat(origins(between(before, world.image()), "clicks")).containsExactly("failed{}", "orders");

        world.accept(MetadataCommands.streamDropped(world.process("failed").id()));
        assertThat(origins(between(before, world.image()), "clicks")).containsExactly("failed{}", "orders");
    }

    @Test
    void aBackupFromBeforeOriginsGetsThoseOfAnUpgrade() {
        World old = World.withGroups(FeatureLevels.COPY_ORIGINS - 1);
        old.accept(queue("dead", QueueSpec.newBuilder()));
        old.accept(queue("jobs", QueueSpec.newBuilder().setDeadLetterQueue("dead")));

        assertThat(origins(started(snapshot(old.image(), 40), "id", 5_000), "queue.dead"))
                .containsExactly("queue.jobs");
    }

    @Test
    void aTopicGetsThePlacementOfTheKeysThatWereWrittenDuringTheBackup() {
        world.accept(TopicCommands.entry(TopicCommand.newBuilder()
                .setCreate(CreateTopicCommand.newBuilder().setName("topic").setPartitionCount(2))));
        world.accept(MetadataCommands.streamOpened(world.process("topic").id()));
        world.accept(kafkaKeys("topic", KeyHash.JAVA, KeyHash.CRC32));
        MetadataImage before = world.image();
        world.accept(kafkaKeys("topic", KeyHash.CRC32));
        world.accept(TopicCommands.entry(TopicCommand.newBuilder()
                .setSetPartitioning(SetPartitioningCommand.newBuilder()
                        .setName("orders")
                        .setPartitioning(PartitioningRule.PARTITIONING_RULE_FIXED))));
        world.accept(kafkaKeys("orders", KeyHash.CRC32));

        for (String name : List.of("topic", "orders")) {
            TopicInfo topic =
                    between(before, world.image()).stream(name).orElseThrow().topic();
            assertThat(topic.placement().hash()).isEqualTo(KeyHash.CRC32);
            assertThat(topic.isFixed()).isTrue();
        }

        // The shards behind a barrier are not restored, and no copy of the metadata tells the hash before it.
        world.barrier("topic", KeyHash.FNV1A).finish("topic", shard -> 1);
        PlacementInfo unknown =
                before.stream("topic").orElseThrow().topic().placement().withInherited(true);
        assertThat(between(before, world.image()).stream("topic")
                        .map(it -> it.topic().placement()))
                .contains(unknown);
    }

    private MetadataEntry kafkaKeys(String stream, KeyHash... fits) {
        return TopicCommands.entry(TopicCommand.newBuilder()
                .setClaimPlacement(PlacementClaim.newBuilder()
                        .setStreamUid(world.stream(stream).uid())
                        .setPartitionCount(2)
                        .addAllFits(Arrays.stream(fits).map(KeyHash::message).toList())));
    }

    private static MetadataEntry deadLetters(String origin, String copy) {
        return MetadataEntry.newBuilder()
                .setRecordOrigin(RecordOriginRequest.newBuilder()
                        .setStreamName(copy)
                        .setKind(CopyKind.COPY_KIND_GROUP_DEAD_LETTERS)
                        .setOriginName(origin))
                .build();
    }

    private static MetadataEntry queue(String name, QueueSpec.Builder spec) {
        return MetadataEntry.newBuilder()
                .setQueue(QueueCommand.newBuilder()
                        .setName(name)
                        .setId(name)
                        .setCreate(spec.build().toByteString()))
                .build();
    }

    /** Returns the name of each origin, followed by the policy that the copy keeps of it. */
    private static List<String> origins(MetadataImage image, String copy) {
        List<StreamOrigin> origins = CopyOrigins.stored(image.stream(copy).orElseThrow());
        return origins.stream()
                .map(origin -> origin.getStreamName() + origin.getKept().getResourcePolicy())
                .toList();
    }

    private static MetadataImage between(MetadataImage before, MetadataImage after) {
        return RestoredMetadata.read(snapshot(before, 40), snapshot(after, 60))
                .as("another", Map.of(), 1_000, Map.of())
                .image();
    }

    @Test
    void aDefinitionThatWasDeletedMeanwhileIsDeletedAgain() {
        World before = World.withGroups().stream("orders", 1);
        before.accept(definition("kept", "1"));
        before.accept(definition("made-again", "1"));
        MetadataImage earlier = before.image();
        before.accept(MetadataCommands.moveDefinition(MoveDefinitionCommand.newBuilder()
                .setKind("delivery")
                .setName("made-again")
                .setStage(DefinitionStage.DEFINITION_STAGE_DELETING)
                .build()));
        before.accept(MetadataCommands.deleteDefinition("delivery", "made-again"));
        before.accept(definition("made-again", "2"));
        assertThat(RestoredMetadata.read(snapshot(earlier, 40), snapshot(before.image(), 60))
                        .as("another", Map.of(), 1_000, Map.of())
                        .image()
                        .definitions()
                        .of("delivery"))
                .extracting(it -> it.getName() + " " + it.getStage())
                .containsExactly("kept DEFINITION_STAGE_CREATING", "made-again DEFINITION_STAGE_DELETING");
    }

    @Test
    void topicsAreKeptAndProducerIdsOfTheLostClusterAreSkipped() {
        world.accept(TopicCommands.entry(TopicCommand.newBuilder()
                .setGrow(GrowTopicCommand.newBuilder().setName("clicks").setPartitionCount(2))));
        world.accept(TopicCommands.withParentEnds(
                MetadataCommands.childrenOpened(world.process("clicks").id(), 0), Map.of(0, 7L)));
        byte[] backup = snapshot(world.image(), 40);

        MetadataImage first = started(backup, "first", 5_000);
        MetadataImage second = started(backup, "second", 6_000);

        StreamInfo clicks = first.stream("clicks").orElseThrow();
        assertThat(clicks.topic().isFixed()).isTrue();
        assertThat(Partitions.get(clicks, 0).flatMap(PartitionInfo::openLink))
                .contains(new PartitionInfo.Link(new ShardId(1), 7));
        assertThat(first.cluster().nextUid())
                .isGreaterThan(world.image().cluster().nextUid() + 1_000_000)
                .isLessThan(second.cluster().nextUid() - 1_000);
    }

    @Test
    void aRestoredClusterGetsItsIdFromTheFirstCommandAndAcceptsNoOtherBefore() {
        MetadataImage pending = restore(cut, Map.of()).image();
        assertThat(pending.cluster().featureLevel()).isEqualTo(FeatureLevels.KNOWN);
        assertThat(CommandHandlers.decide(pending, world.stamp(), MetadataCommands.deleteStream("clicks", false)))
                .isInstanceOf(Outcome.Refused.class);

        MetadataImage started = started(snapshot(cut, 40), "chosen", 5_000);

        assertThat(started.cluster().clusterId()).isEqualTo("chosen");
        assertThat(started.cluster().restore()).isEqualTo(new RestoreInfo("provisional", 1_000, 5_000));
        assertThat(CommandHandlers.decide(started, world.stamp(), MetadataCommands.finishRestore("late", 9_000)))
                .isEqualTo(Outcome.UNCHANGED);
        assertThat(started.stream("orders").orElseThrow().nextShardNumber()).isEqualTo(2 + 10_000 + 4);
    }

    @Test
    void anIdlePartitionContinuesAfterTheGap() {
        world.accept(MetadataCommands.mergeShards("orders", new ShardId(0), new ShardId(1)));
        long merge = world.process("orders").id();
        if (((ProcessInfo.Resharding) world.process("orders")).phase() == ProcessInfo.ReshardPhase.SEALING) {
            world.accept(MetadataCommands.parentsSealed(merge, 0));
        }
        world.accept(TopicCommands.withParentEnds(MetadataCommands.childrenOpened(merge, 0), Map.of(0, 7L, 1, 7L)));

        MetadataImage started = started(snapshot(world.image(), 40), "id", 5_000);

        assertThat(Partitions.all(started.stream("orders").orElseThrow()))
                .filteredOn(PartitionInfo::isIdle)
                .extracting(idle -> idle.endOffset().orElseThrow())
                .containsExactly(7 + started.cluster().restore().skippedOffsets());
    }

    @Test
    void onlyDeliveriesKeepTheirProgressDuringTheBackupAndOnlyWithinItsRecords() {
        world.accept(definition("archive", "1"));
        List<ShardInfo> shards = List.copyOf(world.stream("orders").allShards());
        List<CoordinationRecord> before = new ArrayList<>();
        List<CoordinationRecord> after = new ArrayList<>();
        for (String group : List.of("delivery.archive", "billing")) {
            shards.forEach(shard -> before.add(lease(group, shard, 1, 2)));
            after.add(lease(group, shards.get(0), 5, 9));
            after.add(lease(group, shards.get(1), 12, 15));
        }

        CoordinationState restored = MetadataSnapshot.decode(RestoredMetadata.read(snapshot(before), snapshot(after))
                        .as(
                                "id",
                                Map.of(),
                                1_000,
                                Map.of(shards.get(0).uid(), 10L, shards.get(1).uid(), 10L))
                        .file())
                .coordination();

        ConsumerGroup delivery = restored.group("delivery.archive").orElseThrow();
        Lease within = delivery.lease(shards.get(0).uid()).orElseThrow();
        assertThat(within.position()).isEqualTo(at(shards.get(0), 5));
        assertThat(within.prepared().map(Prepared::end)).contains(at(shards.get(0), 9));
        Lease beyond = delivery.lease(shards.get(1).uid()).orElseThrow();
        assertThat(beyond.position()).isEqualTo(at(shards.get(1), 9));
        assertThat(beyond.prepared()).isEmpty();
        assertThat(restored.group("billing").orElseThrow().leases().values())
                .containsExactlyElementsOf(
                        CoordinationState.EMPTY.apply(before).group("billing").orElseThrow().leases().values().stream()
                                .map(Lease::released)
                                .toList());
    }

    private CoordinationRecord lease(String group, ShardInfo shard, long position, long preparedEnd) {
        return CoordinationCodec.encode(
                group,
                new Lease(
                        shard.uid(),
                        world.stream("orders").uid(),
                        shard.id(),
                        "worker",
                        1,
                        at(shard, position),
                        1,
                        Optional.of(new Prepared(at(shard, preparedEnd), ByteString.EMPTY))));
    }

    private static LeasePosition at(ShardInfo shard, long offset) {
        return new LeasePosition.Processed(
                new SequenceNumber(shard.epochSeconds(), shard.id().number(), offset), LeasePosition.Processed.WHOLE);
    }

    private byte[] snapshot(List<CoordinationRecord> groups) {
        return new MetadataSnapshot(world.image(), CoordinationState.EMPTY.apply(groups), new LogPosition(3, 40))
                .encode();
    }

    /** Returns the metadata after the first start of a cluster that was restored from a backup of the time 1,000. */
    private MetadataImage started(byte[] backup, String id, long wallMillis) {
        MetadataImage pending = RestoredMetadata.read(backup, backup)
                .as("provisional", Map.of(), 1_000, Map.of())
                .image();
        Outcome outcome =
                CommandHandlers.decide(pending, world.stamp(), MetadataCommands.finishRestore(id, wallMillis));
        return MetadataDelta.next(pending, pending.version() + 1, ((Outcome.Accepted) outcome).records());
    }

    private static MetadataEntry definition(String name, String id) {
        return MetadataCommands.putDefinition(PutDefinitionCommand.newBuilder()
                .setKind("delivery")
                .setName(name)
                .setId(id)
                .setStreamName("orders")
                .build());
    }

    @Test
    void theFileBeginsAtTheSameIndex() {
        RestoredMetadata.Restored restored = restore(cut, Map.of());
        MetadataSnapshot file = MetadataSnapshot.decode(restored.file());
        assertThat(file.position()).isEqualTo(new LogPosition(LogPosition.RESTORED_TERM, 40));
        assertThat(file.image()).isEqualTo(restored.image());
        assertThat(restore(cut, Map.of()).file())
                .as("the same on every controller")
                .isEqualTo(restored.file());
    }

    private RestoredMetadata.Restored restore(MetadataImage later, Map<NodeId, NodeId> names) {
        return RestoredMetadata.read(snapshot(cut, 40), snapshot(later, 60)).as("another", names, 1_000, Map.of());
    }

    private static byte[] snapshot(MetadataImage image, long index) {
        return new MetadataSnapshot(image, CoordinationState.EMPTY, new LogPosition(3, index)).encode();
    }
}
