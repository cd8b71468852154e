package io.millrace.delivery.destination.postgres;

import io.millrace.common.schema.Column;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * What the database says about a column.
 *
 * @param type as SQL writes it, such as {@code numeric(10,2)[]}, but with the base types of all domains
 * @param isEnum whether it holds the labels of an enum, or arrays of them
 * @param definition what the user has defined that a change of the type would remove, or an empty string
 */
record TableColumn(
        String name,
        String type,
        boolean isArray,
        boolean isHstore,
        boolean isEnum,
        boolean hasDefault,
        String definition) {
    private static final String QUERY = """
            SELECT a.attname,
                   format_type(base.type, base.modifier) || CASE WHEN base.is_array THEN '[]' ELSE '' END,
                   t.typcategory = 'A', b.typname = 'hstore', b.typtype = 'e',
                   a.atthasdef OR a.attidentity <> '' OR t.typdefault IS NOT NULL OR c.relkind = 'v',
                   CASE WHEN t.typtype = 'd' THEN 'its domain ' || format_type(t.oid, NULL)
                        WHEN a.attstorage <> t.typstorage THEN 'its storage mode' ELSE '' END
            FROM pg_catalog.pg_attribute a
            JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
            JOIN pg_catalog.pg_class c ON c.oid = a.attrelid
            CROSS JOIN LATERAL (
                WITH RECURSIVE layers (type, modifier, is_array, depth) AS (
                    SELECT a.atttypid, a.atttypmod, false, 0
                    UNION ALL
                    SELECT coalesce(e.oid, l.typbasetype), CASE WHEN e.oid IS NULL THEN l.typtypmod ELSE modifier END,
                           is_array OR e.oid IS NOT NULL, depth + 1
                    FROM layers
                    JOIN pg_catalog.pg_type l ON l.oid = type
                    LEFT JOIN pg_catalog.pg_type e ON e.oid = l.typelem AND e.typarray = l.oid
                    WHERE l.typtype = 'd' OR e.oid IS NOT NULL)
                SELECT * FROM layers ORDER BY depth DESC LIMIT 1) base
            JOIN pg_catalog.pg_type b ON b.oid = base.type
            WHERE a.attrelid = to_regclass(?) AND a.attnum > 0 AND NOT a.attisdropped
            ORDER BY a.attnum
            """;

    /** Returns the table's column for each one of a layout: that with the same name, or else one in another letter case. */
    static List<TableColumn> of(Connection connection, Layout layout) throws SQLException {
        Map<String, TableColumn> byName = new LinkedHashMap<>();
        try (PreparedStatement query = connection.prepareStatement(QUERY)) {
            query.setString(1, layout.table().sql());
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    TableColumn column = new TableColumn(
                            row.getString(1),
                            row.getString(2),
                            row.getBoolean(3),
                            row.getBoolean(4),
                            row.getBoolean(5),
                            row.getBoolean(6),
                            row.getString(7));
                    byName.put(column.name(), column);
                }
            }
        }
        List<String> names = layout.schema().columns().stream()
                .map(column -> Table.truncated(column.name()))
                .toList();
        Map<String, String> matches = Column.match(names, byName.keySet());
        return names.stream()
                .map(name -> byName.getOrDefault(
                        matches.getOrDefault(name, name), new TableColumn(name, "", false, false, false, false, "")))
                .toList();
    }

    /** Returns the type of an array's elements, or else the column's own. */
    String elementType() {
        return type.endsWith("[]") ? type.substring(0, type.length() - "[]".length()) : type;
    }

    /** Returns the length of a {@code bit(N)} column. */
    OptionalInt bits() {
        return type.startsWith("bit(") && type.endsWith(")")
                ? OptionalInt.of(Integer.parseInt(type, "bit(".length(), type.length() - 1, 10))
                : OptionalInt.empty();
    }

    boolean exists() {
        return !type.isEmpty();
    }
}
