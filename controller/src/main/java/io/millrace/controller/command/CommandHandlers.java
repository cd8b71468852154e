package io.millrace.controller.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.storage.v1.MetadataEntry;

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
        Outcome outcome = Creators.chargeNewStreams(image, handle(image, stamp, entry), entry.getCreator());
        return EncryptionHandlers.encryptNewStreams(image, outcome, entry.getNewStreamKeyId());
    }

    private static Outcome handle(MetadataImage image, Stamp stamp, MetadataEntry entry) {
        if (image.cluster().restore().isPending() && !entry.hasFinishRestore()) {
            return FinishRestoreHandler.NOT_FINISHED;
        }
        return switch (entry.getCommandCase()) {
            case CREATE_CLUSTER -> CreateClusterHandler.handle(image, entry.getCreateCluster());
            case FINISH_RESTORE -> FinishRestoreHandler.handle(image, entry.getFinishRestore());
            case SET_TIER -> TierCommands.handleSet(image, entry.getSetTier());
            case ADOPT_TIER -> TierCommands.handleAdopt(image, stamp, entry.getFeatureLevel());
            case ANNOUNCE_BACKUP -> BackupCommands.handle(image, stamp, entry);
            case EXPECT_BACKUPS -> BackupCommands.handleExpect(image, stamp);
            case RAISE_LEVEL -> RaiseLevelHandler.handle(image, entry.getRaiseLevel());
            case KEEP_TIME -> KeepTimeHandler.handle(image, entry.getKeepTime());
            case REGISTER_NODE -> RegisterNodeHandler.handle(image, entry.getRegisterNode());
            case CREATE_GROUPS -> CreateGroupsHandler.handle(image, entry.getCreateGroups());
            case CREATE_STREAM -> CreateStreamHandler.handle(image, stamp, entry.getCreateStream());
            case STREAM_OPENED -> StreamOpenedHandler.handle(image, entry.getStreamOpened());
            case DELETE_STREAM -> DeleteStreamHandler.handle(image, stamp, entry.getDeleteStream());
            case UNDELETE_STREAM -> UndeleteCommands.handleUndelete(image, stamp, entry.getUndeleteStream());
            case PURGE_STREAM -> UndeleteCommands.handlePurge(image, stamp, entry.getPurgeStream());
            case STREAM_FENCED -> UndeleteCommands.handleFenced(image, entry.getStreamFenced());
            case STREAM_DROPPED -> StreamDroppedHandler.handle(image, entry.getStreamDropped());
            case SPLIT_SHARD -> SplitShardHandler.handle(image, stamp, entry.getSplitShard());
            case MERGE_SHARDS -> MergeShardsHandler.handle(image, stamp, entry.getMergeShards());
            case UPDATE_SHARD_COUNT -> UpdateShardCountHandler.handle(image, stamp, entry.getUpdateShardCount());
            case SCALE_STREAM -> ScaleStreamHandler.handle(image, stamp, entry.getScaleStream());
            case PARENTS_SEALED -> ParentsSealedHandler.handle(image, entry.getParentsSealed());
            case CHILDREN_OPENED -> ChildrenOpenedHandler.handle(image, stamp, entry.getChildrenOpened());
            case UPDATE_STREAM_MODE -> UpdateStreamModeHandler.handle(image, stamp, entry.getUpdateStreamMode());
            case UPDATE_RETENTION -> UpdateRetentionHandler.handle(image, stamp, entry.getUpdateRetention());
            case UPDATE_STREAM_OPTION -> UpdateStreamOptionHandler.handle(image, stamp, entry.getUpdateStreamOption());
            case UPDATE_DATA_KEYS -> EncryptionHandlers.updateKeys(image, stamp, entry.getUpdateDataKeys());
            case TAG_STREAM -> TagStreamHandler.handle(image, stamp, entry.getTagStream());
            case UNTAG_STREAM -> UntagStreamHandler.handle(image, entry.getUntagStream());
            case REGISTER_CONSUMER -> RegisterConsumerHandler.handle(image, stamp, entry.getRegisterConsumer());
            case DEREGISTER_CONSUMER -> DeregisterConsumerHandler.handle(image, entry.getDeregisterConsumer());
            case FORGET_SHARDS -> ForgetShardsHandler.handle(image, stamp, entry.getForgetShards());
            case DROP_ORPHANS -> DropOrphansHandler.handle(image, stamp, entry.getDropOrphans());
            case SHARDS_DROPPED -> ShardsDroppedHandler.handle(image, entry.getShardsDropped());
            case PUT_POLICY -> PutPolicyHandler.handle(image, entry.getPutPolicy());
            case UPDATE_ACCOUNT -> UpdateAccountHandler.handle(image, stamp, entry.getUpdateAccount());
            case CREATE_ACCESS_KEY -> CreateAccessKeyHandler.handle(image, stamp, entry.getCreateAccessKey());
            case SEAL_ACCESS_KEYS -> SealAccessKeysHandler.handle(image, entry.getSealAccessKeys());
            case DELETE_ACCESS_KEY -> DeleteAccessKeyHandler.handle(image, entry.getDeleteAccessKey());
            case PUT_IDENTITY -> AccessHandlers.putIdentity(image, entry.getPutIdentity());
            case DELETE_IDENTITY -> AccessHandlers.deleteIdentity(image, entry.getDeleteIdentity());
            case PUT_IDENTITY_POLICY -> AccessHandlers.putPolicy(image, entry.getPutIdentityPolicy());
            case DELETE_IDENTITY_POLICY -> AccessHandlers.deletePolicy(image, entry.getDeleteIdentityPolicy());
            case END_SESSION -> EndSessionHandler.handle(image, stamp, entry.getEndSession());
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
            case QUEUE -> QueueHandlers.handle(image, stamp, entry.getQueue());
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
            case COORDINATION -> throw new IllegalArgumentException("a consumer group command cannot be applied here");
            case REGISTRY -> throw new IllegalArgumentException("a registry command cannot be applied here");
            case COMMAND_NOT_SET ->
                throw new IllegalArgumentException(
                        "a metadata command was written by a newer version; upgrade this server");
        };
    }
}
