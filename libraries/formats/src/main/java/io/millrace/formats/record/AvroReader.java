package io.millrace.formats.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.common.schema.ConnectTypes;
import io.millrace.common.schema.TimeType;
import io.millrace.formats.schema.AvroMeaning;
import io.millrace.formats.schema.AvroResolution;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.value.Bits;
import io.millrace.formats.value.JsonDocument;
import io.millrace.formats.value.TimeValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.apache.avro.Schema;
import org.jspecify.annotations.Nullable;

/**
 * Reads Avro's binary encoding into typed values. The writer's schema decides how bytes are read. The reader's schema renames fields,
 * adds defaults, promotes types, and gives a logical type to values that have none. Avro's own reader is not used because it allocates
 * whatever lengths a record claims, and drops the fields that the reader lacks. Thread-safe.
 */
final class AvroReader {

    private interface Step {
        JsonNode read(Input in, Budget budget, int depth) throws BadRecordException;
    }

    private record Member(String name, Step step) {}

    /** The steps of records by the writer's and the reader's type, which ends recursion. */
    private final IdentityHashMap<Schema, Map<Schema, Step>> records = new IdentityHashMap<>();

    /** For encoding the reader's defaults once. */
    private final Budget defaults = new Budget();

    private final Step root;

    AvroReader(Schema writer, Schema reader) {
        // Serializers write a schema of plain bytes without a length.
        root = writer.getType() == Schema.Type.BYTES && AvroMeaning.of(writer).kind() == AvroMeaning.Kind.PLAIN
                ? (in, budget, depth) -> BinaryNode.valueOf(in.bytes(in.remaining()))
                : step(writer, reader);
    }

    JsonNode read(Input in) throws BadRecordException {
        JsonNode value = root.read(in, new Budget(), 0);
        if (in.remaining() > 0) {
            throw new BadRecordException(in.remaining() + " bytes follow the value, so it has another schema");
        }
        return value;
    }

    private Step step(Schema writer, Schema reader) {
        List<Step> branches = AvroResolution.branches(writer).stream()
                .map(branch -> AvroResolution.type(branch, reader)
                        .map(later -> branch(branch, later, reader))
                        .orElseGet(() -> branch(branch, branch, writer)))
                .toList();
        return writer.isUnion()
                ? (in, budget, depth) -> branches.get(index(in.zigzag(), branches.size(), "union"))
                        .read(in, budget, depth)
                : branches.get(0);
    }

    /** Keeps a value apart from those of the other branches, if its declared type is a union. */
    private Step branch(Schema writer, Schema reader, Schema declared) {
        Step step = single(writer, reader);
        String name = reader.getFullName();
        String member = AvroResolution.branchMember(reader, declared).orElse(null);
        if (member != null || AvroResolution.looksLikeOtherText(reader, declared)) {
            return (in, budget, depth) -> {
                budget.bytes(name.length());
                JsonNode value = step.read(in, budget, depth);
                return member != null && value instanceof ObjectNode object
                        ? object.put(member, name)
                        : JsonNodeFactory.instance.objectNode().set(name, value);
            };
        }
        return step;
    }

    private Step single(Schema writer, Schema reader) {
        AvroMeaning meaning = meaning(writer, reader);
        return switch (writer.getType()) {
            case NULL -> (in, budget, depth) -> NullNode.getInstance();
            case BOOLEAN -> (in, budget, depth) -> BooleanNode.valueOf(index(in.unsignedByte(), 2, "boolean") == 1);
            case INT, LONG -> integer(reader, meaning.time());
            case FLOAT ->
                (in, budget, depth) -> {
                    float number = Float.intBitsToFloat((int) in.littleEndian(Float.BYTES));
                    return reader.getType() == Schema.Type.DOUBLE
                            ? PlainJson.of((double) number)
                            : PlainJson.of(number);
                };
            case DOUBLE -> (in, budget, depth) -> PlainJson.of(Double.longBitsToDouble(in.littleEndian(Double.BYTES)));
            case STRING, BYTES ->
                reader.getType() == Schema.Type.BYTES && ConnectTypes.BITS.equals(writer.getProp("connect.name"))
                        ? (in, budget, depth) -> new Bits(in.bytes(in.zigzag()))
                        : text(reader, meaning);
            case FIXED ->
                meaning.kind() == AvroMeaning.Kind.UUID
                        ? (in, budget, depth) -> TextNode.valueOf(
                                new UUID(in.bigEndian(Long.BYTES), in.bigEndian(Long.BYTES)).toString())
                        : (in, budget, depth) -> binary(in.bytes(writer.getFixedSize()), meaning);
            case ENUM ->
                (in, budget, depth) -> {
                    List<String> symbols = writer.getEnumSymbols();
                    String symbol = symbols.get(index(in.zigzag(), symbols.size(), "enum"));
                    budget.bytes(symbol.length());
                    return TextNode.valueOf(symbol);
                };
            case UNION -> step(writer, reader);
            case ARRAY -> array(step(writer.getElementType(), reader.getElementType()));
            case MAP -> map(step(writer.getValueType(), reader.getValueType()));
            case RECORD ->
                meaning.kind() == AvroMeaning.Kind.VARIABLE_DECIMAL
                        ? (in, budget, depth) -> {
                            int scale = (int) in.zigzag();
                            return PlainJson.decimal(in.bytes(in.zigzag()), scale);
                        }
                        : record(writer, reader);
        };
    }

    /** The writer's logical type takes precedence, because it has the unit or scale of the value. Plain bytes stay bytes. */
    private static AvroMeaning meaning(Schema writer, Schema reader) {
        AvroMeaning written = AvroMeaning.of(writer);
        AvroMeaning wanted = AvroMeaning.of(reader);
        if (writer.getType() == Schema.Type.RECORD
                || (writer.getType() == Schema.Type.FIXED && writer.getFixedSize() != reader.getFixedSize())) {
            return written;
        }
        boolean wantsBytes = wanted.kind() == AvroMeaning.Kind.PLAIN
                && (reader.getType() == Schema.Type.BYTES || reader.getType() == Schema.Type.FIXED);
        return wantsBytes || written.kind() == AvroMeaning.Kind.PLAIN ? wanted : written;
    }

    private static Step text(Schema reader, AvroMeaning meaning) {
        if (meaning.kind() == AvroMeaning.Kind.JSON) {
            return (in, budget, depth) -> new JsonDocument(in.text(in.zigzag()));
        }
        return reader.getType() == Schema.Type.STRING && meaning.kind() != AvroMeaning.Kind.DECIMAL
                ? (in, budget, depth) -> TextNode.valueOf(in.text(in.zigzag()))
                : (in, budget, depth) -> binary(in.bytes(in.zigzag()), meaning);
    }

    private Step record(Schema writer, Schema reader) {
        Map<Schema, Step> byReader = records.computeIfAbsent(writer, unused -> new IdentityHashMap<>());
        Step known = byReader.get(reader);
        if (known != null) {
            return known;
        }
        List<Member> members = new ArrayList<>();
        Step step = (in, budget, depth) -> {
            ObjectNode object = JsonNodeFactory.instance.objectNode();
            for (Member member : members) {
                budget.value(depth);
                try {
                    object.set(member.name(), member.step().read(in, budget, depth + 1));
                } catch (BadRecordException e) {
                    throw e.within(member.name());
                }
            }
            return object;
        };
        byReader.put(reader, step);
        List<Schema.Field> later = AvroResolution.fields(writer, reader);
        Set<String> written = new HashSet<>();
        for (Schema.Field field : writer.getFields()) {
            Schema.Field wanted = later.get(field.pos());
            written.add(wanted.name());
            members.add(new Member(wanted.name(), step(field.schema(), wanted.schema())));
        }
        for (Schema.Field field : reader.getFields()) {
            JsonNode value = AvroSchema.defaultOf(field);
            if (value != null && !written.contains(field.name())) {
                members.add(new Member(field.name(), defaultOf(field.schema(), value)));
            }
        }
        return step;
    }

    private Step defaultOf(Schema type, JsonNode value) {
        byte[] encoded;
        try {
            encoded = AvroWriter.writeDefault(type, value, defaults);
        } catch (BadRecordException invalidDefault) {
            return (in, budget, depth) -> NullNode.getInstance();
        }
        Step step = step(type, type);
        return (in, budget, depth) -> {
            budget.bytes(encoded.length);
            return step.read(new Input(encoded), budget, depth);
        };
    }

    private static Step array(Step element) {
        return (in, budget, depth) -> {
            ArrayNode array = JsonNodeFactory.instance.arrayNode();
            for (long count = blockSize(in); count > 0; count = count > 1 ? count - 1 : blockSize(in)) {
                budget.value(depth);
                array.add(element.read(in, budget, depth + 1));
            }
            return array;
        };
    }

    private static Step map(Step value) {
        return (in, budget, depth) -> {
            ObjectNode map = JsonNodeFactory.instance.objectNode();
            for (long count = blockSize(in); count > 0; count = count > 1 ? count - 1 : blockSize(in)) {
                budget.value(depth);
                map.set(in.text(in.zigzag()), value.read(in, budget, depth + 1));
            }
            return map;
        };
    }

    /** A negative count is followed by the size of the block in bytes. */
    private static long blockSize(Input in) throws BadRecordException {
        long count = in.zigzag();
        if (count < 0) {
            in.zigzag();
        }
        if (count > Budget.MAX_VALUES || count < -Budget.MAX_VALUES) {
            throw new BadRecordException("it has more than " + Budget.MAX_VALUES + " values");
        }
        return Math.abs(count);
    }

    private static int index(long index, int size, String type) throws BadRecordException {
        if (index < 0 || index >= size) {
            throw new BadRecordException("the " + type + " has no value number " + index);
        }
        return (int) index;
    }

    private static JsonNode binary(byte[] bytes, AvroMeaning meaning) throws BadRecordException {
        return meaning.kind() == AvroMeaning.Kind.DECIMAL
                ? PlainJson.decimal(bytes, meaning.scale())
                : BinaryNode.valueOf(bytes);
    }

    private static Step integer(Schema reader, @Nullable TimeType time) {
        return switch (reader.getType()) {
            case FLOAT ->
                (in, budget, depth) -> {
                    long number = in.zigzag();
                    return promoted(number, PlainJson.of((float) number));
                };
            case DOUBLE ->
                (in, budget, depth) -> {
                    long number = in.zigzag();
                    return promoted(number, PlainJson.of((double) number));
                };
            default ->
                time == null
                        ? (in, budget, depth) -> LongNode.valueOf(in.zigzag())
                        : (in, budget, depth) -> new TimeValue(time, in.zigzag());
        };
    }

    /** Avro's own promotion rounds. The largest long is never a fraction, but the cast back would hide that. */
    private static JsonNode promoted(long number, JsonNode fraction) {
        return fraction.longValue() == number && number != Long.MAX_VALUE ? fraction : LongNode.valueOf(number);
    }
}
