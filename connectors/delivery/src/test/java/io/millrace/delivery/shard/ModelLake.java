package io.millrace.delivery.shard;

import com.google.common.collect.Streams;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.destination.iceberg.IcebergDestination;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exemption;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.iceberg.ManifestFiles;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;
import org.apache.iceberg.io.FileIO;

/** An Iceberg table, whose catalog answers with Iceberg's own handlers. */
final class ModelLake implements ModelDestination {

    final TestLake lake = new TestLake("id integer, n integer");

    private final Run run;
    private final boolean isKeyed;
    private final int formatVersion;

    /** The latest change of each key that the table has had. */
    private final Map<String, Integer> latest = new TreeMap<>();

    private boolean isSetUp;
    private boolean hasOtherServers = true;

    ModelLake(Run run) {
        this(run, false, 2);
    }

    ModelLake(Run run, boolean isKeyed, int formatVersion) {
        this.run = run;
        this.isKeyed = isKeyed;
        this.formatVersion = formatVersion;
        if (isKeyed) {
            var unused = lake.keyedBy("id");
        }
    }

    /** Leaves merges and cleanups to the world's own server. */
    ModelLake withoutOtherServers() {
        hasOtherServers = false;
        return this;
    }

    /** Returns whether the bucket has all files of a version of the table. */
    boolean isReadable(TableMetadata version) {
        FileIO files = lake.table().io();
        Snapshot snapshot = version.currentSnapshot();
        if (!has(snapshot.manifestListLocation())) {
            return false;
        }
        return snapshot.dataManifests(files).stream()
                .allMatch(it -> has(it.path())
                        && Streams.stream(ManifestFiles.readPaths(it, files, version.specsById()))
                                .allMatch(this::has));
    }

    private boolean has(String location) {
        return lake.objects.containsKey(location.substring(TestLake.BUCKET.length()));
    }

    @Override
    public boolean isKeyed() {
        return isKeyed;
    }

    @Override
    public int keys() {
        return 3;
    }

    @Override
    public Route route(Delivery.Builder delivery) {
        delivery.setSpec(lake.delivery.getSpec()).setSchema(lake.delivery.getSchema());
        delivery.getSpecBuilder().getHttpBuilder().setFreshnessSeconds(900);
        return new IcebergDestination().route(delivery.build(), "arn", "");
    }

    @Override
    public NavigableMap<String, byte[]> objects() {
        return lake.objects;
    }

    @Override
    public void setUp(DeliveryWorld world) {
        sink(world).create();
        lake.table()
                .updateProperties()
                .set(TableProperties.FORMAT_VERSION, Integer.toString(formatVersion))
                .commit();
        isSetUp = true;
        run.offer(
                Event.FILE_OPERATION,
                "merge",
                2,
                () -> hasOtherServers && lake.metadata().lastSequenceNumber() > 1,
                () -> run.start("merger", () -> merge(world)));
        run.allow(Exemption.IN_BOTH_OUTPUTS_AFTER_RESTORE);
        run.offer(
                Event.FILE_OPERATION, 1, () -> hasOtherServers, () -> run.start("cleaner", () -> deleteOrphans(world)));
    }

    /** A world has too few files for any other merge than that of an idle table, so this server's clock is far ahead. */
    private void merge(DeliveryWorld world) {
        DeliveryParts parts = world.parts(world.target(), Runnable::run, Overlap.NONE);
        ((SimulatedEnvironment) parts.environment()).skip(Duration.ofHours(7));
        run.note(world.table(parts).orElseThrow().compact(parts.memory()) ? "merges files" : "merges nothing");
    }

    /** After each commit, the table must have the keys that it had, each with one row, and none with an earlier change. */
    private void checkKeys() {
        Map<String, List<Integer>> rows = new OtherEngine(lake)
                .rows().stream()
                        .collect(Collectors.groupingBy(
                                row -> row.text("id"),
                                Collectors.mapping(row -> Integer.valueOf(row.text("n")), Collectors.toList())));
        if (!rows.keySet().containsAll(latest.keySet())) {
            run.violate(Violation.LOST, "the table had " + latest + ", and has " + rows);
        }
        rows.forEach((key, changes) -> {
            if (changes.size() > 1 || changes.getFirst() < latest.getOrDefault(key, 0)) {
                run.violate(
                        Violation.REORDERED, "key " + key + " had change " + latest.get(key) + ", and has " + changes);
            }
            latest.put(key, changes.getFirst());
        });
    }

    private void deleteOrphans(DeliveryWorld world) {
        try {
            sink(world).deleteOrphans();
        } catch (ObjectStoreException | TableException e) {
            run.note("fails: " + e.getMessage());
        }
    }

    private static TableSink sink(DeliveryWorld world) {
        return world.table(world.parts(world.target(), Runnable::run, Overlap.NONE))
                .orElseThrow();
    }

    @Override
    public EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
        return run.call(
                request.isGet() ? "get" : "commit",
                request.isGet() ? Call.READ : Call.SLOW_WRITE,
                () -> {
                    EndpointAnswer answer = lake.catalog.call(endpoint, request);
                    if (!request.isGet()) {
                        run.note("commits with status " + answer.status());
                        if (isKeyed && isSetUp) {
                            checkKeys();
                        }
                    }
                    return answer;
                },
                ModelDestination::noResponse);
    }

    @Override
    public void pause(Duration duration) {}

    @Override
    public List<Integer> arrived(ModelBucket bucket) {
        return lake.values("n").stream().map(Integer::valueOf).sorted().toList();
    }

    @Override
    public String state() {
        return new TreeMap<>(lake.metadata().properties()) + " "
                + lake.metadata().lastSequenceNumber() + " " + latest;
    }
}
