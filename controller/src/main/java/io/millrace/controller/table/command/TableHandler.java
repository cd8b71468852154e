package io.millrace.controller.table.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Accepted;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.GroupQuotas;
import io.millrace.controller.table.state.LeaseTable;
import io.millrace.controller.table.state.LeaseTables;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.TableCommand;
import io.millrace.proto.storage.v1.TableIndexState;
import io.millrace.proto.storage.v1.TableState;
import io.millrace.proto.storage.v1.UpdateTableCommand;
import java.util.List;
import java.util.Optional;

/** Makes, changes and removes lease tables. */
public final class TableHandler {

    private TableHandler() {}

    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, long nowMillis, TableCommand command) {
        return switch (command.getCommandCase()) {
            case CREATE -> create(state, image, nowMillis, command.getCreate());
            case UPDATE ->
                state.tables()
                        .table(command.getUpdate().getTable())
                        .map(table -> update(table, command.getUpdate()))
                        .orElseGet(
                                () -> TableRefusals.notFound(command.getUpdate().getTable()));
            case DELETE ->
                state.tables()
                        .table(command.getDelete())
                        .map(TableHandler::delete)
                        .orElseGet(() -> TableRefusals.notFound(command.getDelete()));
            case COMMAND_NOT_SET ->
                throw new IllegalArgumentException(
                        "a lease table command was written by a newer version; upgrade this server");
        };
    }

    private static CoordinationOutcome create(
            CoordinationState state, MetadataImage image, long nowMillis, TableState table) {
        LeaseTables tables = state.tables();
        if (tables.table(table.getName()).isPresent()) {
            return CoordinationOutcome.refused(ErrorCode.RESOURCE_IN_USE, "Table already exists: " + table.getName());
        }
        if (tables.byName().size() >= LeaseTables.MAX_TABLES) {
            return TableRefusals.full(LeaseTables.MAX_TABLES + " tables");
        }
        Optional<String> exceeded = GroupQuotas.exceeded(table.getCreator(), state, image);
        if (exceeded.isPresent()) {
            return CoordinationOutcome.refused(ErrorCode.LIMIT_EXCEEDED, exceeded.get());
        }
        return changed(
                LeaseTable.empty(table.toBuilder().setCreatedMillis(nowMillis).build()));
    }

    private static CoordinationOutcome update(LeaseTable table, UpdateTableCommand command) {
        TableState.Builder next = table.definition().toBuilder();
        switch (command.getChangeCase()) {
            case ADD_INDEX -> {
                TableIndexState index = command.getAddIndex();
                if (table.index(index.getName()).filter(index::equals).isPresent()) {
                    return new Accepted(List.of(), new Answer.Table(table));
                }
                if (next.getIndexesCount() > 0) {
                    return CoordinationOutcome.refused(
                            ErrorCode.LIMIT_EXCEEDED,
                            "Table " + table.name() + " has index "
                                    + next.getIndexes(0).getName() + "; a lease table can have at most one.");
                }
                next.addIndexes(index);
            }
            case REMOVE_INDEX -> {
                Optional<TableIndexState> index = table.index(command.getRemoveIndex());
                if (index.isEmpty()) {
                    return CoordinationOutcome.refused(
                            ErrorCode.RESOURCE_NOT_FOUND,
                            "Table " + table.name() + " has no index " + command.getRemoveIndex() + ".");
                }
                next.clearIndexes();
            }
            case DELETION_PROTECTION -> next.setDeletionProtection(command.getDeletionProtection());
            case EXPIRY_ATTRIBUTE -> {
                String present = next.getExpiryAttribute();
                String wanted = command.getExpiryAttribute();
                // Another attribute may have times in the past, and its items would be deleted at once.
                if (!present.isEmpty() && !wanted.isEmpty() && !present.equals(wanted)) {
                    return CoordinationOutcome.refused(
                            ErrorCode.VALIDATION,
                            "TimeToLive is active on a different AttributeName: current AttributeName is " + present
                                    + ". Disable it first.");
                }
                next.setExpiryAttribute(wanted);
            }
            case UNITS ->
                next.setReadUnits(command.getUnits().getRead())
                        .setWriteUnits(command.getUnits().getWrite());
            case CHANGE_NOT_SET ->
                throw new IllegalArgumentException(
                        "a lease table change was written by a newer version; upgrade this server");
        }
        return changed(table.with(next.build()));
    }

    private static CoordinationOutcome changed(LeaseTable table) {
        return new Accepted(
                List.of(CoordinationRecord.newBuilder()
                        .setTable(table.definition())
                        .build()),
                new Answer.Table(table));
    }

    private static CoordinationOutcome delete(LeaseTable table) {
        if (table.definition().getDeletionProtection()) {
            return CoordinationOutcome.refused(
                    ErrorCode.VALIDATION,
                    "Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection"
                            + " first.");
        }
        return new Accepted(
                List.of(CoordinationRecord.newBuilder()
                        .setTableGone(table.name())
                        .build()),
                new Answer.Table(table));
    }
}
