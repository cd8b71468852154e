package io.millrace.delivery.destination.redshift;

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
import java.util.Map;
import java.util.UUID;
import java.util.logging.Logger;
import java.util.regex.Pattern;

/**
 * Loads each object once, in a transaction that also adds its ID to the delivery's ledger table (ADR 0127).
 *
 * <p>Redshift enforces no keys, and a transaction sees the data as of its first query. The ledger is therefore locked before it is read.
 * The whole transaction is one message, so a server that freezes cannot keep that lock. SQL has no condition that could skip a COPY, so
 * an ID that is already there ends the transaction with a division by zero. After any error, the ledger decides whether the load is done.
 */
final class RedshiftWarehouse implements Warehouse {
    private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(30);
    private static final Duration RESPONSE_MARGIN = Duration.ofSeconds(10);
    private static final String S3 = "s3://";

    /** Most errors have the state XX000. Those about rows name the system table that has the details. */
    private static final Pattern BAD_ROWS = Pattern.compile("stl_load_errors|sys_load_error_detail");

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
                var unused = isLoaded(connection, new UUID(0, 0));
            } catch (SQLException missing) {
                throw notCreated;
            }
        }
    }

    @Override
    public byte[] manifest(String bucket, String key) {
        ObjectNode manifest = JsonNodeFactory.instance.objectNode();
        manifest.putArray("entries")
                .addObject()
                .put("url", S3 + bucket + "/" + key)
                .put("mandatory", true);
        return manifest.toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void load(EndpointCalls calls, UUID id, String bucket, String manifest, Compression compression) {
        try (Connection connection = connect(calls, LOAD_TIMEOUT)) {
            limitStatements(connection, LOAD_TIMEOUT);
            try {
                Database.execute(
                        connection,
                        String.join(
                                ";\n",
                                "BEGIN",
                                "LOCK " + ledger,
                                "SELECT 1 / (1 - COUNT(DISTINCT load_id))" + rowsOf(id),
                                copy.sql(S3 + bucket + "/" + manifest, compression),
                                "INSERT INTO " + ledger + " VALUES ('" + id + "', GETDATE())",
                                "COMMIT"));
            } catch (SQLException e) {
                if (!wasLoadedBefore(connection, id)) {
                    throw e;
                }
            }
        } catch (SQLException e) {
            throw new EndpointException(
                    BAD_ROWS.matcher(String.valueOf(e.getMessage())).find()
                            ? EndpointException.Kind.INVALID
                            : EndpointException.Kind.REFUSED,
                    reason(e));
        }
    }

    private boolean wasLoadedBefore(Connection connection, UUID id) {
        try {
            Database.execute(connection, "ROLLBACK");
            return isLoaded(connection, id);
        } catch (SQLException unknown) {
            return false;
        }
    }

    private boolean isLoaded(Connection connection, UUID id) throws SQLException {
        return isTrue(connection, "SELECT COUNT(*) > 0" + rowsOf(id));
    }

    private String rowsOf(UUID id) {
        return " FROM " + ledger + " WHERE load_id = '" + id + "'";
    }

    /** In the simple query mode, the driver sends several statements as one message. */
    private Connection connect(EndpointCalls calls, Duration timeout) throws SQLException {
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
