package io.millrace.client;

/**
 * An existing table of Amazon Redshift. The delivery writes all records to its bucket, which must be in S3, and has Redshift load each
 * object once. This destination is tested against a stand-in, never against the service.
 *
 * @param url the database, such as {@code redshift://cluster.example.com:5439/shop}
 * @param table {@code TABLE} or {@code SCHEMA.TABLE}, as SQL writes it
 * @param user the user to connect as
 * @param accessKey the user's password
 * @param roleArn the role with which Redshift reads the bucket; it must be attached to the Redshift cluster
 * @param columns the columns to load, separated by commas, or an empty string for all
 * @param copyOptions the options of {@code COPY}, such as {@code JSON 'auto'}
 */
public record RedshiftDestination(
        String url, String table, String user, String accessKey, String roleArn, String columns, String copyOptions)
        implements RemoteDestination {

    /** Returns a string that omits the password, so that the password is never logged. */
    @Override
    public String toString() {
        return url + " table " + table;
    }
}
