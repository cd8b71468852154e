package io.millrace.delivery.row;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.error.QuotedText;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import io.millrace.formats.value.Change;
import io.millrace.formats.value.Envelopes;
import io.millrace.formats.value.Members;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.ValueBudget;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Finds the unconverted value of each column of a schema, or a missing node where a record has none. Thread-safe. */
public final class RowMapper {

    private static final int MAX_QUOTED_NAMES = 5;
    private static final int MAX_QUOTED_LENGTH = 150;

    private final List<Column> columns;
    private final Members members;
    private final int[] metadataColumns;
    private final boolean hasOperationColumn;

    public RowMapper(Schema schema) {
        columns = schema.columns();
        members = new Members(
                columns.stream().map(Column::name).toList(),
                column -> schema.columns().get(column).metadata().isEmpty());
        metadataColumns = IntStream.range(0, columns.size())
                .filter(i -> columns.get(i).metadata().isPresent())
                .toArray();
        hasOperationColumn = columns.stream()
                .anyMatch(it -> it.metadata().isEmpty() && Column.key(it.name()).equals("op"));
    }

    /** Returns whether a record has a null value, and no function has given it a payload. */
    public static boolean isTombstone(byte[] payload, ConsumerRecord record) {
        return payload.length == 0 && record.value() == null;
    }

    /**
     * Returns the row for a file or table that only grows. There, a delete is a row whose column {@code op} says so.
     *
     * @return empty for the tombstone that follows such a delete
     */
    public Optional<JsonNode[]> appended(Change change, ConsumerRecord record, ValueBudget budget)
            throws MisfitException {
        if (change.kind() != Change.Kind.WRITE
                && !(hasOperationColumn && !change.row().has("op"))) {
            throw new MisfitException(
                    (change.kind() == Change.Kind.DELETE ? "the record is a delete" : "the record has a null value")
                            + ", but this delivery only adds rows; add the column 'op text' to the schema to keep a log"
                            + " of Debezium's changes, or use --primary-key to delete rows in PostgreSQL or Iceberg");
        }
        return change.kind() == Change.Kind.TOMBSTONE ? Optional.empty() : Optional.of(row(change, record, budget));
    }

    /**
     * Returns the values of a change's row. A Debezium event's own members fill the columns that its row does not.
     *
     * @throws MisfitException if the record fills no column
     */
    public JsonNode[] row(Change change, ConsumerRecord record, ValueBudget budget) throws MisfitException {
        JsonNode[] values = values(change.row(), record);
        int filled = filled(values);
        if (change.event().isObject()) {
            if (!change.hasEmbeddedSchema()) {
                requireUnits(values);
            }
            JsonNode[] ofEvent = members.named(change.event());
            for (int i = 0; i < values.length; i++) {
                values[i] = values[i].isMissingNode() ? ofEvent[i] : values[i];
            }
        }
        // A delete may have nothing but a key, for which the schema need not have a column.
        boolean isDelete = change.kind() == Change.Kind.DELETE;
        if (filled == metadataColumns.length && filled(values) < values.length && !isDelete) {
            throw fillsNoColumn(change.row());
        }
        if (budget.expectsAllMembers()) {
            noteMembersWithoutColumns(change, budget);
        }
        return values;
    }

    private void noteMembersWithoutColumns(Change change, ValueBudget budget) {
        if (members.leavesOut(change.row())) {
            budget.addLoss("members that the subject does not declare are left out");
        }
        if (change.event().propertyStream().anyMatch(member -> !Envelopes.isEventMember(member.getKey()))) {
            budget.addLoss("members beside 'before' and 'after' are left out, unless you set --envelope none");
        }
    }

    /** Returns the members of an object and the metadata of its record. */
    public JsonNode[] values(JsonNode object, ConsumerRecord record) throws MisfitException {
        JsonNode[] values = members.of(object);
        for (int column : metadataColumns) {
            values[column] = MetadataValues.of(columns.get(column), record);
        }
        return values;
    }

    private static int filled(JsonNode[] values) {
        int filled = 0;
        for (JsonNode value : values) {
            filled += value.isMissingNode() ? 0 : 1;
        }
        return filled;
    }

    /** Databases hold dates of birth and end dates in the year 9999, for which the size of a number suggests a wrong unit. */
    private void requireUnits(JsonNode[] values) throws MisfitException {
        for (int i = 0; i < values.length; i++) {
            if (needsUnit(columns.get(i).type(), values[i])) {
                throw new MisfitException("column '" + columns.get(i).name()
                        + "': the Debezium event has a number but no schema that gives its unit; name the unit, as in"
                        + " timestamp(micros), or set value.converter.schemas.enable=true");
            }
        }
    }

    private static boolean needsUnit(ColumnType type, JsonNode value) {
        if (type instanceof ColumnType.Sequence list && value.isArray()) {
            for (JsonNode element : value) {
                if (needsUnit(list.element(), element)) {
                    return true;
                }
            }
        }
        return type == ColumnType.Plain.TIMESTAMP && value.isNumber();
    }

    private static MisfitException fillsNoColumn(JsonNode row) {
        String names = row.properties().stream()
                .limit(MAX_QUOTED_NAMES)
                .map(Map.Entry::getKey)
                .collect(Collectors.joining(", "));
        return new MisfitException(
                row.isEmpty()
                        ? "the record fills no column, because its object is empty"
                        : "the record fills no column; the schema needs a column for one of its members, such as "
                                + QuotedText.shortened(names, MAX_QUOTED_LENGTH));
    }
}
