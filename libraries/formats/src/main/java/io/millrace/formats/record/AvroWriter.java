package io.millrace.formats.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.schema.TimeType;
import io.millrace.formats.schema.AvroMeaning;
import io.millrace.formats.schema.AvroResolution;
import io.millrace.formats.schema.AvroSchema;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.avro.Schema;

/** Writes one plain JSON value in Avro's binary encoding. */
final class AvroWriter {

    /** Can forget what a failed attempt at a branch of a union has written. */
    private static final class Buffer extends ByteArrayOutputStream {
        void truncate(int size) {
            count = size;
        }
    }

    private final Buffer out = new Buffer();
    private final Budget budget;

    /** A default spells bytes as characters, where a record has Base64. */
    private final boolean isDefault;

    private AvroWriter(Budget budget, boolean isDefault) {
        this.budget = budget;
        this.isDefault = isDefault;
    }

    static byte[] write(Schema type, JsonNode value) throws BadRecordException {
        if (type.getType() == Schema.Type.BYTES && AvroMeaning.of(type).kind() == AvroMeaning.Kind.PLAIN) {
            return PlainJson.toBytes(value);
        }
        AvroWriter writer = new AvroWriter(new Budget(), false);
        writer.value(type, value, 0);
        return writer.out.toByteArray();
    }

    static byte[] writeDefault(Schema type, JsonNode value, Budget budget) throws BadRecordException {
        AvroWriter writer = new AvroWriter(budget, true);
        writer.value(type, value, 0);
        return writer.out.toByteArray();
    }

    private void value(Schema type, JsonNode value, int depth) throws BadRecordException {
        budget.value(depth);
        switch (type.getType()) {
            case NULL -> require(value.isNull(), value, "null");
            case BOOLEAN -> out.write(PlainJson.toBoolean(value) ? 1 : 0);
            case INT, LONG -> zigzag(integer(type, value));
            case FLOAT -> littleEndian(Float.floatToIntBits(PlainJson.toFloat(value)), Float.BYTES);
            case DOUBLE -> littleEndian(Double.doubleToLongBits(PlainJson.toDouble(value)), Double.BYTES);
            case STRING -> withLength(PlainJson.toText(value).getBytes(StandardCharsets.UTF_8));
            case BYTES -> withLength(bytes(type, value));
            case FIXED -> {
                byte[] bytes = bytes(type, value);
                require(bytes.length == type.getFixedSize(), value, "a value of " + type.getFixedSize() + " bytes");
                out.writeBytes(bytes);
            }
            case ENUM -> {
                require(type.hasEnumSymbol(value.asText()), value, "a symbol of the enum " + type.getName());
                zigzag(type.getEnumOrdinal(value.asText()));
            }
            case ARRAY -> {
                require(value.isArray(), value, "an array");
                beginBlock(value.size());
                for (JsonNode element : value) {
                    value(type.getElementType(), element, depth + 1);
                }
                zigzag(0);
            }
            case MAP -> {
                require(value.isObject(), value, "an object");
                beginBlock(value.size());
                for (Map.Entry<String, JsonNode> member : value.properties()) {
                    withLength(member.getKey().getBytes(StandardCharsets.UTF_8));
                    value(type.getValueType(), member.getValue(), depth + 1);
                }
                zigzag(0);
            }
            case UNION -> {
                if (!namedRecord(type, value, depth)) {
                    union(type.getTypes(), value, depth);
                }
            }
            case RECORD -> record(type, value, depth);
        }
    }

    private void record(Schema type, JsonNode value, int depth) throws BadRecordException {
        if (!value.isObject() && AvroMeaning.of(type).kind() == AvroMeaning.Kind.VARIABLE_DECIMAL) {
            BigDecimal number = PlainJson.toDecimal(value);
            zigzag(number.scale());
            withLength(number.unscaledValue().toByteArray());
            return;
        }
        require(value.isObject(), value, "an object");
        for (Map.Entry<String, JsonNode> member : value.properties()) {
            if (type.getField(member.getKey()) == null) {
                throw new BadRecordException(
                        "the record " + type.getName() + " has no field '" + member.getKey() + "'");
            }
        }
        for (Schema.Field field : type.getFields()) {
            JsonNode member = value.path(field.name());
            JsonNode fallback = AvroSchema.defaultOf(field);
            boolean isAbsent = member.isMissingNode()
                    || (member.isNull() && !field.schema().isNullable());
            try {
                if (!isAbsent) {
                    value(field.schema(), member, depth + 1);
                } else if (fallback != null) {
                    budget.value(depth);
                    AvroWriter writer = new AvroWriter(budget, true);
                    writer.value(field.schema(), fallback, depth + 1);
                    out.writeBytes(writer.out.toByteArray());
                } else if (field.schema().isNullable()) {
                    value(field.schema(), NullNode.getInstance(), depth + 1);
                } else {
                    throw new BadRecordException("it has no value, and the schema has no default");
                }
            } catch (BadRecordException e) {
                throw e.within(field.name());
            }
        }
    }

    /** Writes an object that names its branch in a member. Returns false if the value is something else. */
    private boolean namedRecord(Schema union, JsonNode value, int depth) throws BadRecordException {
        if (!(value instanceof ObjectNode object)) {
            return false;
        }
        for (Schema branch : union.getTypes()) {
            String member = AvroResolution.branchMember(branch, union).orElse(null);
            if (member != null
                    && branch.getFullName().equals(object.path(member).textValue())) {
                ObjectNode fields = object.objectNode().setAll(object);
                fields.remove(member);
                zigzag(union.getIndexNamed(branch.getFullName()));
                record(branch, fields, depth);
                return true;
            }
        }
        return false;
    }

    /** Takes the first branch that fits, and prefers those of the value's own JSON type. */
    private void union(List<Schema> branches, JsonNode value, int depth) throws BadRecordException {
        BadRecordException first = PlainJson.misfit(value, "of a type that the union allows");
        List<Integer> order = IntStream.range(0, branches.size())
                .boxed()
                .filter(i -> (branches.get(i).getType() == Schema.Type.NULL) == value.isNull())
                .sorted(Comparator.comparing(i -> !isNatural(branches.get(i), value)))
                .toList();
        int start = out.size();
        for (int i : order) {
            try {
                zigzag(i);
                value(branches.get(i), value, depth);
                return;
            } catch (BadRecordException e) {
                if (budget.isSpent()) {
                    throw e;
                }
                first = i == order.get(0) ? e : first;
                out.truncate(start);
            }
        }
        // Avro's own JSON encoding names the branch, as in {"string": "a"}.
        for (int i = 0; i < branches.size(); i++) {
            if (value.size() == 1 && value.has(branches.get(i).getFullName())) {
                zigzag(i);
                value(branches.get(i), value.path(branches.get(i).getFullName()), depth + 1);
                return;
            }
        }
        if (value.isTextual() && value.asText().isEmpty()) {
            // An empty cell of a CSV file.
            union(branches, NullNode.getInstance(), depth);
            return;
        }
        throw first;
    }

    private static boolean isNatural(Schema type, JsonNode value) {
        return switch (type.getType()) {
            case BOOLEAN -> value.isBoolean();
            case INT, LONG -> value.isIntegralNumber();
            case FLOAT, DOUBLE -> value.isNumber();
            case STRING, ENUM -> value.isTextual();
            case BYTES, FIXED -> value.isNumber() && AvroMeaning.of(type).kind() == AvroMeaning.Kind.DECIMAL;
            default -> value.isContainerNode();
        };
    }

    private static long integer(Schema type, JsonNode value) throws BadRecordException {
        TimeType time = AvroMeaning.of(type).time();
        // Only Debezium's times may lie outside a day; Avro's own readers fail on them.
        if (time != null && time.kind() == TimeType.Kind.TIME && type.getLogicalType() != null) {
            require(!value.asText().matches(" *(-\\d+|2[4-9]|[3-9]\\d|\\d{3,}):.*"), value, "a time of day");
        }
        return PlainJson.toInteger(
                time == null ? value : TimeCounts.of(value, time),
                type.getType() == Schema.Type.INT ? Integer.SIZE : Long.SIZE,
                true);
    }

    private byte[] bytes(Schema type, JsonNode value) throws BadRecordException {
        AvroMeaning meaning = AvroMeaning.of(type);
        if (isDefault) {
            return PlainJson.toText(value).getBytes(StandardCharsets.ISO_8859_1);
        } else if (meaning.kind() == AvroMeaning.Kind.UUID) {
            require(value.asText().matches("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"), value, "a UUID");
            UUID id = UUID.fromString(value.asText());
            return ByteBuffer.allocate(2 * Long.BYTES)
                    .putLong(id.getMostSignificantBits())
                    .putLong(id.getLeastSignificantBits())
                    .array();
        } else if (meaning.kind() != AvroMeaning.Kind.DECIMAL) {
            return PlainJson.toBytes(value);
        }
        BigDecimal number = PlainJson.toDecimal(value).stripTrailingZeros();
        boolean fits = number.signum() == 0
                || (number.scale() <= meaning.scale()
                        && (meaning.precision() == 0
                                || number.precision() - number.scale() <= meaning.precision() - meaning.scale()));
        require(
                fits && Math.abs(meaning.scale()) <= PlainJson.MAX_SCALE,
                value,
                "a decimal(" + meaning.precision() + "," + meaning.scale() + ")");
        byte[] least = number.setScale(meaning.scale()).unscaledValue().toByteArray();
        if (type.getType() != Schema.Type.FIXED || type.getFixedSize() <= least.length) {
            return least;
        }
        budget.bytes(type.getFixedSize());
        byte[] padded = new byte[type.getFixedSize()];
        Arrays.fill(padded, (byte) (number.signum() < 0 ? -1 : 0));
        System.arraycopy(least, 0, padded, padded.length - least.length, least.length);
        return padded;
    }

    private static void require(boolean fits, JsonNode value, String expected) throws BadRecordException {
        if (!fits) {
            throw PlainJson.misfit(value, expected);
        }
    }

    private void beginBlock(int size) {
        if (size > 0) {
            zigzag(size);
        }
    }

    private void withLength(byte[] bytes) throws BadRecordException {
        budget.bytes(bytes.length);
        zigzag(bytes.length);
        out.writeBytes(bytes);
    }

    private void zigzag(long value) {
        zigzag(value, out);
    }

    static void zigzag(long value, ByteArrayOutputStream out) {
        varint((value << 1) ^ (value >> (Long.SIZE - 1)), out);
    }

    static void varint(long value, ByteArrayOutputStream out) {
        long rest = value;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            out.write((int) (rest & 0x7f) | 0x80);
        }
        out.write((int) rest);
    }

    private void littleEndian(long bits, int bytes) {
        for (int i = 0; i < bytes; i++) {
            out.write((int) (bits >>> (Byte.SIZE * i)));
        }
    }
}
