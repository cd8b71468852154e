package io.millrace.delivery.destination.postgres;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Iterables;
import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.destination.Recipient.Source;
import io.millrace.delivery.format.DocumentLines;
import java.io.IOException;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The table {@code millrace_batches}, which has a row for each batch that was loaded. The row is committed together with
 * the batch and lists the rejected records, so a batch that is sent again loads nothing, and only a retry loads those. After a restore, records are sent again
 * in other batches, and are recognized by the first and last record of each row.
 *
 * <p>A record that has failed once can come again in batches that know nothing of each other: from several objects of the error output,
 * or after a restore. It therefore gets a row of its own when it is loaded.
 *
 * <p>A row also lists its dead letters, one of which may be its last record. That begins with the delivery's ID and a slash. Rows from before feature level
 * 10 have neither. If the ledger has no column for the last record, a second row has it.
 */
final class Ledger {

    private static final JsonMapper JSON = new JsonMapper();
    private static final int FETCH_ROWS = 1000;
    private static final int IDS_PER_STATEMENT = 10_000;

    /**
     * What the ledger knows about the records of a batch.
     *
     * @param missing the IDs of those that are not loaded yet, or empty if the batch is new and all must be loaded
     * @param tried how many records at the beginning of the batch an earlier one has reached
     * @param deadLetters those that the batch's row must list, because no earlier attempt has loaded them
     */
    record Claim(Optional<Set<String>> missing, int tried, List<String> deadLetters) {

        boolean isMissing(String record) {
            return Ledger.isMissing(record, missing);
        }
    }

    private final Table table;

    /** By shard, the last record of the latest batch that was beyond all others. */
    private final Map<String, String> ends = new ConcurrentHashMap<>();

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

    PositionRows positions(String deliveryId) {
        return new PositionRows(table, deliveryId);
    }

    boolean has(Connection connection, String batch) throws SQLException {
        try (PreparedStatement select = connection.prepareStatement("SELECT FROM " + table.sql() + " WHERE id = ?")) {
            select.setString(1, batch);
            try (ResultSet row = select.executeQuery()) {
                return row.next();
            }
        }
    }

    /**
     * Locks the row of a batch until the transaction ends, so a previous holder of the shard cannot load it concurrently.
     *
     * @param records the IDs of the batch's records in order; at least one
     * @param sentSince see {@link io.millrace.delivery.destination.Recipient.Batch#sentSince}
     */
    Claim claim(
            Connection connection,
            String batch,
            String delivery,
            List<String> records,
            OptionalLong sentSince,
            Source source)
            throws SQLException, IOException {
        boolean withEnd = ensureLastRecord(connection);
        String lastRecord = source.deadLetters().stream()
                .reduce(
                        records.get(records.size() - 1),
                        (one, other) -> LoadedBatches.isAfter(other, one) ? other : one);
        String end = source.deliveryId() + "/" + lastRecord;
        Optional<Set<String>> missing;
        String storedLast;
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO " + table.sql()
                + " AS batch (id, delivery, first_record" + (withEnd ? ", last_record) VALUES (?, " : ") VALUES (")
                + "?, ?, ?) ON CONFLICT (id) DO UPDATE SET loaded_at = now() RETURNING batch.rejected, "
                + lastRecordSql(withEnd))) {
            insert.setString(1, batch);
            // A retry lacks the records between its own, so it must not be found by position.
            insert.setString(2, source.isRetry() ? "" : delivery);
            insert.setString(3, records.get(0));
            if (withEnd) {
                insert.setString(4, end);
            }
            try (ResultSet row = insert.executeQuery()) {
                row.next();
                String rejected = row.getString(1);
                missing = rejected == null ? Optional.empty() : Optional.of(parse(rejected));
                storedLast = row.getString(2);
            }
        }
        if (missing.isEmpty() && !withEnd) {
            setEnd(connection, batch, end, false);
        }
        Optional<LoadedBatches> overlapping = Optional.empty();
        if (sentSince.isPresent()) {
            overlapping = Optional.of(loadedSince(connection, delivery, source, records.get(0), sentSince));
        } else if (source.isClusterRestored()) {
            overlapping = findOverlap(connection, delivery, source, records, lastRecord);
        }
        if (overlapping.isEmpty()) {
            return new Claim(
                    missing,
                    missing.isPresent() || source.isRetry() ? records.size() : 0,
                    source.deadLetters().stream()
                            .filter(id -> isMissing(id, missing))
                            .toList());
        }
        LoadedBatches loaded = overlapping.get();
        Set<String> notLoaded = missing.orElseGet(HashSet::new);
        int tried = 0;
        for (int i = 0; i < records.size(); i++) {
            String record = records.get(i);
            boolean isLoaded = loaded.contains(record) && !(source.isRetry() && loaded.failedOnlyForOtherParts(record));
            tried = isLoaded || loaded.reaches(record) ? i + 1 : tried;
            notLoaded.remove(DocumentLines.recordId(record));
            if (isLoaded) {
                notLoaded.remove(record);
            } else {
                notLoaded.add(record);
            }
        }
        if (missing.isPresent()) {
            String stored = Objects.requireNonNullElse(storedLast, "");
            int start = stored.indexOf('/') + 1;
            if (stored.isEmpty()
                    ? !loaded.reaches(lastRecord)
                    : LoadedBatches.isAfter(lastRecord, stored.substring(start))) {
                setEnd(connection, batch, stored.substring(0, start) + lastRecord, withEnd);
            }
        }
        return new Claim(
                Optional.of(notLoaded),
                tried,
                source.deadLetters().stream()
                        .filter(id -> sentSince.isPresent() || !loaded.containsAllOf(id))
                        .toList());
    }

    /**
     * Returns the batches that have records of this one, whose times say that they were not restored. That reads the whole ledger,
     * which is not needed behind a batch that was beyond all others.
     */
    private Optional<LoadedBatches> findOverlap(
            Connection connection, String delivery, Source source, List<String> records, String lastRecord)
            throws SQLException, IOException {
        String first = LoadedBatches.first(Stream.concat(source.deadLetters().stream(), Stream.of(records.get(0)))
                .toList());
        String shard = LoadedBatches.shard(first);
        if (!LoadedBatches.isAfter(first, ends.getOrDefault(shard, ""))) {
            LoadedBatches loaded = loadedSince(connection, delivery, source, first, OptionalLong.empty());
            if (loaded.reaches(first)) {
                return Stream.concat(source.deadLetters().stream(), records.stream())
                                .anyMatch(loaded::spans)
                        ? Optional.of(loaded)
                        : Optional.empty();
            }
        }
        ends.put(shard, lastRecord);
        return Optional.empty();
    }

    /** Returns the dead letters that a batch has loaded. Rows from before feature level 10 cannot tell. */
    Set<String> loadedDeadLetters(Connection connection, String delivery, Source source)
            throws SQLException, IOException {
        LoadedBatches loaded = loadedSince(
                connection, delivery, source, LoadedBatches.first(source.deadLetters()), OptionalLong.empty());
        return source.deadLetters().stream().filter(loaded::containsAllOf).collect(Collectors.toSet());
    }

    /**
     * Returns those of some retried records that a batch has loaded at what it took for their first attempt. That happens if their
     * failure has left no row, and they were sent again after a restore, or if the batch had arrived although it was given up.
     */
    Set<String> loadedAtOnce(Connection connection, String delivery, Source source, List<String> records)
            throws SQLException, IOException {
        LoadedBatches loaded =
                loadedSince(connection, delivery, source, LoadedBatches.first(records), OptionalLong.empty());
        return records.stream().filter(loaded::containsWithoutFailure).collect(Collectors.toSet());
    }

    /** Gives a batch that loads nothing its row, unless it has one. This waits for a transaction that is loading it. */
    void addEmpty(Connection connection, String batch, String delivery, Source source)
            throws SQLException, IOException {
        if (!source.deadLetters().isEmpty()) {
            List<String> first = List.of(LoadedBatches.first(source.deadLetters()));
            Source plain = new Source(source.deliveryId(), false, source.deadLetters());
            if (claim(connection, batch, delivery, first, OptionalLong.empty(), plain)
                    .missing()
                    .isEmpty()) {
                finish(connection, batch, Set.copyOf(source.deadLetters()));
            }
            return;
        }
        try (PreparedStatement insert = connection.prepareStatement("INSERT INTO " + table.sql()
                + " (id, delivery, first_record, rejected) VALUES (?, '', '', '[]') ON CONFLICT (id) DO NOTHING")) {
            insert.setString(1, batch);
            insert.executeUpdate();
        }
    }

    private static boolean isMissing(String record, Optional<Set<String>> missing) {
        return missing.isEmpty() || LoadedBatches.isListed(record, missing.get());
    }

    /** Returns those of some rows that were loaded at a later attempt. */
    Set<Row> loadedLater(Connection connection, Source source, List<Row> rows) throws SQLException {
        Set<Row> loaded = new HashSet<>();
        for (List<Row> some : Iterables.partition(rows, IDS_PER_STATEMENT)) {
            try (PreparedStatement select =
                    connection.prepareStatement("SELECT n FROM unnest(?::text[]) WITH ORDINALITY AS given (id, n) JOIN "
                            + table.sql() + " USING (id)")) {
                select.setArray(1, ownIds(connection, source, some));
                try (ResultSet row = select.executeQuery()) {
                    while (row.next()) {
                        loaded.add(some.get(row.getInt(1) - 1));
                    }
                }
            }
        }
        return loaded;
    }

    /** Records that rows were loaded at a later attempt. Of two transactions that do so at once, the second fails. */
    void addLoadedLater(Connection connection, Source source, List<Row> rows) throws SQLException {
        Collection<Row> distinct = rows.stream()
                .collect(Collectors.toMap(row -> ownId(source, row), row -> row, (first, same) -> first))
                .values();
        for (List<Row> some : Iterables.partition(distinct, IDS_PER_STATEMENT)) {
            try (PreparedStatement insert = connection.prepareStatement(
                    "INSERT INTO " + table.sql() + " (id, delivery, first_record) SELECT unnest(?::text[]), '', ''")) {
                insert.setArray(1, ownIds(connection, source, some));
                insert.executeUpdate();
            }
        }
    }

    private static Array ownIds(Connection connection, Source source, List<Row> rows) throws SQLException {
        return connection.createArrayOf(
                "text", rows.stream().map(row -> ownId(source, row)).toArray(String[]::new));
    }

    /** The payload counts, because the error output does not always tell which part of a split record it has. */
    private static String ownId(Source source, Row row) {
        Row.Origin origin = row.origin();
        byte[] hash = MessageDigests.sha256().digest(origin.record().data());
        return "record/" + source.deliveryId() + "/" + origin.id() + "/"
                + HexFormat.of().formatHex(hash, 0, Long.BYTES);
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

    /** Returns the expression for the last record of the row {@code batch}. */
    private String lastRecordSql(boolean withEnd) {
        return "COALESCE(" + (withEnd ? "batch.last_record, " : "") + "(SELECT ending.first_record FROM " + table.sql()
                + " AS ending WHERE ending.id = 'end/' || batch.id))";
    }

    /** A row without the delivery's ID may be that of another delivery, so it counts only from a time on, if one is given. */
    private LoadedBatches loadedSince(
            Connection connection, String delivery, Source source, String firstRecord, OptionalLong sinceMillis)
            throws SQLException, IOException {
        LoadedBatches loaded = new LoadedBatches(firstRecord);
        try (PreparedStatement select = connection.prepareStatement(
                "SELECT first_record, substr(ending, strpos(ending, '/') + 1), rejected FROM (SELECT first_record, "
                        + lastRecordSql(ensureLastRecord(connection)) + " AS ending, rejected, loaded_at FROM "
                        + table.sql() + " AS batch WHERE delivery = ? AND rejected IS NOT NULL) AS batches"
                        + " WHERE CASE WHEN strpos(ending, '/') > 0"
                        + " THEN split_part(ending, '/', 1) = ? AND split_part(ending, '/', 2) COLLATE \"C\" >= ?"
                        + " ELSE loaded_at >= to_timestamp(? / 1000.0) END")) {
            select.setFetchSize(FETCH_ROWS);
            select.setString(1, delivery);
            select.setString(2, source.deliveryId());
            select.setString(3, LoadedBatches.lowerBound(firstRecord));
            select.setObject(4, sinceMillis.isPresent() ? sinceMillis.getAsLong() : null, Types.BIGINT);
            try (ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    loaded.add(row.getString(1), row.getString(2), parse(row.getString(3)));
                }
            }
        }
        return loaded;
    }

    private void setEnd(Connection connection, String batch, String end, boolean withEnd) throws SQLException {
        try (PreparedStatement update = connection.prepareStatement(
                withEnd
                        ? "UPDATE " + table.sql() + " SET last_record = ? WHERE id = ?"
                        : "INSERT INTO " + table.sql() + " (first_record, id, delivery) VALUES (?, 'end/' || ?, '')"
                                + " ON CONFLICT (id) DO UPDATE SET first_record = EXCLUDED.first_record")) {
            update.setString(1, end);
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
