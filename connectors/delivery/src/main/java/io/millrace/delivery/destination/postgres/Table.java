package io.millrace.delivery.destination.postgres;

import io.millrace.common.schema.ColumnType;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The name of a table, and the SQL statements that contain names from users.
 *
 * @param namespace the PostgreSQL schema, or an empty string to use the search path
 */
record Table(String namespace, String name) {

    private static final int MAX_IDENTIFIER_BYTES = 63;

    /** Returns empty unless the text is {@code TABLE} or {@code NAMESPACE.TABLE}. */
    static Optional<Table> parse(String text) {
        List<String> parts = List.of(text.split("\\.", -1));
        if (parts.size() > 2 || !parts.stream().allMatch(Table::isIdentifier)) {
            return Optional.empty();
        }
        return Optional.of(new Table(parts.size() == 2 ? parts.get(0) : "", parts.get(parts.size() - 1)));
    }

    static boolean isIdentifier(String text) {
        return !text.isEmpty()
                && text.getBytes(StandardCharsets.UTF_8).length <= MAX_IDENTIFIER_BYTES
                && text.chars().noneMatch(Character::isISOControl);
    }

    /** Returns the quoted name. */
    String sql() {
        return (namespace.isEmpty() ? "" : quoted(namespace) + ".") + quoted(name);
    }

    static String columnDefinitions(Layout layout) {
        String columns = layout.schema().columns().stream()
                .map(column -> quoted(column.name()) + " " + type(column.type()))
                .collect(Collectors.joining(", "));
        String key = layout.key().stream()
                .map(column -> quoted(layout.column(column).name()))
                .collect(Collectors.joining(", "));
        return layout.isKeyed() ? columns + ", PRIMARY KEY (" + key + ")" : columns;
    }

    /** Looks first, because even {@code CREATE TABLE IF NOT EXISTS} needs the privilege to create tables. */
    void createIfMissing(Connection connection, String columnDefinitions) throws SQLException {
        try (PreparedStatement find = connection.prepareStatement("SELECT 1 WHERE to_regclass(?) IS NOT NULL")) {
            find.setString(1, sql());
            try (ResultSet found = find.executeQuery()) {
                if (!found.next()) {
                    Database.execute(
                            connection, "CREATE TABLE IF NOT EXISTS " + sql() + " (" + columnDefinitions + ")");
                }
            }
        }
    }

    /** Returns as much of a name as PostgreSQL keeps. */
    static String truncated(String name) {
        String kept = name;
        while (kept.getBytes(StandardCharsets.UTF_8).length > MAX_IDENTIFIER_BYTES) {
            kept = kept.substring(0, kept.offsetByCodePoints(kept.length(), -1));
        }
        return kept;
    }

    static String quoted(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }

    static String type(ColumnType type) {
        if (type instanceof ColumnType.Plain plain) {
            return switch (plain) {
                case TEXT -> "text";
                case INTEGER -> "bigint";
                case INT -> "integer";
                case SMALLINT, TINYINT -> "smallint";
                case DOUBLE -> "double precision";
                case FLOAT -> "real";
                case BOOLEAN -> "boolean";
                case TIMESTAMP -> "timestamptz";
                case DATE -> "date";
                case BINARY -> "bytea";
            };
        }
        if (type instanceof ColumnType.NumericTime time) {
            return type(time.type());
        }
        return type instanceof ColumnType.Decimal it ? "numeric(" + it.precision() + "," + it.scale() + ")" : "jsonb";
    }
}
