package io.millrace.controller.coordination.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.table.TableFeatures;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.LeaseMove;
import io.millrace.proto.storage.v1.StoredCheckpoint;

/** Which handler decides which command. */
public final class CoordinationHandlers {

    private CoordinationHandlers() {}

    /**
     * Decides a command.
     *
     * @param image metadata at the same place in the log
     * @throws IllegalArgumentException when the command is of a newer version: this replica must not go on
     */
    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, Stamp stamp, CoordinationEntry command) {
        CoordinationOutcome outcome = handle(state, image, stamp, command);
        String used = switch (command.getCommandCase()) {
            case MOVE_LEASES -> command.getMoveLeases().getGroup();
            case RELEASE_LEASES -> command.getReleaseLeases().getGroup();
            case RESET_GROUP -> command.getResetGroup().getGroup();
            case IMPORT_CHECKPOINTS -> command.getImportCheckpoints().getGroup();
            default -> "";
        };
        return used.isEmpty() ? outcome : IdleGroupHandler.noteUse(used, outcome, state, image, stamp.nowMillis());
    }

    private static CoordinationOutcome handle(
            CoordinationState state, MetadataImage image, Stamp stamp, CoordinationEntry command) {
        return switch (command.getCommandCase()) {
            case DELETE_IDLE_GROUPS ->
                IdleGroupHandler.delete(state, image, stamp.nowMillis(), command.getDeleteIdleGroups());
            case STORE_CHECKPOINTS ->
                CheckpointHandler.decide(state, image, stamp.nowMillis(), command.getStoreCheckpoints());
            case MOVE_LEASES -> MoveLeasesHandler.decide(state, image, stamp.nowMillis(), command.getMoveLeases());
            case RELEASE_LEASES ->
                ReleaseLeasesHandler.decide(state, image, stamp.nowMillis(), command.getReleaseLeases());
            case JOIN_GROUP -> JoinGroupHandler.decide(state, image, stamp, command.getJoinGroup());
            case FORGET_LEASES -> ForgetLeasesHandler.decide(state, image, command.getForgetLeases());
            case RESET_GROUP -> ResetGroupHandler.decide(state, image, stamp.nowMillis(), command.getResetGroup());
            case IMPORT_CHECKPOINTS ->
                ImportCheckpointsHandler.decide(state, image, stamp, command.getImportCheckpoints());
            case DELETE_GROUP -> DeleteGroupHandler.decide(state, command.getDeleteGroup());
            case TABLE -> TableHandler.decide(state, image, stamp.nowMillis(), command.getTable());
            case WRITE_ITEMS -> WriteItemsHandler.decide(state, image, stamp.nowMillis(), command.getWriteItems());
            case ADD_COUNTS -> AddCountsHandler.decide(state, image, stamp.nowMillis(), command.getAddCounts());
            case KAFKA_GROUPS -> KafkaGroupHandler.decide(state, image, stamp, command.getKafkaGroups());
            case TRANSACTIONS -> TransactionHandler.decide(state, image, stamp, command.getTransactions());
            case COMMAND_NOT_SET ->
                throw new IllegalArgumentException(
                        "a consumer group command was written by a newer version; upgrade this server");
        };
    }

    /** The level that a command needs: a controller that does not know of what is in it would decide otherwise. */
    public static int featureLevel(CoordinationEntry command) {
        if (CopyFences.areUsed(command)) {
            return FeatureLevels.FENCED_POSITIONS;
        }
        if (command.hasDeleteIdleGroups()) {
            return FeatureLevels.IDLE_GROUPS;
        }
        if (command.getResetGroup().getCheckpointsCount() > 0) {
            return FeatureLevels.RESTORED_CHECKPOINTS;
        }
        if (TableFeatures.areUsed(command.getTable())
                || TableFeatures.areUsed(command.getWriteItems().getWritesList())) {
            return FeatureLevels.TABLE_EXPRESSIONS;
        }
        if (command.getKafkaGroups().getCommandsList().stream()
                .anyMatch(it -> it.getConfigure().getAuthorsCount() > 0)) {
            return FeatureLevels.CONFIG_AUTHORS;
        }
        if (command.getKafkaGroups().getCommandsList().stream()
                .anyMatch(it -> it.hasConfigure()
                        || it.getMembership().getHeader().getShare()
                        || it.getCommit().getShare()
                        || it.getDeleteOffsets().getShare())) {
            return FeatureLevels.SHARE_GROUPS;
        }
        if (command.hasImportCheckpoints()) {
            return FeatureLevels.MIRROR_STREAMS;
        }
        if (command.hasTransactions()) {
            return command.getTransactions().getCommandsList().stream()
                            .anyMatch(it -> it.getAdd().hasScope())
                    ? FeatureLevels.TRANSACTION_SCOPES
                    : FeatureLevels.TRANSACTIONS;
        }
        if (!command.getJoinGroup().getCreator().isEmpty()
                || !command.getTable().getCreate().getCreator().isEmpty()
                || command.getKafkaGroups().getCommandsList().stream()
                        .anyMatch(it -> !it.getCreator().isEmpty())) {
            return FeatureLevels.CREATORS;
        }
        if (command.hasAddCounts()
                || command.getStoreCheckpoints().getEntriesList().stream()
                        .anyMatch(entry -> entry.getPrepared().getKept())) {
            return FeatureLevels.FUNCTIONS;
        }
        if (command.getStoreCheckpoints().getEntriesList().stream().anyMatch(StoredCheckpoint::hasPrepared)) {
            return FeatureLevels.PREPARED_RANGES;
        }
        if (command.hasKafkaGroups()) {
            return FeatureLevels.KAFKA_GROUPS;
        }
        if (command.hasTable() || command.hasWriteItems()) {
            return FeatureLevels.LEASE_TABLES;
        }
        return command.getMoveLeases().getMovesList().stream().anyMatch(LeaseMove::hasReturned)
                ? FeatureLevels.RETURNED_LEASES
                : FeatureLevels.BASE;
    }
}
