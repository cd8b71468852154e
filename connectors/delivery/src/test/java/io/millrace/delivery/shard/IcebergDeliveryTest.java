package io.millrace.delivery.shard;

import static org.apache.iceberg.types.Types.NestedField.optional;
import static org.apache.iceberg.types.Types.NestedField.required;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordOrigin;
import io.millrace.delivery.format.TestRecords;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.RequestSigner;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import java.math.BigDecimal;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.PartitionField;
import org.apache.iceberg.Schema;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.catalog.Namespace;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.expressions.Expressions;
import org.apache.iceberg.expressions.Literal;
import org.apache.iceberg.types.Types;
import org.apache.parquet.example.data.Group;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** One server delivers to a table in Iceberg's own REST catalog, which also plays those of Amazon. */
@ParameterizedClass
@EnumSource(StrictCatalog.class)
class IcebergDeliveryTest {

    @Parameter
    private StrictCatalog vendor;

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final List<ConsumerRecord> checkpoints = new ArrayList<>();
    private TestLake lake = new TestLake("id integer");
    private UnaryOperator<EndpointCalls> network = calls -> calls;
    private Runnable storeStep = () -> {};
    private TableWriter writer;
    private ShardOutput shard;
    private long offset;

    private TestLake.Server server() {
        environment.runFor(Duration.ofMillis(
                1)); // Simulated servers get the same random numbers, so only time makes their file names differ.
        return lake.in(vendor)
                .server(environment, network.apply(lake.catalog), () -> storeStep.run(), this::later, 64 << 20);
    }

    private void later(Runnable task) {
        environment.timers().after(Duration.ZERO, task);
    }

    private void start() {
        server().sink().create();
        TestLake.Server server = server();
        writer = new TableWriter(server.sink(), server.parts(), this::later, () -> true);
        shard = addShard();
    }

    private ShardOutput addShard() {
        ShardOutput added = writer.add("s/0", new Lease() {
            @Override
            public void prepare(ConsumerRecord last, byte[] plan) {
                throw new AssertionError("tables need no prepared ranges");
            }

            @Override
            public void checkpoint(ConsumerRecord last) {
                checkpoints.add(last);
            }
        });
        environment.runFor(Duration.ofMillis(1));
        return added;
    }

    private ConsumerRecord record(int shardNumber, String payload) {
        return TestLake.record(shardNumber, ++offset, 0, environment.time().wallMillis(), payload.replace('\'', '"'));
    }

    private void deliver(String... payloads) {
        Stream.of(payloads)
                .forEach(payload -> assertThat(shard.take(record(0, payload))).isTrue());
        environment.runFor(TestLake.FRESHNESS.plusSeconds(1));
    }

    private void createTable(Types.NestedField... columns) {
        lake.catalog.tables.createNamespace(Namespace.of("shop", "eu"));
        lake.catalog.tables.createTable(TestLake.NAME, new Schema(columns));
    }

    private List<DataFile> files() {
        return lake.files(Expressions.alwaysTrue());
    }

    private List<String> errorMessages() {
        return lake.errors().stream()
                .map(line -> line.path("errorMessage").asText())
                .toList();
    }

    @Test
    void aHundredShardsShareOneFile() {
        start();
        List<ShardOutput> shards = Stream.generate(this::addShard).limit(100).toList();
        for (int i = 0; i < shards.size(); i++) {
            assertThat(shards.get(i).take(record(i, "{'id': " + i + "}"))).isTrue();
        }
        environment.runFor(TestLake.FRESHNESS.minusSeconds(1));
        assertThat(checkpoints).isEmpty();
        environment.runFor(Duration.ofSeconds(2));
        assertThat(files()).singleElement().extracting(DataFile::recordCount).isEqualTo(100L);
        assertThat(checkpoints).hasSize(100);
        assertThat(lake.table().spec().fields())
                .extracting(PartitionField::name)
                .isEqualTo(vendor == StrictCatalog.STANDARD ? List.of("_millrace_arrival_day") : List.of());
        assertThat(lake.registry.getSampleValue(
                        "millrace_delivery_records_total", new String[] {"delivery", "stream"}, new String[] {"d", "s"
                        }))
                .isEqualTo(100);
    }

    @Test
    void rowsHaveTheMetadataOfTheirRecords() {
        start();
        byte[] key = {(byte) 0xff, 0};
        ByteBuffer details = ByteBuffer.allocate(44)
                .put((byte) 0)
                .putLong(Long.MAX_VALUE)
                .putInt(2)
                .put(key);
        details.putInt(1)
                .put((byte) 'h')
                .putInt(1)
                .put((byte) '1')
                .putInt(1)
                .put((byte) 'h')
                .putInt(10)
                .put(new byte[10]);
        assertThat(shard.take(new ConsumerRecord(
                        "s",
                        "shardId-000000000000",
                        new SequenceNumber(1, 0, 1L << 40),
                        3,
                        "k",
                        Optional.empty(),
                        "{\"id\": 1}".getBytes(StandardCharsets.UTF_8),
                        1234,
                        RecordOrigin.decode(details.array()))))
                .isTrue();
        deliver();
        Group metadata = lake.rows().get(0).getGroup("_millrace", 0);
        assertThat(metadata.getString("shard", 0)).isEqualTo("shardId-000000000000");
        assertThat(metadata.getLong("offset", 0)).isEqualTo(1L << 40);
        assertThat(metadata.getInteger("sub_offset", 0)).isEqualTo(3);
        assertThat(metadata.getLong("arrival", 0)).isEqualTo(1_234_000);
        assertThat(metadata.getFieldRepetitionCount("timestamp"))
                .as("a time after 9999")
                .isZero();
        assertThat(metadata.getBinary("key", 0).getBytes()).isEqualTo(key);
        Group headers = metadata.getGroup("headers", 0);
        assertThat(headers.getFieldRepetitionCount(0)).isOne();
        assertThat(headers.getGroup(0, 0).getBinary("value", 0).length()).isEqualTo(10);
    }

    @Test
    void filtersSkipFilesByTheirBounds() {
        lake = new TestLake(
                "id int, name text, price decimal(20,2), ratio double, at timestamp, who {age integer}", "none");
        start();
        deliver(
                "{'id': 1, 'name': 'aaaaaaaaaaaaaaaaaaaaz', 'price': -5, 'ratio': 1, 'at': '2020-01-01T00:00:00Z', 'who': {'age': 5}}");
        deliver(
                "{'id': 9, 'name': 'über', 'price': 7.25, 'ratio': 'NaN', 'at': '2021-01-01T00:00:00Z'}",
                "{'ratio': 50}");
        assertThat(Stream.of(
                        Expressions.equal("id", 1),
                        Expressions.equal("name", "aaaaaaaaaaaaaaaaaaaaz"),
                        Expressions.lessThan("price", new BigDecimal("0.00")),
                        Expressions.lessThan("at", "2020-06-01T00:00:00Z"),
                        Expressions.notNull("who.age"),
                        Expressions.equal("_millrace.offset", 1L)))
                .allSatisfy(filter -> assertThat(lake.files(filter))
                        .extracting(DataFile::recordCount)
                        .containsExactly(1L));
        assertThat(Stream.of(
                        Expressions.greaterThan("name", "z"),
                        Expressions.equal("ratio", 50.0),
                        Expressions.isNull("id")))
                .allSatisfy(filter -> assertThat(lake.files(filter))
                        .extracting(DataFile::recordCount)
                        .containsExactly(2L));
    }

    @Test
    void rowsArePartitionedByTheirValuesAndFollowANewPartitioning() {
        assumeThat(vendor).isEqualTo(StrictCatalog.STANDARD);
        lake = new TestLake(
                "tags [text], at timestamp, place {Country text}, id integer", "Hours(at)", "place.country");
        start();
        deliver(
                "{'tags': ['a', 'b'], 'at': '1969-12-31T23:30:00Z', 'place': {'country': '../x'}}",
                "{'at': '1970-01-01T05:00:00+02:00'}",
                "{'at': '1970-01-01T03:59:59Z', 'place': {}}");
        assertThat(files())
                .extracting(it -> it.partition().get(0, Integer.class) + " "
                        + it.partition().get(1, CharSequence.class) + " " + it.recordCount())
                .containsExactlyInAnyOrder("-1 ../x 1", "3 null 2");
        lake.table().updateSpec().addField(Expressions.truncate("id", 10)).commit();
        deliver("{'id': 11}", "{'id': 19}", "{'id': -1}");
        assertThat(files().stream().filter(it -> it.specId() == 1))
                .extracting(it -> it.partition().get(2, Long.class))
                .containsExactlyInAnyOrder(10L, -10L);
    }

    @Test
    void aBatchWithManyPartitionsTakesSeveralCommits() {
        lake = new TestLake("id integer", "id");
        start();
        deliver(IntStream.range(0, 300)
                .mapToObj(i -> "{'id': %d} {'id': %d} {'id': 0}".formatted(2 * i, 2 * i + 1))
                .toArray(String[]::new));
        assertThat(lake.metadata().snapshots()).hasSize(2);
        assertThat(lake.rows()).hasSize(900);
        assertThat(Set.copyOf(lake.values("id"))).hasSize(600);
    }

    @Test
    void compatibleChangesReachTheTableAndOtherValuesAreRejected() {
        lake = new TestLake("id int, price decimal(5,2), items [{sku text}], size integer, old text");
        start();
        deliver("{'id': 1}");
        writer.close();
        lake.columns("ID integer, price decimal(12,2), items [{sku text, n float}], size text, extra map<text,date>");
        start();
        deliver(
                "{'id': 5000000000, 'size': '7', 'items': [{'n': 2}], 'extra': {'a': '2020-01-01'}}",
                "{'id': 3, 'size': 'XL'}");
        assertThat(lake.table().schema().asStruct().toString().replaceAll("\\d+: |optional |_millrace.*>>, ", ""))
                .isEqualTo(
                        "struct<id: long, price: decimal(12, 2), items: list<struct<sku: string, n: float>>, size: long,"
                                + " old: string, extra: map<string, date>>");
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "5000000000");
        assertThat(errorMessages()).singleElement().asString().contains("column 'size'");
    }

    @Test
    void anExistingTableSuppliesTheColumnsAndIsNotChanged() {
        lake = new TestLake("");
        assertThatThrownBy(this::start)
                .hasMessageContaining("has no table shop.eu.orders; create it, or give the delivery a schema");
        createTable(
                required(1, "Id", Types.LongType.get()),
                optional(2, "at", Types.TimestampType.withoutZone()),
                optional(3, "tags", Types.ListType.ofRequired(4, Types.StringType.get())));
        start();
        deliver(
                "{'id': 1, 'at': '2020-01-01T00:00:00Z', 'tags': ['a', 'b']}",
                "{'tags': []}",
                "{'id': 3, 'tags': [null]}");
        assertThat(lake.metadata().schemas()).hasSize(1);
        assertThat(lake.rows().get(0).getType().toString())
                .contains(
                        "required int64 Id = 1",
                        "(TIMESTAMP(MICROS,false)) = 2",
                        "required binary element (STRING) = 4");
        assertThat(errorMessages()).hasSize(2).allMatch(it -> it.contains("a column that the table requires"));
    }

    @Test
    void tablesThatCannotBeWrittenAreNamed() {
        lake = new TestLake("id integer", "day(id)");
        assertThatThrownBy(this::start).hasMessageStartingWith("the table cannot be partitioned by day(id)");
        lake = new TestLake("id integer", "region");
        assertThatThrownBy(this::start).hasMessageContaining("the schema has no column 'region'");
        lake = new TestLake("id text");
        createTable(optional(1, "id", Types.UUIDType.get()), required(2, "n", Types.LongType.get()));
        assertThatThrownBy(this::start).hasMessageContaining("'id' of the table has the type uuid");
        lake.columns("other text");
        assertThatThrownBy(this::start).hasMessageContaining("requires the column 'n'");
        lake.table().updateProperties().set(TableProperties.FORMAT_VERSION, "4").commit();
        assertThatThrownBy(this::start).hasMessageContaining("format version 4");
    }

    @Test
    void aColumnThatAnotherEngineReplacesRestartsTheWriter() {
        start();
        lake.table().updateSchema().deleteColumn("id").commit();
        lake.table().updateSchema().addColumn("id", Types.LongType.get()).commit();
        deliver("{'id': 1}");
        assertThat(shard.broken().orElseThrow()).contains("its columns have changed");
        assertThat(files()).isEmpty();
        assertThat(checkpoints).isEmpty();
    }

    @Test
    void aDroppedTableStallsTheDelivery() {
        start();
        lake.catalog.tables.dropTable(TestLake.NAME, false);
        deliver("{'id': 1}");
        assertThat(shard.stall().orElseThrow().reason())
                .startsWith("table shop.eu.orders: the catalog no longer has the table");
        assertThat(shard.oldestArrival()).isPresent();
        server().sink().create();
        environment.runFor(Duration.ofMinutes(1));
        assertThat(shard.stall()).isEmpty();
        assertThat(lake.values("id")).containsExactly("1");
    }

    @Test
    void aRenamedTableKeepsItsFilesWhenItsSuccessorHasItsLocation() {
        start();
        deliver("{'id': 1}");
        Set<String> used = lake.usedKeys();
        String location = lake.metadata().location();
        lake.catalog.tables.renameTable(TestLake.NAME, TableIdentifier.parse("shop.eu.archive"));
        writer.close();
        environment.runFor(Duration.ofHours(2));

        start();
        assertThat(lake.metadata().location()).isEqualTo(location);
        deliver("{'id': 2}");
        environment.runFor(Duration.ofHours(2));
        assertThat(lake.objects.keySet()).containsAll(used);
    }

    /** The gap of a restore grows with the age of its backup, so the second restore continues below the first. */
    @Test
    void aNewerBackupMayBeRestoredAfterAnOlderOne() {
        start();
        deliver("{'id': 1}");
        offset = 5 * RestoreInfo.MIN_SKIPPED_OFFSETS;
        deliver("{'id': 2}");

        for (int repetition = 0; repetition < 2; repetition++) {
            writer.close();
            start();
            offset = 0;
            deliver("{'id': 1}", "{'id': 3}");
            offset = 2 * RestoreInfo.MIN_SKIPPED_OFFSETS;
            deliver("{'id': 4}");
            assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "2", "3", "4");
        }
    }

    @Test
    void aNewerBackupMayHaveRecordsInTheShortGapOfAnEarlierRestore() {
        start();
        deliver("{'id': 1}");
        ConsumerRecord onlyInNewerBackup = record(0, "{'id': 2}");
        writer.close();

        environment.runFor(Duration.ofMinutes(1));
        lake.overlap = new Overlap(environment.time().wallMillis(), 0, number -> 0);
        start();
        offset = 100;
        deliver("{'id': 3}");
        writer.close();

        lake.overlap = new Overlap(environment.time().wallMillis(), 0, number -> 0);
        start();
        assertThat(shard.take(onlyInNewerBackup)).isTrue();
        offset = 200;
        deliver("{'id': 4}");
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "2", "3", "4");
    }

    @Test
    void theSecondRestoreMayReachTheOffsetsOfTheFirst() {
        start();
        deliver("{'id': 1}");
        offset = 5 * RestoreInfo.MIN_SKIPPED_OFFSETS;
        deliver("{'id': 2}", "{'id': 3}");
        writer.close();

        start();
        offset = 5 * RestoreInfo.MIN_SKIPPED_OFFSETS - 1;
        deliver("{'id': 4}");
        ConsumerRecord reusing = record(0, "{\"id\": 5}");
        for (ShardOutput holder : List.of(shard, addShard())) {
            assertThat(holder.take(reusing)).isTrue();
            environment.runFor(TestLake.FRESHNESS.plusSeconds(1));
        }
        deliver("{'id': 6}");
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "2", "3", "4", "5", "6");
    }

    @Test
    void aServerThatFrozeWhilePublishingErrorsRepeatsNoRetriedRecord() {
        lake = new TestLake("id tinyint");
        start();
        AtomicBoolean hasFrozen = new AtomicBoolean();
        storeStep = () -> {
            if (lake.table().currentSnapshot() != null && !hasFrozen.getAndSet(true)) {
                server().sink().append(List.of());
                lake.columns("id smallint");
                assertThat(server().retryErrors()).isOne();
            }
        };
        deliver("{'id': 1}", "{'id': 1000}", "{'id': 100000}");
        assertThat(hasFrozen).isTrue();

        assertThat(server().retryErrors()).isOne();
        lake.columns("id int");
        assertThat(server().retryErrors()).isZero();
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "1000", "100000");
    }

    /** Version 0.2.0 has appended the first record, and a frozen server has then brought the whole file back. */
    @Test
    void recordsThatAnEarlierVersionHasRetriedAreNotRepeated() {
        assumeThat(vendor).isNotEqualTo(StrictCatalog.S3_TABLES);
        lake = new TestLake("id tinyint");
        start();
        deliver("{'id': 1}", "{'id': 1000}", "{'id': 2000}");
        Map.Entry<String, byte[]> file = Objects.requireNonNull(lake.objects.ceilingEntry("iceberg-failed/"));
        String named = file.getKey() + "\n" + new String(file.getValue(), StandardCharsets.UTF_8);
        String hash =
                ObjectBytes.of(named.getBytes(StandardCharsets.UTF_8)).hash().substring(0, 32);
        String dataFile = lake.objects.keySet().stream()
                .filter(key -> key.endsWith(".parquet"))
                .findFirst()
                .orElseThrow();
        lake.objects.put(
                dataFile.substring(0, dataFile.lastIndexOf('/')) + "/retried-" + hash,
                named.replaceFirst("\n.*\n", "\n").getBytes(StandardCharsets.UTF_8));
        lake.columns("id int");

        assertThat(server().retryErrors()).isZero();
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "2000");
    }

    @Test
    void aCatalogThatDropsPropertiesStallsTheDeliveryAfterOneCommit() {
        network = calls -> (endpoint, request) -> {
            EndpointAnswer answer = calls.call(endpoint, request);
            return MemoryCatalog.answer(answer.status(), answer.body().replace("\"millrace.d-1.", "\"other."));
        };
        start();
        deliver("{'id': 1}");
        environment.runFor(Duration.ofMinutes(1));
        assertThat(shard.stall().orElseThrow().reason()).contains("without its table properties");
        assertThat(lake.values("id")).containsExactly("1");
    }

    @Test
    void errorsAreRetriedOnceWhereverTheRetryIsInterrupted() {
        boolean isInterrupted = true;
        for (int failAt = 1; isInterrupted; failAt++) {
            lake = new TestLake("id tinyint");
            storeStep = () -> {};
            start();
            deliver("{'id': 1}", "{'id': 1000}", "{'id': 100000}");
            writer.close();
            lake.columns("id smallint");
            AtomicInteger steps = new AtomicInteger(failAt);
            storeStep = () -> {
                if (steps.decrementAndGet() == 0) {
                    throw new ObjectStoreException("interrupted");
                }
            };
            isInterrupted = catchThrowable(() -> server().retryErrors()) != null;
            storeStep = () -> {};
            assertThat(server().retryErrors()).isOne();
            assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "1000");
            lake.columns("id int");
            assertThat(server().retryErrors()).isZero();
            assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "1000", "100000");
            assertThat(lake.errors()).isEmpty();
        }
    }

    @Test
    void onlyOwnSnapshotsWithoutATagExpire() {
        start();
        lake.table().updateProperties().remove("millrace.compaction").commit();
        lake.table()
                .updateProperties()
                .set("millrace.max-snapshots", "2")
                .remove(TableProperties.MAX_SNAPSHOT_AGE_MS)
                .commit();
        deliver("{'id': 1}");
        Table table = lake.table();
        long tagged = table.currentSnapshot().snapshotId();
        table.manageSnapshots().createTag("audit", tagged).commit();
        table.newAppend().commit();
        IntStream.range(0, 4).forEach(i -> deliver("{'id': 2}"));
        assertThat(lake.metadata().snapshots())
                .extracting(it -> it.sequenceNumber())
                .containsExactlyInAnyOrder(1L, 2L, 5L, 6L);
        lake.table().updateProperties().set(TableProperties.GC_ENABLED, "false").commit();
        Set<String> before = Set.copyOf(lake.objects.keySet());
        environment.runFor(Duration.ofHours(2));
        deliver("{'id': 3}");
        environment.runFor(Duration.ofHours(2));
        assertThat(lake.metadata().snapshots()).hasSize(5);
        assertThat(lake.objects.keySet()).containsAll(before);
    }

    @Test
    void anExpiredShardLosesItsPositionButIsNotRepeated() {
        start();
        ConsumerRecord old = record(7, "{'id': 1}");
        assertThat(addShard().take(old)).isTrue();
        deliver("{'id': 2}");
        lake.shardIds.add("shardId-000000000000");
        environment.runFor(Duration.ofDays(8));
        assertThat(addShard().take(record(8, "{'id': 3}"))).isTrue();
        deliver();
        assertThat(lake.metadata().properties())
                .containsKey("millrace.d-1.shardId-000000000000")
                .doesNotContainKey("millrace.d-1.shardId-000000000007");
        ShardOutput restored = addShard();
        assertThat(restored.take(old) && restored.take(record(7, "{'id': 4}"))).isTrue();
        deliver();
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "2", "3", "4");
    }

    @Test
    void anExpiredShardKeepsAPositionThatShowsLostCommits() {
        start();
        assertThat(addShard().take(record(7, "{'id': 1}"))).isTrue();
        deliver("{'id': 2}");
        DeliveryParts parts = server().parts();
        new ShardEnds(parts.store(), parts.target(), "s").note(7, Optional.of(Mark.of(record(7, "{}"))));
        environment.runFor(Duration.ofDays(8));
        assertThat(addShard().take(record(8, "{'id': 3}"))).isTrue();
        deliver();
        Positions positions = server().sink().positions(Set.of(0, 7, 9));
        assertThat(positions.byShard()).containsOnlyKeys(7);
        assertThat(positions.dropped()).containsExactly(0);
    }

    @Test
    void aCommitSucceedsAlthoughTheEndOfAnExpiredShardCannotBeRead() {
        start();
        deliver("{'id': 1}");
        environment.runFor(Duration.ofDays(8));
        lake.beforeLookup = key -> {
            if (key.contains(".end-")) {
                throw new ObjectStoreException("the error output is away");
            }
        };
        TestLake.Server server = server();
        ConsumerRecord next = record(8, "{'id': 2}");
        RecordConverter converter =
                new RecordConverter(server.parts(), List.of(), server.sink().open());

        server.sink()
                .append(List.of(new TableSink.Segment(TableSink.Entry.of(next, converter.contents(next)), next, 0)));

        assertThat(server.sink().positions(Set.of(0, 8)).byShard()).containsOnlyKeys(0, 8);
    }

    @Test
    void aNamespaceIsCreatedWhateverStatusReportsItMissing() {
        network = calls -> (endpoint, request) -> {
            EndpointAnswer answer = calls.call(endpoint, request);
            return answer.status() == 404 && !request.isGet() ? MemoryCatalog.answer(500, answer.body()) : answer;
        };
        start();
        assertThat(lake.catalog.tables.tableExists(TestLake.NAME)).isTrue();
    }

    @Test
    void anOauthClientRenewsARevokedToken() {
        assumeThat(vendor).isEqualTo(StrictCatalog.STANDARD);
        lake.delivery
                .getSpecBuilder()
                .getHttpBuilder()
                .getIcebergBuilder()
                .setUser("app")
                .setOauthScope("ROLE:ALL");
        lake.accessKey = "a&b c";
        AtomicInteger valid = new AtomicInteger();
        Set<String> seen = new TreeSet<>();
        network = calls -> (endpoint, request) -> {
            seen.add(endpoint.url().getHost());
            if (endpoint.url().getPath().equals("/api/v1/oauth/tokens")) {
                assertThat(request.body().open())
                        .hasContent(
                                "grant_type=client_credentials&client_id=app&client_secret=a%26b%20c&scope=ROLE%3AALL");
                return MemoryCatalog.answer(200, "{\"access_token\": \"t" + valid + "\"}");
            }
            return ("Bearer t" + valid).equals(endpoint.headers().get("Authorization"))
                    ? calls.call(endpoint, request)
                    : MemoryCatalog.answer(401, "");
        };
        start();
        valid.incrementAndGet();
        deliver("{'id': 1}");
        assertThat(lake.values("id")).containsExactly("1");
        assertThat(seen).as("hosts, although the catalog names another").containsExactly("catalog.example");
    }

    @Test
    void columnsThatAnotherEngineRenamesOrDropsAreNotAddedAgain() {
        lake = new TestLake("amt integer, ssn text, items [{sku text, pin text}]");
        start();
        writer.close();
        lake.table()
                .updateSchema()
                .renameColumn("amt", "amount")
                .deleteColumn("ssn")
                .renameColumn("items.sku", "code")
                .deleteColumn("items.pin")
                .commit();
        start();
        deliver("{'amt': 5, 'ssn': 'secret', 'items': [{'sku': 'a', 'pin': 'secret'}]}");
        assertThat(lake.metadata().schemas()).hasSize(2);
        assertThat(lake.rows().get(0).toString())
                .contains("amount: 5", "code: a")
                .doesNotContain("secret");
    }

    @Test
    void aColumnThatCannotFollowItsSubjectIsNamedAndCanBeReplaced() {
        start();
        writer.close();
        lake.columns("id double");
        lake.delivery.setColumnsFromSubject(true);
        assertThatThrownBy(this::start).hasMessageContaining("'id' of type long cannot hold the subject's double");
        lake.table().updateSchema().renameColumn("id", "old_id").commit();
        lake.table().updateSchema().addColumn("id", Types.DoubleType.get()).commit();
        start();
        deliver("{'id': 1.5}");
        assertThat(lake.values("id")).containsExactly("1.5");
    }

    @Test
    void aColumnThatCannotBeWrittenRejectsOnlyTheRecordsThatFillIt() {
        lake = new TestLake("");
        createTable(optional(1, "id", Types.LongType.get()), optional(2, "ref", Types.UUIDType.get()));
        start();
        deliver("{'id': 1, 'ref': null}", "{'id': 2, 'REF': 'x'}");
        assertThat(lake.values("id")).containsExactly("1");
        assertThat(errorMessages()).singleElement().asString().contains("column 'ref'");
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            1779012300,          2026-05-17T10:05:00Z,        2026-05-17T10:05:00Z
            1779012300123,       2026-05-17T10:05:00.123Z,    2026-05-17T10:05:00.123Z
            1779012300123456,    2026-05-17T10:05:00.123456Z, 2026-05-17T10:05:00.123456Z
            1779012300123456000, 2026-05-17T10:05:00.123456Z, 2026-05-17T10:05:00.123456Z
            -315619200000,       1960-01-01T00:00:00Z,        1960-01-01T00:00:00Z
            31536000000000,      1971-01-01T00:00:00Z,        1971-01-01T00:00:00Z
            253402300799999999,  9999-12-31T23:59:59.999999Z, 9999-12-31T23:59:59.999999Z
            1728000000000,       ,
            44582400000,         ,
            32503680000000,      ,                            1971-01-12T04:48:00Z
            """)
    void firehoseTimestampsHaveTheirLikelyUnit(long number, Instant beforeLevel8, Instant later) {
        for (boolean isTyped : List.of(false, true)) {
            lake = new TestLake("");
            lake.delivery
                    .getSpecBuilder()
                    .setTypedTables(isTyped)
                    .getDeliveryStreamBuilder()
                    .setDirectPut(true);
            createTable(optional(1, "at", Types.TimestampType.withZone()));
            start();
            deliver("{'at': " + number + "}");
            writer.close();
            Instant expected = isTyped ? later : beforeLevel8;
            if (expected == null) {
                assertThat(errorMessages()).singleElement().asString().contains("could be a time in several units");
            } else {
                assertThat(lake.values("at").stream()
                                .map(it -> Instant.EPOCH.plus(Long.parseLong(it), ChronoUnit.MICROS)))
                        .containsExactly(expected);
            }
        }
    }

    @Test
    void namesThatDifferOnlyInCaseGetFieldsThatEveryEngineCanRead() {
        assumeThat(vendor).isEqualTo(StrictCatalog.STANDARD);
        lake = new TestLake("T int, k {e int, E int}");
        start();
        deliver("{'T': 1, 'k': {'E': 3, 'e': 2}}");
        writer.close();
        lake.columns("t int, T int, k {E int}");
        start();
        deliver("{'t': 4, 'T': 5, 'k': {'E': 6}}");
        assertThat(lake.values("T")).containsExactlyInAnyOrder("1", "5");
        assertThat(lake.rows().toString().replaceAll("\\s+", " ")).contains("e: 2 E_: 3", "t_: 4", "k E_: 6");
        assertThat(lake.table().schema().caseInsensitiveFindField("T_").doc()).isEqualTo("The member 't'");
    }

    @Test
    void aTombstoneIsADeleteUnlessItFollowsOne() {
        lake = new TestLake("id int, op text");
        start();
        Stream.of(
                        TestRecords.kafka(1, "{'id':1}", "{'before':{'id':1},'op':'d'}"),
                        TestRecords.kafka(2, "{'id':1}", null),
                        TestRecords.kafka(3, "{'id':2}", null))
                .forEach(shard::take);
        deliver();
        assertThat(lake.values("id")).containsExactly("1", "2");
        assertThat(lake.values("op")).containsOnly("d");
    }

    @Test
    void onlyOwnUnusedManifestsAreDeleted() {
        assumeThat(vendor).isNotEqualTo(StrictCatalog.S3_TABLES);
        start();
        lake.table().updateProperties().set("millrace.max-snapshots", "1").commit();
        deliver("{'id': 1}");
        String own = lake.metadata().currentSnapshot().manifestListLocation().substring(TestLake.BUCKET.length());
        assertThat(own).matches(".*/metadata/snap-\\d+-\\d+-[0-9a-f-]{36}\\.avro");
        String foreign = own.replaceFirst("[0-9a-f-]{36}\\.", new UUID(0, 0) + ".");
        lake.objects.put(foreign, new byte[0]);
        environment.runFor(Duration.ofHours(2));
        deliver("{'id': 2}");
        environment.runFor(Duration.ofHours(2));
        assertThat(lake.objects.keySet()).contains(foreign).doesNotContain(own).containsAll(lake.usedKeys());
    }

    @Test
    void anExistingFloatingPointColumnRoundsNoInteger() {
        lake = new TestLake("");
        createTable(optional(1, "d", Types.DoubleType.get()), optional(2, "f", Types.FloatType.get()));
        start();
        deliver(
                "{'d': 9007199254740993}",
                "{'d': '9007199254740993'}",
                "{'f': 16777217}",
                "{'d': 9007199254740992, 'f': 0.1}");
        assertThat(lake.values("d")).containsExactly("9.007199254740992E15");
        assertThat(errorMessages()).hasSize(3).allMatch(message -> message.contains("would be rounded"));
    }

    private void upgrade() {
        lake.table().updateProperties().set(TableProperties.FORMAT_VERSION, "3").commit();
    }

    /** Runs an action once, just before the next commit reaches the catalog. */
    private Runnable beforeCommit = () -> {};

    private EndpointCalls interrupted(EndpointCalls calls) {
        return (endpoint, request) -> {
            if (!request.isGet()) {
                Runnable action = beforeCommit;
                beforeCommit = () -> {};
                action.run();
            }
            return calls.call(endpoint, request);
        };
    }

    @Test
    void anUpgradeAndAnotherWriterDuringCommitsLeaveEachRowOnceWithItsOwnId() {
        network = this::interrupted;
        start();
        assertThat(lake.metadata().formatVersion()).isEqualTo(2);
        deliver("{'id': 1}");
        beforeCommit = this::upgrade;
        deliver("{'id': 2}", "{'id': 3}");
        environment.runFor(Duration.ofMinutes(1));
        TestLake.Server other = server();
        ConsumerRecord concurrent = record(1, "{'id': 5}");
        beforeCommit = () ->
                other.sink().append(List.of(new TableSink.Segment(List.of(row(other, concurrent)), concurrent, 0)));
        deliver("{'id': 4}");
        environment.runFor(Duration.ofMinutes(1));
        assertThat(lake.metadata().formatVersion()).isEqualTo(3);
        assertThat(lake.values("id")).containsExactlyInAnyOrder("1", "2", "3", "4", "5");
        assertThat(files().stream()
                        .flatMap(file ->
                                Stream.iterate(file.firstRowId(), id -> id + 1).limit(file.recordCount())))
                .hasSize(5)
                .doesNotHaveDuplicates()
                .allMatch(id -> id < lake.metadata().nextRowId());
    }

    private static TableSink.Entry row(TestLake.Server server, ConsumerRecord record) {
        try {
            byte[] row = server.sink().open().pieces(record.data(), record, 0).get(0);
            return new TableSink.Entry(record.sequenceNumber(), 0, record.arrivalMillis(), false, row, new byte[0]);
        } catch (UnprocessableException e) {
            throw new AssertionError(e);
        }
    }

    @ParameterizedTest
    @CsvSource({"''", "'id integer, region text'"})
    void aMissingMemberGetsTheWriteDefaultAndAnExplicitNullStays(String columns) {
        start();
        upgrade();
        lake.table()
                .updateSchema()
                .addColumn("region", Types.StringType.get(), Literal.of("old"))
                .addRequiredColumn("rank", Types.IntegerType.get(), Literal.of(7))
                .addColumn("ratio", Types.FloatType.get(), Literal.of(0.1f))
                .addColumn("total", Types.DecimalType.of(9, 2), Literal.of(new BigDecimal("12.50")))
                .addColumn("day", Types.DateType.get(), Literal.of("1970-01-03").to(Types.DateType.get()))
                .addColumn(
                        "at",
                        Types.TimestampType.withoutZone(),
                        Literal.of(1234L).to(Types.TimestampType.withoutZone()))
                .addColumn("raw", Types.BinaryType.get(), Literal.of(ByteBuffer.wrap(new byte[] {'a', 'b'})))
                .addColumn("paid", Types.BooleanType.get(), Literal.of(true))
                .addColumn("former", Types.LongType.get(), Literal.of(1L))
                .commit();
        lake.table()
                .updateSchema()
                .updateColumnDefault("region", Literal.of("eu"))
                .updateColumnDefault("former", null)
                .commit();
        lake.table().updateSpec().addField("rank").commit();
        lake.columns(columns);
        start();
        deliver("{'id': 1}", "{'id': 2, 'region': null}", "{'id': 3, 'region': 'us'}");
        assertThat(errorMessages()).isEmpty();
        assertThat(lake.values("region")).containsExactly("eu", "null", "us");
        assertThat(Stream.of("rank", "ratio", "total", "day", "at", "raw", "paid", "former")
                        .map(column -> lake.values(column).get(0)))
                .containsExactly("7", "0.1", "1250", "2", "1234", "ab", "true", "null");
        assertThat(lake.rows().get(0).getType().containsField("former")).isTrue();
        assertThat(files().get(0).partition().get(lake.table().spec().fields().size() - 1, Integer.class))
                .isEqualTo(7);

        lake.table()
                .updateSchema()
                .updateColumnDefault("region", Literal.of("asia"))
                .commit();
        deliver("{'id': 4}");
        assertThat(shard.broken().orElseThrow()).contains("its columns have changed");
        assertThat(lake.values("id")).hasSize(3);
    }

    @Test
    void aDefaultThatCannotBeWrittenAndEncryptionStopTheDelivery() {
        start();
        upgrade();
        lake.table()
                .updateSchema()
                .addColumn("u", Types.UUIDType.get(), Literal.of(new UUID(1, 2)))
                .commit();
        assertThatThrownBy(this::start)
                .hasMessageContaining("the default of the column 'u', because the column has the type uuid");
        lake.table()
                .updateSchema()
                .deleteColumn("u")
                .addColumn("s", Types.StructType.of(optional(1, "a", Types.LongType.get())))
                .commit();
        lake.table()
                .updateSchema()
                .addColumn("s", "b", Types.LongType.get(), Literal.of(1L))
                .commit();
        assertThatThrownBy(this::start).hasMessageContaining("the default of the column 's.b'");
        lake.table()
                .updateSchema()
                .deleteColumn("s")
                .addColumn(
                        "d", Types.DateType.get(), Literal.of(Integer.MAX_VALUE).to(Types.DateType.get()))
                .commit();
        assertThatThrownBy(this::start).hasMessageContaining("the default of the column 'd'");
        lake.table()
                .updateProperties()
                .set(TableProperties.ENCRYPTION_TABLE_KEY, "key")
                .commit();
        assertThatThrownBy(this::start).hasMessageContaining("the table is encrypted");
    }

    @ParameterizedTest
    @CsvSource({"variant", "geometry", "geography", "timestamp_ns", "unknown"})
    void aValueForANewTypeOfVersion3IsAnError(String type) {
        start();
        upgrade();
        lake.table().updateSchema().addColumn("v", Types.fromTypeName(type)).commit();
        lake.columns("");
        start();
        deliver("{'id': 1}", "{'id': 2, 'v': 1}");
        assertThat(lake.values("id")).containsExactly("1");
        assertThat(errorMessages()).singleElement().asString().contains("cannot write its type");
    }

    private void useServersCatalog(Optional<RequestSigner> signer) {
        lake.serversCatalog = new CatalogSettings(
                lake.delivery.getSpec().getHttp().getUrl(),
                "",
                "",
                "",
                "",
                "",
                signer,
                CatalogKind.STANDARD,
                lake.isManaged);
        lake.delivery.getSpecBuilder().getHttpBuilder().clearUrl();
    }

    @Test
    void theFilesOfAManagedCatalogAreNeitherListedNorDeleted() {
        assumeThat(vendor).isEqualTo(StrictCatalog.STANDARD);
        lake.isManaged = true;
        useServersCatalog(Optional.empty());
        start();
        lake.table().updateProperties().set("millrace.max-snapshots", "1").commit();
        deliver("{'id': 1}", "{'id': 'two'}");
        environment.runFor(Duration.ofHours(3));
        deliver("{'id': 3}", "{'id': 'four'}");
        server().sink().deleteOrphans();
        assertThat(lake.table().snapshots()).hasSize(2);
        assertThat(lake.errors()).hasSize(2);
        assertThat(lake.objects.keySet()).noneMatch(key -> key.contains(".staged-"));
    }

    @Test
    void failedRecordsOutlastTheCleanupOfAManagedCatalog() {
        lake.isManaged = true;
        useServersCatalog(Optional.empty());
        AtomicBoolean isCutOff = new AtomicBoolean();
        network = calls -> (endpoint, request) -> {
            if (isCutOff.get() && lake.table().currentSnapshot() != null) {
                throw new TableException("injected");
            }
            return calls.call(endpoint, request);
        };
        start();
        isCutOff.set(true);
        deliver("{'id': 1}", "{'id': 'two'}");
        assertThat(lake.values("id")).hasSize(1);
        assertThat(lake.objects.keySet())
                .filteredOn(key -> key.endsWith("errors"))
                .hasSize(1);

        lake.objects.keySet().removeIf(key -> key.startsWith("shop") && key.endsWith("errors"));
        isCutOff.set(false);
        server().sink().append(List.of());

        assertThat(lake.errors()).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"false, .parquet", "false, errors", "true, .parquet", "true, errors"})
    void filesThatACleanerRemovesWhileCommitsFailAreWrittenAgain(boolean isManaged, String suffix) {
        lake.isManaged = isManaged;
        useServersCatalog(Optional.empty());
        AtomicBoolean isDenied = deliverWhileCommitsAreDenied();

        assertThat(lake.objects.keySet().removeIf(key -> key.endsWith(suffix))).isTrue();
        isDenied.set(false);
        environment.runFor(Duration.ofMinutes(5));

        assertThat(lake.values("id")).containsExactly("1");
        assertThat(lake.errors()).hasSize(1);
    }

    @Test
    void anOldFileThatACleanerMayHaveChosenIsNotCommitted() {
        AtomicBoolean isDenied = deliverWhileCommitsAreDenied();
        List<String> chosen = lake.objects.keySet().stream()
                .filter(key -> key.endsWith("-0.parquet"))
                .toList();
        assertThat(chosen).hasSize(1);
        environment.runFor(Duration.ofHours(1));

        isDenied.set(false);
        environment.runFor(Duration.ofMinutes(5));
        chosen.forEach(lake.objects::remove);

        assertThat(lake.values("id")).containsExactly("1");
        assertThat(lake.errors()).hasSize(1);
    }

    /** Returns the switch that denies them. */
    private AtomicBoolean deliverWhileCommitsAreDenied() {
        AtomicBoolean isDenied = new AtomicBoolean();
        network = calls -> (endpoint, request) -> {
            if (isDenied.get() && request.body().length() > 0) {
                throw new TableException("injected");
            }
            return calls.call(endpoint, request);
        };
        start();
        isDenied.set(true);
        deliver("{'id': 1}", "{'id': 'two'}");
        assertThat(lake.table().currentSnapshot()).isNull();
        return isDenied;
    }

    /** The catalog is not Amazon's, so no credentials are requested from an instance metadata service. */
    @Test
    void onlyTheServersCatalogIsSignedAndEachRequestHasTheCurrentCredentials() {
        assumeThat(vendor).isEqualTo(StrictCatalog.STANDARD);
        Properties before = (Properties) System.getProperties().clone();
        try {
            System.setProperty("aws.disableEc2Metadata", "true");
            System.setProperty("aws.accessKeyId", "FIRST");
            System.setProperty("aws.secretAccessKey", "dummy");
            System.setProperty("aws.sessionToken", "session/token+1");
            List<Endpoint> sent = new ArrayList<>();
            network = calls -> (endpoint, request) -> {
                sent.add(endpoint);
                return calls.call(endpoint, request);
            };
            String url = lake.delivery.getSpec().getHttp().getUrl();
            useServersCatalog(Optional.of(new RequestSigner(URI.create(url), "glue", "eu-west-1", Optional.empty())));
            start();
            assertThat(sent)
                    .allSatisfy(it -> assertThat(it.headers().get("Authorization"))
                            .containsPattern("Credential=FIRST/\\d{8}/eu-west-1/glue/"));
            assertThat(sent.get(0).withoutSecrets("token:session/token+1")).isEqualTo("token:***");
            sent.clear();
            System.setProperty("aws.accessKeyId", "SECOND");
            deliver("{'id': 1}");
            assertThat(sent).isNotEmpty().allMatch(it -> it.headers().toString().contains("Credential=SECOND/"));

            sent.clear();
            lake.delivery.getSpecBuilder().getHttpBuilder().setUrl(url);
            var unused = server().sink().open();
            assertThat(sent).isNotEmpty().allMatch(it -> it.headers().isEmpty());
        } finally {
            System.setProperties(before);
        }
    }
}
