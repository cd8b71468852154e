package io.millrace.formats.schema;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import java.util.Set;

/**
 * Matches the fields of a writer's message to those of a reader's. Numbers decide, as in Protobuf. A field whose number the reader lacks
 * keeps its values, even if the reader has given its name to a new field. Pure.
 */
public final class ProtoResolution {
    private static final Set<JavaType> NUMBERS = Set.of(JavaType.INT, JavaType.LONG, JavaType.FLOAT, JavaType.DOUBLE);

    private ProtoResolution() {}

    /** Returns the reader's field that takes the values of a writer's field, or else that field itself. */
    public static FieldDescriptor successor(FieldDescriptor field, Descriptor reader) {
        FieldDescriptor byNumber = reader.findFieldByNumber(field.getNumber());
        if (byNumber != null) {
            return byNumber;
        }
        FieldDescriptor byName = reader.findFieldByName(field.getName());
        return byName != null
                        && field.getContainingType().findFieldByNumber(byName.getNumber()) == null
                        && isAlike(field, byName)
                ? byName
                : field;
    }

    /** Returns the name of a writer's field. If the reader uses it for other values, the field's number is added. */
    public static String name(FieldDescriptor field, Descriptor reader) {
        FieldDescriptor successor = successor(field, reader);
        if (successor.getContainingType().equals(reader) || reader.findFieldByName(field.getName()) == null) {
            return successor.getName();
        }
        String name = field.getName() + "_" + field.getNumber();
        while (reader.findFieldByName(name) != null || field.getContainingType().findFieldByName(name) != null) {
            name += "_";
        }
        return name;
    }

    private static boolean isAlike(FieldDescriptor field, FieldDescriptor later) {
        if (field.isRepeated() != later.isRepeated()) {
            return false;
        } else if (NUMBERS.contains(field.getJavaType()) && NUMBERS.contains(later.getJavaType())) {
            return field.getJavaType() != JavaType.DOUBLE || later.getJavaType() != JavaType.FLOAT;
        }
        return field.getType() == later.getType()
                && field.toProto().getTypeName().equals(later.toProto().getTypeName());
    }
}
