package io.millrace.delivery.destination.redshift;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.delivery.destination.Warehouse;
import io.millrace.delivery.destination.postgres.Database;
import io.millrace.delivery.format.Compression;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Loads objects once, in a transaction that also adds their IDs to the delivery's ledger table.
 *
 * <p>Redshift enforces no keys, and a transaction sees the data as of its first query. The ledger is therefore locked before it is read.
 * The whole transaction is one message, so a server that freezes cannot keep that lock. SQL has no condition that could skip a COPY, so
 * an ID that is already there ends the transaction with a division by zero. After any error, the ledger decides whether the load is done.
 *
 * <p>A repeated load appears in Redshift's logs as that division. An ID covers the first and the last record, so a restore can repeat
 * rows. The ledger of PostgreSQL deliveries would need ON CONFLICT and {@code jsonb}, and with one ledger for all deliveries, they would
 * wait for each other's loads. Rejected rows are not retried, because one bad record would stop its shard.
 */
final class RedshiftWarehouse implements Warehouse {
    private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(30);
    private static final Duration RESPONSE_MARGIN = Duration.ofSeconds(10);
    private static final String S3 = "s3://";

    /** Most errors have the state XX000. Those about rows name the system table that has the details. */
    private static final Pattern BAD_ROWS = Pattern.compile("stl_load_errors|sys_load_error_detail");

    /** How the driver rejects Redshift's request for a SHA-256 digest. */
    private static final Pattern UNKNOWN_LOGIN = Pattern.compile("authentication type 13\\b");

    private static final String INVALID_AUTHORIZATION = "28";

    /** The driver would warn of Redshift's old version number at each load. A logger keeps its filter only while it is referenced. */
    private static final Logger DRIVER_LOG = Logger.getLogger("org.postgresql.jdbc.PgConnection");

    static {
        DRIVER_LOG.setFilter(entry -> !String.valueOf(entry.getMessage()).startsWith("Unsupported Server Version"));
    }

    private final Database database;
    private final CopyCommand copy;
    private final String ledger;

    RedshiftWarehouse(Database database, CopyCommand copy, String deliveryId) {
        this.database = database;
        this.copy = copy;
        ledger = copy.schema() + "millrace_loads_" + deliveryId;
    }

    @Override
    public void check(EndpointCalls calls, String bucketUri) {
        if (!bucketUri.startsWith(S3)) {
            throw new IllegalArgumentException(
                    "Redshift reads only from S3, but the bucket is a directory; choose a bucket that delivery.places has in S3");
        }
        try (Connection connection = connect(calls, CHECK_TIMEOUT)) {
            limitStatements(connection, CHECK_TIMEOUT);
            if (!isTrue(
                    connection, "SELECT has_table_privilege(" + CopyCommand.literal(copy.table()) + ", 'insert')")) {
                throw new IllegalArgumentException(
                        "the user may not load the table " + copy.table() + "; grant INSERT on it");
            }
            createLedger(connection);
        } catch (SQLException e) {
            throw new IllegalArgumentException(
                    reason(e) + "; the table must exist, and the user must be able to log in and to create or use "
                            + ledger,
                    e);
        }
    }

    /** Another server may create it at the same time, or an administrator may have done so for a user who cannot. */
    private void createLedger(Connection connection) throws SQLException {
        try {
            Database.execute(
                    connection,
                    "CREATE TABLE IF NOT EXISTS " + ledger
                            + " (load_id CHAR(36) NOT NULL, loaded_at TIMESTAMP NOT NULL)");
        } catch (SQLException notCreated) {
            try {
                var unused = loaded(connection, List.of(new UUID(0, 0)));
            } catch (SQLException missing) {
                throw notCreated;
            }
        }
    }

    @Override
    public byte[] manifest(String bucket, List<String> keys) {
        ObjectNode manifest = JsonNodeFactory.instance.objectNode();
        ArrayNode entries = manifest.putArray("entries");
        keys.forEach(
                key -> entries.addObject().put("url", S3 + bucket + "/" + key).put("mandatory", true));
        return manifest.toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public Set<UUID> load(
            EndpointCalls calls, List<UUID> ids, String bucket, String manifest, Compression compression) {
        try (Connection connection = connect(calls, LOAD_TIMEOUT)) {
            limitStatements(connection, LOAD_TIMEOUT);
            try {
                Database.execute(
                        connection,
                        String.join(
                                ";\n",
                                "BEGIN",
                                "LOCK " + ledger,
                                // The inner quotient of integers is zero unless the count is.
                                "SELECT 1 / (1 / (1 + COUNT(*)))" + rowsOf(ids),
                                copy.sql(S3 + bucket + "/" + manifest, compression),
                                "INSERT INTO " + ledger + " VALUES " + joined(ids, "('%s', GETDATE())"),
                                "COMMIT"));
                return Set.copyOf(ids);
            } catch (SQLException e) {
                Set<UUID> before = loadedBefore(connection, ids);
                if (before.isEmpty()) {
                    throw e;
                }
                return before;
            }
        } catch (SQLException e) {
            throw new EndpointException(
                    BAD_ROWS.matcher(String.valueOf(e.getMessage())).find()
                            ? EndpointException.Kind.INVALID
                            : EndpointException.Kind.REFUSED,
                    reason(e));
        }
    }

    private Set<UUID> loadedBefore(Connection connection, List<UUID> ids) {
        try {
            Database.execute(connection, "ROLLBACK");
            return loaded(connection, ids);
        } catch (SQLException unknown) {
            return Set.of();
        }
    }

    private Set<UUID> loaded(Connection connection, List<UUID> ids) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            Set<UUID> loaded = new HashSet<>();
            try (ResultSet row = statement.executeQuery("SELECT load_id" + rowsOf(ids))) {
                while (row.next()) {
                    loaded.add(UUID.fromString(row.getString(1)));
                }
            }
            return loaded;
        }
    }

    private String rowsOf(List<UUID> ids) {
        return " FROM " + ledger + " WHERE load_id IN (" + joined(ids, "'%s'") + ")";
    }

    private static String joined(List<UUID> ids, String pattern) {
        return ids.stream().map(id -> pattern.replace("%s", id.toString())).collect(Collectors.joining(", "));
    }

    /** In the simple query mode, the driver sends several statements as one message. */
    private Connection connect(EndpointCalls calls, Duration timeout) throws SQLException {
        try {
            return connectWithPassword(calls, timeout);
        } catch (SQLException e) {
            throw explained(e);
        }
    }

    /** Redshift has a login of its own for passwords that it stores with SHA-256, and PostgreSQL's driver does not know that. */
    private static SQLException explained(SQLException e) {
        String fix = "; set the password again without 'sha256|', so that Redshift stores it with MD5";
        if (UNKNOWN_LOGIN.matcher(String.valueOf(e.getMessage())).find()) {
            return new SQLException("the user has a SHA-256 password, with which deliveries cannot log in" + fix);
        }
        return String.valueOf(e.getSQLState()).startsWith(INVALID_AUTHORIZATION)
                ? new SQLException(
                        Database.reason(e) + ". If the password is right, the user may have a SHA-256 password" + fix)
                : e;
    }

    private Connection connectWithPassword(EndpointCalls calls, Duration timeout) throws SQLException {
        return database.connect(
                calls,
                Map.of(
                        "preferQueryMode",
                        "simple",
                        "socketTimeout",
                        Long.toString(timeout.plus(RESPONSE_MARGIN).toSeconds())));
    }

    private static void limitStatements(Connection connection, Duration timeout) throws SQLException {
        Database.execute(connection, "SET statement_timeout TO " + timeout.toMillis());
    }

    private static boolean isTrue(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            try (ResultSet row = statement.executeQuery(query)) {
                return row.next() && row.getBoolean(1);
            }
        }
    }

    private String reason(SQLException e) {
        return "Redshift at " + database + ": " + Database.reason(e);
    }
}
