package io.millrace.controller.log.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.access.command.AccessHandlers;
import io.millrace.controller.access.command.AccountHandlers;
import io.millrace.controller.access.command.AclCommands;
import io.millrace.controller.access.command.PasswordCommands;
import io.millrace.controller.access.command.QuotaCommands;
import io.millrace.controller.balance.command.BalanceHandlers;
import io.millrace.controller.balance.command.RelocationHandlers;
import io.millrace.controller.cluster.command.BackupCommands;
import io.millrace.controller.cluster.command.ClusterHandlers;
import io.millrace.controller.cluster.command.NodeHandlers;
import io.millrace.controller.command.Creators;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.delivery.command.Authors;
import io.millrace.controller.delivery.command.DefinitionHandlers;
import io.millrace.controller.encryption.command.EncryptionHandlers;
import io.millrace.controller.erasure.command.DeletedOutputs;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.controller.mirror.command.FollowSourceHandler;
import io.millrace.controller.mirror.command.MirrorSwitches;
import io.millrace.controller.origin.command.OriginCommands;
import io.millrace.controller.queue.command.QueueHandlers;
import io.millrace.controller.stream.command.ConsumerHandlers;
import io.millrace.controller.stream.command.CreateStreamHandler;
import io.millrace.controller.stream.command.DeleteStreamHandler;
import io.millrace.controller.stream.command.GraceCommands;
import io.millrace.controller.stream.command.HoldCommands;
import io.millrace.controller.stream.command.ReshardHandlers;
import io.millrace.controller.stream.command.ShardRemovalHandlers;
import io.millrace.controller.stream.command.StreamFences;
import io.millrace.controller.stream.command.TagHandlers;
import io.millrace.controller.stream.command.UpdateRetentionHandler;
import io.millrace.controller.stream.command.UpdateShardCountHandler;
import io.millrace.controller.stream.command.UpdateStreamModeHandler;
import io.millrace.controller.stream.command.UpdateStreamOptionHandler;
import io.millrace.controller.tier.command.TierCommands;
import io.millrace.controller.topic.command.TopicHandlers;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.Optional;

/**
 * Decides the commands of the metadata log, with one handler for each command. A decision is a pure function of the
 * image, the stamp and the command, so all controllers reach the same one. The commands of a process are idempotent. A
 * rule may change only with a new feature level ({@link io.millrace.common.feature.FeatureLevels}).
 */
public final class CommandHandlers {

    private CommandHandlers() {}

    /**
     * Decides the entry's command.
     *
     * @throws IllegalArgumentException if a newer version wrote the command, in which case this replica must stop
     */
    public static Outcome decide(MetadataImage image, Stamp stamp, MetadataEntry entry) {
        Outcome outcome = GraceCommands.keepFormerLimits(image, stamp, entry, handle(image, stamp, entry));
        outcome = Authors.follow(image, entry, outcome);
        outcome = Creators.chargeNewStreams(image, outcome, entry.getCreator());
        outcome = EncryptionHandlers.encryptNewStreams(image, outcome, entry.getNewStreamKeyId());
        return OriginCommands.follow(image, entry, DeletedOutputs.follow(image, entry, outcome));
    }

    private static Outcome handle(MetadataImage image, Stamp stamp, MetadataEntry entry) {
        if (image.cluster().restore().isPending() && !entry.hasFinishRestore()) {
            return ClusterHandlers.NOT_FINISHED;
        }
        Optional<Outcome.Refused> taken =
                entry.getOnlyNew() ? AccessHandlers.nameTaken(image, entry) : Optional.empty();
        if (taken.isPresent()) {
            return taken.get();
        }
        return switch (entry.getCommandCase()) {
            case CREATE_CLUSTER -> ClusterHandlers.create(image, entry.getCreateCluster());
            case FINISH_RESTORE -> ClusterHandlers.finishRestore(image, entry.getFinishRestore());
            case SET_TIER -> TierCommands.handleSet(image, entry.getSetTier());
            case ADOPT_TIER -> TierCommands.handleAdopt(image, stamp, entry.getFeatureLevel());
            case ANNOUNCE_BACKUP -> BackupCommands.handle(image, stamp, entry);
            case EXPECT_BACKUPS -> BackupCommands.handleExpect(image, stamp);
            case RAISE_LEVEL -> ClusterHandlers.raiseLevel(image, entry.getRaiseLevel());
            case KEEP_TIME -> ClusterHandlers.keepTime(image, entry.getKeepTime());
            case REGISTER_NODE -> NodeHandlers.register(image, entry.getRegisterNode());
            case CREATE_GROUPS -> NodeHandlers.createGroups(image, entry.getCreateGroups());
            case CREATE_STREAM -> CreateStreamHandler.handle(image, stamp, entry.getCreateStream());
            case STREAM_OPENED -> CreateStreamHandler.opened(image, entry.getStreamOpened());
            case DELETE_STREAM -> DeleteStreamHandler.handle(image, stamp, entry.getDeleteStream());
            case UNDELETE_STREAM -> UndeleteCommands.handleUndelete(image, stamp, entry.getUndeleteStream());
            case PURGE_STREAM -> UndeleteCommands.handlePurge(image, stamp, entry.getPurgeStream());
            case STREAM_FENCED -> UndeleteCommands.handleFenced(image, entry.getStreamFenced());
            case STREAM_DROPPED -> DeleteStreamHandler.dropped(image, entry.getStreamDropped());
            case SPLIT_SHARD -> ReshardHandlers.split(image, stamp, entry.getSplitShard());
            case MERGE_SHARDS -> ReshardHandlers.merge(image, stamp, entry.getMergeShards());
            case UPDATE_SHARD_COUNT -> UpdateShardCountHandler.handle(image, stamp, entry.getUpdateShardCount());
            case SCALE_STREAM -> ReshardHandlers.scale(image, stamp, entry.getScaleStream());
            case PARENTS_SEALED -> ReshardHandlers.parentsSealed(image, entry.getParentsSealed());
            case CHILDREN_OPENED -> ReshardHandlers.childrenOpened(image, stamp, entry.getChildrenOpened());
            case UPDATE_STREAM_MODE -> UpdateStreamModeHandler.handle(image, stamp, entry.getUpdateStreamMode());
            case UPDATE_RETENTION -> UpdateRetentionHandler.handle(image, stamp, entry.getUpdateRetention());
            case END_RETENTION_GRACE -> GraceCommands.handleEnd(image, entry.getEndRetentionGrace());
            case SET_RETENTION_HOLD -> HoldCommands.handle(image, entry.getSetRetentionHold());
            case ERASURE -> ErasureCommands.handle(image, stamp, entry.getErasure());
            case FENCE_STREAM -> StreamFences.handle(image, stamp, entry.getFenceStream());
            case UPDATE_STREAM_OPTION ->
                StreamFences.ifEncrypted(
                        image,
                        stamp,
                        entry,
                        UpdateStreamOptionHandler.handle(image, stamp, entry.getUpdateStreamOption()));
            case UPDATE_DATA_KEYS -> EncryptionHandlers.updateKeys(image, stamp, entry.getUpdateDataKeys());
            case TAG_STREAM -> TagHandlers.tag(image, stamp, entry.getTagStream());
            case UNTAG_STREAM -> TagHandlers.untag(image, entry.getUntagStream());
            case REGISTER_CONSUMER -> ConsumerHandlers.register(image, stamp, entry.getRegisterConsumer());
            case DEREGISTER_CONSUMER -> ConsumerHandlers.deregister(image, entry.getDeregisterConsumer());
            case FORGET_SHARDS -> ShardRemovalHandlers.forget(image, stamp, entry.getForgetShards());
            case DROP_ORPHANS -> ShardRemovalHandlers.dropOrphans(image, stamp, entry.getDropOrphans());
            case SHARDS_DROPPED -> ShardRemovalHandlers.dropped(image, entry.getShardsDropped());
            case PUT_POLICY -> TagHandlers.putPolicy(image, entry.getPutPolicy());
            case UPDATE_ACCOUNT -> AccountHandlers.update(image, stamp, entry.getUpdateAccount());
            case CREATE_ACCESS_KEY -> AccountHandlers.createKey(image, stamp, entry.getCreateAccessKey());
            case SEAL_ACCESS_KEYS -> AccountHandlers.sealKeys(image, entry.getSealAccessKeys());
            case DELETE_ACCESS_KEY -> AccountHandlers.deleteKey(image, entry.getDeleteAccessKey());
            case PUT_IDENTITY -> AccessHandlers.putIdentity(image, entry.getPutIdentity());
            case DELETE_IDENTITY -> AccessHandlers.deleteIdentity(image, entry.getDeleteIdentity());
            case PUT_IDENTITY_POLICY -> AccessHandlers.putPolicy(image, entry.getPutIdentityPolicy());
            case DELETE_IDENTITY_POLICY -> AccessHandlers.deletePolicy(image, entry.getDeleteIdentityPolicy());
            case END_SESSION -> AccessHandlers.endSession(image, stamp, entry.getEndSession());
            case CREATE_ACLS -> AclCommands.handle(image, entry.getCreateAcls());
            case DELETE_ACLS -> AclCommands.handle(image, entry.getDeleteAcls());
            case ALTER_PASSWORDS -> PasswordCommands.handle(image, entry.getAlterPasswords());
            case RESEAL_PASSWORDS -> PasswordCommands.handle(image, entry.getResealPasswords());
            case ALTER_CLIENT_QUOTA -> QuotaCommands.handle(image, entry.getAlterClientQuota());
            case ALTER_QUOTA -> QuotaCommands.handle(image, entry.getAlterQuota());
            case PUT_DEFINITION -> DefinitionHandlers.put(image, stamp, entry.getPutDefinition());
            case MOVE_DEFINITION -> DefinitionHandlers.move(image, entry.getMoveDefinition());
            case DELETE_DEFINITION -> DefinitionHandlers.delete(image, stamp, entry.getDeleteDefinition());
            case TAG_DEFINITION -> DefinitionHandlers.tag(image, stamp, entry.getTagDefinition());
            case QUEUE ->
                StreamFences.ifEncrypted(image, stamp, entry, QueueHandlers.handle(image, stamp, entry.getQueue()));
            case DRAIN_NODE -> NodeHandlers.drain(image, entry.getDrainNode());
            case REMOVE_NODE -> NodeHandlers.remove(image, entry.getRemoveNode());
            case BALANCE -> BalanceHandlers.handle(image, stamp, entry.getBalance());
            case MOVE_REPLICA -> RelocationHandlers.begin(image, stamp, entry.getMoveReplica());
            case ABANDON_MOVE -> RelocationHandlers.abandon(image, entry.getAbandonMove());
            case MOVE_ENDED -> RelocationHandlers.end(image, entry.getMoveEnded());
            case TOPIC -> TopicHandlers.handle(image, stamp, entry.getTopic());
            case FOLLOW_SOURCE -> FollowSourceHandler.handle(image, stamp, entry.getFollowSource());
            case PROMOTE_STREAM -> MirrorSwitches.promote(image, stamp, entry.getPromoteStream());
            case DEMOTE_STREAM -> MirrorSwitches.demote(image, stamp, entry.getDemoteStream());
            case RECORD_ORIGIN -> OriginCommands.handleRecord(image, entry.getRecordOrigin());
            case FORGET_ORIGIN -> OriginCommands.handleForget(image, entry.getForgetOrigin());
            case STOP_DEFINITION -> Authors.handleStop(image, entry.getStopDefinition());
            case COORDINATION -> throw new IllegalArgumentException("a consumer group command cannot be applied here");
            case REGISTRY -> throw new IllegalArgumentException("a registry command cannot be applied here");
            case COMMAND_NOT_SET ->
                throw new IllegalArgumentException(
                        "a metadata command was written by a newer version; upgrade this server");
        };
    }
}
