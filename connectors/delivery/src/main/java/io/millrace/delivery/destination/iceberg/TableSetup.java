package io.millrace.delivery.destination.iceberg;

import io.millrace.common.error.SafeText;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.PrimaryKey;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.parquet.TableRows;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.Schema;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.UpdateSchema;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates a delivery's table and evolves its schema. Several servers may do so at once. Thread-safe. */
final class TableSetup {

    private static final Logger LOG = LoggerFactory.getLogger(TableSetup.class);
    private static final int MAX_CONFLICTS = 20;
    private static final String SNAPSHOT_AGE = Long.toString(Duration.ofDays(1).toMillis());
    private static final String SHARD_METRICS =
            TableProperties.METRICS_MODE_COLUMN_CONF_PREFIX + TableRows.METADATA.name() + ".shard";
    private static final Map<String, String> NEW_TABLE_PROPERTIES = Map.of(
            TableProperties.FORMAT_VERSION,
            "2",
            TableProperties.METADATA_DELETE_AFTER_COMMIT_ENABLED,
            "true",
            // The default keeps 16 characters, in which shard IDs do not differ.
            SHARD_METRICS,
            "full",
            TableProperties.PARQUET_COMPRESSION,
            "snappy");

    private final TableDefinition definition;
    private final TableCatalog catalog;
    private final TableFiles files;

    TableSetup(TableDefinition definition, TableCatalog catalog, TableFiles files) {
        this.definition = definition;
        this.catalog = catalog;
        this.files = files;
    }

    void createIfMissing() {
        if (catalog.load().isPresent()) {
            return;
        }
        List<Column> columns = TableLayout.withMetadata(definition
                .columns()
                .orElseThrow(() -> new TableException("the catalog has no table "
                        + definition.options().getName() + "; create it, or give the delivery a schema")));
        Schema schema = new Schema(
                ColumnTypes.toIceberg(new ColumnType.Group(columns), new AtomicInteger(), definition.catalog())
                        .asStructType()
                        .fields());
        List<String> terms = definition.options().getPartitionByList();
        PrimaryKey key = definition.key();
        schema = TableKey.declared(schema, key.columns());
        // The row of a key would move with the time of its last change.
        PartitionSpec partitions = key.isPresent() && terms.isEmpty()
                ? PartitionSpec.unpartitioned()
                : PartitionTerms.spec(terms, schema, definition.catalog());
        if (!definition.options().getLocation().isEmpty()) {
            var unused = files.locate(definition.options().getLocation() + "/");
        }
        Map<String, String> properties = new HashMap<>(NEW_TABLE_PROPERTIES);
        if (!files.isManaged()) {
            properties.putAll(Compaction.NEW_TABLE_PROPERTIES);
        }
        try {
            catalog.create(schema, partitions, properties);
        } catch (TableException e) {
            if (catalog.load().isEmpty()) {
                throw e;
            }
        }
    }

    /** Returns the current metadata. A table that was dropped is not created again, because its rows would be missing unnoticed. */
    TableMetadata load() {
        return catalog.load()
                .orElseThrow(
                        () -> new TableException("the catalog no longer has the table; restore it, or pause and resume"
                                + " the delivery to continue in a new one"));
    }

    /** Changes the table as the delivery's columns require, and returns the layout of its rows. */
    TableLayout evolve() {
        for (int attempt = 0; attempt < MAX_CONFLICTS; attempt++) {
            TableMetadata base = load();
            SchemaEvolution evolution = TableLayout.evolution(definition, base);
            if (evolution.changes().isEmpty()) {
                AmazonTables.warnings(definition.catalog(), withoutOwnSnapshotAge(base))
                        .forEach(warning ->
                                LOG.warn("The table {} {}", definition.options().getName(), SafeText.of(warning)));
                if (!evolution.dropped().isEmpty()) {
                    LOG.warn(
                            "Delivery {} leaves out {}, because the table has dropped these columns; add them to the table to deliver them",
                            SafeText.of(definition.delivery().getName()),
                            evolution.dropped());
                }
                return new TableLayout(evolution, base, definition);
            }
            Draft draft = new Draft(base, files, 0);
            UpdateSchema update = draft.table().updateSchema();
            evolution.changes().forEach(change -> change.accept(update));
            update.commit();
            var unused = catalog.commit(base, draft.current());
        }
        throw new TableException("the columns cannot be changed, because other writers keep changing the table");
    }

    /** Version 0.2.0 gave every new table this property, with which S3 Tables expires no snapshots. */
    private TableMetadata withoutOwnSnapshotAge(TableMetadata table) {
        if (definition.catalog() != CatalogKind.S3_TABLES
                || !table.properties().containsKey(SHARD_METRICS)
                || !SNAPSHOT_AGE.equals(table.properties().get(TableProperties.MAX_SNAPSHOT_AGE_MS))) {
            return table;
        }
        TableMetadata next = TableMetadata.buildFrom(table)
                .removeProperties(Set.of(TableProperties.MAX_SNAPSHOT_AGE_MS))
                .build();
        return catalog.commit(table, next) ? next : table;
    }
}
