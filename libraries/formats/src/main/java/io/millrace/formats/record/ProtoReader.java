package io.millrace.formats.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.WireFormat;
import io.millrace.common.schema.Moments;
import io.millrace.formats.schema.ProtoMeaning;
import io.millrace.formats.schema.ProtoResolution;
import io.millrace.formats.value.ExactDecimal;
import io.millrace.formats.value.Symbol;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads one Protobuf message into typed values. The writer's type decides how bytes are read. The reader's type gives the fields their
 * names and types by their numbers, and adds its new ones. {@code DynamicMessage} is not used because nothing limits the memory that it takes.
 */
final class ProtoReader {

    private static final int NO_GROUP = 0;
    private static final int NANO_DIGITS = 9;

    /** The occurrences of a message's fields, by number. An element is a scalar {@link JsonNode} or another {@code Fields}. */
    private static final class Fields {
        final Map<Integer, List<Object>> values = new HashMap<>(4);

        /** The number of the field that each oneof holds, by the oneof's index. */
        final Map<Integer, Integer> chosen = new HashMap<>(2);
    }

    private final Budget parsing = new Budget();
    private final Budget building = new Budget();

    private boolean hasUnknownFields;

    private ProtoReader() {}

    /** Returns whether data is a message of a type, without any field that the type lacks. */
    static boolean matches(Input in, Descriptor type) {
        ProtoReader state = new ProtoReader();
        try {
            state.parse(in, type, new Fields(), NO_GROUP, 0);
            return !state.hasUnknownFields;
        } catch (BadRecordException another) {
            return false;
        }
    }

    static JsonNode read(Input in, Descriptor writer, Descriptor reader) throws BadRecordException {
        ProtoReader state = new ProtoReader();
        Fields fields = new Fields();
        state.parse(in, writer, fields, NO_GROUP, 0);
        return state.message(fields, writer, reader, 0);
    }

    private void parse(Input in, Descriptor type, Fields into, int group, int depth) throws BadRecordException {
        while (in.remaining() > 0 || group != NO_GROUP) {
            parsing.value(depth);
            long tag = in.varint();
            int number = (int) (tag >>> 3);
            int wireType = (int) tag & 7;
            if (tag >>> Integer.SIZE != 0 || number == 0) {
                throw new BadRecordException("the tag " + tag + " is not valid");
            } else if (wireType == WireFormat.WIRETYPE_END_GROUP && number == group) {
                return;
            }
            FieldDescriptor field = type.findFieldByNumber(number);
            if (field == null) {
                hasUnknownFields = true;
                skip(in, wireType, number, depth);
                continue;
            }
            try {
                field(in, field, wireType, into, depth);
            } catch (BadRecordException e) {
                throw e.within(field.getName());
            }
        }
    }

    private void field(Input in, FieldDescriptor field, int wireType, Fields into, int depth)
            throws BadRecordException {
        OneofDescriptor oneof = field.getRealContainingOneof();
        Integer before = oneof == null ? null : into.chosen.put(oneof.getIndex(), field.getNumber());
        if (before != null && before != field.getNumber()) {
            into.values.remove(before);
        }
        List<Object> values = into.values.computeIfAbsent(field.getNumber(), number -> new ArrayList<>(1));
        if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED && field.isPackable()) {
            for (Input packed = in.slice(in.varint()); packed.remaining() > 0; ) {
                parsing.value(depth);
                values.add(scalar(packed, field));
            }
        } else if (wireType != field.getLiteType().getWireType()) {
            throw new BadRecordException("it has the wire type " + wireType + ", so it has another schema");
        } else if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE) {
            values.add(scalar(in, field));
        } else {
            // The occurrences of a singular message are merged.
            if (field.isRepeated() || values.isEmpty()) {
                values.add(new Fields());
            }
            boolean isGroup = wireType == WireFormat.WIRETYPE_START_GROUP;
            parse(
                    isGroup ? in : in.slice(in.varint()),
                    field.getMessageType(),
                    (Fields) values.get(values.size() - 1),
                    isGroup ? field.getNumber() : NO_GROUP,
                    depth + 1);
        }
    }

    private void skip(Input in, int wireType, int number, int depth) throws BadRecordException {
        switch (wireType) {
            case WireFormat.WIRETYPE_VARINT -> in.varint();
            case WireFormat.WIRETYPE_FIXED32 -> in.skip(Integer.BYTES);
            case WireFormat.WIRETYPE_FIXED64 -> in.skip(Long.BYTES);
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> in.skip(in.varint());
            case WireFormat.WIRETYPE_START_GROUP ->
                parse(in, com.google.protobuf.Empty.getDescriptor(), new Fields(), number, depth + 1);
            default ->
                throw new BadRecordException("field number " + number + " has the invalid wire type " + wireType);
        }
    }

    private JsonNode scalar(Input in, FieldDescriptor field) throws BadRecordException {
        return switch (field.getType()) {
            case DOUBLE -> PlainJson.of(Double.longBitsToDouble(in.littleEndian(Double.BYTES)));
            case FLOAT -> PlainJson.of(Float.intBitsToFloat((int) in.littleEndian(Float.BYTES)));
            case INT32, INT64, UINT32, UINT64 -> integer(in.varint(), field);
            case SINT32, SINT64 -> integer(in.zigzag(), field);
            case FIXED32, SFIXED32 -> integer(in.littleEndian(Integer.BYTES), field);
            case FIXED64, SFIXED64 -> integer(in.littleEndian(Long.BYTES), field);
            case BOOL -> BooleanNode.valueOf(in.varint() != 0);
            case STRING -> TextNode.valueOf(in.text(in.varint()));
            case BYTES -> BinaryNode.valueOf(in.bytes(in.varint()));
            case ENUM -> symbol((int) in.varint(), field);
            case MESSAGE, GROUP -> throw new IllegalArgumentException(field.getFullName() + " is not a scalar");
        };
    }

    private static JsonNode integer(long bits, FieldDescriptor field) {
        return switch (field.getType()) {
            case UINT32, FIXED32 -> LongNode.valueOf(Integer.toUnsignedLong((int) bits));
            case UINT64, FIXED64 ->
                bits < 0 ? BigIntegerNode.valueOf(new BigInteger(Long.toUnsignedString(bits))) : LongNode.valueOf(bits);
            case INT32, SINT32, SFIXED32 -> LongNode.valueOf((int) bits);
            default -> LongNode.valueOf(bits);
        };
    }

    private JsonNode symbol(int number, FieldDescriptor field) throws BadRecordException {
        EnumValueDescriptor value = field.getEnumType().findValueByNumber(number);
        if (value == null) {
            return LongNode.valueOf(number);
        }
        building.bytes(value.getName().length());
        return field.getEnumType().getFullName().equals("google.protobuf.NullValue")
                ? NullNode.getInstance()
                : new Symbol(value.getName(), number);
    }

    private JsonNode message(Fields fields, Descriptor writer, Descriptor reader, int depth) throws BadRecordException {
        ProtoMeaning meaning = ProtoMeaning.of(writer);
        if (meaning == ProtoMeaning.VALUE) {
            Integer number = fields.chosen.get(0);
            FieldDescriptor field = number == null ? null : writer.findFieldByNumber(number);
            return field == null ? NullNode.getInstance() : value(fields, field, field, depth);
        }
        Descriptor names = meaning == ProtoMeaning.PLAIN ? reader : writer;
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        for (FieldDescriptor field : writer.getFields()) {
            object.set(
                    ProtoResolution.name(field, names),
                    value(fields, field, ProtoResolution.successor(field, names), depth));
        }
        for (FieldDescriptor field : names.getFields()) {
            if (!object.has(field.getName())) {
                // If the record has a value of this name that the field cannot take, a default would contradict it.
                FieldDescriptor earlier = writer.findFieldByName(field.getName());
                boolean isReplaced = earlier != null && names.findFieldByNumber(earlier.getNumber()) == null;
                object.set(field.getName(), isReplaced ? NullNode.getInstance() : value(fields, field, field, depth));
            }
        }
        try {
            return wellKnown(object, meaning);
        } catch (DateTimeException | ArithmeticException e) {
            throw new BadRecordException(object + " is not a valid " + writer.getName());
        }
    }

    private static JsonNode wellKnown(ObjectNode object, ProtoMeaning meaning) throws BadRecordException {
        long seconds = object.path("seconds").asLong();
        long nanos = object.path("nanos").asLong();
        return switch (meaning) {
            case PLAIN, VALUE -> object;
            case WRAPPER -> object.elements().next();
            case TIMESTAMP -> TextNode.valueOf(Moments.format(Instant.ofEpochSecond(seconds, nanos)));
            case DURATION ->
                TextNode.valueOf(BigDecimal.valueOf(seconds)
                                .add(BigDecimal.valueOf(nanos, NANO_DIGITS))
                                .stripTrailingZeros()
                                .toPlainString()
                        + "s");
            case DATE ->
                object.valueStream().allMatch(part -> part.asInt() == 0)
                        ? NullNode.getInstance()
                        : TextNode.valueOf(LocalDate.of(
                                        object.path("year").asInt(),
                                        object.path("month").asInt(),
                                        object.path("day").asInt())
                                .toString());
            case DECIMAL ->
                PlainJson.decimal(
                        ((BinaryNode) object.path("value")).binaryValue(),
                        object.path("scale").asLong());
        };
    }

    private JsonNode value(Fields fields, FieldDescriptor field, FieldDescriptor later, int depth)
            throws BadRecordException {
        building.value(depth);
        List<Object> values = fields.values.getOrDefault(field.getNumber(), List.of());
        try {
            if (field.isMapField()) {
                return map(values, field, later.isMapField() ? later : field, depth + 1);
            } else if (!field.isRepeated() && !later.isRepeated()) {
                return values.isEmpty()
                        ? resolved(absent(field), field, later)
                        : single(values.get(values.size() - 1), field, later, depth);
            }
            ArrayNode array = JsonNodeFactory.instance.arrayNode();
            for (Object element : values) {
                building.value(depth);
                array.add(single(element, field, later, depth));
            }
            return array;
        } catch (BadRecordException e) {
            throw e.within(field.getName());
        }
    }

    private JsonNode map(List<Object> entries, FieldDescriptor field, FieldDescriptor later, int depth)
            throws BadRecordException {
        ObjectNode map = JsonNodeFactory.instance.objectNode();
        FieldDescriptor key = field.getMessageType().findFieldByNumber(1);
        FieldDescriptor value = field.getMessageType().findFieldByNumber(2);
        for (Object entry : entries) {
            JsonNode name = value((Fields) entry, key, key, depth);
            map.set(
                    (name.isNull() ? defaultOf(key) : name).asText(),
                    value((Fields) entry, value, later.getMessageType().findFieldByNumber(2), depth));
        }
        return map;
    }

    private JsonNode single(Object value, FieldDescriptor field, FieldDescriptor later, int depth)
            throws BadRecordException {
        if (value instanceof Fields fields) {
            Descriptor type = field.getMessageType();
            boolean isMessage = later.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
            return message(fields, type, isMessage ? later.getMessageType() : type, depth + 1);
        }
        return resolved((JsonNode) value, field, later);
    }

    /** Gives a scalar the reader's type. An integer is never truncated, so a column that is too narrow rejects it. */
    private JsonNode resolved(JsonNode value, FieldDescriptor field, FieldDescriptor later) throws BadRecordException {
        if (value.isIntegralNumber()
                && (later.getJavaType() == FieldDescriptor.JavaType.DOUBLE
                        || later.getJavaType() == FieldDescriptor.JavaType.FLOAT)) {
            return value.isLong() ? value : new ExactDecimal(value.decimalValue());
        }
        if (value.isNull()
                || field.getLiteType().getWireType() != later.getLiteType().getWireType()) {
            return value;
        }
        JsonNode number = value instanceof Symbol symbol
                ? LongNode.valueOf(symbol.number())
                : value.isBoolean() ? LongNode.valueOf(value.asLong()) : value;
        return switch (later.getJavaType()) {
            case INT, LONG -> number;
            case BOOLEAN -> BooleanNode.valueOf(number.longValue() != 0);
            case ENUM -> {
                if (!number.canConvertToInt()) {
                    throw PlainJson.misfit(number, "within the range of an enum");
                }
                yield value instanceof Symbol && later.getEnumType().findValueByNumber(number.intValue()) == null
                        ? value
                        : symbol(number.intValue(), later);
            }
            case STRING ->
                value instanceof BinaryNode bytes
                        ? TextNode.valueOf(new Input(bytes.binaryValue()).text(bytes.binaryValue().length))
                        : value;
            case BYTE_STRING ->
                value.isTextual() ? BinaryNode.valueOf(value.textValue().getBytes(StandardCharsets.UTF_8)) : value;
            case FLOAT, DOUBLE, MESSAGE -> value;
        };
    }

    /** Writers leave out zeros and empty strings, unless the field tracks its presence. */
    private JsonNode absent(FieldDescriptor field) throws BadRecordException {
        return field.getRealContainingOneof() != null || (field.hasPresence() && !field.hasDefaultValue())
                ? NullNode.getInstance()
                : defaultOf(field);
    }

    private JsonNode defaultOf(FieldDescriptor field) throws BadRecordException {
        Object value = field.getDefaultValue();
        building.bytes(field.toProto().getDefaultValue().length());
        return switch (field.getJavaType()) {
            case INT, LONG -> integer(((Number) value).longValue(), field);
            case FLOAT -> PlainJson.of(((Number) value).floatValue());
            case DOUBLE -> PlainJson.of(((Number) value).doubleValue());
            case BOOLEAN -> BooleanNode.valueOf((Boolean) value);
            case STRING -> TextNode.valueOf((String) value);
            case BYTE_STRING -> BinaryNode.valueOf(((ByteString) value).toByteArray());
            case ENUM -> symbol(((EnumValueDescriptor) value).getNumber(), field);
            case MESSAGE -> NullNode.getInstance();
        };
    }
}
