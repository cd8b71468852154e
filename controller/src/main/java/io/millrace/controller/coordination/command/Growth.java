package io.millrace.controller.coordination.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.kafkastate.KafkaGroups;
import io.millrace.controller.coordination.kafkastate.StreamPartition;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.WriteItemsCommand;
import io.millrace.proto.storage.v1.WrittenItem;
import java.util.List;

/** Tells which commands about groups add to the state, and therefore need memory. What keeps an existing group running does not count. Pure. */
public final class Growth {

    /** A lease grows by about this much when it gets an owner and a checkpoint. */
    private static final int ITEM_ALLOWANCE_BYTES = 512;

    private Growth() {}

    public static boolean addsGroupOrStream(CoordinationEntry command, CoordinationState state, MetadataImage image) {
        return switch (command.getCommandCase()) {
            case JOIN_GROUP ->
                !KafkaGroupHandler.belongsToServers(command.getJoinGroup().getGroup(), image)
                        && !reads(
                                state,
                                command.getJoinGroup().getGroup(),
                                command.getJoinGroup().getStreamsList());
            case IMPORT_CHECKPOINTS ->
                !reads(
                        state,
                        command.getImportCheckpoints().getGroup(),
                        List.of(command.getImportCheckpoints().getStream()));
            case TABLE ->
                command.getTable().hasCreate()
                        && state.tables()
                                .table(command.getTable().getCreate().getName())
                                .isEmpty();
            default -> false;
        };
    }

    private static boolean reads(CoordinationState state, String name, List<GroupStreamStart> streams) {
        return state.group(name)
                .filter(group ->
                        streams.stream().map(GroupStreamStart::getStream).allMatch(group.streams()::containsKey))
                .isPresent();
    }

    /** The transactional IDs of leases are part of their groups. */
    public static boolean addsIdOrOffset(TransactionCommand command, CoordinationState state) {
        if (command.hasInit()) {
            return !command.hasLease()
                    && state.transactions().find(command.getTransactionalId()).isEmpty();
        }
        return !command.getOffsets().getCommit().getOffsetsList().stream()
                .allMatch(offset ->
                        hasOffset(state.kafkaGroups(), command.getOffsets().getGroup(), offset));
    }

    public static boolean hasOffset(KafkaGroups groups, String name, KafkaOffsetState offset) {
        return groups.group(name)
                .filter(group -> group.offsets().containsKey(StreamPartition.of(offset)))
                .isPresent();
    }

    /** Small new items are allowed, because each new worker of an existing application writes one. */
    public static boolean enlargesTable(WrittenItem write, CoordinationState state) {
        CoordinationOutcome outcome = WriteItemsHandler.decide(
                state, 0, WriteItemsCommand.newBuilder().addWrites(write).build());
        return outcome instanceof CoordinationOutcome.Accepted accepted
                && state.apply(accepted.records()).tables().bytes()
                                - state.tables().bytes()
                        > ITEM_ALLOWANCE_BYTES;
    }
}
