package io.millrace.delivery.destination.iceberg;

import io.millrace.common.env.RandomSource;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.destination.postgres.Database;
import io.millrace.delivery.destination.postgres.DatabaseUrl;
import io.millrace.workers.http.EndpointException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.Schema;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableMetadataParser;
import org.apache.iceberg.TableProperties;
import org.jspecify.annotations.Nullable;

/**
 * A table in the layout of Iceberg's JDBC catalog. Iceberg's own client is not used, because it would connect to hosts that
 * {@code delivery.allowed-hosts} has not checked.
 */
final class PostgresCatalog implements TableCatalog {

    private static final String DEFAULT_NAME = "millrace";
    private static final Pattern VERSION = Pattern.compile(".*/(\\d{1,9})-[^/]*");
    private static final String THIS_TABLE = " WHERE catalog_name = ? AND table_namespace = ? AND table_name = ?";
    /** Concurrent statements would fail on each other's new tables without the lock. */
    private static final String CREATE_CATALOG = """
            SELECT pg_advisory_xact_lock(hashtext('iceberg_tables'));
            CREATE TABLE IF NOT EXISTS iceberg_tables (
              catalog_name varchar(255) NOT NULL, table_namespace varchar(255) NOT NULL, table_name varchar(255) NOT NULL,
              metadata_location varchar(1000), previous_metadata_location varchar(1000), iceberg_type varchar(5),
              PRIMARY KEY (catalog_name, table_namespace, table_name));
            CREATE TABLE IF NOT EXISTS iceberg_namespace_properties (
              catalog_name varchar(255) NOT NULL, namespace varchar(255) NOT NULL, property_key varchar(255),
              property_value varchar(1000), PRIMARY KEY (catalog_name, namespace, property_key))
            """;

    private final Database database;
    private final TableDefinition table;
    private final String catalogName;
    private final String defaultBucket;
    private final TableSink.Context context;
    private final TableFiles files;
    private final RandomSource random;
    /** Metadata files never change, so the last one is read only once. */
    private volatile @Nullable TableMetadata cached;

    PostgresCatalog(
            DatabaseUrl url,
            CatalogSettings settings,
            TableDefinition table,
            String bucket,
            TableSink.Context context) {
        database = new Database(url, settings.user(), settings.accessKey());
        this.table = table;
        this.context = context;
        random = context.environment().random("iceberg-metadata");
        catalogName = settings.warehouse().isEmpty() ? DEFAULT_NAME : settings.warehouse();
        defaultBucket = bucket;
        files = new TableFiles(context.places(), table.deliveryId(), false);
    }

    @Override
    public Optional<TableMetadata> load() {
        TableMetadata known = cached;
        Optional<String> location = transact(connection -> hasCatalog(connection)
                ? query(connection, "SELECT metadata_location FROM iceberg_tables" + THIS_TABLE, key())
                : Optional.empty());
        Optional<TableMetadata> metadata = location.map(it ->
                known != null && it.equals(known.metadataFileLocation()) ? known : TableMetadataParser.read(files, it));
        cached = metadata.orElse(null);
        return metadata;
    }

    private static boolean hasCatalog(Connection connection) throws SQLException {
        return query(connection, "SELECT to_regclass('iceberg_tables')::text", List.of())
                .isPresent();
    }

    @Override
    public void create(Schema schema, PartitionSpec partitions, Map<String, String> properties) {
        String location = table.location(context.places(), defaultBucket);
        String file = write(TableMetadata.newTableMetadata(schema, partitions, location, properties), 0);
        boolean isCreated = transact(connection -> {
            if (!hasCatalog(connection)) {
                Database.execute(connection, CREATE_CATALOG);
            }
            return update(
                    connection,
                    "INSERT INTO iceberg_tables (metadata_location, catalog_name, table_namespace, table_name)"
                            + " VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING",
                    key(file));
        });
        if (!isCreated) {
            files.discard(file);
        }
    }

    @Override
    public boolean commit(TableMetadata base, TableMetadata next) {
        String previous = base.metadataFileLocation();
        Matcher version = VERSION.matcher(previous);
        String file = write(next, version.matches() ? Integer.parseInt(version.group(1)) + 1 : 0);
        List<String> values = new ArrayList<>(key(file, previous));
        values.add(previous);
        boolean isCommitted = transact(connection -> update(
                connection,
                "UPDATE iceberg_tables SET metadata_location = ?, previous_metadata_location = ?" + THIS_TABLE
                        + " AND metadata_location = ?",
                values));
        if (!isCommitted) {
            files.discard(file); // Statements are never repeated, so this conflict is definite.
        } else if (next.propertyAsBoolean(TableProperties.METADATA_DELETE_AFTER_COMMIT_ENABLED, false)) {
            deleteOldMetadata(base, next);
        }
        return isCommitted;
    }

    private void deleteOldMetadata(TableMetadata base, TableMetadata next) {
        base.previousFiles().stream()
                .filter(entry -> !next.previousFiles().contains(entry))
                .map(TableMetadata.MetadataLogEntry::file)
                .filter(file -> file.startsWith(TableFiles.metadataFolder(next)) && file.endsWith(".metadata.json"))
                .forEach(files::discard);
    }

    private String write(TableMetadata metadata, int version) {
        // The name tells writers and readers whether the file is compressed.
        boolean isCompressed = "gzip".equalsIgnoreCase(metadata.property(TableProperties.METADATA_COMPRESSION, ""));
        String file = TableFiles.metadataFolder(metadata)
                + String.format(Locale.ROOT, "%05d-%s", version, new UUID(random.nextLong(), random.nextLong()))
                + (isCompressed ? ".gz.metadata.json" : ".metadata.json");
        TableMetadataParser.overwrite(metadata, files.newOutputFile(file));
        return file;
    }

    /** Returns some values, followed by the primary key of the table's row. */
    private List<String> key(String... first) {
        return Stream.concat(
                        Stream.of(first), Stream.of(catalogName, String.join(".", table.namespace()), table.name()))
                .toList();
    }

    private <T> T transact(Database.Work<T> work) {
        try {
            return database.transact(context.calls(), work);
        } catch (EndpointException e) {
            throw new TableException(String.valueOf(e.getMessage()), e);
        }
    }

    private static Optional<String> query(Connection connection, String sql, List<String> values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(statement, values);
            try (ResultSet rows = statement.executeQuery()) {
                return rows.next() ? Optional.ofNullable(rows.getString(1)) : Optional.empty();
            }
        }
    }

    private static boolean update(Connection connection, String sql, List<String> values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            bind(statement, values);
            return statement.executeUpdate() == 1;
        }
    }

    private static void bind(PreparedStatement statement, List<String> values) throws SQLException {
        for (int i = 0; i < values.size(); i++) {
            statement.setString(i + 1, values.get(i));
        }
    }
}
