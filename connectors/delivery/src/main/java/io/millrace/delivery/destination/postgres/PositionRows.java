package io.millrace.delivery.destination.postgres;

import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.Recipient.Advance;
import io.millrace.delivery.format.RetryCommit;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The rows of the {@link Ledger} that hold a delivery's {@link Positions}: {@code position/ID} has their identity,
 * {@code position/ID/SHARD} the position of a shard, and {@code position/ID/retry} the last {@link RetryCommit}. They belong to no batch, and never get old.
 */
record PositionRows(Table ledger, String deliveryId) {

    /** Returns the positions, and gives them an identity if they have none. */
    Positions read(Connection connection, Set<Integer> shards) throws SQLException {
        String identity = identity(connection);
        long retries = lastRetry(connection, identity).map(RetryCommit::number).orElse(0L);
        return new Positions(identity, marks(connection, shards), Set.of(), retries);
    }

    private String identity(Connection connection) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(insertSql("md5(random()::text)") + " NOTHING")) {
            insert.setString(1, "position/" + deliveryId);
            insert.executeUpdate();
        }
        return value(connection, "position/" + deliveryId).orElse("");
    }

    private Optional<String> value(Connection connection, String id) throws SQLException {
        try (PreparedStatement select =
                connection.prepareStatement("SELECT first_record FROM " + ledger.sql() + " WHERE id = ?")) {
            select.setString(1, id);
            try (ResultSet row = select.executeQuery()) {
                return row.next() ? Optional.of(row.getString(1)) : Optional.empty();
            }
        }
    }

    private Optional<RetryCommit> lastRetry(Connection connection, String identity) throws SQLException {
        return value(connection, retryId()).map(stored -> RetryCommit.parse(identity, stored));
    }

    /**
     * Returns the last retry of errors.
     *
     * @param text present if that is this transaction, which then gets the next number
     */
    Optional<RetryCommit> retried(Connection connection, Optional<String> text) throws SQLException {
        String identity = identity(connection);
        if (text.isPresent()) {
            try (PreparedStatement count = connection.prepareStatement(insertSql("'1/' || ?")
                    + " UPDATE SET first_record = (split_part(stored.first_record, '/', 1)::bigint + 1) || '/' || ?")) {
                count.setString(1, retryId());
                count.setString(2, text.get());
                count.setString(3, text.get());
                count.executeUpdate();
            }
        }
        return lastRetry(connection, identity);
    }

    private String retryId() {
        return "position/" + deliveryId + "/retry";
    }

    /**
     * Moves the position of a shard, and locks it until the transaction ends.
     *
     * @return whether it was beyond the required one already, so that another batch may have had the same records
     */
    boolean advance(Connection connection, Advance advance) throws SQLException {
        int shard = advance.end().shard();
        Optional<Mark> before;
        try (PreparedStatement lock =
                connection.prepareStatement(insertSql("''") + " UPDATE SET delivery = '' RETURNING first_record")) {
            lock.setString(1, id(shard));
            try (ResultSet row = lock.executeQuery()) {
                row.next();
                before = parse(row.getString(1));
            }
        }
        Map<Integer, Mark> marks = marks(
                connection,
                advance.required().stream()
                        .map(Mark::shard)
                        .filter(it -> it != shard)
                        .collect(Collectors.toSet()));
        before.ifPresent(it -> marks.put(shard, it));
        new Positions("", marks).require(advance.required());
        if (before.isEmpty() || before.get().isBefore(advance.end())) {
            try (PreparedStatement update =
                    connection.prepareStatement("UPDATE " + ledger.sql() + " SET first_record = ? WHERE id = ?")) {
                update.setString(1, advance.end().text());
                update.setString(2, id(shard));
                update.executeUpdate();
            }
        }
        return before.isPresent() && !advance.required().contains(before.get());
    }

    private Map<Integer, Mark> marks(Connection connection, Set<Integer> shards) throws SQLException {
        Map<Integer, Mark> marks = new HashMap<>();
        if (shards.isEmpty()) {
            return marks;
        }
        try (PreparedStatement select =
                connection.prepareStatement("SELECT first_record FROM " + ledger.sql() + " WHERE id = ANY (?)")) {
            select.setArray(
                    1,
                    connection.createArrayOf(
                            "text", shards.stream().map(this::id).toArray(String[]::new)));
            try (ResultSet row = select.executeQuery()) {
                while (row.next()) {
                    parse(row.getString(1)).ifPresent(mark -> marks.put(mark.shard(), mark));
                }
            }
        }
        return marks;
    }

    private String insertSql(String value) {
        return "INSERT INTO " + ledger.sql() + " AS stored (id, delivery, first_record, loaded_at) VALUES (?, '', "
                + value + ", 'infinity') ON CONFLICT (id) DO";
    }

    private String id(int shard) {
        return "position/" + deliveryId + "/" + shard;
    }

    private static Optional<Mark> parse(String text) {
        return text.contains("/") ? Optional.of(Mark.parse(text)) : Optional.empty();
    }
}
