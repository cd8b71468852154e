package io.millrace.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Group;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.ColumnType.Sequence;
import io.millrace.common.schema.Moments;
import io.millrace.common.schema.Schema;
import java.io.IOException;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What the values of one place in a sample have in common. Text takes all that differs. */
final class SchemaGuess {

    private static final JsonMapper JSON = JsonMapper.builder().build();

    /** Less than schemas take. */
    private static final int MAX_LEVELS = 8;

    private static final int MAX_DATE_LENGTH = "17/May/2026".length();

    private enum Kind {
        INTEGER,
        FRACTION,
        BOOLEAN,
        DATE,
        TIME,
        TEXT,
        OBJECT,
        LIST
    }

    private final int level;
    private final Set<Kind> kinds = EnumSet.noneOf(Kind.class);

    /** By the name that each had first. */
    private final Map<String, SchemaGuess> members = new LinkedHashMap<>();

    private @Nullable SchemaGuess elements;

    private SchemaGuess(int level) {
        this.level = level;
    }

    /**
     * Columns that all records of the sample fit.
     *
     * @param sample JSON objects, one behind the other or in a list
     */
    static Schema of(String sample) {
        SchemaGuess rows = new SchemaGuess(0);
        int count = 0;
        try (MappingIterator<JsonNode> records = JSON.readerFor(JsonNode.class).readValues(sample)) {
            while (records.hasNextValue()) {
                JsonNode record = records.nextValue();
                count++;
                if (!record.isObject()) {
                    throw CommandFailure.usage(
                            "record " + count + " is not a JSON object; columns can be inferred only from objects");
                }
                rows.add(record);
            }
        } catch (IOException e) {
            String reason = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
            throw CommandFailure.usage("record " + (count + 1) + " is not JSON: " + reason);
        }
        if (rows.members.isEmpty()) {
            throw CommandFailure.usage("the sample contains no JSON object with fields");
        }
        return new Schema(rows.columns());
    }

    private void add(JsonNode value) {
        // Every type of column takes an empty text.
        if (value.isNull() || (value.isTextual() && value.textValue().isBlank())) {
            return;
        }
        kinds.add(kind(value));
        if (level < MAX_LEVELS) {
            addMembers(value);
            if (value.isArray()) {
                SchemaGuess inside = elements == null ? new SchemaGuess(level + 1) : elements;
                value.forEach(inside::add);
                elements = inside;
            }
        }
    }

    /** Names that differ only in case are one member, unless an object has both. */
    private void addMembers(JsonNode object) {
        Map<String, String> known =
                Column.match(object.propertyStream().map(Map.Entry::getKey).toList(), members.keySet());
        object.forEachEntry((name, value) -> members.computeIfAbsent(
                        known.getOrDefault(name, name), unused -> new SchemaGuess(level + 1))
                .add(value));
    }

    private static Kind kind(JsonNode value) {
        if (value.isTextual()) {
            String text = value.textValue().strip();
            // Digits alone are more often an identifier than a date.
            boolean isMoment = Moments.parse(text).isPresent() && !text.chars().allMatch(Character::isDigit);
            Kind moment = text.length() <= MAX_DATE_LENGTH ? Kind.DATE : Kind.TIME;
            return isMoment ? moment : Kind.TEXT;
        }
        if (value.isNumber()) {
            return value.isIntegralNumber() && value.canConvertToLong() ? Kind.INTEGER : Kind.FRACTION;
        }
        if (value.isBoolean()) {
            return Kind.BOOLEAN;
        }
        return value.isArray() ? Kind.LIST : Kind.OBJECT;
    }

    private ColumnType type() {
        if (kinds.equals(Set.of(Kind.OBJECT)) && !members.isEmpty()) {
            return new Group(columns());
        }
        if (kinds.equals(Set.of(Kind.LIST)) && elements != null) {
            return new Sequence(elements.type());
        }
        return common(List.of(
                Map.entry(Plain.INTEGER, Set.of(Kind.INTEGER)),
                Map.entry(Plain.DOUBLE, Set.of(Kind.INTEGER, Kind.FRACTION)),
                Map.entry(Plain.BOOLEAN, Set.of(Kind.BOOLEAN)),
                Map.entry(Plain.DATE, Set.of(Kind.DATE)),
                Map.entry(Plain.TIMESTAMP, Set.of(Kind.DATE, Kind.TIME))));
    }

    /** The first type that takes all kinds of values. */
    private ColumnType common(List<Map.Entry<Plain, Set<Kind>>> types) {
        return types.stream()
                .filter(type -> !kinds.isEmpty() && type.getValue().containsAll(kinds))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(Plain.TEXT);
    }

    private List<Column> columns() {
        return members.entrySet().stream()
                .map(member -> new Column(member.getKey(), member.getValue().type()))
                .toList();
    }
}
