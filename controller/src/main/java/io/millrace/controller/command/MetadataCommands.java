package io.millrace.controller.command;

import com.google.protobuf.ByteString;
import io.millrace.common.auth.StoredSecret;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeDuty;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.common.metadata.ProcessInfo.MovePhase;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.autoscale.ScalePlan;
import io.millrace.proto.storage.v1.AccessKeyGone;
import io.millrace.proto.storage.v1.ConsumerCommand;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.CreateClusterCommand;
import io.millrace.proto.storage.v1.CreateGroupsCommand;
import io.millrace.proto.storage.v1.CreateStreamCommand;
import io.millrace.proto.storage.v1.DefinitionGone;
import io.millrace.proto.storage.v1.DeleteStreamCommand;
import io.millrace.proto.storage.v1.DrainNodeCommand;
import io.millrace.proto.storage.v1.DropOrphansCommand;
import io.millrace.proto.storage.v1.EndedSessionState;
import io.millrace.proto.storage.v1.FinishRestoreCommand;
import io.millrace.proto.storage.v1.ForgetShardsCommand;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.MergeShardsCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MoveDefinitionCommand;
import io.millrace.proto.storage.v1.MoveEndedCommand;
import io.millrace.proto.storage.v1.MoveReplicaCommand;
import io.millrace.proto.storage.v1.NodeGone;
import io.millrace.proto.storage.v1.OrphanShardReport;
import io.millrace.proto.storage.v1.PolicyState;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.proto.storage.v1.PutPolicyCommand;
import io.millrace.proto.storage.v1.ReshardRound;
import io.millrace.proto.storage.v1.RetentionChange;
import io.millrace.proto.storage.v1.ScaleMerge;
import io.millrace.proto.storage.v1.ScaleSplit;
import io.millrace.proto.storage.v1.ScaleStreamCommand;
import io.millrace.proto.storage.v1.SealAccessKeysCommand;
import io.millrace.proto.storage.v1.SealedAccessKey;
import io.millrace.proto.storage.v1.SplitShardCommand;
import io.millrace.proto.storage.v1.TagDefinitionCommand;
import io.millrace.proto.storage.v1.TagStreamCommand;
import io.millrace.proto.storage.v1.UntagStreamCommand;
import io.millrace.proto.storage.v1.UpdateAccountCommand;
import io.millrace.proto.storage.v1.UpdateRetentionCommand;
import io.millrace.proto.storage.v1.UpdateShardCountCommand;
import io.millrace.proto.storage.v1.UpdateStreamModeCommand;
import io.millrace.proto.storage.v1.UpdateStreamOptionCommand;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Makes the commands of the metadata log; what each means stands in metadata_log.proto. They still lack the leader's {@link Stamp}
 * and the cluster's feature level. Thread-safe.
 */
public final class MetadataCommands {

    private MetadataCommands() {}

    /** Names the cluster and makes its secret, once; it begins at that feature level. */
    public static MetadataEntry createCluster(String clusterId, String tokenKeyHex, int featureLevel) {
        return MetadataEntry.newBuilder()
                .setFeatureLevel(featureLevel)
                .setCreateCluster(CreateClusterCommand.newBuilder()
                        .setClusterId(clusterId)
                        .setTokenKeyHex(tokenKeyHex)
                        .setFeatureLevel(featureLevel))
                .build();
    }

    /** Gives a restored cluster its ID, once. */
    public static MetadataEntry finishRestore(String clusterId, long wallMillis) {
        return MetadataEntry.newBuilder()
                .setFinishRestore(FinishRestoreCommand.newBuilder()
                        .setClusterId(clusterId)
                        .setWallMillis(wallMillis))
                .build();
    }

    /** Raises the cluster's feature level: servers that do not know it are out from here on. */
    public static MetadataEntry raiseLevel(int featureLevel) {
        return MetadataEntry.newBuilder()
                .setFeatureLevel(featureLevel)
                .setRaiseLevel(featureLevel)
                .build();
    }

    /** Writes the cluster's time down, and ends times of streams and shards that lie ahead of it. */
    public static MetadataEntry keepTime(ClusterTime time) {
        return MetadataEntry.newBuilder()
                .setKeepTime(MetadataRecords.time(time))
                .build();
    }

    /** Announces a node, or a new incarnation of it. */
    public static MetadataEntry registerNode(NodeInfo node) {
        return MetadataEntry.newBuilder()
                .setRegisterNode(MetadataRecords.state(node))
                .build();
    }

    /** Makes replica groups as planned by the leader; refused when the image has moved on. */
    public static MetadataEntry createGroups(List<GroupInfo> groups) {
        CreateGroupsCommand.Builder command = CreateGroupsCommand.newBuilder();
        groups.forEach(group -> command.addGroups(MetadataRecords.state(group.id(), group.replicas())));
        return MetadataEntry.newBuilder().setCreateGroups(command).build();
    }

    /** Begins a stream; of the options it takes the warm throughput and the distribution. */
    public static MetadataEntry createStream(
            String name,
            int shardCount,
            Duration retention,
            int maxRecordKib,
            Map<String, String> tags,
            StreamMode mode,
            StreamOptions options) {
        return MetadataEntry.newBuilder()
                .setCreateStream(CreateStreamCommand.newBuilder()
                        .setName(name)
                        .setShardCount(shardCount)
                        .setRetentionMillis(retention.toMillis())
                        .setMaxRecordKib(maxRecordKib)
                        .putAllTags(tags)
                        .setWarmThroughputMibps(options.warmThroughputMibps())
                        .setDistribution(OptionCodec.rule(options.distribution()))
                        .setOnDemand(mode == StreamMode.ON_DEMAND))
                .build();
    }

    public static MetadataEntry streamOpened(long processId) {
        return MetadataEntry.newBuilder().setStreamOpened(processId).build();
    }

    public static MetadataEntry deleteStream(String name, boolean enforceConsumerDeletion) {
        return MetadataEntry.newBuilder()
                .setDeleteStream(DeleteStreamCommand.newBuilder()
                        .setName(name)
                        .setEnforceConsumerDeletion(enforceConsumerDeletion))
                .build();
    }

    public static MetadataEntry streamDropped(long processId) {
        return MetadataEntry.newBuilder().setStreamDropped(processId).build();
    }

    public static MetadataEntry splitShard(String stream, ShardId shard, HashKey newStart) {
        return MetadataEntry.newBuilder()
                .setSplitShard(SplitShardCommand.newBuilder()
                        .setStreamName(stream)
                        .setShardNumber(shard.number())
                        .setNewStartingHashKey(bytes(newStart)))
                .build();
    }

    public static MetadataEntry mergeShards(String stream, ShardId lower, ShardId upper) {
        return MetadataEntry.newBuilder()
                .setMergeShards(MergeShardsCommand.newBuilder()
                        .setStreamName(stream)
                        .setShardNumber(lower.number())
                        .setAdjacentShardNumber(upper.number()))
                .build();
    }

    public static MetadataEntry updateShardCount(String stream, int target) {
        return MetadataEntry.newBuilder()
                .setUpdateShardCount(UpdateShardCountCommand.newBuilder()
                        .setStreamName(stream)
                        .setTargetShardCount(target))
                .build();
    }

    public static MetadataEntry updateStreamMode(String stream, StreamMode mode) {
        return MetadataEntry.newBuilder()
                .setUpdateStreamMode(UpdateStreamModeCommand.newBuilder()
                        .setStreamName(stream)
                        .setOnDemand(mode == StreamMode.ON_DEMAND))
                .build();
    }

    /** Begins the splits and merges that the leader planned for a stream in on-demand mode; refused when the stream has moved on. */
    public static MetadataEntry scaleStream(long streamUid, ScalePlan plan) {
        ScaleStreamCommand.Builder command = ScaleStreamCommand.newBuilder().setStreamUid(streamUid);
        plan.splits()
                .forEach(split -> command.addSplits(ScaleSplit.newBuilder()
                        .setShardNumber(split.shard().number())
                        .setNewStartingHashKey(bytes(split.newStart()))));
        plan.merges()
                .forEach(merge -> command.addMerges(ScaleMerge.newBuilder()
                        .setShardNumber(merge.lower().number())
                        .setAdjacentShardNumber(merge.upper().number())));
        return MetadataEntry.newBuilder().setScaleStream(command).build();
    }

    public static MetadataEntry parentsSealed(long processId, int round) {
        return MetadataEntry.newBuilder()
                .setParentsSealed(round(processId, round))
                .build();
    }

    public static MetadataEntry childrenOpened(long processId, int round) {
        return MetadataEntry.newBuilder()
                .setChildrenOpened(round(processId, round))
                .build();
    }

    private static ReshardRound.Builder round(long processId, int round) {
        return ReshardRound.newBuilder().setProcessId(processId).setRound(round);
    }

    public static MetadataEntry updateRetention(String stream, Duration retention, RetentionChange change) {
        return MetadataEntry.newBuilder()
                .setUpdateRetention(UpdateRetentionCommand.newBuilder()
                        .setStreamName(stream)
                        .setRetentionMillis(retention.toMillis())
                        .setChange(change))
                .build();
    }

    /** Adds or overwrites tags of a registered consumer, or of the stream when none is named. */
    public static MetadataEntry tagStream(String stream, String consumer, Map<String, String> tags) {
        return MetadataEntry.newBuilder()
                .setTagStream(TagStreamCommand.newBuilder()
                        .setStreamName(stream)
                        .setConsumerName(consumer)
                        .putAllTags(tags))
                .build();
    }

    /** Removes tags of a registered consumer, or of the stream when none is named; unknown keys are ignored. */
    public static MetadataEntry untagStream(String stream, String consumer, Collection<String> keys) {
        return MetadataEntry.newBuilder()
                .setUntagStream(UntagStreamCommand.newBuilder()
                        .setStreamName(stream)
                        .setConsumerName(consumer)
                        .addAllKeys(keys))
                .build();
    }

    public static MetadataEntry registerConsumer(String stream, String consumer, Map<String, String> tags) {
        return MetadataEntry.newBuilder()
                .setRegisterConsumer(consumer(stream, consumer).putAllTags(tags))
                .build();
    }

    public static MetadataEntry deregisterConsumer(String stream, String consumer) {
        return MetadataEntry.newBuilder()
                .setDeregisterConsumer(consumer(stream, consumer))
                .build();
    }

    private static ConsumerCommand.Builder consumer(String stream, String consumer) {
        return ConsumerCommand.newBuilder().setStreamName(stream).setConsumerName(consumer);
    }

    /** Closed shards are empty; those whose retention is over leave the image. */
    public static MetadataEntry forgetShards(Collection<Long> shardUids) {
        return MetadataEntry.newBuilder()
                .setForgetShards(ForgetShardsCommand.newBuilder().addAllShardUids(shardUids))
                .build();
    }

    /** Groups hold shards that nobody seems to know; those that really are unknown are dropped. */
    public static MetadataEntry dropOrphans(Collection<OrphanShardReport> orphans) {
        return MetadataEntry.newBuilder()
                .setDropOrphans(DropOrphansCommand.newBuilder().addAllOrphans(orphans))
                .build();
    }

    public static MetadataEntry shardsDropped(long processId) {
        return MetadataEntry.newBuilder().setShardsDropped(processId).build();
    }

    /** Changes the one option that the command has. */
    public static MetadataEntry updateStreamOption(String stream, UpdateStreamOptionCommand.Builder option) {
        return MetadataEntry.newBuilder()
                .setUpdateStreamOption(option.setStreamName(stream))
                .build();
    }

    /** Sets the resource policy of a consumer, or of the stream when none is named; an empty one removes it. */
    public static MetadataEntry putPolicy(String stream, String consumer, String policy) {
        return MetadataEntry.newBuilder()
                .setPutPolicy(PutPolicyCommand.newBuilder()
                        .setStreamName(stream)
                        .setConsumerName(consumer)
                        .setPolicy(policy))
                .build();
    }

    /** Asks for the account's throughput commitment, or for its end. */
    public static MetadataEntry updateAccount(boolean committed) {
        return MetadataEntry.newBuilder()
                .setUpdateAccount(UpdateAccountCommand.newBuilder().setCommitted(committed))
                .build();
    }

    /** Adds an access key that the leader has drawn. The entry may have its secret: it must not get into a log of this program. */
    public static MetadataEntry createAccessKey(String id, StoredSecret secret, String user, String description) {
        return MetadataEntry.newBuilder()
                .setCreateAccessKey(OptionCodec.state(new AccessKeyInfo(id, secret, user, description, 0)))
                .build();
    }

    /** Stores the secrets of these access keys, by their ids, in another form. */
    public static MetadataEntry sealAccessKeys(Map<String, StoredSecret.Sealed> secrets) {
        SealAccessKeysCommand.Builder command = SealAccessKeysCommand.newBuilder();
        secrets.forEach((id, secret) ->
                command.addKeys(SealedAccessKey.newBuilder().setId(id).setSecret(OptionCodec.state(secret))));
        return MetadataEntry.newBuilder().setSealAccessKeys(command).build();
    }

    public static MetadataEntry deleteAccessKey(String id) {
        return MetadataEntry.newBuilder()
                .setDeleteAccessKey(AccessKeyGone.newBuilder().setId(id))
                .build();
    }

    /** Begins or ends the draining of a node. That the other nodes can take its replicas was looked at by the leader. */
    public static MetadataEntry assignNode(NodeId node, NodeDuty duty) {
        return MetadataEntry.newBuilder()
                .setDrainNode(
                        DrainNodeCommand.newBuilder().setNodeId(node.value()).setDraining(duty == NodeDuty.DRAINING))
                .build();
    }

    /** Forgets a node that holds no replicas. */
    public static MetadataEntry removeNode(NodeId node) {
        return MetadataEntry.newBuilder()
                .setRemoveNode(NodeGone.newBuilder().setNodeId(node.value()))
                .build();
    }

    /** Begins to move a replica, as planned by the leader; refused when the image has moved on. */
    public static MetadataEntry moveReplica(GroupId group, NodeId from, NodeId to) {
        return MetadataEntry.newBuilder()
                .setMoveReplica(MoveReplicaCommand.newBuilder()
                        .setGroup(group.value())
                        .setFromNode(from.value())
                        .setToNode(to.value()))
                .build();
    }

    /** Gives a move up that does not get on. */
    public static MetadataEntry abandonMove(long processId) {
        return MetadataEntry.newBuilder().setAbandonMove(processId).build();
    }

    /** The members of the group are as the phase of the move wants them. */
    public static MetadataEntry endMove(long processId, MovePhase phase) {
        return MetadataEntry.newBuilder()
                .setMoveEnded(MoveEndedCommand.newBuilder()
                        .setProcessId(processId)
                        .setAbandoned(phase == MovePhase.ABANDONED))
                .build();
    }

    private static ByteString bytes(HashKey key) {
        return ByteString.copyFrom(key.toBytes());
    }

    /** Makes an identity, or changes it. */
    public static MetadataEntry putIdentity(IdentityState identity) {
        return MetadataEntry.newBuilder().setPutIdentity(identity).build();
    }

    public static MetadataEntry deleteIdentity(String name) {
        return MetadataEntry.newBuilder().setDeleteIdentity(name).build();
    }

    /** Makes a policy for identities, or changes it. */
    public static MetadataEntry putIdentityPolicy(String name, String document) {
        return MetadataEntry.newBuilder()
                .setPutIdentityPolicy(PolicyState.newBuilder().setName(name).setDocument(document))
                .build();
    }

    public static MetadataEntry deleteIdentityPolicy(String name) {
        return MetadataEntry.newBuilder().setDeleteIdentityPolicy(name).build();
    }

    /** Ends a console session on all servers. */
    public static MetadataEntry endSession(EndedSessionState session) {
        return MetadataEntry.newBuilder().setEndSession(session).build();
    }

    /** Makes a definition, or gives it another specification. */
    public static MetadataEntry putDefinition(PutDefinitionCommand definition) {
        return MetadataEntry.newBuilder().setPutDefinition(definition).build();
    }

    /** Moves a definition to another stage. */
    public static MetadataEntry moveDefinition(MoveDefinitionCommand move) {
        return MetadataEntry.newBuilder().setMoveDefinition(move).build();
    }

    /** Changes the tags of a definition. */
    public static MetadataEntry tagDefinition(TagDefinitionCommand tags) {
        return MetadataEntry.newBuilder().setTagDefinition(tags).build();
    }

    /** Removes a definition whose workers have stopped. */
    public static MetadataEntry deleteDefinition(String kind, String name) {
        return MetadataEntry.newBuilder()
                .setDeleteDefinition(DefinitionGone.newBuilder().setKind(kind).setName(name))
                .build();
    }

    /** Returns the entry for a command about consumer groups, lease tables or transactions. */
    public static MetadataEntry coordination(CoordinationEntry command) {
        return MetadataEntry.newBuilder().setCoordination(command).build();
    }
}
