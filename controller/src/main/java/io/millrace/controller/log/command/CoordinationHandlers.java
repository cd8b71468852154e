package io.millrace.controller.log.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.command.AddCountsHandler;
import io.millrace.controller.group.command.CheckpointHandler;
import io.millrace.controller.group.command.DeleteGroupHandler;
import io.millrace.controller.group.command.ForgetLeasesHandler;
import io.millrace.controller.group.command.IdleGroupHandler;
import io.millrace.controller.group.command.ImportCheckpointsHandler;
import io.millrace.controller.group.command.JoinGroupHandler;
import io.millrace.controller.group.command.MoveLeasesHandler;
import io.millrace.controller.group.command.ReleaseLeasesHandler;
import io.millrace.controller.group.command.ResetGroupHandler;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.controller.table.command.TableHandler;
import io.millrace.controller.table.command.WriteItemsHandler;
import io.millrace.controller.transaction.command.TransactionHandler;
import io.millrace.proto.storage.v1.CoordinationEntry;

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
}
