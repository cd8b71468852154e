package io.millrace.delivery.destination.postgres;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Strings;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.Moments;
import io.millrace.formats.value.Bits;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.MisfitException;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Writes converted values in the notation that PostgreSQL reads. */
final class Literals {

    private static final JsonFactory JSON = new JsonFactory();
    /** Every object repeats the names of all its members, so a small record can grow a lot. */
    private static final int MAX_JSON_MIB = 32;

    private Literals() {}

    /** Returns the text of a value, or null. Objects, lists and maps are JSON. */
    static @Nullable String of(@Nullable Object value, ColumnType type) throws MisfitException {
        if (value == null) {
            return null;
        } else if (value instanceof ByteBuffer bytes) {
            return hex(bytes.array());
        } else if (type instanceof ColumnType.Group
                || type instanceof ColumnType.Sequence
                || type instanceof ColumnType.Mapping) {
            return json(value, type);
        }
        return scalar(text(value), type);
    }

    private static String text(Object value) {
        if (value instanceof Instant time) {
            return Moments.format(time);
        } else if (value instanceof BigDecimal number) {
            return number.toPlainString();
        } else if (value instanceof ByteBuffer bytes) {
            return Base64.getEncoder().encodeToString(bytes.array());
        } else if (value instanceof Conversions.Infinity infinity) {
            return infinity == Conversions.Infinity.FUTURE ? "infinity" : "-infinity";
        }
        return value.toString();
    }

    private static String json(Object value, ColumnType type) throws MisfitException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            write(value, type, json, text);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return text.toString();
    }

    private static void write(@Nullable Object value, ColumnType type, JsonGenerator json, StringWriter text)
            throws IOException, MisfitException {
        if (text.getBuffer().length() > MAX_JSON_MIB << 20) {
            throw new MisfitException("the row takes more than " + MAX_JSON_MIB + " MiB; send smaller records");
        }
        if (value == null) {
            json.writeNull();
        } else if (type instanceof ColumnType.Group group) {
            json.writeStartObject();
            for (int i = 0; i < group.members().size(); i++) {
                json.writeFieldName(group.members().get(i).name());
                write(((List<?>) value).get(i), group.members().get(i).type(), json, text);
            }
            json.writeEndObject();
        } else if (type instanceof ColumnType.Mapping map) {
            json.writeStartObject();
            for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
                json.writeFieldName(text(entry.getKey()));
                write(entry.getValue(), map.value(), json, text);
            }
            json.writeEndObject();
        } else if (type instanceof ColumnType.Sequence list) {
            json.writeStartArray();
            for (Object element : (List<?>) value) {
                write(element, list.element(), json, text);
            }
            json.writeEndArray();
        } else if (value instanceof Boolean
                || (value instanceof Number number && Double.isFinite(number.doubleValue()))) {
            json.writeRawValue(text(value));
        } else {
            json.writeString(text(value));
        }
    }

    private static @Nullable String element(JsonNode value, ColumnType type) {
        return value.isNull() ? null : scalar(JsonTrees.text(value), type);
    }

    private static String scalar(String text, ColumnType type) {
        boolean isTime = type == Plain.TIMESTAMP || type == Plain.DATE || type instanceof ColumnType.NumericTime;
        return isTime ? withEra(text) : text;
    }

    private static String hex(byte[] bytes) {
        return "\\x" + HexFormat.of().formatHex(bytes);
    }

    /** Returns the bytes of a {@link Bits} value as at least this many binary digits. */
    static String bits(String hex, int length) {
        return Strings.padStart(
                Bits.number(HexFormat.of().parseHex(hex, "\\x".length(), hex.length()))
                        .toString(2),
                length,
                '0');
    }

    /** The year 0000 of ISO 8601 is 1 BC, and PostgreSQL reads neither it nor negative years. */
    private static String withEra(String time) {
        if (!time.startsWith("0000") && !(time.startsWith("-") && !time.equals("-infinity"))) {
            return time;
        }
        int end = time.indexOf('-', 1);
        return String.format(Locale.ROOT, "%04d%s BC", 1 - Integer.parseInt(time, 0, end, 10), time.substring(end));
    }

    /** Returns a JSON list as an array. Any other text stays as it is, because it may be an array already. */
    static String array(String text, ColumnType type) {
        JsonNode list = JsonTrees.parseOrKeep(text);
        return list.isArray() ? array(list, type) : text;
    }

    private static String array(JsonNode list, ColumnType type) {
        ColumnType elementType = type instanceof ColumnType.Sequence it ? it.element() : Plain.TEXT;
        StringJoiner elements = new StringJoiner(",", "{", "}");
        for (JsonNode element : list) {
            if (element.isArray()) {
                elements.add(array(element, elementType));
            } else if (elementType == Plain.BINARY && element.isTextual()) {
                elements.add(quoted(hex(Base64.getDecoder().decode(element.textValue()))));
            } else {
                elements.add(quoted(element(element, elementType)));
            }
        }
        return elements.toString();
    }

    /** Returns a JSON object as an {@code hstore}. Any other text stays as it is. */
    static String hstore(String text) {
        JsonNode object = JsonTrees.parseOrKeep(text);
        if (!object.isObject()) {
            return text;
        }
        StringJoiner pairs = new StringJoiner(",");
        object.properties()
                .forEach(it -> pairs.add(quoted(it.getKey()) + "=>" + quoted(element(it.getValue(), Plain.TEXT))));
        return pairs.toString();
    }

    private static String quoted(@Nullable String text) {
        return text == null ? "NULL" : '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
