package io.millrace.common.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.proto.api.v1.Acl;
import io.millrace.proto.storage.v1.AccessKeyGone;
import io.millrace.proto.storage.v1.AclState;
import io.millrace.proto.storage.v1.ClientQuotaState;
import io.millrace.proto.storage.v1.ClusterState;
import io.millrace.proto.storage.v1.ConsumerGone;
import io.millrace.proto.storage.v1.ConsumerState;
import io.millrace.proto.storage.v1.DefinitionGone;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.EndedSessionState;
import io.millrace.proto.storage.v1.GroupState;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.KeptTime;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MirrorStreamState;
import io.millrace.proto.storage.v1.NodeGone;
import io.millrace.proto.storage.v1.NodeState;
import io.millrace.proto.storage.v1.PolicyState;
import io.millrace.proto.storage.v1.ProcessGone;
import io.millrace.proto.storage.v1.QuotaState;
import io.millrace.proto.storage.v1.Resharded;
import io.millrace.proto.storage.v1.ShardGone;
import io.millrace.proto.storage.v1.ShardState;
import io.millrace.proto.storage.v1.StreamCreatorState;
import io.millrace.proto.storage.v1.StreamGone;
import io.millrace.proto.storage.v1.StreamStage;
import io.millrace.proto.storage.v1.StreamState;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * Makes the records that a change of the metadata consists of, and reads them. Handlers return records, {@link MetadataDelta} replays
 * them, {@link MetadataImage#toRecords} writes an image as them; snapshots and followers get them as they are. Thread-safe.
 */
public final class MetadataRecords {

    private MetadataRecords() {}

    /**
     * Reads a record's bytes.
     *
     * @throws IllegalArgumentException when they are corrupt
     */
    public static MetadataRecord parse(ByteString bytes) {
        try {
            return MetadataRecord.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not a metadata record", e);
        }
    }

    public static MetadataRecord cluster(ClusterInfo cluster) {
        ClusterState.Builder state = ClusterState.newBuilder()
                .setClusterId(cluster.clusterId())
                .setTokenKeyHex(cluster.tokenKeyHex())
                .setNextUid(cluster.nextUid())
                .setFeatureLevel(cluster.featureLevel())
                .setMadeAtLevel(cluster.madeAtLevel())
                .addAllBackups(cluster.backups().all())
                .setBackupsExpectedMillis(cluster.backupHistory().expectedMillis());
        cluster.backupHistory().last().ifPresent(state::setLastBackup);
        if (cluster.time().isKnown()) {
            state.setTime(time(cluster.time()));
        }
        if (!cluster.restore().equals(RestoreInfo.NONE)) {
            state.getRestoreBuilder()
                    .setProvisionalId(cluster.restore().provisionalId())
                    .setBackupMillis(cluster.restore().backupMillis())
                    .setStartedMillis(cluster.restore().startedMillis())
                    .setTierAdopted(cluster.restore().tierAdopted())
                    .setAdoptedMillis(cluster.restore().adoptedMillis())
                    .setChosenGap(cluster.restore().chosenGap());
        }
        if (cluster.tier().exists()) {
            state.setTier(cluster.tier().state());
        }
        return record().setCluster(state).build();
    }

    public static MetadataRecord node(NodeInfo node) {
        return record().setNode(state(node)).build();
    }

    public static MetadataRecord nodeGone(NodeId id) {
        return record().setNodeGone(NodeGone.newBuilder().setNodeId(id.value())).build();
    }

    /** How many shards a group has follows from the shards. */
    public static MetadataRecord group(GroupId id, List<NodeId> replicas) {
        return record().setGroup(state(id, replicas)).build();
    }

    /** A stream without shards, consumers and options; those of a known stream stay. */
    public static MetadataRecord stream(StreamInfo stream) {
        return stream(state(stream));
    }

    public static MetadataRecord stream(StreamState.Builder state) {
        return record().setStream(state).build();
    }

    /** A stream that is no more, with all its shards and consumers. */
    public static MetadataRecord streamGone(long uid) {
        return record().setStreamGone(StreamGone.newBuilder().setUid(uid)).build();
    }

    public static MetadataRecord options(long streamUid, StreamOptions options) {
        return record().setStreamOptions(OptionCodec.state(streamUid, options)).build();
    }

    public static MetadataRecord shard(long streamUid, ShardInfo shard) {
        return record().setShard(
                        ShardState.newBuilder().setStreamUid(streamUid).setShard(ShardCodec.description(shard)))
                .build();
    }

    public static MetadataRecord shardGone(long streamUid, ShardId id) {
        return record().setShardGone(
                        ShardGone.newBuilder().setStreamUid(streamUid).setNumber(id.number()))
                .build();
    }

    public static MetadataRecord consumer(long streamUid, ConsumerInfo consumer) {
        return record().setConsumer(ConsumerState.newBuilder()
                        .setStreamUid(streamUid)
                        .setName(consumer.name())
                        .setCreatedMillis(consumer.createdMillis())
                        .putAllTags(consumer.tags())
                        .setPolicy(consumer.policy()))
                .build();
    }

    public static MetadataRecord consumerGone(long streamUid, String name) {
        return record().setConsumerGone(
                        ConsumerGone.newBuilder().setStreamUid(streamUid).setName(name))
                .build();
    }

    public static MetadataRecord accessKey(AccessKeyInfo key) {
        return record().setAccessKey(OptionCodec.state(key)).build();
    }

    public static MetadataRecord identity(IdentityState identity) {
        return record().setIdentity(identity).build();
    }

    public static MetadataRecord identityGone(String name) {
        return record().setIdentityGone(name).build();
    }

    public static MetadataRecord policy(String name, String document) {
        return record().setPolicy(PolicyState.newBuilder().setName(name).setDocument(document))
                .build();
    }

    public static MetadataRecord policyGone(String name) {
        return record().setPolicyGone(name).build();
    }

    public static MetadataRecord endedSession(EndedSessionState session) {
        return record().setEndedSession(session).build();
    }

    public static MetadataRecord endedSessionGone(String id) {
        return record().setEndedSessionGone(id).build();
    }

    public static MetadataRecord acl(AclState acl) {
        return record().setAcl(acl).build();
    }

    public static MetadataRecord aclGone(Acl acl) {
        return record().setAclGone(acl).build();
    }

    /** A quota without limits is removed. */
    public static MetadataRecord quota(QuotaState quota) {
        return record().setQuota(quota).build();
    }

    /** The quota of a client ID. One without rates removes it. */
    public static MetadataRecord clientQuota(ClientQuotaState quota) {
        return record().setClientQuota(quota).build();
    }

    public static MetadataRecord streamCreator(long streamUid, String identity) {
        return record().setStreamCreator(
                        StreamCreatorState.newBuilder().setStreamUid(streamUid).setIdentity(identity))
                .build();
    }

    public static MetadataRecord accessKeyGone(String id) {
        return record().setAccessKeyGone(AccessKeyGone.newBuilder().setId(id)).build();
    }

    public static MetadataRecord account(AccountInfo account) {
        return record().setAccount(OptionCodec.state(account)).build();
    }

    public static MetadataRecord definition(DefinitionState definition) {
        return record().setDefinition(definition).build();
    }

    public static MetadataRecord definitionGone(String kind, String name) {
        return record().setDefinitionGone(
                        DefinitionGone.newBuilder().setKind(kind).setName(name))
                .build();
    }

    /** A long job in its current phase. */
    public static MetadataRecord process(ProcessInfo process) {
        return record().setProcess(ProcessCodec.state(process)).build();
    }

    public static MetadataRecord processGone(long id) {
        return record().setProcessGone(ProcessGone.newBuilder().setId(id)).build();
    }

    /**
     * The present round of a reshard is done: its parents are closed and its children open. Which those are stands in the
     * process, so this is as short for thousands of shards as for one.
     *
     * @param processId the reshard
     * @param atMillis time that they are closed and created at; a parent made later closes at its creation
     */
    public static MetadataRecord resharded(long processId, long atMillis) {
        return record().setResharded(
                        Resharded.newBuilder().setProcessId(processId).setAtMillis(atMillis))
                .build();
    }

    private static MetadataRecord.Builder record() {
        return MetadataRecord.newBuilder();
    }

    /** A stream's part of a record, for changes of one member. */
    public static StreamState.Builder state(StreamInfo stream) {
        return StreamState.newBuilder()
                .setUid(stream.uid())
                .setName(stream.name())
                .setStage(stage(stream.status()))
                .setRetentionMillis(stream.retention().toMillis())
                .setCreatedMillis(stream.createdMillis())
                .setMaxRecordKib(stream.maxRecordKib())
                .setNextShardNumber(stream.nextShardNumber())
                .putAllTags(stream.tags())
                .addAllShardCountUpdateMillis(stream.capacity().shardCountUpdates())
                .setOnDemand(stream.capacity().mode() == StreamMode.ON_DEMAND)
                .addAllModeChangeMillis(stream.capacity().modeChanges())
                .addAllFormerLimits(stream.formerLimits());
    }

    /** The stream of a record, without shards, consumers and options. */
    static StreamInfo stream(StreamState state) {
        return new StreamInfo(
                state.getUid(),
                state.getName(),
                status(state.getStage()),
                Duration.ofMillis(state.getRetentionMillis()),
                state.getCreatedMillis(),
                state.getMaxRecordKib(),
                NumberedMap.empty(),
                TreePMap.empty(),
                state.getNextShardNumber(),
                TreePMap.empty(),
                TreePMap.from(state.getTagsMap()),
                new StreamCapacity(
                        mode(state.getOnDemand()),
                        state.getShardCountUpdateMillisList(),
                        state.getModeChangeMillisList()),
                StreamOptions.NONE,
                TopicInfo.NONE,
                NumberedMap.empty(),
                MirrorStreamState.getDefaultInstance(),
                state.getFormerLimitsList());
    }

    /** The mode as streams and commands store it. */
    public static StreamMode mode(boolean onDemand) {
        return onDemand ? StreamMode.ON_DEMAND : StreamMode.PROVISIONED;
    }

    public static StreamStage stage(StreamStatus status) {
        return switch (status) {
            case CREATING -> StreamStage.STREAM_STAGE_CREATING;
            case DELETING -> StreamStage.STREAM_STAGE_DELETING;
            case ACTIVE -> StreamStage.STREAM_STAGE_ACTIVE;
            case UPDATING -> StreamStage.STREAM_STAGE_UPDATING;
        };
    }

    private static StreamStatus status(StreamStage stage) {
        return switch (stage) {
            case STREAM_STAGE_CREATING -> StreamStatus.CREATING;
            case STREAM_STAGE_DELETING -> StreamStatus.DELETING;
            case STREAM_STAGE_ACTIVE -> StreamStatus.ACTIVE;
            case STREAM_STAGE_UPDATING -> StreamStatus.UPDATING;
            case STREAM_STAGE_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("stream state " + stage + " is not supported by this version");
        };
    }

    static ConsumerInfo consumer(ConsumerState state) {
        return new ConsumerInfo(state.getName(), state.getCreatedMillis(), state.getTagsMap(), state.getPolicy());
    }

    /** A node as it stands in records and commands. */
    public static NodeState state(NodeInfo node) {
        return NodeState.newBuilder()
                .setNodeId(node.id().value())
                .setZone(node.zone())
                .setEndpoint(node.endpoint())
                .setRaftEndpoint(node.raftEndpoint())
                .setIncarnation(node.incarnation())
                .setVersion(node.version())
                .setDraining(node.duty() == NodeDuty.DRAINING)
                .setBrokerId(node.broker().id())
                .putAllKafkaAddresses(node.broker().addresses())
                .build();
    }

    /** Reads what {@link #state(NodeInfo)} wrote. */
    public static NodeInfo node(NodeState state) {
        return new NodeInfo(
                new NodeId(state.getNodeId()),
                state.getZone(),
                state.getEndpoint(),
                state.getRaftEndpoint(),
                state.getIncarnation(),
                state.getVersion(),
                state.getDraining() ? NodeDuty.DRAINING : NodeDuty.SERVING,
                new BrokerInfo(state.getBrokerId(), state.getKafkaAddressesMap()));
    }

    /** A group as it stands in records and commands. */
    public static GroupState state(GroupId id, List<NodeId> replicas) {
        GroupState.Builder state = GroupState.newBuilder().setGroup(id.value());
        replicas.forEach(node -> state.addReplicas(node.value()));
        return state.build();
    }

    /** Members of a group that stands in a record or command. */
    public static List<NodeId> replicas(GroupState state) {
        return state.getReplicasList().stream().map(NodeId::new).toList();
    }

    static ClusterInfo cluster(ClusterState state) {
        return new ClusterInfo(
                state.getClusterId(),
                state.getTokenKeyHex(),
                state.getNextUid(),
                state.getFeatureLevel(),
                time(state.getTime()),
                state.getMadeAtLevel(),
                new RestoreInfo(
                        state.getRestore().getProvisionalId(),
                        state.getRestore().getBackupMillis(),
                        state.getRestore().getStartedMillis(),
                        state.getRestore().getTierAdopted(),
                        state.getRestore().getAdoptedMillis(),
                        state.getRestore().getChosenGap()),
                TierInfo.of(state.getTier()),
                new RunningBackups(state.getBackupsList()),
                new BackupHistory(
                        state.hasLastBackup() ? Optional.of(state.getLastBackup()) : Optional.empty(),
                        state.getBackupsExpectedMillis()));
    }

    /** The cluster's time as it is written down: without doubts, which end with the controller that has them. */
    public static KeptTime time(ClusterTime time) {
        return KeptTime.newBuilder()
                .setMillis(time.millis())
                .setFollowedByMillis(time.followed().byMillis())
                .setFollowedUntilMillis(time.followed().untilMillis())
                .setJumpMillis(time.followed().jumpMillis())
                .build();
    }

    /** Reads what {@link #time(ClusterTime)} wrote. */
    public static ClusterTime time(KeptTime kept) {
        return new ClusterTime(
                kept.getMillis(),
                ClusterTime.Doubt.NONE,
                new ClusterTime.Followed(
                        kept.getFollowedByMillis(), kept.getFollowedUntilMillis(), kept.getJumpMillis()));
    }
}
