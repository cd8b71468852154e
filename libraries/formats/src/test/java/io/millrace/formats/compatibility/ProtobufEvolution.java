package io.millrace.formats.compatibility;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.formats.schema.SchemaType;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The name of a field or symbol stands for its meaning, which the suffix of a renamed field does not change. */
final class ProtobufEvolution implements Evolution<DynamicMessage> {

    private static final String RENAMED = "_renamed";
    private static final String[][] TYPES = {
        {"int32", "int64", "uint32", "uint64", "bool", "Color", "Size"},
        {"Color", "Size", "int32"},
        {"sint32", "sint64", "fixed32", "sfixed32", "float", "fixed64", "sfixed64", "double"},
        {"string", "bytes"},
        {"google.protobuf.Timestamp", "Money", "M"}
    };

    @Override
    public SchemaType type() {
        return SchemaType.PROTOBUF;
    }

    @Override
    public String schema(Choices choices) {
        String syntax = choices.pick("syntax", "proto2", "proto3", "proto3");
        boolean old = syntax.equals("proto2");
        int first = 1 + choices.number("order", 2);
        StringBuilder oneof = new StringBuilder();
        String fields = field(choices, "a", "a", first, old, oneof) + field(choices, "b", "b", 3 - first, old, oneof);
        if (choices.number("third", 2) == 0) {
            fields += field(choices, "c", "c" + choices.pick("name", "", RENAMED), 3, old, oneof);
        }
        return ("syntax = '%s'; import 'google/protobuf/timestamp.proto'; message M { %s%s}"
                        + " message Money { optional %s cents = 1; } enum Color { NONE = 0; %s } enum Size { S = 0; L = 1; }")
                .formatted(
                        syntax,
                        fields,
                        oneof.isEmpty() ? "" : "oneof o { " + oneof + "} ",
                        choices.pick("cents", "int64", "int64", "int32"),
                        choices.pick("colors", "RED = 1;", "RED = 1; BLUE = 2;", "BLUE = 1; RED = 2;"));
    }

    private static String field(
            Choices choices, String key, String name, int number, boolean old, StringBuilder oneof) {
        String type = choices.pick(key + "type", TYPES[choices.number(key + "family", TYPES.length)]);
        String rest = " %s = %d".formatted(name, number);
        switch (choices.number(key + "label", 7)) {
            case 0 -> oneof.append(type).append(rest).append("; ");
            case 1 -> {
                return "repeated " + type + rest + "; ";
            }
            case 2 -> {
                return "map<%s, %s>%s; ".formatted(choices.pick(key + "key", "int32", "int64"), type, rest);
            }
            case 3 -> {
                return (!old ? "" : type.equals("M") ? "optional " : "required ") + type + rest + "; ";
            }
            default -> {
                String option = old && type.contains("int") ? choices.pick(key + "default", "", " [default = 7]") : "";
                return "optional " + type + rest + option + "; ";
            }
        }
        return "";
    }

    @Override
    public List<DynamicMessage> records(ParsedSchema writer, Random random) {
        return Stream.generate(() -> message(root(writer), random, 0)).limit(12).toList();
    }

    private static Descriptor root(ParsedSchema schema) {
        return ((ProtobufSchema) schema).file().getMessageTypes().getFirst();
    }

    private static DynamicMessage message(Descriptor type, Random random, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            if (field.isRequired() || type.getOptions().getMapEntry() || (depth < 3 && random.nextInt(4) > 0)) {
                Object value = value(field, random, depth);
                message.setField(field, field.isRepeated() ? List.of(value, value(field, random, depth)) : value);
            }
        }
        return message.build();
    }

    private static Object value(FieldDescriptor field, Random random, int depth) {
        return switch (field.getJavaType()) {
            case INT -> random.nextInt();
            case LONG -> random.nextLong() >> (40 * random.nextInt(2));
            case FLOAT -> random.nextFloat();
            case DOUBLE -> random.nextDouble();
            case BOOLEAN -> random.nextBoolean();
            case STRING -> "t" + random.nextInt(9);
            case BYTE_STRING -> ByteString.copyFrom(new byte[] {(byte) random.nextInt()});
            case ENUM -> {
                List<EnumValueDescriptor> values = field.getEnumType().getValues();
                yield values.get(random.nextInt(values.size()));
            }
            case MESSAGE -> message(field.getMessageType(), random, depth + 1);
        };
    }

    @Override
    public Optional<String> harm(DynamicMessage record, ParsedSchema writer, ParsedSchema reader) {
        try {
            return harm(record, DynamicMessage.parseFrom(root(reader), record.toByteString()));
        } catch (InvalidProtocolBufferException e) {
            return Optional.of(e.toString());
        }
    }

    private static Optional<String> harm(DynamicMessage written, DynamicMessage read) {
        return written.getDescriptorForType().getFields().stream()
                .flatMap(field -> harm(written, field, read).stream())
                .findFirst();
    }

    private static Optional<String> harm(DynamicMessage written, FieldDescriptor field, DynamicMessage read) {
        FieldDescriptor later = read.getDescriptorForType().findFieldByNumber(field.getNumber());
        if (later == null) {
            return Optional.empty();
        }
        boolean unset = !written.getAllFields().containsKey(field);
        if (unset && (field.isRepeated() || later.isRepeated() || written.getField(field) instanceof DynamicMessage)) {
            return Optional.empty();
        }
        List<?> before = list(written.getField(field));
        List<?> after = list(read.getField(later));
        if (!field.getName().replace(RENAMED, "").equals(later.getName().replace(RENAMED, ""))) {
            return Optional.of(field.getFullName() + " is read as " + later.getFullName());
        } else if (before.size() != after.size()) {
            return Optional.of(field.getName() + " loses values");
        }
        return IntStream.range(0, before.size())
                .mapToObj(i -> harm(field, before.get(i), later, after.get(i)))
                .flatMap(Optional::stream)
                .findFirst();
    }

    private static Optional<String> harm(FieldDescriptor field, Object before, FieldDescriptor later, Object after) {
        if (before instanceof DynamicMessage written && after instanceof DynamicMessage read) {
            return harm(written, read);
        }
        boolean named = before instanceof EnumValueDescriptor
                && after instanceof EnumValueDescriptor symbol
                && later.getEnumType().findValueByNumber(symbol.getNumber()) != null;
        String one = named ? before.toString() : text(field, before);
        String other = named ? after.toString() : text(later, after);
        return one.equals(other)
                ? Optional.empty()
                : Optional.of("%s %s is read as %s %s".formatted(field.getType(), one, later.getType(), other));
    }

    private static String text(FieldDescriptor field, Object value) {
        return switch (field.getType()) {
            case UINT32, FIXED32 -> Integer.toUnsignedString((Integer) value);
            case UINT64, FIXED64 -> Long.toUnsignedString((Long) value);
            case BOOL -> (Boolean) value ? "1" : "0";
            case ENUM -> String.valueOf(((EnumValueDescriptor) value).getNumber());
            case STRING ->
                Arrays.toString(ByteString.copyFromUtf8((String) value).toByteArray());
            case BYTES -> Arrays.toString(((ByteString) value).toByteArray());
            default -> value.toString();
        };
    }

    private static List<?> list(Object value) {
        return value instanceof List<?> list ? list : List.of(value);
    }
}
