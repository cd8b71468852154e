package io.millrace.gateway.operation.firehose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.RecordFormat;
import java.util.List;

/**
 * Converts the Iceberg destinations of the Firehose API to and from delivery specifications. The table is in the servers' own
 * catalog, and has its own columns.
 */
final class IcebergDestinations {

    private static final String TABLES = "DestinationTableConfigurationList";
    private static final String DATABASE = "DestinationDatabaseName";
    private static final String TABLE = "DestinationTableName";
    private static final String CATALOG = "CatalogConfiguration";
    private static final String APPEND_ONLY = "AppendOnly";

    private IcebergDestinations() {}

    /** Puts the members that are given into a specification. */
    static void apply(Input given, DeliverySpec.Builder spec) {
        for (String feature : List.of("SchemaEvolutionConfiguration", "TableCreationConfiguration")) {
            if (given.structure(feature).flag("Enabled")) {
                throw Failures.invalid(feature + " is not supported: create and change the table in its catalog, or use"
                        + " `millrace delivery create --iceberg` with a schema.");
            }
        }
        if (given.structure(CATALOG).has("WarehouseLocation")) {
            throw Failures.invalid(
                    "WarehouseLocation is not supported: the table must exist, and has its own location.");
        }
        if (given.text("S3BackupMode").equals("AllData")) {
            throw Failures.invalid("S3BackupMode AllData is not supported for Iceberg tables: use FailedDataOnly.");
        }
        IcebergTable.Builder table =
                spec.setFormat(RecordFormat.FORMAT_JSON).getHttpBuilder().getIcebergBuilder();
        if (given.has(TABLES) || table.getName().isEmpty()) {
            table.setName(tableName(given.structures(TABLES)));
        }
        if (given.has(CATALOG)) {
            table.setCatalogArn(given.structure(CATALOG).text("CatalogARN"));
        }
        if (given.has(APPEND_ONLY)) {
            table.setAppendOnly(given.flag(APPEND_ONLY));
        }
        HttpEndpoints.applyShared(given, "S3Configuration", spec);
    }

    private static String tableName(List<Input> tables) {
        if (tables.size() != 1) {
            throw Failures.invalid(TABLES + " has " + tables.size() + " tables, but records cannot be routed to tables."
                    + " Specify exactly one, and create a delivery stream for each table.");
        }
        Input table = tables.get(0);
        if (!table.texts("UniqueKeys").isEmpty()) {
            throw Failures.invalid("UniqueKeys is not supported: Firehose's operations cannot be routed. Use"
                    + " `millrace delivery create --iceberg` with --primary-key.");
        }
        if (table.has("PartitionSpec")) {
            throw Failures.invalid(
                    "PartitionSpec is not supported: the table must exist, and has its own partitioning.");
        }
        if (!table.text("S3ErrorOutputPrefix").isEmpty()) {
            throw Failures.invalid("S3ErrorOutputPrefix is not supported: use ErrorOutputPrefix of S3Configuration.");
        }
        return table.text(DATABASE) + "." + table.text(TABLE);
    }

    /** Returns the IcebergDestinationDescription. */
    static ObjectNode tree(DeliverySpec spec) {
        IcebergTable table = spec.getHttp().getIceberg();
        int dot = table.getName().lastIndexOf('.');
        ObjectNode tree = NamedOperation.output().put(APPEND_ONLY, table.getAppendOnly());
        tree.putArray(TABLES)
                .addObject()
                .put(DATABASE, table.getName().substring(0, dot))
                .put(TABLE, table.getName().substring(dot + 1));
        tree.putObject(CATALOG).put("CatalogARN", table.getCatalogArn());
        HttpEndpoints.showShared(tree, spec);
        return tree.put("S3BackupMode", "FailedDataOnly");
    }
}
