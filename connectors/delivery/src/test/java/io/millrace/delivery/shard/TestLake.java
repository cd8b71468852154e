package io.millrace.delivery.shard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import com.google.common.reflect.Reflection;
import com.google.common.util.concurrent.MoreExecutors;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.Environment;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.destination.iceberg.IcebergDestination;
import io.millrace.delivery.function.FunctionCalls;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.delivery.retry.ErrorEraser;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.sink.Stores;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.workers.http.EndpointCalls;
import io.prometheus.client.CollectorRegistry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.iceberg.BaseTable;
import org.apache.iceberg.DataFile;
import org.apache.iceberg.FileScanTask;
import org.apache.iceberg.ManifestContent;
import org.apache.iceberg.ManifestFile;
import org.apache.iceberg.ManifestFiles;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableOperations;
import org.apache.iceberg.catalog.TableIdentifier;
import org.apache.iceberg.expressions.Expression;
import org.apache.iceberg.inmemory.InMemoryFileIO;
import org.apache.iceberg.inmemory.InMemoryInputFile;
import org.apache.iceberg.inmemory.InMemoryOutputFile;
import org.apache.iceberg.io.CloseableIterable;
import org.apache.iceberg.io.FileIO;
import org.apache.iceberg.io.InputFile;
import org.apache.iceberg.io.OutputFile;
import org.apache.parquet.example.data.Group;

/** A catalog and a bucket in memory, with a delivery to the table {@code shop.eu.orders} and the means to read it. */
final class TestLake {

    static final TableIdentifier NAME = TableIdentifier.parse("shop.eu.orders");
    static final String BUCKET = "s3://lake/";
    static final Duration FRESHNESS = Duration.ofSeconds(10);
    private static final ObjectMapper JSON = new ObjectMapper();

    final TestSafeguards safeguards = new TestSafeguards();
    final MemoryCatalog catalog = new MemoryCatalog();
    final NavigableMap<String, byte[]> objects = new TreeMap<>();
    final CollectorRegistry registry = new CollectorRegistry();
    final Set<String> shardIds = new HashSet<>();

    Overlap overlap = Overlap.NONE;
    final Delivery.Builder delivery =
            Delivery.newBuilder().setName("d").setId("d-1").setVersion(1);
    String accessKey = "";
    CatalogSettings serversCatalog = CatalogSettings.NONE;
    /** Whether the store refuses to list and delete the files of the table. */
    boolean isManaged;

    private final DeliveryMetrics.Series series = new DeliveryMetrics(registry).of("d", "s");

    /** Without columns, the delivery has no schema. */
    Consumer<String> beforeLookup = key -> {};

    Consumer<String> beforeRead = key -> {};

    TestLake(String columns, String... partitionBy) {
        delivery.getSpecBuilder()
                .setStreamName("s")
                .setFormat(RecordFormat.FORMAT_JSON)
                .getHttpBuilder()
                .setUrl("https://catalog.example/api/")
                .setSizeMib(1)
                .setFreshnessSeconds((int) FRESHNESS.toSeconds())
                .setFailed(
                        ObjectDestination.newBuilder().setBucket("lake").setNames(FirehoseNames.getDefaultInstance()))
                .setIceberg(IcebergTable.newBuilder().setName(NAME.toString()).addAllPartitionBy(List.of(partitionBy)));
        columns(columns);
    }

    /** Makes a vendor's catalog that of the servers, with the default settings. */
    TestLake in(StrictCatalog vendor) {
        catalog.rules = vendor;
        if (vendor != StrictCatalog.STANDARD) {
            isManaged |= vendor == StrictCatalog.S3_TABLES;
            serversCatalog = vendor.settings("https://catalog.example/api/", serversCatalog.isManaged());
            delivery.getSpecBuilder().getHttpBuilder().clearUrl();
        }
        return this;
    }

    TestLake keyedBy(String... columns) {
        delivery.getSpecBuilder().getHttpBuilder().getIcebergBuilder().addAllKeyColumns(List.of(columns));
        return this;
    }

    void columns(String columns) {
        delivery.getSpecBuilder().setSchemaName(columns.isEmpty() ? "" : "orders");
        delivery.getSchemaBuilder().setColumns(columns);
    }

    static ConsumerRecord record(int shard, long offset, int sub, long arrivalMillis, String payload) {
        return new ConsumerRecord(
                "s",
                String.format("shardId-%012d", shard),
                new SequenceNumber(1_700_000_000, shard, offset),
                sub,
                "key",
                Optional.empty(),
                payload.getBytes(StandardCharsets.UTF_8),
                arrivalMillis);
    }

    /** What one server has for the delivery as it is defined now. */
    record Server(DeliveryParts parts, TableSink sink) {

        /** Returns the number of records that remain in the error output. */
        long retryErrors() {
            long left = 0;
            ErrorRetry retry = new ErrorRetry(parts, Optional.of(sink), 0);
            for (var next = retry.next("s", "");
                    next.isPresent();
                    next = retry.next("s", next.get().object())) {
                left += next.get().left();
            }
            return left;
        }
    }

    /** @param step runs before and after each change of the bucket */
    Server server(Environment environment, EndpointCalls calls, Runnable step, Executor threads, long memory) {
        Route route = new IcebergDestination().route(delivery.build(), "arn", accessKey);
        Stores stores = new Bucket(step);
        DeliveryParts parts = new DeliveryParts(
                new Target("d", "d-1", "arn", List.of(), route),
                stores::sink,
                calls,
                new FunctionCalls(List.of(), calls),
                new DeliveryMemory(memory, threads),
                environment,
                threads,
                series,
                overlap,
                new LoadQueue(threads, environment.timers(), Duration.ZERO),
                safeguards);
        ObjectStore bucket = parts.store();
        TableSink.Context context = new TableSink.Context(
                stores,
                calls,
                serversCatalog,
                environment,
                series,
                () -> shardIds,
                (key, contents) -> ErrorEraser.withoutErased(key, contents, route.compression(), safeguards),
                new RetryCommits(bucket, parts.target(), "s")::note,
                new ShardEnds(bucket, parts.target(), "s")::isLater);
        return new Server(parts, ((Output.Table) route.output()).sinks().apply(route, context));
    }

    TableMetadata metadata() {
        return operations().current();
    }

    /** Loses the commits after a version. */
    void goBackTo(TableMetadata version) {
        TableOperations table = operations();
        table.commit(table.current(), version);
    }

    private TableOperations operations() {
        return ((BaseTable) catalog.tables.loadTable(NAME)).operations();
    }

    /** Returns the table as another engine sees it. */
    Table table() {
        TableOperations real = operations();
        FileIO files = new OtherEngineFiles();
        return new BaseTable(
                Reflection.newProxy(
                        TableOperations.class,
                        (proxy, method, arguments) ->
                                method.getName().equals("io") ? files : method.invoke(real, arguments)),
                "orders",
                report -> {});
    }

    List<DataFile> files(Expression filter) {
        try (CloseableIterable<FileScanTask> tasks = table().newScan()
                .planWith(MoreExecutors.newDirectExecutorService())
                .includeColumnStats()
                .filter(filter)
                .planFiles()) {
            return Streams.stream(tasks).map(FileScanTask::file).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    byte[] bytes(String location) {
        return Objects.requireNonNull(objects.get(location.substring(BUCKET.length())), location + " is missing");
    }

    List<Group> rows() {
        return new OtherEngine(this)
                .rows().stream().map(OtherEngine.Row::values).toList();
    }

    List<String> values(String column) {
        return rows().stream()
                .map(row -> row.getType().containsField(column) && row.getFieldRepetitionCount(column) > 0
                        ? row.getValueToString(row.getType().getFieldIndex(column), 0)
                        : "null")
                .toList();
    }

    /** Returns the keys of the files that any snapshot uses. */
    Set<String> usedKeys() {
        Set<String> used = new HashSet<>();
        Table table = table();
        for (Snapshot snapshot : table.snapshots()) {
            used.add(snapshot.manifestListLocation());
            for (ManifestFile manifest : snapshot.allManifests(table.io())) {
                used.add(manifest.path());
                if (manifest.content() == ManifestContent.DATA) {
                    ManifestFiles.readPaths(manifest, table.io(), table.specs()).forEach(used::add);
                } else {
                    ManifestFiles.readDeleteManifest(manifest, table.io(), table.specs())
                            .forEach(file -> used.add(file.location()));
                }
            }
        }
        return used.stream()
                .map(location -> location.substring(BUCKET.length()))
                .collect(Collectors.toSet());
    }

    /** Returns the lines of the error output. */
    List<JsonNode> errors() {
        List<JsonNode> errors = new ArrayList<>();
        // As in query engines, files whose names begin with a dot are hidden.
        for (byte[] object : Maps.filterKeys(
                        objects.subMap("iceberg-failed/", "iceberg-failed0"), key -> !key.contains("/."))
                .values()) {
            try (MappingIterator<JsonNode> lines =
                    JSON.readerFor(JsonNode.class).readValues(object)) {
                lines.forEachRemaining(errors::add);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return errors;
    }

    private final class OtherEngineFiles implements FileIO {

        private static final long serialVersionUID = 1;

        @Override
        public InputFile newInputFile(String location) {
            return new InMemoryInputFile(location, bytes(location));
        }

        @Override
        public OutputFile newOutputFile(String location) {
            return new InMemoryOutputFile(location, new InMemoryFileIO() {
                private static final long serialVersionUID = 1;

                @Override
                public void addFile(String name, byte[] contents) {
                    objects.put(name.substring(BUCKET.length()), contents);
                }

                @Override
                public boolean fileExists(String name) {
                    return false;
                }
            });
        }

        @Override
        public void deleteFile(String location) {
            objects.remove(location.substring(BUCKET.length()));
        }
    }

    private final class Bucket implements Stores, ObjectStore {

        private final Runnable step;

        Bucket(Runnable step) {
            this.step = step;
        }

        private void requireUnmanaged(String key) {
            if (isManaged && key.startsWith("shop")) {
                throw new AssertionError("the catalog manages " + key);
            }
        }

        @Override
        public ObjectStore sink(String bucket) {
            return this;
        }

        @Override
        public String location(String bucket) {
            return "s3://" + bucket;
        }

        @Override
        public Located locate(String uri) {
            return new Located(this, uri.substring(BUCKET.length()));
        }

        @Override
        public void write(String key, Content contents, Traits traits) {
            step.run();
            try (InputStream in = contents.open(0, contents.length())) {
                objects.put(key, in.readAllBytes());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            step.run();
        }

        @Override
        public void delete(String key) {
            requireUnmanaged(key);
            step.run();
            objects.remove(key);
            step.run();
        }

        @Override
        public Optional<InputStream> read(String key, long offset, long length) {
            beforeRead.accept(key);
            return Optional.ofNullable(objects.get(key))
                    .map(bytes -> new ByteArrayInputStream(bytes, (int) offset, (int) Math.min(length, bytes.length)));
        }

        @Override
        public boolean exists(String key) {
            beforeLookup.accept(key);
            return objects.containsKey(key);
        }

        @Override
        public List<Entry> entries(String prefix, String after, int max) {
            requireUnmanaged(prefix);
            return objects.tailMap(after, false).entrySet().stream()
                    .filter(it -> it.getKey().startsWith(prefix))
                    .limit(max)
                    .map(it -> new Entry(it.getKey(), it.getValue().length))
                    .toList();
        }

        @Override
        public List<String> folders(String prefix) {
            throw new UnsupportedOperationException("tables do not list folders");
        }

        @Override
        public boolean copy(String source, String key) {
            throw new UnsupportedOperationException("tables do not copy objects");
        }

        @Override
        public void discardInterrupted(String key) {}
    }
}
