package io.millrace.delivery.destination.postgres;

import io.millrace.delivery.destination.postgres.Row.Kind;
import io.millrace.delivery.destination.postgres.RowByRow.Outcome;
import java.io.IOException;
import java.io.OutputStream;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.copy.PGCopyOutputStream;

/**
 * Applies the rows of one batch within a transaction. It tries them in bulk first. If that fails and the error names a row,
 * it tries that row alone, and goes on in bulk. Otherwise it halves the rows until they are few, and applies those one by one. A row
 * is rejected only if it fails alone, and the rows are always applied in their order. Not thread-safe.
 *
 * <p>Whether a failure depends on the row is found by trying, because a list of SQLSTATEs for bad rows is never complete:
 * {@code ltree} reports a syntax error, {@code hstore} an internal error, and a trigger whatever its author chose. Each
 * omission would stall a shard forever. A wrongly rejected row is in the error output, so doubt is resolved in favor of
 * progress.
 *
 * <p>If the statements also fail without rows, the table is at fault and no row is rejected. The whole batch is also
 * retried if the server reports a condition such as a deadlock or a full disk, or if the failure seems not to depend on
 * the row ({@link RowFailure}). That is the case if no other row of the same kind was accepted, the error is neither
 * about data nor raised on purpose, and a test row of default values fails too. The test row must fail in the same way,
 * unless the error names a missing object or privilege. It is always rolled back, but it advances sequences.
 *
 * <p>A trigger that raises an error for every row sends all of them to the error output. A broken trigger can have the
 * same effect, if its error names no missing object and a NOT NULL constraint rejects the test row before the trigger
 * runs.
 */
final class Loader {

    /** For fewer rows, further bulk attempts cost more than they save. */
    private static final int MAX_ROW_BY_ROW = 200;

    /** Fewer rows before a bad one are not worth a {@code COPY} of their own. */
    private static final int MIN_ROWS_PER_COPY = 8;

    /** Keeps a table with slow triggers within the timeout of a statement. */
    private static final int MAX_ROWS_PER_COPY = 10_000;

    private static final int MAX_ROWS_PER_STATEMENT = 500;
    private static final int MAX_VALUES_PER_STATEMENT = 20_000;

    private static final String NO_ROW_TO_UPDATE =
            "Debezium has left out an unchanged large value, and the table has no"
                    + " row with this key to take it from; set REPLICA IDENTITY FULL on the source table";

    private final Connection connection;
    private final Layout layout;
    private final Statements statements;
    private final Map<Row, String> rejected = new HashMap<>();

    /** The first failure of each kind of row that could also be the table's fault. */
    private final Map<Kind, RowFailure> doubtful = new HashMap<>();

    private final Set<Kind> accepted = EnumSet.noneOf(Kind.class);
    private boolean isProbed;

    /** The row that the error of the last bulk attempt has named. This is only a hint. */
    private OptionalInt suspect = OptionalInt.empty();

    Loader(Connection connection, Layout layout) throws SQLException {
        this(connection, layout, Statements.of(connection, layout));
    }

    Loader(Connection connection, Layout layout, Statements statements) {
        this.connection = connection;
        this.layout = layout;
        this.statements = statements;
    }

    /** Tries the statements without any row, and fails if the table, a column, the key or a privilege is missing. */
    void probe() throws SQLException, IOException {
        if (layout.isKeyed()) {
            explain();
        } else {
            copy(List.of());
        }
        isProbed = true;
    }

    private void explain() throws SQLException {
        try {
            Database.execute(connection, statements.explainChanges());
        } catch (SQLException e) {
            if ("42P10".equals(e.getSQLState())) {
                throw new SQLException("the table " + layout.table().sql() + " has no primary key or unique index on"
                        + " exactly the columns of --primary-key; create one, or correct --primary-key");
            }
            throw e;
        }
    }

    /**
     * Applies the rows, and returns the reasons for those that were rejected.
     *
     * @throws SQLException if a failure does not depend on the rows
     */
    Map<Row, String> load(List<Row> rows) throws SQLException, IOException {
        List<Row> valid = new ArrayList<>(rows.size());
        for (Row row : rows) {
            if (row.kind() == Kind.REJECTED) {
                rejected.put(row, row.text());
            } else {
                valid.add(row);
            }
        }
        if (!valid.isEmpty() && !tryInBulk(valid)) {
            split(valid);
        }
        doubtful.keySet().removeAll(accepted);
        for (RowFailure failure : doubtful.values()) {
            if (failure.isOfTheTable(control())) {
                throw new SQLException(failure.reason(), failure.state());
            }
        }
        return rejected;
    }

    private void split(List<Row> rows) throws SQLException, IOException {
        if (!isProbed) {
            probe();
        }
        if (suspect.isPresent()) {
            applyAroundSuspects(rows);
        } else {
            halve(rows);
        }
    }

    private void applyAroundSuspects(List<Row> rows) throws SQLException, IOException {
        List<Row> tried = rows;
        int done = 0;
        int alone = 1;
        while (suspect.isPresent()) {
            int before = suspect.getAsInt();
            if (before < MIN_ROWS_PER_COPY) {
                // While bad rows follow closely on each other, more and more rows are applied one by one.
                int count = Math.min(tried.size(), Math.max(before + 1, alone));
                applyOneByOne(tried.subList(0, count));
                done += count;
                alone = Math.min(MAX_ROW_BY_ROW, 4 * alone);
            } else {
                // COPY finds some errors late, so an earlier row may be bad too.
                if (!tryInBulk(tried.subList(0, before))) {
                    halve(tried.subList(0, before));
                }
                applyOneByOne(tried.subList(before, before + 1));
                done += before + 1;
                alone = 1;
            }
            // All rows of an attempt are sent, however early it fails.
            for (int size = Math.max(MAX_ROW_BY_ROW, 2 * before); ; size *= 2) {
                if (done == rows.size()) {
                    return;
                }
                tried = rows.subList(done, Math.min(rows.size(), done + size));
                if (!tryInBulk(tried)) {
                    break;
                }
                done += tried.size();
            }
        }
        halve(rows.subList(done, rows.size()));
    }

    private void halve(List<Row> rows) throws SQLException, IOException {
        if (rows.size() <= MAX_ROW_BY_ROW) {
            applyOneByOne(rows);
            return;
        }
        int middle = rows.size() / 2;
        for (List<Row> half : List.of(rows.subList(0, middle), rows.subList(middle, rows.size()))) {
            if (!tryInBulk(half)) {
                split(half);
            }
        }
    }

    /** Applies all rows or none. */
    private boolean tryInBulk(List<Row> rows) throws SQLException, IOException {
        suspect = OptionalInt.empty();
        if (layout.isKeyed() && rows.stream().anyMatch(row -> row.kind() == Kind.MOVE || row.hasAny(Row.UNCHANGED))) {
            return false;
        }
        Database.execute(connection, "SAVEPOINT bulk");
        try {
            if (applyInBulk(rows)) {
                Database.execute(connection, "RELEASE bulk");
                return true;
            }
        } catch (SQLException e) {
            if (RowFailure.isOfTheServer(e)) {
                throw e;
            }
        }
        Database.execute(connection, "ROLLBACK TO bulk; RELEASE bulk");
        return false;
    }

    private boolean applyInBulk(List<Row> rows) throws SQLException, IOException {
        if (layout.isKeyed()) {
            return applyLastChanges(rows);
        }
        if (statements.canCopy(rows)) {
            for (int from = 0; from < rows.size(); from += MAX_ROWS_PER_COPY) {
                try {
                    copy(rows.subList(from, Math.min(rows.size(), from + MAX_ROWS_PER_COPY)));
                } catch (SQLException e) {
                    int line = CopyErrors.line(e, layout.table());
                    if (line > 0 && line <= rows.size() - from) {
                        suspect = OptionalInt.of(from + line - 1);
                    }
                    throw e;
                }
            }
        } else {
            execute(rows, statements::write);
        }
        accepted.add(Kind.WRITE);
        return true;
    }

    /** Applies the last change of each key, the deletes first. Returns false if that has changed the result. */
    private boolean applyLastChanges(List<Row> rows) throws SQLException {
        Map<List<@Nullable String>, Row> last = new LinkedHashMap<>();
        for (Row row : rows) {
            List<@Nullable String> key = statements.key(row);
            last.remove(key);
            last.put(key, row);
        }
        List<List<@Nullable String>> deletes = new ArrayList<>();
        List<Row> writes = new ArrayList<>();
        last.forEach((key, row) -> {
            if (row.kind() == Kind.DELETE) {
                deletes.add(key);
            } else {
                writes.add(row);
            }
        });
        execute(deletes, statements::delete);
        execute(writes, statements::write);
        // Different texts can be one key to the database, such as a UUID in upper and lower case.
        if (!writes.isEmpty() && execute(deletes, statements::delete) > 0) {
            return false;
        }
        last.values().forEach(row -> accepted.add(row.kind()));
        return true;
    }

    /** Returns the number of changed rows. */
    private <T> int execute(List<T> items, Function<List<T>, Sql> statement) throws SQLException {
        int step = Math.min(MAX_ROWS_PER_STATEMENT, Math.max(1, MAX_VALUES_PER_STATEMENT / layout.width()));
        int changed = 0;
        for (int from = 0; from < items.size(); from += step) {
            changed += statement
                    .apply(items.subList(from, Math.min(items.size(), from + step)))
                    .execute(connection);
        }
        return changed;
    }

    private void copy(List<Row> rows) throws SQLException, IOException {
        try (OutputStream out = new PGCopyOutputStream(connection.unwrap(PGConnection.class), statements.copy())) {
            for (Row row : rows) {
                out.write(row.textBytes());
            }
        } catch (IOException e) {
            if (e.getCause() instanceof SQLException failure) {
                throw failure;
            }
            throw e;
        }
    }

    private void applyOneByOne(List<Row> rows) throws SQLException, IOException {
        List<Outcome> outcomes =
                RowByRow.run(connection, rows.stream().map(statements::single).toList());
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            Kind kind = row.kind() == Kind.DELETE ? Kind.DELETE : Kind.WRITE;
            Optional<RowFailure> failure = outcomes.get(i).failure();
            if (failure.isPresent()) {
                reject(row, kind, failure.get());
            } else if (outcomes.get(i).changedRows() == 0 && row.hasAny(Row.UNCHANGED)) {
                rejected.put(row, NO_ROW_TO_UPDATE);
            } else {
                accepted.add(kind);
            }
        }
    }

    private void reject(Row row, Kind kind, RowFailure failure) throws SQLException {
        if (failure.isOfTheServer()) {
            throw new SQLException(failure.reason(), failure.state());
        }
        if (!failure.isOfTheRow()) {
            doubtful.putIfAbsent(kind, failure);
        }
        rejected.put(row, failure.reason());
    }

    /** Tries a row that has nothing from any record, and takes it back. */
    private Optional<RowFailure> control() throws SQLException, IOException {
        Savepoint before = connection.setSavepoint();
        Outcome outcome =
                RowByRow.run(connection, List.of(statements.writeDefaults())).get(0);
        connection.rollback(before);
        return outcome.failure();
    }
}
