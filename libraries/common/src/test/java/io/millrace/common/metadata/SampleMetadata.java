package io.millrace.common.metadata;

import io.millrace.common.auth.StoredSecret;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ProcessInfo.DroppedShard;
import io.millrace.common.metadata.ProcessInfo.ReshardPhase;
import io.millrace.common.metadata.ProcessInfo.ReshardStep;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.api.v1.ClientQuota;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.Quota;
import io.millrace.proto.api.v1.StreamOrigins;
import io.millrace.proto.storage.v1.AclState;
import io.millrace.proto.storage.v1.ClientQuotaState;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.EncryptionState;
import io.millrace.proto.storage.v1.EndedSessionState;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MirrorStreamState;
import io.millrace.proto.storage.v1.PartitionState;
import io.millrace.proto.storage.v1.QuotaState;
import io.millrace.proto.storage.v1.TopicState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.pcollections.TreePMap;

/** One record of every kind, and an image with everything in it. */
public final class SampleMetadata {

    private static final Acl ACL = Acl.newBuilder()
            .setResourceType(Acl.ResourceType.TOPIC)
            .setResourceName("clicks")
            .setPatternType(Acl.PatternType.LITERAL)
            .setPrincipal("User:alice")
            .setHost("*")
            .setOperation(Acl.Operation.READ)
            .setEffect(Acl.Effect.ALLOW)
            .build();

    private static final List<HashKeyRange> HALVES = HashKeyRange.even(2);
    private static final NodeId NODE = new NodeId("node-1");
    private static final NodeId OTHER = new NodeId("node-2");
    private static final GroupId GROUP = new GroupId(1);

    private SampleMetadata() {}

    public static ShardInfo shard(long uid, int number) {
        return new ShardInfo(uid, new ShardId(number), HALVES.get(number % 2), GROUP, 1_000, List.of(), 1_000_000, -1);
    }

    static MetadataRecord stream(long uid, String name) {
        return MetadataRecords.stream(new StreamInfo(
                uid,
                name,
                StreamStatus.ACTIVE,
                Duration.ofHours(24),
                1_000_000,
                1024,
                NumberedMap.empty(),
                TreePMap.empty(),
                2,
                TreePMap.empty(),
                TreePMap.from(Map.of("team", "fraud")),
                new StreamCapacity(StreamMode.ON_DEMAND, List.of(1_000_500L), List.of(1_000_400L, 1_000_600L)),
                StreamOptions.NONE));
    }

    /** Everything that an image can hold. */
    public static List<MetadataRecord> records() {
        ShardInfo child = new ShardInfo(
                12, new ShardId(2), HashKeyRange.ALL, GROUP, 1_001, List.of(new ShardId(0), new ShardId(1)), 2, -1);
        return List.of(
                MetadataRecords.cluster(new ClusterInfo(
                        "c-1",
                        "00ff",
                        20,
                        1,
                        new ClusterTime(5, ClusterTime.Doubt.NONE, new ClusterTime.Followed(-3, 8, 2)),
                        0)),
                MetadataRecords.node(new NodeInfo(NODE, "a", "h:1", "h:2", -7, "0.1.0")),
                MetadataRecords.node(new NodeInfo(OTHER, "b", "h:3", "h:4", 7, "0.1.0", NodeDuty.DRAINING)),
                MetadataRecords.group(GROUP, List.of(NODE)),
                stream(1, "clicks"),
                MetadataRecords.shard(1, shard(10, 0)),
                MetadataRecords.shard(1, shard(11, 1)),
                MetadataRecords.consumer(1, new ConsumerInfo("reader", 5, Map.of("team", "ads"), "{}")),
                MetadataRecords.options(
                        1,
                        new StreamOptions(
                                Set.of(ShardMetric.INCOMING_BYTES),
                                "alias/k",
                                List.of(1_000_700L),
                                100,
                                RecordDistribution.AUTO,
                                "{}",
                                EncryptionState.getDefaultInstance(),
                                StreamOrigins.getDefaultInstance())),
                MetadataRecords.accessKey(
                        new AccessKeyInfo("ID", new StoredSecret.Clear("secret"), "", "for tests", 4)),
                MetadataRecords.account(new AccountInfo(true, 1, 2, 3)),
                stream(2, "orders"),
                MetadataRecords.shard(2, shard(13, 0).closed(1_000_900)),
                MetadataRecords.process(new ProcessInfo.Creating(14, 3, 1, List.of(shard(15, 0)))),
                MetadataRecords.process(new ProcessInfo.Deleting(16, 2, 1)),
                MetadataRecords.process(new ProcessInfo.Resharding(
                        17,
                        1,
                        1,
                        4,
                        1,
                        ReshardPhase.OPENING,
                        List.of(new ReshardStep(List.of(new ShardId(0), new ShardId(1)), List.of(child))))),
                MetadataRecords.process(new ProcessInfo.Dropping(18, 1, 1, List.of(new DroppedShard(9, GROUP)))),
                MetadataRecords.process(
                        new ProcessInfo.Relocating(19, 1, GROUP, NODE, OTHER, ProcessInfo.MovePhase.JOINING)),
                MetadataRecords.process(new ProcessInfo.Relocating(
                        20, 1, new GroupId(2), OTHER, NODE, ProcessInfo.MovePhase.ABANDONED)));
    }

    /** Kinds and fields that came after the first release. */
    public static List<MetadataRecord> laterRecords() {
        return List.of(
                MirrorStreams.record(MirrorStreamState.newBuilder()
                        .setStreamUid(1)
                        .setOwner("mirror dr")
                        .setFenceEpoch(1)),
                MetadataRecord.newBuilder()
                        .setTopic(TopicState.newBuilder()
                                .setStreamUid(1)
                                .setCreatedAsTopic(true)
                                .putConfigs("cleanup.policy", "compact"))
                        .build(),
                MetadataRecord.newBuilder()
                        .setPartition(PartitionState.newBuilder()
                                .setStreamUid(1)
                                .setNumber(0)
                                .setGroup(1)
                                .setEndOffset(7))
                        .build(),
                MetadataRecords.options(
                        2,
                        StreamOptions.NONE
                                .encryptedWith("alias/k")
                                .withEncryption(EncryptionState.newBuilder()
                                        .setRequired(true)
                                        .addKeys(DataKeyState.newBuilder()
                                                .setGeneration(1)
                                                .setKeyId("alias/k"))
                                        .build())),
                MetadataRecords.endedSession(EndedSessionState.newBuilder()
                        .setId("session")
                        .setOwner("MRAK1")
                        .setExpiresMillis(7)
                        .build()),
                MetadataRecords.cluster(new ClusterInfo("c-1", "00ff", 20, 5, ClusterTime.UNKNOWN, 5)),
                MetadataRecords.acl(AclState.newBuilder()
                        .setAcl(ACL)
                        .setIdentity("user/alice")
                        .build()),
                MetadataRecords.quota(QuotaState.newBuilder()
                        .setIdentity("user/alice")
                        .setQuota(Quota.newBuilder().setUser("alice").setReadBytesPerSecond(9))
                        .build()),
                MetadataRecords.clientQuota(ClientQuotaState.newBuilder()
                        .setIdentity("user/alice")
                        .setQuota(ClientQuota.newBuilder()
                                .setUser("alice")
                                .setClientId("app")
                                .setWriteBytesPerSecond(8))
                        .build()),
                MetadataRecords.policy("own", "{}"),
                MetadataRecords.identity(IdentityState.newBuilder()
                        .setName("user/alice")
                        .addPolicies("own")
                        .addGroups("shops")
                        .build()),
                MetadataRecords.accessKey(
                        new AccessKeyInfo("ALICE", new StoredSecret.Clear("secret"), "alice", "for tests", 4)),
                MetadataRecords.definition(DefinitionState.newBuilder()
                        .setKind(Deliveries.KIND)
                        .setName("archive")
                        .setId("id-1")
                        .setVersion(2)
                        .setCreatedMillis(5)
                        .setUpdatedMillis(6)
                        .setSpec(DeliverySpec.newBuilder()
                                .setStreamName("clicks")
                                .build()
                                .toByteString())
                        .putTags("team", "ads")
                        .setStage(DefinitionStage.DEFINITION_STAGE_FAILED)
                        .setStageReason("no such bucket")
                        .setStreamName("clicks")
                        .build()));
    }

    /** Records that take those away. */
    public static List<MetadataRecord> laterRemovals() {
        return List.of(
                MetadataRecords.endedSessionGone("session"),
                MetadataRecords.aclGone(ACL),
                MetadataRecords.quota(
                        QuotaState.newBuilder().setIdentity("user/alice").build()),
                MetadataRecords.policyGone("own"),
                MetadataRecords.identityGone("user/alice"),
                MetadataRecords.definitionGone(Deliveries.KIND, "archive"));
    }

    /** Records that take things away. */
    public static List<MetadataRecord> removals() {
        return List.of(
                MetadataRecords.shardGone(1, new ShardId(0)),
                MetadataRecords.consumerGone(1, "reader"),
                MetadataRecords.accessKeyGone("ID"),
                MetadataRecords.streamGone(2),
                MetadataRecords.nodeGone(OTHER),
                MetadataRecords.resharded(3, 1_000_000),
                MetadataRecords.processGone(17));
    }

    public static MetadataImage image() {
        return MetadataDelta.next(MetadataImage.EMPTY, 1, records());
    }
}
