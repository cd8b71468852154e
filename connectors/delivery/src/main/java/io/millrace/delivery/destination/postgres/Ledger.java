package io.millrace.delivery.destination.postgres;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The table {@code millrace_batches}, which has a row for each batch that was loaded. The row is committed together with
 * the batch and lists the rejected records, so a batch that is sent again loads only those.
 */
final class Ledger {

    private static final JsonMapper JSON = new JsonMapper();

    private final Table table;

    /** @param target the ledger is in the same namespace as this table */
    Ledger(Table target) {
        table = new Table(target.namespace(), "millrace_batches");
    }

    void createIfMissing(Connection connection) throws SQLException {
        table.createIfMissing(
                connection,
                "id text PRIMARY KEY, delivery text NOT NULL, first_record text NOT NULL, rejected jsonb,"
                        + " loaded_at timestamptz NOT NULL DEFAULT now()");
    }

    /**
     * Locks the row of a batch until the transaction ends, so a previous holder of the shard cannot load it concurrently.
     *
     * @return the IDs of the records that were rejected, or empty if the batch is new
     */
    Optional<Set<String>> claim(Connection connection, String batch, String delivery, String firstRecord)
            throws SQLException, IOException {
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO " + table.sql()
                + " AS batch (id, delivery, first_record) VALUES (?, ?, ?)"
                + " ON CONFLICT (id) DO UPDATE SET loaded_at = now() RETURNING batch.rejected")) {
            insert.setString(1, batch);
            insert.setString(2, delivery);
            insert.setString(3, firstRecord);
            try (ResultSet row = insert.executeQuery()) {
                String rejected = row.next() ? row.getString(1) : null;
                return rejected == null
                        ? Optional.empty()
                        : Optional.of(new HashSet<>(List.of(JSON.readValue(rejected, String[].class))));
            }
        }
    }

    /** Records the outcome of a batch that this transaction has claimed. */
    void finish(Connection connection, String batch, Set<String> rejected) throws SQLException, IOException {
        try (PreparedStatement update =
                connection.prepareStatement("UPDATE " + table.sql() + " SET rejected = ?::jsonb WHERE id = ?")) {
            update.setString(1, JSON.writeValueAsString(rejected));
            update.setString(2, batch);
            update.executeUpdate();
        }
    }
}
