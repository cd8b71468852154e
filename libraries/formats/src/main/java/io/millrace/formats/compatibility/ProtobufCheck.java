package io.millrace.formats.compatibility;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.TextFormat;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Applies the rules of the Protocol Buffers language guide for updating a message type. Fields are matched by number. Changes that the
 * guide allows only for some values are rejected, and so are those after which a value is parsed, but stands for something else.
 */
final class ProtobufCheck {

    private record Pair(Descriptor reader, Descriptor writer) {}

    private final Findings findings;
    private final Deque<Pair> open = new ArrayDeque<>();
    private final Set<Pair> seen = new HashSet<>();
    private final Set<List<EnumDescriptor>> seenEnums = new HashSet<>();

    ProtobufCheck(Findings findings) {
        this.findings = findings;
    }

    void run(FileDescriptor reader, FileDescriptor writer) {
        if (!reader.getPackage().equals(writer.getPackage())) {
            findings.differs("the package", "'" + reader.getPackage() + "'", "'" + writer.getPackage() + "'");
        }
        match(reader.getMessageTypes(), writer.getMessageTypes());
        while (!open.isEmpty()) {
            Pair pair = open.removeFirst();
            compare(pair.reader(), pair.writer());
        }
    }

    /** A record can be any message of its file. */
    private void match(List<Descriptor> readers, List<Descriptor> writers) {
        Map<String, Descriptor> byName = readers.stream().collect(Collectors.toMap(Descriptor::getName, it -> it));
        for (Descriptor writer : writers) {
            Descriptor reader = byName.get(writer.getName());
            if (writer.getOptions().getMapEntry()) {
                continue;
            }
            if (reader == null) {
                findings.add("message " + writer.getFullName() + " is missing from " + findings.reader);
            } else {
                later(reader, writer);
                match(reader.getNestedTypes(), writer.getNestedTypes());
            }
        }
    }

    private void later(Descriptor reader, Descriptor writer) {
        findings.step(20);
        Pair pair = new Pair(reader, writer);
        if (seen.add(pair)) {
            open.add(pair);
        }
    }

    private void compare(Descriptor reader, Descriptor writer) {
        findings.step(reader.getFields().size() + writer.getFields().size());
        for (FieldDescriptor field : reader.getFields()) {
            FieldDescriptor written = writer.findFieldByNumber(field.getNumber());
            if (field.isRequired() && (written == null || !written.isRequired())) {
                findings.add(place(field) + " is required in " + findings.reader + ", but not in " + findings.writer);
            }
            if (written != null) {
                FieldDescriptor namesake = writer.findFieldByName(field.getName());
                if (namesake != null && !namesake.equals(written)) {
                    findings.add(place(field) + " has the number " + namesake.getNumber() + " in " + findings.writer
                            + ", and would take the values of " + written.getName());
                }
                compare(field, written);
            }
        }
        reader.getRealOneofs().forEach(oneof -> compare(oneof, writer));
    }

    private void compare(FieldDescriptor reader, FieldDescriptor writer) {
        if (!holdsAllValues(reader, writer)) {
            findings.add("the type of " + place(reader) + " is " + typeName(writer) + " in " + findings.writer
                    + ", but " + typeName(reader) + " in " + findings.reader
                    + ", so add a field with a new number instead");
        } else if (writer.isRepeated() && !reader.isRepeated()) {
            findings.add(place(reader) + " is repeated in " + findings.writer + ", but not in " + findings.reader);
        } else if (reader.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
            later(reader.getMessageType(), writer.getMessageType());
        } else {
            if (reader.getType() == FieldDescriptor.Type.ENUM && writer.getType() == FieldDescriptor.Type.ENUM) {
                compare(reader.getEnumType(), writer.getEnumType());
            }
            if (!reader.isRepeated()
                    && !writer.isRequired()
                    && !defaultOf(reader).equals(defaultOf(writer))) {
                findings.differs("the default of " + place(reader), defaultOf(reader), defaultOf(writer));
            }
        }
    }

    /** The symbols of one enum may be renamed, but another enum must have the same ones. */
    private void compare(EnumDescriptor reader, EnumDescriptor writer) {
        if (!seenEnums.add(List.of(reader, writer))) {
            return;
        }
        findings.step(2 * writer.getValues().size());
        boolean replaced = !reader.getFullName().equals(writer.getFullName());
        for (EnumValueDescriptor symbol : writer.getValues()) {
            EnumValueDescriptor namesake = reader.findValueByName(symbol.getName());
            EnumValueDescriptor read = reader.findValueByNumber(symbol.getNumber());
            if (namesake != null && namesake.getNumber() != symbol.getNumber()) {
                findings.differs(
                        "the number of " + symbol.getName() + " in enum " + reader.getFullName(),
                        namesake.getNumber(),
                        symbol.getNumber());
            } else if (namesake == null
                    && (replaced
                            || (read == null ? reader.isClosed() : writer.findValueByName(read.getName()) != null))) {
                findings.add("enum " + reader.getFullName() + " in " + findings.reader + " lacks " + symbol.getName()
                        + " = " + symbol.getNumber());
            }
        }
    }

    private void compare(OneofDescriptor oneof, Descriptor writer) {
        List<FieldDescriptor> written = oneof.getFields().stream()
                .map(field -> writer.findFieldByNumber(field.getNumber()))
                .filter(Objects::nonNull)
                .toList();
        if (written.isEmpty()) {
            return;
        }
        FieldDescriptor first = written.get(0);
        OneofDescriptor former = first.getRealContainingOneof();
        written.stream()
                .skip(1)
                .filter(other -> former == null || !former.equals(other.getRealContainingOneof()))
                .findFirst()
                .ifPresent(other -> findings.add(findings.writer + " can set both " + first.getName() + " and "
                        + other.getName() + ", but oneof " + oneof.getFullName() + " keeps only one of them"));
        if (former != null) {
            findings.step(former.getFieldCount());
            former.getFields().stream()
                    .filter(field -> oneof.getContainingType().findFieldByNumber(field.getNumber()) == null)
                    .forEach(field -> findings.add(
                            place(field) + " is missing from oneof " + oneof.getName() + " in " + findings.reader));
        }
    }

    /** Returns whether the reader's type has the encoding of the writer's, and a place for each of its values. */
    private static boolean holdsAllValues(FieldDescriptor reader, FieldDescriptor writer) {
        FieldDescriptor.Type type = reader.getType();
        if (type == writer.getType()) {
            return reader.getJavaType() != FieldDescriptor.JavaType.MESSAGE || isSameMessage(reader, writer);
        }
        // A closed enum sets unknown numbers aside.
        boolean signed = type == FieldDescriptor.Type.INT32
                || type == FieldDescriptor.Type.INT64
                || (type == FieldDescriptor.Type.ENUM && !reader.getEnumType().isClosed());
        return switch (writer.getType()) {
            case BOOL -> signed || type == FieldDescriptor.Type.UINT32 || type == FieldDescriptor.Type.UINT64;
            case INT32, ENUM -> signed;
            case UINT32 -> type == FieldDescriptor.Type.INT64 || type == FieldDescriptor.Type.UINT64;
            case SINT32 -> type == FieldDescriptor.Type.SINT64;
            case STRING -> type == FieldDescriptor.Type.BYTES;
            default -> false;
        };
    }

    /** The entries of a map are named after its field. A list can replace a map, but a map would drop the repeated keys of a list. */
    private static boolean isSameMessage(FieldDescriptor reader, FieldDescriptor writer) {
        Descriptor type = reader.getMessageType();
        if (writer.isMapField()) {
            return writer.getMessageType().getFields().stream().allMatch(field -> {
                FieldDescriptor later = type.findFieldByNumber(field.getNumber());
                return later != null && later.getName().equals(field.getName());
            });
        }
        return !reader.isMapField()
                && type.getFullName().equals(writer.getMessageType().getFullName());
    }

    /** Returns the value of a scalar that is not set, in the same form for types that can replace each other. */
    private String defaultOf(FieldDescriptor field) {
        findings.step(field.toProto().getDefaultValueBytes().size());
        return switch (field.getDefaultValue()) {
            case EnumValueDescriptor symbol -> String.valueOf(symbol.getNumber());
            case Boolean value -> value ? "1" : "0";
            case Integer value when field.getType() == FieldDescriptor.Type.UINT32 -> Integer.toUnsignedString(value);
            case String text -> "'" + TextFormat.escapeBytes(ByteString.copyFromUtf8(text)) + "'";
            case ByteString bytes -> "'" + TextFormat.escapeBytes(bytes) + "'";
            case Object value -> value.toString();
        };
    }

    private static String place(FieldDescriptor field) {
        return "field " + field.getNumber() + " (" + field.getFullName() + ")";
    }

    private static String typeName(FieldDescriptor field) {
        return switch (field.getType()) {
            case MESSAGE ->
                field.isMapField() ? "a map" : field.getMessageType().getFullName();
            case GROUP -> "the group " + field.getMessageType().getFullName();
            case ENUM -> field.getEnumType().getName();
            default -> field.getType().name().toLowerCase(Locale.ROOT);
        };
    }
}
