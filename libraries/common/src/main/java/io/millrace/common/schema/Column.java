package io.millrace.common.schema;

import java.util.Locale;

/**
 * A column of a table, or a member of an object.
 *
 * @param name as files have it
 * @param type what it holds; any value may be missing
 */
public record Column(String name, ColumnType type) {

    /**
     * What a member of a record has in common with its column's name. Letter case does not count, and neither does the difference between a dot
     * and an underscore: programs that read tables often know lower case alone, and no dots.
     */
    public static String key(String name) {
        return name.toLowerCase(Locale.ROOT).replace('.', '_');
    }
}
