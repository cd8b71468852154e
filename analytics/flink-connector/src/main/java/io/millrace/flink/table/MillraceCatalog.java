package io.millrace.flink.table;

import io.millrace.client.MillraceClient;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.Schema;
import io.millrace.flink.Connections;
import io.millrace.flink.Failures;
import io.millrace.flink.MillraceOptions;
import io.millrace.flink.anomaly.RandomCutForestFunction;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.ParsedSchema;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.catalog.CatalogBaseTable;
import org.apache.flink.table.catalog.CatalogFunctionImpl;
import org.apache.flink.table.catalog.CatalogTable;
import org.apache.flink.table.catalog.GenericInMemoryCatalog;
import org.apache.flink.table.catalog.ObjectPath;
import org.apache.flink.table.catalog.exceptions.CatalogException;
import org.apache.flink.table.catalog.exceptions.DatabaseNotExistException;
import org.apache.flink.table.catalog.exceptions.FunctionAlreadyExistException;
import org.apache.flink.table.catalog.exceptions.TableAlreadyExistException;
import org.apache.flink.table.catalog.exceptions.TableNotExistException;
import org.apache.flink.table.catalog.stats.CatalogColumnStatistics;
import org.apache.flink.table.catalog.stats.CatalogTableStatistics;
import org.apache.flink.table.factories.FactoryUtil;
import org.jspecify.annotations.Nullable;

/**
 * Presents each stream as a table in the database {@code streams}, with the columns of the schema that has the same
 * name, or of the subject {@code STREAM-value}. Tables, views and functions that a user creates are kept in memory, and never change the cluster.
 */
public final class MillraceCatalog extends GenericInMemoryCatalog {
    private static final String DATABASE = "streams";
    private static final Pattern STREAM_NAME = Pattern.compile("[a-zA-Z0-9_.-]{1,128}");

    private final Map<String, String> connection;
    private @Nullable MillraceClient client;

    /** @param connection the connection options of {@link MillraceOptions} */
    public MillraceCatalog(String name, Map<String, String> connection) {
        super(name, DATABASE);
        this.connection = Map.copyOf(connection);
    }

    @Override
    public void open() {
        try {
            createFunction(
                    new ObjectPath(DATABASE, RandomCutForestFunction.NAME),
                    new CatalogFunctionImpl(RandomCutForestFunction.class.getName()),
                    true);
        } catch (FunctionAlreadyExistException | DatabaseNotExistException e) {
            throw new CatalogException(e);
        }
    }

    private synchronized MillraceClient client() {
        if (client == null) {
            client = Connections.open(Configuration.fromMap(connection));
        }
        return client;
    }

    @Override
    public synchronized void close() {
        if (client != null) {
            client.close();
            client = null;
        }
    }

    @Override
    public List<String> listTables(String database) throws DatabaseNotExistException {
        Set<String> names = new TreeSet<>(super.listTables(database));
        if (database.equals(DATABASE)) {
            client().admin().listStreams().forEach(stream -> names.add(stream.name()));
        }
        return new ArrayList<>(names);
    }

    @Override
    public CatalogBaseTable getTable(ObjectPath path) throws TableNotExistException {
        if (super.tableExists(path) || !isStream(path)) {
            return super.getTable(path);
        }
        String stream = path.getObjectName();
        Optional<List<Column>> listed = find(() -> client().schemas().describe(stream))
                .map(schema -> Schema.parse(schema.columns()).columns());
        return listed.isPresent()
                ? StreamTables.of(stream, listed, connection)
                : withSubject(stream, stream + "-value")
                        .or(() -> withSubject(stream, stream))
                        .orElseGet(() -> StreamTables.of(stream, Optional.empty(), connection));
    }

    private Optional<CatalogTable> withSubject(String stream, String subject) {
        Registry registry = Subject.registry(Configuration.fromMap(connection), this::client);
        Optional<Registry.Entry> latest =
                connection.containsKey(MillraceOptions.REGISTRY_URL.key()) || isVisible(subject)
                        ? registry.latest(subject)
                        : Optional.empty();
        return latest.map(entry -> {
            Map<String, String> options = new HashMap<>(connection);
            options.put(MillraceOptions.SUBJECT.key(), subject);
            options.put(MillraceOptions.SCHEMA_ID.key(), Integer.toString(entry.id()));
            ParsedSchema schema = SchemaLoader.load(registry, entry).schema();
            return StreamTables.of(stream, columns(schema), options);
        });
    }

    /** Streams without a subject stay readable, also for users who may not describe subjects. */
    private boolean isVisible(String subject) {
        try {
            return !client().registry().versions(subject, false).isEmpty();
        } catch (MillraceException e) {
            if (Failures.isPermanent(e)) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Without columns, the table has the JSON of each record as a string. The types are derived at each start, and existing queries and
     * their saved state depend on them, so they stay those of earlier releases.
     */
    static Optional<List<Column>> columns(ParsedSchema schema) {
        try {
            List<Column> fields = SubjectColumns.of(schema, schema, "", SubjectColumns.Rules.SQL);
            return SubjectColumns.rowOfEvent(fields, RecordEnvelope.AUTO, SubjectColumns.Rules.SQL)
                    .or(() -> Optional.of(fields));
        } catch (IllegalArgumentException noTable) {
            return Optional.empty();
        }
    }

    private boolean isStream(ObjectPath path) {
        return path.getDatabaseName().equals(DATABASE)
                && STREAM_NAME.matcher(path.getObjectName()).matches()
                && find(() -> client().admin().describeStream(path.getObjectName()))
                        .isPresent();
    }

    private static <T> Optional<T> find(Supplier<T> lookup) {
        try {
            return Optional.of(lookup.get());
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.RESOURCE_NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** A table of this connector, or without one, gets the catalog's connection and, by default, the stream of its name. */
    @Override
    public void createTable(ObjectPath path, CatalogBaseTable table, boolean ignoreIfExists)
            throws TableAlreadyExistException, DatabaseNotExistException {
        Map<String, String> options = new HashMap<>(table.getOptions());
        if (table instanceof CatalogTable plain
                && options.computeIfAbsent(FactoryUtil.CONNECTOR.key(), key -> MillraceOptions.IDENTIFIER)
                        .equals(MillraceOptions.IDENTIFIER)) {
            options.putIfAbsent(MillraceOptions.STREAM.key(), path.getObjectName());
            // The catalog's credentials must not be sent to another cluster or registry.
            if (!options.containsKey(MillraceOptions.ENDPOINT.key())) {
                boolean hasOwnRegistry = options.containsKey(MillraceOptions.REGISTRY_URL.key());
                connection.forEach((key, value) -> {
                    if (!hasOwnRegistry || !key.startsWith("registry.")) {
                        options.putIfAbsent(key, value);
                    }
                });
            }
            super.createTable(path, plain.copy(options), ignoreIfExists);
        } else {
            super.createTable(path, table, ignoreIfExists);
        }
    }

    @Override
    public void dropTable(ObjectPath path, boolean ignoreIfNotExists) throws TableNotExistException {
        requireOwnTable(path);
        super.dropTable(path, ignoreIfNotExists);
    }

    @Override
    public void alterTable(ObjectPath path, CatalogBaseTable table, boolean ignoreIfNotExists)
            throws TableNotExistException {
        requireOwnTable(path);
        super.alterTable(path, table, ignoreIfNotExists);
    }

    @Override
    public void renameTable(ObjectPath path, String name, boolean ignoreIfNotExists)
            throws TableNotExistException, TableAlreadyExistException {
        requireOwnTable(path);
        super.renameTable(path, name, ignoreIfNotExists);
    }

    private void requireOwnTable(ObjectPath path) {
        if (!super.tableExists(path) && isStream(path)) {
            throw new CatalogException(path.getObjectName()
                    + " is a stream, which SQL cannot change; use 'millrace stream' or 'millrace schema'");
        }
    }

    @Override
    public CatalogTableStatistics getTableStatistics(ObjectPath path) throws TableNotExistException {
        return super.tableExists(path) ? super.getTableStatistics(path) : CatalogTableStatistics.UNKNOWN;
    }

    @Override
    public CatalogColumnStatistics getTableColumnStatistics(ObjectPath path) throws TableNotExistException {
        return super.tableExists(path) ? super.getTableColumnStatistics(path) : CatalogColumnStatistics.UNKNOWN;
    }
}
