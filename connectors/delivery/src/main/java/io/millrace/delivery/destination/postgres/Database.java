package io.millrace.delivery.destination.postgres;

import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import java.io.IOException;
import java.net.InetAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;
import org.postgresql.Driver;
import org.postgresql.ssl.DefaultJavaSSLFactory;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs transactions in a database, each on a connection of its own, which a later one may reuse. Thread-safe. */
public final class Database {

    private static final Logger LOG = LoggerFactory.getLogger(Database.class);

    /**
     * The timeouts release the locks of a server that froze, and end a wait for the locks of others. A commit must be
     * durable, because the checkpoint follows it.
     */
    private static final String SETTINGS = """
            SET TRANSACTION ISOLATION LEVEL READ COMMITTED;
            SET LOCAL statement_timeout = '100s';
            SET LOCAL idle_in_transaction_session_timeout = '60s';
            SET CONSTRAINTS ALL IMMEDIATE;
            SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') = 'off'
            """;

    /** The statements of a transaction. */
    public interface Work<T> {
        T run(Connection connection) throws SQLException, IOException;
    }

    private final DatabaseUrl url;
    private final String user;
    private final String password;
    private final IdleConnections idle = new IdleConnections();

    public Database(DatabaseUrl url, String user, String password) {
        this.url = url;
        this.user = user;
        this.password = password;
    }

    /**
     * Runs and commits a transaction.
     *
     * @throws EndpointException if it is not known to be committed
     */
    public <T> T transact(EndpointCalls calls, Work<T> work) {
        List<InetAddress> addresses = calls.addresses(url.forAllowedHosts());
        try {
            Connection connection = begin(addresses);
            boolean isCommitted = false;
            try {
                T result = work.run(connection);
                connection.commit();
                isCommitted = true;
                return result;
            } finally {
                if (isCommitted) {
                    idle.keep(connection, calls);
                } else {
                    IdleConnections.close(connection);
                }
            }
        } catch (SQLException | IOException e) {
            throw new EndpointException(EndpointException.Kind.REFUSED, "PostgreSQL at " + url + ": " + reason(e));
        }
    }

    /** Opens a connection for a database with other rules, which the caller must close. Its statements commit by themselves. */
    public Connection connect(EndpointCalls calls, Map<String, String> driverOptions) throws SQLException {
        Properties properties = properties(calls.addresses(url.forAllowedHosts()));
        properties.putAll(driverOptions);
        return Objects.requireNonNull(new Driver().connect(url.jdbc(), properties));
    }

    private Connection begin(List<InetAddress> addresses) throws SQLException {
        Optional<Connection> kept = idle.take();
        if (kept.isPresent()) {
            try {
                return begin(kept.get());
            } catch (SQLException e) {
                LOG.debug("An idle connection to PostgreSQL at {} has ended, so a new one is opened", url, e);
            }
        }
        return begin(Objects.requireNonNull(new Driver().connect(url.jdbc(), properties(addresses))));
    }

    private static Connection begin(Connection connection) throws SQLException {
        try {
            connection.setAutoCommit(false);
            execute(connection, SETTINGS);
            return connection;
        } catch (SQLException e) {
            IdleConnections.close(connection);
            throw e;
        }
    }

    private Properties properties(List<InetAddress> addresses) {
        Properties properties = new Properties();
        properties.setProperty("user", user);
        // These three keep the driver from using the server's own password file and Kerberos ticket.
        properties.setProperty("password", password);
        properties.setProperty("gssEncMode", "disable");
        properties.setProperty("requireAuth", "scram-sha-256,md5,password,none");
        properties.setProperty("sslmode", url.tls() ? "verify-full" : "disable");
        properties.setProperty("sslfactory", DefaultJavaSSLFactory.class.getName());
        properties.setProperty("socketFactory", CheckedSockets.class.getName());
        properties.setProperty(
                CheckedSockets.ADDRESSES,
                addresses.stream().map(InetAddress::getHostAddress).collect(Collectors.joining(" ")));
        properties.setProperty(CheckedSockets.PORT, Integer.toString(url.port()));
        // A pooler may run each transaction in another session, which would not know statements prepared in this one.
        properties.setProperty("prepareThreshold", "0");
        properties.setProperty("socketTimeout", "110");
        properties.setProperty("tcpKeepAlive", "true");
        properties.setProperty("maxResultBuffer", "64M");
        properties.setProperty("ApplicationName", "Millrace");
        return properties;
    }

    public static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(sql);
        }
    }

    /** Returns the primary message of a failure. Its details are left out, because they quote rows. */
    public static String reason(Exception e) {
        ServerErrorMessage error = e instanceof PSQLException it ? it.getServerErrorMessage() : null;
        if (error != null) {
            return EndpointAnswer.shown(error.getMessage() + " (SQLSTATE " + error.getSQLState() + ")");
        }
        return EndpointAnswer.shown(e.getMessage() + (e.getCause() == null ? "" : " (" + e.getCause() + ")"));
    }

    @Override
    public String toString() {
        return url.toString();
    }
}
