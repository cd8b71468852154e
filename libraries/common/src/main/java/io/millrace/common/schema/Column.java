package io.millrace.common.schema;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A column of a table, or a member of an object.
 *
 * @param name as files have it
 * @param type what it holds; any value may be missing
 * @param metadata what fills the column instead of a member of the record's data; only a table's own columns have any
 */
public record Column(String name, ColumnType type, Optional<RecordMetadata> metadata) {

    /** Creates a column that the record's data fills. */
    public Column(String name, ColumnType type) {
        this(name, type, Optional.empty());
    }

    /** Returns the type, and the metadata if there is any, as a schema has them after the name. */
    String definition() {
        return type + metadata.map(it -> " from " + it).orElse("");
    }

    /**
     * What a member of a record has in common with its column's name. Letter case does not count, and neither does the difference between a dot
     * and an underscore: programs that read tables often know lower case alone, and no dots.
     */
    public static String key(String name) {
        return name.toLowerCase(Locale.ROOT).replace('.', '_');
    }

    /** Returns whether some of these columns have the same {@linkplain #key key}. */
    public static boolean haveSimilarNames(List<Column> columns) {
        return columns.stream().map(it -> key(it.name())).distinct().count() < columns.size();
    }

    /** Gives each name the equal one of some others, or else one with its {@linkplain #key key} that no other name has taken. */
    public static Map<String, String> match(List<String> names, Collection<String> others) {
        Set<String> free = new LinkedHashSet<>(others);
        Map<String, String> matches = new HashMap<>();
        for (String name : names) {
            if (free.remove(name)) {
                matches.put(name, name);
            }
        }
        Map<String, String> byKey = new HashMap<>();
        free.forEach(other -> byKey.putIfAbsent(key(other), other));
        for (String name : names) {
            matches.computeIfAbsent(name, unmatched -> byKey.remove(key(unmatched)));
        }
        return matches;
    }
}
