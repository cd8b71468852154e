package io.millrace.delivery.destination.postgres;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Finds the values of a batch that the table would not keep as they are, by the {@link ValueCheck} of each column. Not thread-safe. */
final class ChangedValues {
    /** For fewer values, further bulk attempts cost more than they save. */
    private static final int MAX_ONE_BY_ONE = 200;

    private static final int MAX_VALUES_PER_QUERY = 10_000;

    /**
     * A value that does not read back.
     *
     * @param position that of its column in the layout
     * @param error why it cannot be converted, or an empty string if it becomes another value
     */
    record Finding(Row row, int position, TableColumn column, String error) {}

    private final Connection connection;
    private final Layout layout;
    private final Statements statements;

    ChangedValues(Connection connection, Layout layout, Statements statements) {
        this.connection = connection;
        this.layout = layout;
        this.statements = statements;
    }

    List<Finding> find(List<Row> rows) throws SQLException, IOException {
        Map<Integer, ValueCheck> checks = new TreeMap<>();
        for (int i = 0; i < layout.width(); i++) {
            ValueCheck check = ValueCheck.of(layout.column(i).type(), statements.column(i));
            if (statements.column(i).exists() && !(check instanceof ValueCheck.None)) {
                checks.put(i, check);
            }
        }
        List<Finding> findings = new ArrayList<>();
        if (!checks.isEmpty()) {
            for (List<Row> some : Lists.partition(rows, MAX_VALUES_PER_QUERY)) {
                find(some, checks, findings);
            }
        }
        return findings;
    }

    private void find(List<Row> rows, Map<Integer, ValueCheck> checks, List<Finding> findings)
            throws SQLException, IOException {
        Map<Integer, Map<String, List<Row>>> doubtful = new TreeMap<>();
        for (Row row : rows) {
            if (row.kind() == Row.Kind.REJECTED || row.kind() == Row.Kind.DELETE) {
                continue;
            }
            List<@Nullable String> values = CopyText.values(row.text());
            checks.forEach((position, check) -> {
                TableColumn column = statements.column(position);
                String literal = statements.literal(row, position, values.get(position));
                if (literal == null
                        || (row.has(position, Row.BITS) && column.bits().isPresent())) {
                    return;
                }
                if (!(check instanceof ValueCheck.Local local)) {
                    doubtful.computeIfAbsent(position, unused -> new LinkedHashMap<>())
                            .computeIfAbsent(literal, unused -> new ArrayList<>(1))
                            .add(row);
                } else if (!local.keeps().test(literal)) {
                    findings.add(new Finding(row, position, column, ""));
                }
            });
        }
        for (Map.Entry<Integer, Map<String, List<Row>>> column : doubtful.entrySet()) {
            int position = column.getKey();
            String condition = ((ValueCheck.InDatabase) Objects.requireNonNull(checks.get(position))).condition();
            Map<String, String> changed = new HashMap<>();
            ask(condition, List.copyOf(column.getValue().keySet()), changed);
            column.getValue().forEach((literal, holders) -> {
                String error = changed.get(literal);
                if (error != null) {
                    holders.forEach(
                            row -> findings.add(new Finding(row, position, statements.column(position), error)));
                }
            });
        }
    }

    /** Adds the values that fail a condition, with their errors. One error fails a query, which is then halved. */
    private void ask(String condition, List<String> values, Map<String, String> changed)
            throws SQLException, IOException {
        Database.execute(connection, "SAVEPOINT probe; SET LOCAL TimeZone = 'UTC'");
        boolean isAnswered = askInBulk(condition, values, changed);
        if (!isAnswered && values.size() <= MAX_ONE_BY_ONE) {
            Database.execute(connection, "ROLLBACK TO probe; SET LOCAL TimeZone = 'UTC'");
            askOneByOne(condition, values, changed);
            isAnswered = true;
        }
        Database.execute(connection, "ROLLBACK TO probe; RELEASE probe");
        if (!isAnswered) {
            ask(condition, values.subList(0, values.size() / 2), changed);
            ask(condition, values.subList(values.size() / 2, values.size()), changed);
        }
    }

    private boolean askInBulk(String condition, List<String> values, Map<String, String> changed) throws SQLException {
        try (PreparedStatement query =
                connection.prepareStatement("SELECT n FROM unnest(?::text[]) WITH ORDINALITY AS given (v, n) WHERE ("
                        + condition + ") IS NOT TRUE")) {
            query.setArray(1, connection.createArrayOf("text", values.toArray(String[]::new)));
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    changed.put(values.get(row.getInt(1) - 1), "");
                }
            }
            return true;
        } catch (SQLException e) {
            if (RowFailure.isOfTheServer(e)) {
                throw e;
            }
            return false;
        }
    }

    private void askOneByOne(String condition, List<String> values, Map<String, String> changed)
            throws SQLException, IOException {
        List<RowByRow.Outcome> outcomes = RowByRow.run(
                connection,
                values.stream()
                        .map(value -> new Sql()
                                .text("SELECT 1 FROM (SELECT ")
                                .value(value)
                                .text("::text) AS given (v) WHERE (" + condition + ") IS NOT TRUE"))
                        .toList());
        for (int i = 0; i < values.size(); i++) {
            RowFailure failure = outcomes.get(i).failure().orElse(null);
            if (failure != null && failure.isOfTheServer()) {
                throw new SQLException(failure.reason(), failure.state());
            } else if (failure != null || outcomes.get(i).changedRows() > 0) {
                changed.put(values.get(i), failure == null ? "" : failure.reason());
            }
        }
    }
}
