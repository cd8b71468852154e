package io.millrace.flink.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.error.QuotedText;
import io.millrace.formats.value.Change;
import io.millrace.formats.value.Envelopes;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RowConversion;
import io.millrace.formats.value.ValueBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.types.logical.RowType;
import org.jspecify.annotations.Nullable;

/** Reads JSON objects and decoded records as rows, by the rules of deliveries. Members without a column are ignored. Thread-safe. */
public final class JsonRowReader {
    private static final int MAX_QUOTED = 60;
    private static final int MAX_DEPTH = 500;
    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
            .build();

    private final RowType type;
    private final RowConversion columns;
    private final Envelopes envelopes;
    private final boolean allowsPlainRows;
    private final int arity;

    /**
     * Creates a reader.
     *
     * @param extraFields the number of unset fields at the end of each row
     * @throws IllegalArgumentException if JSON cannot represent a column's type
     */
    public JsonRowReader(RowType type, int extraFields, JsonTimes times) {
        this(type, extraFields, times, RecordEnvelope.AUTO);
    }

    /** Creates a reader that does not detect envelopes, unless that is the choice. */
    public JsonRowReader(RowType type, int extraFields, JsonTimes times, RecordEnvelope envelope) {
        this.type = type;
        allowsPlainRows = envelope != RecordEnvelope.DEBEZIUM;
        arity = type.getFieldCount() + extraFields;
        columns = ColumnConversions.of(type, times);
        envelopes = new Envelopes(type.getFieldNames(), envelope);
    }

    /**
     * Returns what each object of a payload says about a row, without the envelopes of Kafka Connect and Debezium.
     *
     * @throws IOException if the payload is not JSON, or if a new row does not fit the columns
     */
    public List<RowChange> read(byte[] payload) throws IOException {
        List<RowChange> changes = new ArrayList<>(1);
        ValueBudget budget = new ValueBudget();
        try {
            JsonNode[] plain = allowsPlainRows ? plainMembers(payload) : null;
            if (plain != null && fillsColumn(plain)) {
                return List.of(RowChange.plain(ColumnConversions.row(type, columns.convert(plain, budget), arity)));
            }
            JsonTrees.each(payload, value -> changes.add(change(value, budget)));
        } catch (MisfitException e) {
            throw new IOException(e.getMessage());
        }
        return changes;
    }

    /** Returns the same for the value of a decoded record. */
    public RowChange read(JsonNode value) throws IOException {
        try {
            return change(value, new ValueBudget());
        } catch (MisfitException e) {
            throw new IOException(e.getMessage());
        }
    }

    /** Most payloads are one plain object, which is read much faster without its tree. Returns null for any other. */
    private JsonNode @Nullable [] plainMembers(byte[] payload) throws MisfitException {
        try (JsonParser json = JSON.createParser(payload)) {
            return columns.members(json);
        } catch (IOException | NumberFormatException reportedWithTheTree) {
            return null;
        }
    }

    private static boolean fillsColumn(JsonNode[] members) {
        for (JsonNode member : members) {
            if (!member.isMissingNode()) {
                return true;
            }
        }
        return members.length == 0;
    }

    private RowChange change(JsonNode value, ValueBudget budget) throws MisfitException {
        Change change = envelopes.open(value);
        if (change.kind() == Change.Kind.TOMBSTONE) {
            return RowChange.TOMBSTONE;
        }
        if (change.event().isMissingNode()) {
            return RowChange.plain(row(change.row(), budget));
        }
        boolean isFromDatabase = change.event().path("source").isObject();
        if (change.kind() == Change.Kind.DELETE) {
            return new RowChange(RowChange.Kind.DELETE, earlier(change.row(), budget), null, isFromDatabase);
        }
        return new RowChange(
                change.event().path("op").asText().equals("u") ? RowChange.Kind.UPDATE : RowChange.Kind.INSERT,
                earlier(change.before(), budget),
                row(change.row(), budget),
                isFromDatabase);
    }

    private @Nullable GenericRowData earlier(JsonNode object, ValueBudget budget) {
        try {
            return object.isObject() ? row(object, budget) : null;
        } catch (MisfitException incomplete) {
            return null;
        }
    }

    private GenericRowData row(JsonNode object, ValueBudget budget) throws MisfitException {
        JsonNode[] members = columns.members(object);
        if (!fillsColumn(members)) {
            throw new MisfitException(
                    object.isEmpty()
                            ? "the object is empty, so it fills no column"
                            : "the object fills no column: it has members such as '"
                                    + QuotedText.shortened(object.fieldNames().next(), MAX_QUOTED)
                                    + "', and the table has columns such as '"
                                    + type.getFieldNames().get(0) + "'");
        }
        return ColumnConversions.row(type, columns.convert(members, budget), arity);
    }
}
