package io.millrace.delivery.destination.iceberg;

import static org.apache.iceberg.types.Types.NestedField.optional;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.delivery.destination.CatalogKind;
import java.util.Map;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.Schema;
import org.apache.iceberg.SnapshotParser;
import org.apache.iceberg.SnapshotRef;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.types.Types;
import org.junit.jupiter.api.Test;

class AmazonTablesTest {

    @Test
    void whatBlocksTheMaintenanceOfS3TablesOrAthenaIsNamed() {
        TableMetadata table = TableMetadata.buildFrom(TableMetadata.newTableMetadata(
                        new Schema(
                                optional(1, "who", Types.StructType.of(optional(2, "userId", Types.LongType.get())))),
                        PartitionSpec.unpartitioned(),
                        "s3://lake/orders",
                        Map.of("history.expire.max-snapshot-age-ms", "1", "history.expire.min-snapshots-to-keep", "1")))
                .setBranchSnapshot(
                        SnapshotParser.fromJson(
                                "{\"snapshot-id\": 1, \"sequence-number\": 1, \"timestamp-ms\": 1, \"manifest-list\": \"list\"}"),
                        SnapshotRef.MAIN_BRANCH)
                .setRef("audit", SnapshotRef.tagBuilder(1).build())
                .build();
        assertThat(AmazonTables.warnings(CatalogKind.S3_TABLES, table))
                .hasSize(4)
                .asString()
                .contains("max-snapshot-age-ms", "min-snapshots-to-keep", "tag or branch audit", "[who.userId]");
        assertThat(AmazonTables.warnings(CatalogKind.GLUE, table)).isEmpty();
    }

    @Test
    void metadataNearTheLimitIsNamed() {
        assertThat(AmazonTables.sizeWarning(CatalogKind.GLUE, 16_000_000).orElseThrow())
                .contains("16 MB", "20 MB");
        assertThat(AmazonTables.sizeWarning(CatalogKind.GLUE, 12_000_000)).isEmpty();
        assertThat(AmazonTables.sizeWarning(CatalogKind.STANDARD, 16_000_000)).isEmpty();
    }
}
