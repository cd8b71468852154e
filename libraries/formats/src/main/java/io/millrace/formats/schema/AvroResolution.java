package io.millrace.formats.schema;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.avro.Schema;

/** Avro's rules for matching a writer's types and fields to a reader's. What the reader lacks stays as the writer has it. */
public final class AvroResolution {

    /** The member that names the branch of a union with several records. */
    public static final String BRANCH = "_type";

    /** The types that can read each type, besides itself. */
    private static final Map<Schema.Type, Set<Schema.Type>> PROMOTIONS = Map.of(
            Schema.Type.INT, Set.of(Schema.Type.LONG, Schema.Type.FLOAT, Schema.Type.DOUBLE),
            Schema.Type.LONG, Set.of(Schema.Type.FLOAT, Schema.Type.DOUBLE),
            Schema.Type.FLOAT, Set.of(Schema.Type.DOUBLE),
            Schema.Type.STRING, Set.of(Schema.Type.BYTES),
            Schema.Type.BYTES, Set.of(Schema.Type.STRING));

    private AvroResolution() {}

    public static boolean promotes(Schema reader, Schema writer) {
        return PROMOTIONS.getOrDefault(writer.getType(), Set.of()).contains(reader.getType());
    }

    /** Returns the reader's type or branch for a writer's type that is not a union. */
    public static Optional<Schema> type(Schema writer, Schema reader) {
        List<Schema> branches = branches(reader);
        Predicate<Schema> sameType = branch -> branch.getType() == writer.getType();
        return Stream.<Predicate<Schema>>of(
                        sameType.and(branch -> branch.getFullName().equals(writer.getFullName())),
                        sameType.and(branch -> branch.getName().equals(writer.getName())
                                || branch.getAliases().contains(writer.getFullName())),
                        branch -> promotes(branch, writer))
                .flatMap(matches -> branches.stream().filter(matches))
                .findFirst();
    }

    /** Returns the branches of a union, or else the type itself. */
    public static List<Schema> branches(Schema type) {
        return type.isUnion() ? type.getTypes() : List.of(type);
    }

    /** Returns the reader's field for each field of the writer's record, by name or alias. */
    public static List<Schema.Field> fields(Schema writer, Schema reader) {
        Map<String, Schema.Field> byName = new HashMap<>();
        reader.getFields().stream()
                .filter(field -> writer.getField(field.name()) == null)
                .forEach(field -> field.aliases().forEach(alias -> byName.put(alias, field)));
        reader.getFields().forEach(field -> byName.put(field.name(), field));
        return writer.getFields().stream()
                .map(field -> byName.getOrDefault(field.name(), field))
                .toList();
    }

    /** Returns the member that names a record as a branch of a type, or empty if no other branch is an object. */
    public static Optional<String> branchMember(Schema record, Schema type) {
        if (record.getType() != Schema.Type.RECORD
                || !isObject(record)
                || branches(type).stream()
                                .filter(AvroResolution::isObject)
                                .limit(2)
                                .count()
                        < 2) {
            return Optional.empty();
        }
        String name = BRANCH;
        while (record.getField(name) != null) {
            name = "_" + name;
        }
        return Optional.of(name);
    }

    private static boolean isObject(Schema type) {
        return type.getType() == Schema.Type.MAP
                || (type.getType() == Schema.Type.RECORD && AvroMeaning.of(type).kind() == AvroMeaning.Kind.PLAIN);
    }

    /** Returns whether the symbols or bytes of a branch could be mistaken for the text of another one. */
    public static boolean looksLikeOtherText(Schema branch, Schema type) {
        return Set.of(Schema.Type.ENUM, Schema.Type.BYTES, Schema.Type.FIXED).contains(branch.getType())
                && AvroMeaning.of(branch).kind() == AvroMeaning.Kind.PLAIN
                && type.isUnion()
                && type.getTypes().stream()
                        .anyMatch(
                                other -> (other.getType() == Schema.Type.STRING || other.getType() == Schema.Type.ENUM)
                                        && !other.getFullName().equals(branch.getFullName()));
    }
}
