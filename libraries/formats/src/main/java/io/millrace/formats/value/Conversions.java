package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.EpochUnit;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Builds the conversion for a type of column. Its results are:
 *
 * <ul>
 *   <li>{@code String}, {@code Boolean}, {@code Float}, {@code Double}, {@code LocalDate}, and {@code Instant} in microseconds;
 *   <li>{@code Long} for 64 bits, {@code Integer} for fewer, and {@code BigDecimal} with the column's scale;
 *   <li>a {@code ByteBuffer} that wraps a whole array;
 *   <li>a {@code List} of a list's elements or of an object's members, and a {@code Map}, all of which may contain null values.
 * </ul>
 */
public enum Conversions {
    /** Rejects infinite dates and timestamps. */
    FINITE,
    /** The same, but a numeric timestamp is in microseconds unless another unit is more likely. */
    FIREHOSE,
    /** The same for deliveries from before feature level 8, which have no unit to prefer in case of doubt. */
    LEGACY_FIREHOSE,
    /** Gives an {@link Infinity} for infinite dates and timestamps. */
    WITH_INFINITY;

    private static final int NANOS_PER_MICRO = 1000;

    /** A date or timestamp that is later or earlier than all others. */
    public enum Infinity {
        FUTURE,
        PAST
    }

    public Conversion of(ColumnType type) {
        if (type instanceof ColumnType.NumericTime time) {
            return time(time.type(), time.unit());
        } else if (type instanceof ColumnType.Decimal decimal) {
            return optional((value, budget) -> Numbers.decimal(value, decimal));
        } else if (type instanceof ColumnType.Sequence list) {
            return list(of(list.element()));
        } else if (type instanceof ColumnType.Mapping map) {
            return map(of(map.key()), of(map.value()));
        } else if (type instanceof ColumnType.Group group) {
            return optional(row(group.members()));
        }
        return switch ((Plain) type) {
            case TEXT -> (value, budget) -> isNull(value) ? null : JsonTrees.text(value);
            case BINARY -> (value, budget) -> isNull(value) ? null : ByteBuffer.wrap(bytes(value));
            case BOOLEAN -> optional((value, budget) -> truth(value));
            case INTEGER -> optional((value, budget) -> Numbers.whole(value, Long.SIZE));
            case INT -> narrow(Integer.SIZE);
            case SMALLINT -> narrow(Short.SIZE);
            case TINYINT -> narrow(Byte.SIZE);
            case DOUBLE -> optional((value, budget) -> Numbers.toDouble(value, budget));
            case FLOAT -> optional((value, budget) -> Numbers.toFloat(value, budget));
            case TIMESTAMP, DATE -> time((Plain) type, null);
        };
    }

    private boolean isForFirehose() {
        return this == FIREHOSE || this == LEGACY_FIREHOSE;
    }

    public RowConversion row(List<Column> columns) {
        return new RowConversion(
                columns.stream().map(Column::name).toList(),
                columns.stream().map(column -> of(column.type())).toList());
    }

    /** Gives null for a missing value, and for the blank text that programs write for one when they convert CSV or forms. */
    public static Conversion optional(Conversion present) {
        return (value, budget) ->
                isNull(value) || (value instanceof TextNode && value.textValue().isBlank())
                        ? null
                        : present.convert(value, budget);
    }

    private static boolean isNull(JsonNode value) {
        return value instanceof NullNode || value instanceof MissingNode;
    }

    private static Conversion narrow(int bits) {
        return optional((value, budget) -> (int) Numbers.whole(value, bits));
    }

    private Conversion time(Plain type, @Nullable EpochUnit unit) {
        return optional((value, budget) -> {
            if (this == WITH_INFINITY) {
                String text = value instanceof TimeValue time ? time.infinity() : value.textValue();
                if ("infinity".equals(text)) {
                    return Infinity.FUTURE;
                } else if ("-infinity".equals(text)) {
                    return Infinity.PAST;
                }
            }
            if (type == Plain.DATE) {
                return TimeConversion.date(value, unit, budget);
            }
            Instant time = isForFirehose()
                    ? FirehoseTimes.instant(value, this == FIREHOSE)
                    : TimeConversion.instant(value, unit);
            if (time.getNano() % NANOS_PER_MICRO != 0) {
                budget.addColumnLoss("drops nanoseconds");
            }
            return Instant.ofEpochSecond(time.getEpochSecond(), time.getNano() - time.getNano() % NANOS_PER_MICRO);
        });
    }

    private static boolean truth(JsonNode value) throws MisfitException {
        if (value.isBoolean()) {
            return value.booleanValue();
        }
        String text = value.isTextual() ? value.textValue().strip() : "";
        if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
            throw new MisfitException(value, "is neither true nor false");
        }
        return text.equalsIgnoreCase("true");
    }

    /** JSON has Base64, in the standard or the URL alphabet, with or without padding and line breaks. */
    private static byte[] bytes(JsonNode value) throws MisfitException {
        if (value instanceof BinaryNode binary) {
            return binary.binaryValue();
        }
        if (!(value instanceof TextNode) || value instanceof Symbol) {
            throw new MisfitException(value, "is not a Base64 string");
        }
        try {
            return Base64.getDecoder()
                    .decode(value.textValue()
                            .replace('-', '+')
                            .replace('_', '/')
                            .replace("\r", "")
                            .replace("\n", ""));
        } catch (IllegalArgumentException e) {
            throw new MisfitException(value, "is not a Base64 string");
        }
    }

    public static Conversion list(Conversion element) {
        return optional((value, budget) -> {
            JsonNode array = JsonDocument.opened(value);
            if (!array.isArray()) {
                throw new MisfitException(value, "is not a list");
            }
            List<@Nullable Object> list = new ArrayList<>(array.size());
            for (JsonNode each : array) {
                try {
                    list.add(element.convert(each, budget));
                } catch (MisfitException e) {
                    throw e.at(list.size());
                }
            }
            return list;
        });
    }

    public static Conversion map(Conversion keys, Conversion values) {
        return optional((value, budget) -> {
            Map<Object, @Nullable Object> map = new LinkedHashMap<>();
            for (Map.Entry<String, JsonNode> member : object(value).properties()) {
                try {
                    // Readers reject a whole file in which a map has a key twice.
                    // "1" and "01" are the same number, and all halves of surrogate pairs are the same in UTF-8.
                    JsonNode name = TextNode.valueOf(
                            new String(member.getKey().getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8));
                    Object key = keys.convert(name, budget);
                    if (key == null || map.containsKey(key)) {
                        throw new MisfitException(
                                name,
                                key == null ? "is not a key of the map's type" : "is the same key as an earlier one");
                    }
                    map.put(key, values.convert(member.getValue(), budget));
                } catch (MisfitException e) {
                    throw e.at(member.getKey());
                }
            }
            return map;
        });
    }

    static JsonNode object(JsonNode value) throws MisfitException {
        JsonNode object = JsonDocument.opened(value);
        if (!object.isObject()) {
            throw new MisfitException(value, "is not an object");
        }
        return object;
    }
}
