package io.millrace.delivery.destination.postgres;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Makes a table follow the schema of a delivery that decodes. It needs no privilege unless the table must change. A failure stalls the
 * delivery, because rejected changes of a keyed table cannot be applied later.
 */
record TableEvolution(String delivery, Layout layout, Ledger ledger) {

    /** Adds the columns that the table lacks, but none that it has had before. */
    void addColumns(Connection connection) throws SQLException, IOException {
        Set<String> known = ledger.addColumns(
                connection,
                delivery,
                layout.table(),
                layout.schema().columns().stream().map(Column::name).toList());
        List<TableColumn> present = TableColumn.of(connection, layout);
        for (int i = 0; i < present.size(); i++) {
            Column column = layout.column(i);
            if (present.get(i).exists()) {
                continue;
            }
            if (known.contains(column.name())) {
                throw new SQLException(
                        "the column '" + column.name()
                                + "' was renamed or dropped, but records still have that field; add the column again, or choose the fields with a column list");
            }
            alter(
                    connection,
                    "ADD COLUMN IF NOT EXISTS " + Table.quoted(column.name()) + " " + Table.type(column.type()));
        }
    }

    /** Widens the columns that cannot hold a value of these rows, and fails if one cannot be widened. */
    void widenColumns(Connection connection, List<Row> rows) throws SQLException {
        if (misfits(TableColumn.of(connection, layout), rows).isEmpty()) {
            return;
        }
        // Another server may widen a column further in the meantime, which this one must not undo.
        Database.execute(connection, "SELECT pg_advisory_xact_lock(hashtext('millrace_batches'))");
        List<TableColumn> present = TableColumn.of(connection, layout);
        for (Map.Entry<Integer, ColumnFit> misfit : misfits(present, rows).entrySet()) {
            TableColumn column = present.get(misfit.getKey());
            ColumnType field = layout.column(misfit.getKey()).type();
            String problem = "the column '" + column.name() + "' of type " + column.type()
                    + " cannot hold the subject's " + field + "; ";
            String wider = misfit.getValue()
                    .wider()
                    .orElseThrow(() -> new SQLException(problem + "change it with ALTER COLUMN ... TYPE "
                            + Table.type(field) + " USING ..., or choose the types with a column list"));
            if (!column.definition().isEmpty()) {
                throw new SQLException(problem + "change its type to " + wider
                        + " or one that is based on it. The delivery does not, because that would remove "
                        + column.definition());
            }
            try {
                alter(connection, "ALTER COLUMN " + Table.quoted(column.name()) + " TYPE " + wider);
            } catch (SQLException e) {
                throw new SQLException(problem + "change its type to " + wider + ", which the delivery could not: "
                        + Database.reason(e));
            }
        }
    }

    private Map<Integer, ColumnFit> misfits(List<TableColumn> present, List<Row> rows) {
        Map<Integer, ColumnFit> doubtful = new HashMap<>();
        for (int i = 0; i < present.size(); i++) {
            int position = i;
            if (present.get(i).exists()) {
                ColumnFit.of(layout.column(i).type(), present.get(i).type())
                        .ifPresent(fit -> doubtful.put(position, fit));
            }
        }
        Map<Integer, ColumnFit> misfits = new TreeMap<>();
        for (Row row : rows) {
            if (misfits.size() == doubtful.size()) {
                break;
            }
            List<@Nullable String> values = row.kind() == Row.Kind.REJECTED ? List.of() : CopyText.values(row.text());
            for (int i = 0; i < values.size(); i++) {
                int position = row.kind() == Row.Kind.DELETE ? layout.key().get(i) : i;
                ColumnFit fit = doubtful.get(position);
                String value = values.get(i);
                if (fit != null
                        && value != null
                        && !fit.holds().test(value)
                        && !isLeftToDatabase(row, position, present.get(position))) {
                    misfits.put(position, fit);
                }
            }
        }
        return misfits;
    }

    /**
     * A string that is not a number says nothing about the next one, so the database rejects only its row. An enum's names never fit, and
     * {@code bytea} would accept any string.
     */
    private boolean isLeftToDatabase(Row row, int position, TableColumn column) {
        if (row.has(position, Row.BITS) && column.bits().isPresent()) {
            return true;
        }
        return layout.column(position).type() == ColumnType.Plain.TEXT
                && !row.has(position, Row.SYMBOL)
                && !column.type().equals("bytea");
    }

    private void alter(Connection connection, String change) throws SQLException {
        Database.execute(connection, "ALTER TABLE " + layout.table().sql() + " " + change);
    }
}
