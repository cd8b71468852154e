package io.millrace.controller;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.testkit.explore.Oracle;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A stream is deleted, created again and deleted again. Another stream then needs the shard of one of the two. The one that was deleted
 * last must come back with every record that was put after it had become active.
 */
final class NameWorld {
    /** The cluster follows a jump of the clocks in the second round after it. */
    private static final Duration ROUND = ClockRule.TIMEOUT.plusMinutes(1);

    private static final String STREAM = "s";

    private static final Limits LIMITS = withShardsPerCluster(2);

    private final Run run;
    private final ModelShards shards = new ModelShards();
    private final ExploredCluster cluster;
    private final Oracle<String> oracle;

    NameWorld(Run run) {
        this.run = run;
        cluster = new ExploredCluster(run, shards, LIMITS);
        oracle = new Oracle<>(run);
    }

    private static Limits withShardsPerCluster(int shards) {
        try {
            List<Object> values = new ArrayList<>();
            List<Class<?>> types = new ArrayList<>();
            for (RecordComponent limit : Limits.class.getRecordComponents()) {
                values.add(
                        limit.getName().equals("shardsPerCluster")
                                ? shards
                                : limit.getAccessor().invoke(Limits.UNLIMITED));
                types.add(limit.getType());
            }
            return Limits.class.getConstructor(types.toArray(Class<?>[]::new)).newInstance(values.toArray());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(e.getMessage(), e);
        }
    }

    void play() {
        run.calmly(() -> {
            cluster.register(3, 3);
            cluster.round(ROUND);
            create(STREAM);
            put("first");
        });
        cluster.offerWrongClocks();
        cluster.offerLateMetadata(cluster.nodes.get(ModelShards.LEADER));

        cluster.round(ROUND);
        cluster.decide(MetadataCommands.deleteStream(STREAM, true));
        long uid = create(STREAM);
        if (put("second")) {
            oracle.acknowledged("second");
        }
        cluster.round(ROUND);
        cluster.decide(MetadataCommands.deleteStream(STREAM, true));
        cluster.round(ROUND);
        create("other");

        cluster.endFaults();
        cluster.round(ROUND);
        if (!cluster.decide(UndeleteCommands.undelete(STREAM, uid, ""))) {
            run.violate(Violation.LOST, "the stream that was deleted last cannot be undeleted");
        }
        List<String> read = cluster.image().stream(STREAM).stream()
                .flatMap(stream -> stream.allShards().stream())
                .flatMap(shard -> shards.read(shard, LeasePosition.TRIM_HORIZON).stream())
                .toList();
        oracle.judge(read, List.of(), cluster.image().stream(STREAM).isEmpty() ? List.of(STREAM) : List.of());
    }

    /** A deleted stream is kept for a day. Wrong clocks may add another, but not the size of their error. */
    void purge() {
        run.calmly(() -> {
            cluster.register(3, 3);
            cluster.round(ROUND);
            create(STREAM);
        });
        long uid = stream(STREAM).uid();
        cluster.offerWrongClocks();

        cluster.round(ROUND);
        cluster.round(ROUND);
        cluster.decide(MetadataCommands.deleteStream(STREAM, true));
        cluster.round(ROUND);
        cluster.endFaults();
        // A new leader and the metadata each take a further round.
        Stream.of(ROUND, ROUND, ROUND, Duration.ofHours(22)).forEach(cluster::round);
        if (DeletedStreams.find(cluster.image(), STREAM, uid).isEmpty()) {
            run.violate(Violation.LOST, "the deleted stream was purged within a day");
        }
        Stream.of(Duration.ofHours(3), ROUND, Duration.ofHours(25), ROUND).forEach(cluster::round);
        if (DeletedStreams.find(cluster.image(), STREAM, uid).isPresent()) {
            run.violate(Violation.STUCK, "the deleted stream is still kept after two days");
        }
    }

    private boolean put(String record) {
        return shards.put(cluster.nodes.get(ModelShards.LEADER), STREAM, record);
    }

    /** Waits until the new stream is active, and returns its UID. */
    private long create(String name) {
        cluster.decide(MetadataCommands.createStream(
                name, 1, Duration.ofDays(365), 1024, Map.of(), StreamMode.PROVISIONED, StreamOptions.NONE));
        cluster.pass(Duration.ZERO);
        while (stream(name).status() != StreamStatus.ACTIVE) {
            run.resumeAll();
            cluster.round(Duration.ofSeconds(3));
        }
        return stream(name).uid();
    }

    private StreamInfo stream(String name) {
        return cluster.image().stream(name).orElseThrow();
    }
}
