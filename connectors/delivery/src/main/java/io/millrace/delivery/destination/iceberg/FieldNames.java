package io.millrace.delivery.destination.iceberg;

import io.millrace.common.schema.Column;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.iceberg.types.Types.NestedField;
import org.jspecify.annotations.Nullable;

/**
 * Names the fields of one struct. Most engines ignore letter case, and could not read a table with two names that differ only in that.
 * The second one therefore gets an underscore, and a comment that says which member fills it. Not thread-safe.
 */
final class FieldNames {
    private final Set<String> taken = new HashSet<>();
    private final Set<String> wanted;

    FieldNames(List<NestedField> present, List<Column> columns) {
        present.forEach(field -> taken.add(lowerCase(field.name())));
        wanted = columns.stream().map(column -> lowerCase(column.name())).collect(Collectors.toSet());
    }

    /** Returns the name for the new field of a member. */
    String add(String member) {
        String name = member;
        while (taken.contains(lowerCase(name)) || (!name.equals(member) && wanted.contains(lowerCase(name)))) {
            name += "_";
        }
        taken.add(lowerCase(name));
        return name;
    }

    /** Returns null if the field has the name of its member. */
    static @Nullable String comment(String member, String name) {
        return name.equals(member) ? null : comment(member);
    }

    private static String comment(String member) {
        return "The member '" + member + "'";
    }

    /** Returns the name of the member that fills a field. */
    static String member(NestedField field) {
        String name = field.name();
        while (name.endsWith("_") && !comment(name).equals(field.doc())) {
            name = name.substring(0, name.length() - 1);
        }
        return comment(name).equals(field.doc()) ? name : field.name();
    }

    /** Returns the field of each column that has one: that of the same member, or else one in another case that no other column has. */
    static Map<String, NestedField> match(List<Column> columns, List<NestedField> fields) {
        Map<String, NestedField> free = new LinkedHashMap<>();
        fields.forEach(field -> free.put(member(field), field));
        Map<String, NestedField> matches = new HashMap<>();
        columns.forEach(column -> matches.computeIfAbsent(column.name(), free::remove));
        Map<String, NestedField> similar = new HashMap<>();
        free.forEach((member, field) -> similar.putIfAbsent(lowerCase(member), field));
        columns.forEach(column -> matches.computeIfAbsent(column.name(), name -> similar.remove(lowerCase(name))));
        return matches;
    }

    private static String lowerCase(String name) {
        return name.toLowerCase(Locale.ROOT);
    }
}
