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
import java.util.OptionalLong;
import java.util.Set;

/**
 * The table {@code millrace_batches}, which has a row for each batch that was loaded. The row is committed together with
 * the batch and lists the rejected records, so a batch that is sent again loads only those. After a restore, records are sent again
 * in other batches, and are recognized by the first and last record of each row.
 */
final class Ledger {

    private static final JsonMapper JSON = new JsonMapper();
    private static final int FETCH_ROWS = 1000;

    private final Table table;
    private volatile boolean hasLastRecord;

    /** @param target the ledger is in the same namespace as this table */
    Ledger(Table target) {
        table = new Table(target.namespace(), "millrace_batches");
    }

    void createIfMissing(Connection connection) throws SQLException {
        table.createIfMissing(
                connection,
                "id text PRIMARY KEY, delivery text NOT NULL, first_record text NOT NULL, rejected jsonb,"
                        + " loaded_at timestamptz NOT NULL DEFAULT now(), last_record text");
    }

    /**
     * Locks the row of a batch until the transaction ends, so a previous holder of the shard cannot load it concurrently.
     *
     * @param records the IDs of the batch's records in order; at least one
     * @param sentSince see {@link io.millrace.delivery.destination.Recipient.Batch#sentSince}
     * @return the IDs of the records that are not loaded yet, or empty if the batch is new and all must be loaded
     */
    Optional<Set<String>> claim(
            Connection connection, String batch, String delivery, List<String> records, OptionalLong sentSince)
            throws SQLException, IOException {
        boolean withEnd = ensureLastRecord(connection);
        String lastRecord = records.get(records.size() - 1);
        Optional<Set<String>> missing;
        String storedLast;
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO " + table.sql()
                + " AS batch (id, delivery, first_record" + (withEnd ? ", last_record) VALUES (?, " : ") VALUES (")
                + "?, ?, ?) ON CONFLICT (id) DO UPDATE SET loaded_at = now() RETURNING batch.rejected, "
                + (withEnd ? "batch.last_record" : "NULL"))) {
            insert.setString(1, batch);
            insert.setString(2, delivery);
            insert.setString(3, records.get(0));
            if (withEnd) {
                insert.setString(4, lastRecord);
            }
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                String rejected = row.getString(1);
                missing = rejected == null ? Optional.empty() : Optional.of(parse(rejected));
                storedLast = row.getString(2);
            }
        }
        if (sentSince.isEmpty()) {
            return missing;
        }
        LoadedBatches loaded = loadedSince(connection, delivery, records.get(0), sentSince.getAsLong(), withEnd);
        Set<String> notLoaded = missing.orElseGet(HashSet::new);
        for (String record : records) {
            if (loaded.contains(record)) {
                notLoaded.remove(record);
            } else {
                notLoaded.add(record);
            }
        }
        if (storedLast != null && LoadedBatches.isAfter(lastRecord, storedLast)) {
            extend(connection, batch, lastRecord);
        }
        return Optional.of(notLoaded);
    }

    /** Adds the column to a ledger of an earlier version, if the user owns it. Returns whether the column exists. */
    private boolean ensureLastRecord(Connection connection) throws SQLException {
        if (hasLastRecord) {
            return true;
        }
        try (PreparedStatement find = connection.prepareStatement(
                "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = c.oid AND attname = 'last_record'),"
                        + " pg_has_role(c.relowner, 'USAGE')"
                        + " FROM pg_class c WHERE c.oid = ?::regclass")) {
            find.setString(1, table.sql());
            try (ResultSet found = find.executeQuery()) {
                found.next();
                if (found.getBoolean(1)) {
                    hasLastRecord = true;
                    return true;
                }
                if (found.getBoolean(2)) {
                    Database.execute(
                            connection, "ALTER TABLE " + table.sql() + " ADD COLUMN IF NOT EXISTS last_record text");
                }
                return found.getBoolean(2);
            }
        }
    }

    private LoadedBatches loadedSince(
            Connection connection, String delivery, String firstRecord, long sinceMillis, boolean withEnd)
            throws SQLException, IOException {
        LoadedBatches loaded = new LoadedBatches(firstRecord);
        try (PreparedStatement select = connection.prepareStatement("SELECT first_record, "
                + (withEnd ? "last_record" : "NULL") + ", rejected FROM " + table.sql()
                + " WHERE delivery = ? AND rejected IS NOT NULL AND loaded_at >= to_timestamp(? / 1000.0)")) {
            select.setFetchSize(FETCH_ROWS);
            select.setString(1, delivery);
            select.setLong(2, sinceMillis);
            try (ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    loaded.add(row.getString(1), row.getString(2), parse(row.getString(3)));
                }
            }
        }
        return loaded;
    }

    private void extend(Connection connection, String batch, String lastRecord) throws SQLException {
        try (PreparedStatement update =
                connection.prepareStatement("UPDATE " + table.sql() + " SET last_record = ? WHERE id = ?")) {
            update.setString(1, lastRecord);
            update.setString(2, batch);
            update.executeUpdate();
        }
    }

    /**
     * Remembers that a table has had some columns of a delivery, and returns those from before. They are in the list of a row that
     * belongs to no batch and never gets old. A table that is created again has another OID, and so starts without any.
     */
    Set<String> addColumns(Connection connection, String delivery, Table target, List<String> names)
            throws SQLException, IOException {
        try (PreparedStatement insert = connection.prepareStatement(
                "INSERT INTO " + table.sql() + " (id, delivery, first_record, rejected, loaded_at)"
                        + " VALUES (? || ?::regclass::oid::text, '', '', '[]', 'infinity')"
                        + " ON CONFLICT (id) DO UPDATE SET delivery = '' RETURNING id, rejected")) {
            insert.setString(1, "columns/" + delivery + "/");
            insert.setString(2, target.sql());
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                Set<String> known = parse(row.getString(2));
                Set<String> all = new HashSet<>(known);
                all.addAll(names);
                finish(connection, row.getString(1), all);
                return known;
            }
        }
    }

    private static Set<String> parse(String rejected) throws IOException {
        return new HashSet<>(List.of(JSON.readValue(rejected, String[].class)));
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
