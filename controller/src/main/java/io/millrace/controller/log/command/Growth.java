package io.millrace.controller.log.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.proto.storage.v1.CoordinationEntry;
import io.millrace.proto.storage.v1.GroupStreamStart;
import java.util.List;

/**
 * Tells which commands about groups begin something new, and must therefore wait for memory. What an existing application needs does not
 * count, because one that cannot store a position repeats or skips records. Its offsets, leases and transactional IDs have limits of their
 * own. Pure.
 */
public final class Growth {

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
}
