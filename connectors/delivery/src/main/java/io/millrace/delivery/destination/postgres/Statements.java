package io.millrace.delivery.destination.postgres;

import io.millrace.delivery.destination.postgres.Row.Kind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Builds the statements that write rows, for the table as it is during one transaction. */
final class Statements {

    private final Layout layout;
    private final List<TableColumn> present;

    private Statements(Layout layout, List<TableColumn> present) {
        this.layout = layout;
        this.present = present;
    }

    /** Looks up the table. If it or a column is missing, the statements fail with the database's own message. */
    static Statements of(Connection connection, Layout layout) throws SQLException {
        return new Statements(layout, TableColumn.of(connection, layout));
    }

    /** Whether the buffered lines are what the table needs. {@code COPY} cannot give single values their default. */
    boolean canCopy(List<Row> rows) {
        for (int i = 0; i < present.size(); i++) {
            int column = i;
            TableColumn it = present.get(i);
            if (it.isArray()
                    || it.isHstore()
                    || (it.bits().isPresent() && rows.stream().anyMatch(row -> row.has(column, Row.BITS)))
                    || (it.hasDefault() && rows.stream().anyMatch(row -> row.has(column, Row.MISSING)))) {
                return false;
            }
        }
        return true;
    }

    String copy() {
        return "COPY " + layout.table().sql() + " (" + names(allColumns()) + ") FROM STDIN";
    }

    /** Inserts rows. If the table has a key, they replace the rows with their keys, which must all differ. */
    Sql write(List<Row> rows) {
        return write(new Sql(), rows);
    }

    private Sql write(Sql sql, List<Row> rows) {
        sql.text(insertInto());
        String separator = "(";
        for (Row row : rows) {
            List<@Nullable String> values = CopyText.values(row.text());
            for (int i = 0; i < layout.width(); i++) {
                value(sql.text(i == 0 ? separator : ","), row, i, values.get(i));
            }
            separator = "),(";
        }
        return sql.text(")" + onConflict());
    }

    /** Deletes the rows with these keys. */
    Sql delete(List<List<@Nullable String>> keys) {
        Sql sql = new Sql().text("DELETE FROM " + layout.table().sql());
        return whereKeyIn(sql, keys);
    }

    /** Returns the statement of a single row of any kind. */
    Sql single(Row row) {
        if (row.kind() == Kind.DELETE) {
            return delete(List.of(key(row)));
        }
        if (row.hasAny(Row.UNCHANGED)) {
            return update(row);
        }
        return write(row.kind() == Kind.MOVE ? delete(List.of(key(row))).text("; ") : new Sql(), List.of(row));
    }

    /** Returns the key that the row has in the table before it is written. */
    List<@Nullable String> key(Row row) {
        List<@Nullable String> values = CopyText.values(row.text());
        if (row.kind() != Kind.WRITE) {
            return values.subList(values.size() - layout.key().size(), values.size());
        }
        List<@Nullable String> key = new ArrayList<>(layout.key().size());
        layout.key().forEach(column -> key.add(values.get(column)));
        return key;
    }

    /** Writes a row that has nothing from any record. */
    Sql writeDefaults() {
        return new Sql().text(defaults());
    }

    /** Checks the table, its columns, its key and the privileges, without changing a row. */
    String explainChanges() {
        return "EXPLAIN " + defaults() + "; EXPLAIN DELETE FROM "
                + layout.table().sql() + " WHERE (" + names(layout.key()) + ") IS NULL";
    }

    private String defaults() {
        return insertInto() + "(DEFAULT" + ",DEFAULT".repeat(layout.width() - 1) + ")" + onConflict();
    }

    private Sql update(Row row) {
        List<@Nullable String> values = CopyText.values(row.text());
        List<Integer> changed = allColumns().stream()
                .filter(i -> !row.has(i, Row.UNCHANGED))
                // An identity column cannot be assigned, not even its own value.
                .filter(i -> row.kind() == Kind.MOVE || !layout.key().contains(i))
                .toList();
        Sql sql = new Sql().text("UPDATE " + layout.table().sql() + " SET ");
        for (int i : changed) {
            value(sql.text((i == changed.get(0) ? "" : ", ") + name(i) + " = "), row, i, values.get(i));
        }
        if (changed.isEmpty()) {
            String any = name(allColumns().stream()
                    .filter(i -> row.has(i, Row.UNCHANGED))
                    .findFirst()
                    .orElseThrow());
            sql.text(any + " = " + any);
        }
        return whereKeyIn(sql, List.of(key(row)));
    }

    private Sql whereKeyIn(Sql sql, List<List<@Nullable String>> keys) {
        sql.text(" WHERE (" + names(layout.key()) + ") IN (");
        String separator = "(";
        for (List<@Nullable String> key : keys) {
            for (int i = 0; i < key.size(); i++) {
                sql.text(i == 0 ? separator : ",").value(literal(layout.key().get(i), key.get(i)));
            }
            separator = "),(";
        }
        return sql.text("))");
    }

    private void value(Sql sql, Row row, int column, @Nullable String value) {
        if (row.has(column, Row.MISSING)) {
            sql.text("DEFAULT");
        } else {
            sql.value(literal(row, column, value));
        }
    }

    /** Returns a value of a row as the database gets it. */
    @Nullable String literal(Row row, int column, @Nullable String value) {
        OptionalInt bits = row.has(column, Row.BITS) ? present.get(column).bits() : OptionalInt.empty();
        return value != null && bits.isPresent() ? Literals.bits(value, bits.getAsInt()) : literal(column, value);
    }

    /** Returns the table's column at a position of the layout. */
    TableColumn column(int position) {
        return present.get(position);
    }

    private @Nullable String literal(int column, @Nullable String value) {
        if (value == null) {
            return null;
        }
        if (present.get(column).isArray()) {
            return Literals.array(value, layout.column(column).type());
        }
        return present.get(column).isHstore() ? Literals.hstore(value) : value;
    }

    private String insertInto() {
        return "INSERT INTO " + layout.table().sql() + " (" + names(allColumns()) + ") OVERRIDING SYSTEM VALUE VALUES ";
    }

    private String onConflict() {
        if (!layout.isKeyed()) {
            return "";
        }
        String assignments = allColumns().stream()
                .filter(i -> !layout.key().contains(i))
                .map(i -> name(i) + " = EXCLUDED." + name(i))
                .collect(Collectors.joining(", "));
        return " ON CONFLICT (" + names(layout.key()) + ") DO "
                + (assignments.isEmpty() ? "NOTHING" : "UPDATE SET " + assignments);
    }

    private List<Integer> allColumns() {
        return IntStream.range(0, layout.width()).boxed().toList();
    }

    private String names(List<Integer> columns) {
        return columns.stream().map(this::name).collect(Collectors.joining(", "));
    }

    private String name(int column) {
        return Table.quoted(present.get(column).name());
    }
}
