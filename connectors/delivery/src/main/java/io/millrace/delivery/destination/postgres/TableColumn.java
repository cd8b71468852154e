package io.millrace.delivery.destination.postgres;

import io.millrace.common.schema.Column;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * What the database says about a column.
 *
 * @param type as SQL writes it, such as {@code numeric(10,2)}; for a domain, its base type
 */
record TableColumn(String name, String type, boolean isArray, boolean isHstore, boolean hasDefault) {
    private static final String QUERY = """
            SELECT a.attname,
                   CASE t.typtype WHEN 'd' THEN format_type(t.typbasetype, t.typtypmod) ELSE format_type(t.oid, a.atttypmod) END,
                   t.typcategory = 'A', t.typname = 'hstore',
                   a.atthasdef OR a.attidentity <> '' OR t.typdefault IS NOT NULL OR c.relkind = 'v'
            FROM pg_catalog.pg_attribute a
            JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
            JOIN pg_catalog.pg_class c ON c.oid = a.attrelid
            WHERE a.attrelid = to_regclass(?) AND a.attnum > 0 AND NOT a.attisdropped
            ORDER BY a.attnum
            """;

    /** Returns the table's column for each one of a layout: that with the same name, or else one in another letter case. */
    static List<TableColumn> of(Connection connection, Layout layout) throws SQLException {
        Map<String, TableColumn> byName = new HashMap<>();
        Map<String, TableColumn> byKey = new HashMap<>();
        try (PreparedStatement query = connection.prepareStatement(QUERY)) {
            query.setString(1, layout.table().sql());
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    TableColumn column = new TableColumn(
                            row.getString(1),
                            row.getString(2),
                            row.getBoolean(3),
                            row.getBoolean(4),
                            row.getBoolean(5));
                    byName.put(column.name(), column);
                    byKey.putIfAbsent(Column.key(column.name()), column);
                }
            }
        }
        return layout.schema().columns().stream()
                .map(column -> Table.truncated(column.name()))
                .map(name -> byName.getOrDefault(
                        name, byKey.getOrDefault(Column.key(name), new TableColumn(name, "", false, false, false))))
                .toList();
    }

    boolean exists() {
        return !type.isEmpty();
    }
}
