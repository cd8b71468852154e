package io.millrace.client;

import java.util.List;

/**
 * An Apache Iceberg table that receives each record as a row, exactly once. The delivery must have the format
 * {@link DeliveryFormat#JSON}. If it has a schema, the table is created and its columns are extended as needed. Otherwise the
 * table must exist.
 *
 * @param catalog the catalog of the table
 * @param table {@code NAMESPACE.TABLE}
 * @param partitionBy the partitioning of a new table, such as {@code day(placed)}, {@code region} or {@code bucket(16, id)};
 *     {@code none} for no partitions, or an empty list for the day of arrival (none with a key, and in Glue and S3 Tables)
 * @param location the location of a new table, such as {@code s3://lake/orders}, or an empty string for the default
 * @param keyColumns the columns by which records insert, update and delete rows, or an empty list to only append rows
 * @param keyFormat how the keys of tombstones are encoded
 */
public record IcebergDestination(
        Catalog catalog,
        String table,
        List<String> partitionBy,
        String location,
        List<String> keyColumns,
        KeyFormat keyFormat)
        implements RemoteDestination {

    /**
     * A catalog of Iceberg tables. An empty string selects the default of a component.
     *
     * @param url the URL of a REST catalog, or {@code postgresql://HOST[:PORT]/DATABASE} for a JDBC catalog
     * @param user the PostgreSQL user or the OAuth client ID
     * @param accessKey the user's password or client secret; without a user, a bearer token
     * @param warehouse the warehouse of a REST catalog, or the name of a JDBC catalog
     * @param oauthUrl the token endpoint, if it is not the catalog's own
     * @param oauthScope the scope that the OAuth client requests
     */
    public record Catalog(
            String url, String user, String accessKey, String warehouse, String oauthUrl, String oauthScope) {

        /** The catalog that the server setting {@code delivery.iceberg.catalog} names. */
        public static final Catalog DEFAULT = new Catalog("", "", "", "", "", "");

        /** Returns a string that omits the access key, so that it is never logged. */
        @Override
        public String toString() {
            return url.isEmpty() ? "the default catalog" : url;
        }
    }

    /**
     * Creates a destination, with copies of the lists.
     *
     * @param catalog the catalog of the table
     * @param table {@code NAMESPACE.TABLE}
     * @param partitionBy the partitioning of a new table
     * @param location the location of a new table
     * @param keyColumns the columns of the key
     * @param keyFormat the format of keys
     */
    public IcebergDestination {
        partitionBy = List.copyOf(partitionBy);
        keyColumns = List.copyOf(keyColumns);
    }

    /**
     * Creates a destination that only appends rows.
     *
     * @param catalog the catalog of the table
     * @param table {@code NAMESPACE.TABLE}
     * @param partitionBy the partitioning of a new table
     * @param location the location of a new table
     */
    public IcebergDestination(Catalog catalog, String table, List<String> partitionBy, String location) {
        this(catalog, table, partitionBy, location, List.of(), KeyFormat.AUTO);
    }

    /**
     * Creates a destination with the default partitioning and location.
     *
     * @param catalog the catalog of the table
     * @param table {@code NAMESPACE.TABLE}
     */
    public IcebergDestination(Catalog catalog, String table) {
        this(catalog, table, List.of(), "");
    }

    /**
     * Returns a destination whose table has the current row of each key.
     *
     * @param columns the columns of the primary key
     * @return a copy with that key
     */
    public IcebergDestination withPrimaryKey(String... columns) {
        return new IcebergDestination(catalog, table, partitionBy, location, List.of(columns), keyFormat);
    }

    @Override
    public String url() {
        return catalog.url();
    }

    @Override
    public String accessKey() {
        return catalog.accessKey();
    }
}
