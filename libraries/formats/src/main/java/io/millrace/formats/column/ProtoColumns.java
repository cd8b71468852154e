package io.millrace.formats.column;

import com.google.protobuf.DescriptorProtos.UninterpretedOption;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.formats.schema.ProtoMeaning;
import io.millrace.formats.schema.ProtoResolution;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The column types of Protobuf's types. */
record ProtoColumns(Nesting nesting) {

    private static final int UINT64_DIGITS = 20;

    /** Fields have the names that a reader's version of the message gives them. */
    ColumnType type(Descriptor message, Descriptor reader) {
        return nesting.inside(
                message,
                () -> Nesting.group(message.getFields().stream()
                        .map(field -> new Column(
                                ProtoResolution.name(field, reader),
                                type(field, ProtoResolution.successor(field, reader))))
                        .toList()));
    }

    private ColumnType type(FieldDescriptor field, FieldDescriptor later) {
        if (field.isMapField()) {
            FieldDescriptor key = field.getMessageType().findFieldByNumber(1);
            FieldDescriptor value = field.getMessageType().findFieldByNumber(2);
            FieldDescriptor laterValue =
                    later.isMapField() ? later.getMessageType().findFieldByNumber(2) : value;
            return nesting.inside(field, () -> new ColumnType.Mapping(single(key, key), single(value, laterValue)));
        }
        return field.isRepeated()
                ? nesting.inside(field, () -> new ColumnType.Sequence(single(field, later)))
                : single(field, later);
    }

    private ColumnType single(FieldDescriptor field, FieldDescriptor later) {
        nesting.count();
        return switch (field.getType()) {
            case DOUBLE -> Plain.DOUBLE;
            case FLOAT -> Plain.FLOAT;
            case INT32, SINT32, SFIXED32 -> Plain.INT;
            case INT64, SINT64, SFIXED64, UINT32, FIXED32 -> Plain.INTEGER;
            case UINT64, FIXED64 -> new ColumnType.Decimal(UINT64_DIGITS, 0);
            case BOOL -> Plain.BOOLEAN;
            case STRING, ENUM -> Plain.TEXT;
            case BYTES -> Plain.BINARY;
            case MESSAGE, GROUP -> message(field, later.getJavaType() == field.getJavaType() ? later : field);
        };
    }

    private ColumnType message(FieldDescriptor field, FieldDescriptor later) {
        Descriptor message = field.getMessageType();
        return switch (ProtoMeaning.of(message)) {
            case PLAIN -> type(message, later.getMessageType());
            case TIMESTAMP -> Plain.TIMESTAMP;
            case DATE -> Plain.DATE;
            case DURATION, VALUE -> Plain.TEXT;
            case WRAPPER ->
                message.getFields().get(0).isRepeated()
                        ? Plain.TEXT
                        : single(message.getFields().get(0), later);
            case DECIMAL ->
                Nesting.decimal(
                        parameter(field, "precision").orElse(0),
                        parameter(field, "scale").orElse(-1));
        };
    }

    /** Reads a number from the parameters of the option {@code confluent.field_meta}. */
    private static OptionalInt parameter(FieldDescriptor field, String name) {
        String key = "key: ?[\"']" + name + "[\"']";
        String value = "value: ?[\"'](\\d{1,4})[\"']";
        Pattern entry = Pattern.compile(key + ",? " + value + "|" + value + ",? " + key);
        for (UninterpretedOption option : field.getOptions().getUninterpretedOptionList()) {
            Matcher found = entry.matcher(option.getAggregateValue());
            if (option.getName(0).getNamePart().endsWith("field_meta") && found.find()) {
                return OptionalInt.of(Integer.parseInt(found.group(found.group(1) == null ? 2 : 1)));
            }
        }
        return OptionalInt.empty();
    }
}
