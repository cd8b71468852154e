package io.millrace.delivery.destination.iceberg;

import io.millrace.common.schema.Column;
import io.millrace.delivery.destination.CatalogKind;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.iceberg.Schema;
import org.apache.iceberg.types.Types.NestedField;
import org.jspecify.annotations.Nullable;

/**
 * Names the fields of one struct. Most engines ignore letter case, and could not read a table with two names that differ only in that.
 * The second one therefore gets an underscore, and a comment that says which member fills it. In Amazon's catalogs, names are also put
 * in lower case, with the same comment. Not thread-safe.
 */
final class FieldNames {
    private static final Pattern COMMENT = Pattern.compile("The member '(.*)'", Pattern.DOTALL);

    private final Set<String> taken = new HashSet<>();
    private final Set<String> members;
    private final Set<String> wanted;
    private final boolean isLowerCase;

    FieldNames(List<NestedField> present, List<Column> columns, CatalogKind catalog) {
        isLowerCase = catalog.isAmazon();
        members = columns.stream().map(Column::name).collect(Collectors.toSet());
        present.forEach(field -> taken.add(lowerCase(field.name())));
        wanted = columns.stream().map(column -> lowerCase(column.name())).collect(Collectors.toSet());
    }

    /** Returns the name for the new field of a member. */
    String add(String member) {
        String plain = isLowerCase ? lowerCase(member) : member;
        // A member that is in lower case already keeps its name.
        String name = !plain.equals(member) && members.contains(plain) ? plain + "_" : plain;
        while (taken.contains(lowerCase(name)) || (!name.equals(plain) && wanted.contains(lowerCase(name)))) {
            name += "_";
        }
        taken.add(lowerCase(name));
        return name;
    }

    /** Returns null if the field has the name of its member. */
    static @Nullable String comment(String member, String name) {
        return name.equals(member) ? null : "The member '" + member + "'";
    }

    /** Returns the name of the member that fills a field. */
    static String member(NestedField field) {
        Matcher comment = COMMENT.matcher(Objects.requireNonNullElse(field.doc(), ""));
        // A field that another engine has renamed still has the comment.
        boolean isForThisName =
                comment.matches() && lowerCase(field.name()).matches(Pattern.quote(lowerCase(comment.group(1))) + "_*");
        return isForThisName ? comment.group(1) : field.name();
    }

    /** Returns the field of a top-level member, or else the one with this path in any case. */
    static @Nullable NestedField find(Schema schema, String name) {
        return schema.columns().stream()
                .filter(field -> member(field).equals(name))
                .findFirst()
                .orElseGet(() -> schema.caseInsensitiveFindField(name));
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
