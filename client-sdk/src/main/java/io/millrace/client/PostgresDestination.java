package io.millrace.client;

/**
 * A PostgreSQL table that receives each record as a row. The delivery must have the format {@link DeliveryFormat#JSON} and
 * a schema, which names the columns.
 *
 * @param url the database, such as {@code postgresql://db.example.com:5432/shop}; append {@code ?sslmode=disable} to
 *     connect without TLS
 * @param table {@code TABLE} or {@code NAMESPACE.TABLE}, in the letter case that the database has
 * @param user the user to connect as
 * @param accessKey the user's password, or an empty string if none is required
 */
public record PostgresDestination(String url, String table, String user, String accessKey)
        implements RemoteDestination {

    /** Returns a string that omits the password, so that the password is never logged. */
    @Override
    public String toString() {
        return url + " table " + table;
    }
}
