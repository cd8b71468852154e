package io.millrace.delivery.destination.postgres;

import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.Recipient.Advance;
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
 * The rows of the {@link Ledger} that hold a delivery's {@link Positions}: {@code position/ID} has their identity, and
 * {@code position/ID/SHARD} the position of a shard. They belong to no batch, and never get old.
 */
record PositionRows(Table ledger, String deliveryId) {

    /** Returns the positions, and gives them an identity if they have none. */
    Positions read(Connection connection, Set<Integer> shards) throws SQLException {
        try (PreparedStatement insert = connection.prepareStatement(insertSql("md5(random()::text)") + " NOTHING");
                PreparedStatement select =
                        connection.prepareStatement("SELECT first_record FROM " + ledger.sql() + " WHERE id = ?")) {
            insert.setString(1, "position/" + deliveryId);
            insert.executeUpdate();
            select.setString(1, "position/" + deliveryId);
            try (ResultSet row = select.executeQuery()) {
                return new Positions(row.next() ? row.getString(1) : "", marks(connection, shards));
            }
        }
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
                update.setString(
                        1, advance.end().sequence() + "/" + advance.end().sub());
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
        return "INSERT INTO " + ledger.sql() + " (id, delivery, first_record, loaded_at) VALUES (?, '', " + value
                + ", 'infinity') ON CONFLICT (id) DO";
    }

    private String id(int shard) {
        return "position/" + deliveryId + "/" + shard;
    }

    private static Optional<Mark> parse(String text) {
        int slash = text.indexOf('/');
        return slash < 0
                ? Optional.empty()
                : Optional.of(new Mark(
                        SequenceNumber.parse(text.substring(0, slash)), Integer.parseInt(text.substring(slash + 1))));
    }
}
