package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.Schema;
import io.millrace.formats.value.Change.Kind;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Opens Kafka Connect's {@code {"schema":…,"payload":…}} and Debezium's {@code {"before":…,"after":…,"op":…}}, unless the
 * schema has columns for the envelope itself, or the user has said what the records are. Thread-safe.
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
    private final RecordEnvelope envelope;
    private final boolean keepsConnectEnvelope;

    public Envelopes(Schema schema, RecordEnvelope envelope) {
        this(
                schema.columns().stream()
                        .filter(column -> column.metadata().isEmpty())
                        .map(Column::name)
                        .toList(),
                envelope);
    }

    /** @param names the columns that payloads fill */
    public Envelopes(List<String> names, RecordEnvelope envelope) {
        this.envelope = envelope;
        columns = names.stream().map(Column::key).collect(Collectors.toUnmodifiableSet());
        keepsConnectEnvelope = envelope == RecordEnvelope.NONE
                || (envelope == RecordEnvelope.AUTO && !columns.isEmpty() && CONNECT_MEMBERS.containsAll(columns));
    }

    /**
     * The rule that tells Debezium's events, and their schemas, from other records with an operation and two rows. An event has no
     * member of its own, unless its {@code source} names the connector.
     */
    public static boolean isDebeziums(Collection<String> members, Collection<String> membersOfSource) {
        return membersOfSource.contains("connector") || EVENT_MEMBERS.containsAll(members);
    }

    /** Returns whether Debezium's events have a member of this name. */
    public static boolean isEventMember(String name) {
        return EVENT_MEMBERS.contains(name);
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
        if (envelope == RecordEnvelope.DEBEZIUM && !hasShapeOfEvent(content)) {
            throw new MisfitException("the record is not a Debezium event, which the envelope 'debezium' requires");
        }
        if (envelope != RecordEnvelope.DEBEZIUM && !(envelope == RecordEnvelope.AUTO && isEvent(content))) {
            return new Change(Kind.WRITE, content, NONE, NONE, hasSchema);
        }
        String operation = content.path("op").asText();
        if (!OPERATIONS.contains(operation)) {
            throw new MisfitException(
                    content.path("op"),
                    "is not an op of Debezium; if the record is not one of its events, choose the envelope 'none'");
        }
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

    private static boolean hasShapeOfEvent(JsonNode value) {
        return value.has("op")
                && ROW_MEMBERS.stream().anyMatch(value::has)
                && ROW_MEMBERS.stream()
                        .map(value::path)
                        .allMatch(row -> row.isObject() || row.isNull() || row.isMissingNode());
    }

    private boolean isEvent(JsonNode value) {
        if (!hasShapeOfEvent(value) || ROW_MEMBERS.stream().anyMatch(name -> isOwnColumn(name, value))) {
            return false;
        }
        List<String> members = names(value);
        if (!OPERATIONS.contains(value.path("op").asText())) {
            // As a row, such a record would keep nothing but its op.
            return needsRow(value) && members.stream().noneMatch(name -> !name.equals("op") && hasColumn(name));
        }
        if (isDebeziums(members, names(value.path("source")))) {
            return true;
        }
        // The record has members of its own, so the columns decide whether they describe it or its row.
        return value.path("source").isObject()
                && (needsRow(value) || members.stream().noneMatch(name -> isOnlyOutside(name, value)));
    }

    /** A member that the row has too decides nothing, or a delete with only the key would be taken for a row. */
    private boolean isOnlyOutside(String member, JsonNode value) {
        return !isEventMember(member)
                && hasColumn(member)
                && ROW_MEMBERS.stream()
                        .flatMap(row -> names(value.path(row)).stream())
                        .noneMatch(name -> Column.key(name).equals(Column.key(member)));
    }

    private boolean isOwnColumn(String name, JsonNode value) {
        return columns.contains(name)
                && ROW_MEMBERS.stream().noneMatch(it -> value.path(it).has(name));
    }

    /** Returns whether a column can be filled only from {@code before} or {@code after}. */
    private boolean needsRow(JsonNode value) {
        Set<String> outer = names(value).stream().map(Column::key).collect(Collectors.toSet());
        return ROW_MEMBERS.stream()
                .flatMap(row -> names(value.path(row)).stream())
                .anyMatch(name -> hasColumn(name) && !outer.contains(Column.key(name)));
    }

    private boolean hasColumn(String member) {
        return columns.contains(Column.key(member));
    }

    private static List<String> names(JsonNode object) {
        return object.propertyStream().map(Map.Entry::getKey).toList();
    }
}
