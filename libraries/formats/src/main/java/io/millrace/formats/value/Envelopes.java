package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.Schema;
import io.millrace.formats.value.Change.Kind;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Opens Kafka Connect's {@code {"schema":…,"payload":…}} and Debezium's {@code {"before":…,"after":…,"op":…}}, unless the
 * schema has columns for the envelope itself. Thread-safe.
 */
public final class Envelopes {

    private static final JsonNode NONE = MissingNode.getInstance();

    /** The change that a record with a null value makes. */
    public static final Change TOMBSTONE = new Change(Kind.TOMBSTONE, NONE, NONE, NONE, false);

    /** Every envelope has one of these members. */
    static final Set<String> SIGNS = Set.of("schema", "payload", "before", "after");

    private static final Set<String> CONNECT_MEMBERS = Set.of("schema", "payload");
    private static final List<String> ROW_MEMBERS = List.of("before", "after");
    private static final Set<String> EVENT_MEMBERS =
            Set.of("before", "after", "op", "source", "transaction", "ts_ms", "ts_us", "ts_ns");
    private static final Set<String> OPERATIONS = Set.of("r", "c", "u", "d", "t");

    private final Set<String> columns;
    private final boolean keepsConnectEnvelope;

    public Envelopes(Schema schema) {
        this(schema.columns().stream()
                .filter(column -> column.metadata().isEmpty())
                .map(Column::name)
                .toList());
    }

    /** @param names the columns that payloads fill */
    public Envelopes(List<String> names) {
        columns = names.stream().map(Column::key).collect(Collectors.toUnmodifiableSet());
        keepsConnectEnvelope = !columns.isEmpty() && CONNECT_MEMBERS.containsAll(columns);
    }

    /** Returns a record's key without Kafka Connect's envelope. */
    static JsonNode openKey(JsonNode key) {
        return isConnectEnvelope(key) ? payload(key) : key;
    }

    /**
     * Returns the change that a value of a payload makes. The value may be modified.
     *
     * @throws MisfitException if it is not about one row
     */
    public Change open(JsonNode value) throws MisfitException {
        boolean isWrapped = !keepsConnectEnvelope && isConnectEnvelope(value);
        boolean hasSchema = isWrapped && value.path("schema").isObject();
        JsonNode content = isWrapped ? payload(value) : value;
        if (isWrapped && content.isNull()) {
            return TOMBSTONE;
        }
        if (!content.isObject()) {
            throw new MisfitException("the payload is not a JSON object, so it cannot be a row");
        }
        if (!isEvent(content)) {
            return new Change(Kind.WRITE, content, NONE, NONE, hasSchema);
        }
        String operation = content.path("op").textValue();
        if (operation.equals("t")) {
            throw new MisfitException(
                    "the record is a Debezium truncate event, which is not applied; truncate the table yourself");
        }
        if (operation.equals("d")) {
            return new Change(Kind.DELETE, content.path("before"), NONE, content, hasSchema);
        }
        if (!content.path("after").isObject()) {
            throw new MisfitException("the Debezium event with op '" + operation + "' has no row in 'after'");
        }
        return new Change(Kind.WRITE, content.path("after"), content.path("before"), content, hasSchema);
    }

    static boolean isConnectEnvelope(JsonNode value) {
        return value.size() == CONNECT_MEMBERS.size()
                && value.has("payload")
                && (value.path("schema").isNull() || value.path("schema").has("type"));
    }

    private static JsonNode payload(JsonNode envelope) {
        return new ConnectValues().decode(envelope.path("payload"), envelope.path("schema"));
    }

    private boolean isEvent(JsonNode value) {
        if (!value.has("op")
                || !OPERATIONS.contains(value.path("op").asText())
                || ROW_MEMBERS.stream().noneMatch(value::has)) {
            return false;
        }
        for (String name : ROW_MEMBERS) {
            JsonNode row = value.path(name);
            boolean isRowOrAbsent = row.isObject() || row.isNull() || row.isMissingNode();
            boolean isOwnColumn = columns.contains(name)
                    && ROW_MEMBERS.stream().noneMatch(it -> value.path(it).has(name));
            if (!isRowOrAbsent || isOwnColumn) {
                return false;
            }
        }
        return value.path("source").isObject()
                || value.properties().stream().allMatch(member -> EVENT_MEMBERS.contains(member.getKey()));
    }
}
