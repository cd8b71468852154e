package io.millrace.client;

import java.util.List;

/**
 * A PostgreSQL table that receives each record as a row. The delivery must have the format {@link DeliveryFormat#JSON} and
 * a schema, which names the columns.
 *
 * @param url the database, such as {@code postgresql://db.example.com:5432/shop}; append {@code ?sslmode=disable} to
 *     connect without TLS
 * @param table {@code TABLE} or {@code NAMESPACE.TABLE}, in the letter case that the database has
 * @param user the user to connect as
 * @param accessKey the user's password, or an empty string if none is required
 * @param keyColumns the columns by which records insert, update and delete rows, or an empty list to only insert rows; the
 *     table needs a primary key or unique index on exactly these columns
 * @param keyFormat how the keys of tombstones are encoded
 */
public record PostgresDestination(
        String url, String table, String user, String accessKey, List<String> keyColumns, KeyFormat keyFormat)
        implements RemoteDestination {

    /**
     * Creates a destination, with a copy of the key's columns.
     *
     * @param url the database
     * @param table the table
     * @param user the user to connect as
     * @param accessKey the user's password
     * @param keyColumns the columns of the key
     * @param keyFormat the format of keys
     */
    public PostgresDestination {
        keyColumns = List.copyOf(keyColumns);
    }

    /**
     * Creates a destination that detects the format of keys.
     *
     * @param url the database
     * @param table the table
     * @param user the user to connect as
     * @param accessKey the user's password
     * @param keyColumns the columns of the key
     */
    public PostgresDestination(String url, String table, String user, String accessKey, List<String> keyColumns) {
        this(url, table, user, accessKey, keyColumns, KeyFormat.AUTO);
    }

    /**
     * Creates a destination that only inserts rows.
     *
     * @param url the database
     * @param table the table
     * @param user the user to connect as
     * @param accessKey the user's password
     */
    public PostgresDestination(String url, String table, String user, String accessKey) {
        this(url, table, user, accessKey, List.of());
    }

    /** Returns a string that omits the password, so that the password is never logged. */
    @Override
    public String toString() {
        return url + " table " + table + (keyColumns.isEmpty() ? "" : " key " + String.join(",", keyColumns));
    }
}
