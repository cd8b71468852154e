package io.millrace.delivery.shard;

import static org.apache.iceberg.types.Types.NestedField.optional;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.TableSink;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.iceberg.Schema;
import org.apache.iceberg.SnapshotParser;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.catalog.Namespace;
import org.apache.iceberg.types.Types;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** With the default settings, a delivery keeps the rules of Glue and S3 Tables. {@link IcebergDeliveryTest} also runs against both. */
class AmazonCatalogsTest {

    private static final Duration WEEK = Duration.ofDays(7);

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private TestLake lake = new TestLake("id integer");
    private long offset;

    /** Starts a server, which commits one record. */
    private void deliver(String payload) {
        environment.runFor(Duration.ofMillis(1));
        TestLake.Server server = lake.server(environment, lake.catalog, () -> {}, Runnable::run, 64 << 20);
        server.sink().create();
        ConsumerRecord record =
                TestLake.record(0, ++offset, 0, environment.time().wallMillis(), payload.replace('\'', '"'));
        RecordConverter converter =
                new RecordConverter(server.parts(), List.of(), server.sink().open());
        server.sink()
                .append(List.of(
                        new TableSink.Segment(TableSink.Entry.of(record, converter.contents(record)), record, 0)));
        assertThat(lake.errors()).isEmpty();
    }

    private String rows() {
        return lake.rows().toString().replaceAll("\\s+", " ");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            glue,     '',                                                    GLUE
            glue,     123456789012:s3tablescatalog/lake,                     S3_TABLES
            s3tables, arn:aws-cn:s3tables:cn-north-1:123456789012:bucket/b,  S3_TABLES
            s3tables, s3://seaweed/,                                         STANDARD
            '',       123456789012,                                          STANDARD
            """)
    void theSettingsIdentifyTheCatalog(String signingName, String warehouse, CatalogKind kind) {
        assertThat(CatalogKind.of(signingName, warehouse)).isEqualTo(kind);
    }

    @Test
    void s3TablesExpiresTheSnapshotsOfANewTable() {
        lake.in(StrictCatalog.S3_TABLES);
        deliver("{'id': 1}");
        deliver("{'id': 2}");
        assertThat(lake.metadata().snapshots()).hasSize(2);

        assertThat(StrictCatalog.S3_TABLES.maintain(lake, WEEK)).isTrue();

        assertThat(lake.metadata().snapshots()).hasSize(1);
        deliver("{'id': 3}");
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "2", "3");
    }

    @Test
    void onlyTheRetentionThatAnEarlierVersionHasSetIsRemovedFromS3Tables() {
        deliver("{'id': 1}");
        lake.table()
                .updateProperties()
                .set(TableProperties.MAX_SNAPSHOT_AGE_MS, "86400000")
                .commit();
        lake.in(StrictCatalog.S3_TABLES);
        assertThat(StrictCatalog.S3_TABLES.maintain(lake, WEEK)).isFalse();
        deliver("{'id': 2}");
        assertThat(StrictCatalog.S3_TABLES.maintain(lake, WEEK)).isTrue();

        lake.table()
                .updateProperties()
                .set(TableProperties.MAX_SNAPSHOT_AGE_MS, "5000")
                .commit();
        deliver("{'id': 3}");
        assertThat(lake.metadata().properties()).containsEntry(TableProperties.MAX_SNAPSHOT_AGE_MS, "5000");
    }

    @Test
    void serversExpireTheSnapshotsInGlueUnlessItIsManaged() {
        lake.in(StrictCatalog.GLUE);
        deliver("{'id': 1}");
        assertThat(lake.metadata().properties()).containsKey(TableProperties.MAX_SNAPSHOT_AGE_MS);
        assertThat(lake.metadata().location()).isEqualTo("s3://lake/shop/eu/orders");
        addSnapshots(1100);
        deliver("{'id': 2}");
        assertThat(lake.metadata().snapshots()).hasSize(1000);

        lake = new TestLake("id integer");
        lake.serversCatalog = StrictCatalog.GLUE.settings("", true);
        lake.in(StrictCatalog.GLUE);
        deliver("{'id': 1}");
        assertThat(lake.metadata().properties()).doesNotContainKey(TableProperties.MAX_SNAPSHOT_AGE_MS);
    }

    @Test
    void aManagedTableWithoutMaintenanceStaysWithinTheLimitOnMetadata() {
        lake.serversCatalog = StrictCatalog.GLUE.settings("", true);
        lake.in(StrictCatalog.GLUE);
        deliver("{'id': 1}");
        addSnapshots(10_010);
        deliver("{'id': 2}");
        assertThat(lake.metadata().snapshots()).hasSize(10_000);
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "2");

        lake.table().updateProperties().set("padding", "x".repeat(15_000_000)).commit();
        assertThatThrownBy(() -> deliver("{'id': 3}")).hasMessageContaining("metadata of the table is too large");
    }

    /** Adds copies of the current snapshot. */
    private void addSnapshots(int count) {
        TableMetadata table = lake.metadata();
        String json = SnapshotParser.toJson(table.currentSnapshot());
        TableMetadata.Builder next = TableMetadata.buildFrom(table);
        for (int i = 1; i <= count; i++) {
            next.addSnapshot(SnapshotParser.fromJson(
                    json.replaceFirst(Long.toString(table.currentSnapshot().snapshotId()), Integer.toString(i))));
        }
        lake.goBackTo(next.build());
    }

    @ParameterizedTest
    @EnumSource(names = {"GLUE", "S3_TABLES"})
    void aNewTableIsPartitionedOnlyByTopLevelColumns(StrictCatalog vendor) {
        lake.in(vendor);
        deliver("{'id': 1}");
        assertThat(vendor.canAthenaQuery(lake.metadata())).isTrue();

        lake = new TestLake("Place {Country text}", "place.country").in(vendor);
        assertThatThrownBy(() -> deliver("{}"))
                .hasMessageContainingAll("'place.country' is a nested field", "choose a top-level column");

        lake = new TestLake("T int, t int, At timestamp", "T", "day(At)").in(vendor);
        deliver("{'T': 1, 't': 2, 'At': '1970-01-04T00:00:00Z'}");
        assertThat(lake.metadata().currentSnapshot().addedDataFiles(lake.table().io()))
                .extracting(file -> lake.metadata().spec().partitionToPath(file.partition()))
                .containsExactly("t_=1/at_day=1970-01-04");
    }

    @ParameterizedTest
    @EnumSource(names = {"GLUE", "S3_TABLES"})
    void namesAreInLowerCaseAndEachMemberKeepsItsField(StrictCatalog vendor) {
        lake = new TestLake("userId int, T int, t int, Items [{SKU text, Sku text}]").in(vendor);
        deliver("{'userId': 1, 'T': 2, 't': 3, 'Items': [{'Sku': 'b', 'SKU': 'a'}]}");
        lake.columns("userid int, userId int, Items [{Sku text, Size {Cm int}}], ByName map<text,{Age int}>");
        deliver(
                "{'userid': 4, 'userId': 5, 'Items': [{'Sku': 'c', 'Size': {'Cm': 6}}], 'ByName': {'Ann': {'Age': 7}}}");

        assertThat(lake.table().schema().idToName().values())
                .allSatisfy(name -> assertThat(name).isLowerCase());
        assertThat(vendor.canAthenaQuery(lake.metadata())).isTrue();
        assertThat(rows())
                .contains("userid: 1 t_: 2 t: 3", "sku: a sku_: b", "userid_: 4 userid: 5", "sku_: c size cm: 6")
                .contains("key: Ann value age: 7");

        lake.columns("");
        deliver("{'userId': 8, 'userid': 9, 'Items': [{'SKU': 'd'}]}");
        assertThat(rows()).contains("userid: 8", "userid_: 9", "sku: d");
    }

    @ParameterizedTest
    @CsvSource({"GLUE, 2", "GLUE, 3", "S3_TABLES, 2", "S3_TABLES, 3"})
    void aKeyedTableStaysCurrentThroughMergesAndMaintenance(StrictCatalog vendor, int version) {
        lake = new TestLake("userid text, userId integer, bigValue text")
                .keyedBy("userId")
                .in(vendor);
        LakeDelivery it = new LakeDelivery(lake, version);
        Map<String, String> expected = new HashMap<>();
        for (int id = 0; id < 24; id++) {
            it.deliver(
                    "{'userId': " + id + ", 'userid': 'same', 'bigValue': 'v" + id + "'}",
                    "{'userId': " + (100 + id) + ", 'bigValue': 'w'}",
                    "{'userId': " + id / 2 + ", 'bigValue': '__debezium_unavailable_value'}",
                    "{'userId': " + (99 + id) + "}=");
            expected.put(Integer.toString(id), "v" + id);
            if (id % 8 == 7) {
                if (vendor == StrictCatalog.S3_TABLES) {
                    it.engine.rewrite(it.engine.tasks().getFirst());
                }
                it.environment.runFor(Duration.ofHours(3));
                assertThat(vendor.maintain(lake, WEEK)).isTrue();
            }
        }
        expected.put("123", "w");

        assertThat(it.engine.map("userid_", "bigvalue")).isEqualTo(expected);
        assertThat(it.errors()).isEmpty();
        assertThat(vendor.canAthenaQuery(lake.metadata())).isTrue();
        assertThat(it.engine.tasks().size() < 10).as("files are merged").isEqualTo(vendor == StrictCatalog.GLUE);
    }

    @Test
    void anExistingTableKeepsItsNamesUntilTheyAreChanged() {
        lake.catalog.tables.createNamespace(Namespace.of("shop", "eu"));
        lake.catalog.tables.createTable(TestLake.NAME, new Schema(optional(1, "userId", Types.LongType.get())));
        lake.in(StrictCatalog.S3_TABLES).columns("userId integer, createdBy text");
        deliver("{'userId': 1, 'createdBy': 'a'}");
        assertThat(rows()).contains("userId: 1 createdby: a");
        assertThat(StrictCatalog.S3_TABLES.canAthenaQuery(lake.metadata())).isFalse();

        lake.table()
                .updateSchema()
                .renameColumn("userId", "userid")
                .renameColumn("createdby", "author")
                .commit();
        deliver("{'userId': 2, 'createdBy': 'b'}");
        assertThat(rows()).contains("userid: 2 author: b");
        assertThat(StrictCatalog.S3_TABLES.canAthenaQuery(lake.metadata())).isTrue();
    }

    @Test
    void aStructOfTheTableIsFilledAlthoughTheSchemaHasAnotherType() {
        lake = new TestLake("who {firstName text}").in(StrictCatalog.GLUE);
        deliver("{'who': {'firstName': 'a'}}");
        lake.columns("who text");
        deliver("{'who': {'firstName': 'b'}}");
        assertThat(rows()).contains("firstname: a", "firstname: b");
    }
}
