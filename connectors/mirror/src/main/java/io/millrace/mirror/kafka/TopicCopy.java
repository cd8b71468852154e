package io.millrace.mirror.kafka;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.MirroredSettings;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.StreamOrigins;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/** The stream into which a topic is copied. One thread at a time. */
final class TopicCopy {
    static final String OWNER = "the migration from Kafka";

    private static final Duration PAUSE = Duration.ofMillis(50);
    private static final int MAX_PAUSES = 600;

    private final String name;
    private final ClusterCalls calls;
    private final PartitionCopy.Context context;
    private final Map<TopicPartition, PartitionCopy> partitions = new HashMap<>();
    private StreamLayout layout = StreamLayout.getDefaultInstance();
    private Optional<SourceTopic> followed = Optional.empty();

    TopicCopy(String name, ClusterCalls calls, PartitionCopy.Context context) {
        this.name = name;
        this.calls = calls;
        this.context = context;
    }

    String name() {
        return name;
    }

    StreamLayout layout() {
        return layout;
    }

    /** Returns the partitions that are being copied. A promoted or orphaned stream has none. */
    Map<TopicPartition, PartitionCopy> partitions() {
        return partitions;
    }

    boolean isMirror() {
        return layout.getOwner().equals(OWNER);
    }

    /** Returns whether Kafka no longer has the topic that was copied. */
    boolean isOrphan() {
        return isMirror() && followed.isEmpty();
    }

    /** Reads the stream, and returns whether it exists. */
    boolean load() {
        Optional<StreamLayout> found = calls.find(
                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                DescribeLayoutRequest.newBuilder().setStreamName(name).build());
        StreamLayout now = found.orElse(StreamLayout.getDefaultInstance());
        if (now.getStreamUid() != layout.getStreamUid() || !now.getOwner().equals(OWNER)) {
            detach();
        }
        layout = now;
        return found.isPresent();
    }

    /** Stops copying, and leaves the stream as it is. */
    void detach() {
        partitions.values().forEach(PartitionCopy::release);
        partitions.clear();
        followed = Optional.empty();
    }

    boolean follows(SourceTopic topic, StreamOrigins denies) {
        return followed.equals(Optional.of(topic)) && (!isMirror() || has(denies));
    }

    private boolean has(StreamOrigins denies) {
        return layout.getMirroredOriginsDigest().equals(denies.getDigest());
    }

    /** Creates the stream or adapts it to the topic, and reads where its partitions stand. */
    void follow(SourceTopic topic, StreamOrigins denies) {
        boolean exists = load();
        if (exists && !topic.isSourceOf(layout)) {
            detach();
            if (!isMirror()) {
                throw new MigrationException(conflict());
            }
            return;
        }
        if (!exists || isMirror()) {
            await(() -> send(topic, topic.settingsWhileCopying(), denies), topic.partitions());
            if (!has(denies)) {
                throw new MigrationException("This cluster cannot keep the topic's Denies yet."
                        + " Run 'millrace cluster finalize-upgrade', or add --skip-acls.");
            }
            Map<Integer, ImportState> states = new Imports(calls).describe(name, layout.getStreamUid());
            layout.getShardsList().stream()
                    .collect(Collectors.groupingBy(LayoutShard::getPartition))
                    .forEach((number, shards) -> {
                        ShardChain chain = new ShardChain(calls, layout, shards, states);
                        partitions
                                .computeIfAbsent(
                                        new TopicPartition(name, number),
                                        any -> new PartitionCopy(context, chain, topic.info()))
                                .load(chain, topic.info());
                    });
        }
        followed = Optional.of(topic);
    }

    /** Gives the stream the topic's limits, and makes it writable. An orphan keeps all its records. */
    void promote() {
        PromoteStreamRequest.Builder request = PromoteStreamRequest.newBuilder()
                .setStreamName(name)
                .setStreamUid(layout.getStreamUid())
                .setOwner(OWNER)
                .setPromotions(layout.getLineage().getPromotions());
        for (LayoutShard shard : layout.getShardsList()) {
            PartitionCopy copy = partitions.get(new TopicPartition(name, shard.getPartition()));
            if (copy != null && !shard.getClosed()) {
                request.putPromotedAt(shard.getNumber(), copy.end() - shard.getBaseOffset());
            }
        }
        followed.ifPresent(topic -> await(() -> send(topic, topic.settings(), AclPlan.NO_DENIES), topic.partitions()));
        MirroredSettings intended = withoutPlacement(layout);
        layout = calls.call(MirrorStreamServiceGrpc.getPromoteStreamMethod(), request.build());
        if (!withoutPlacement(layout).equals(intended)) {
            throw new MigrationException(
                    "Stream " + name + " is promoted, but another command has changed its settings meanwhile."
                            + " Compare its retention and compaction with Kafka's.");
        }
    }

    /** The promotion itself and the first writers change what is known about the placement of keys. */
    private static MirroredSettings withoutPlacement(StreamLayout stream) {
        return stream.getSettings().toBuilder().clearPlacement().build();
    }

    void awaitWritable() {
        await(
                () -> layout.getReady()
                        ? layout
                        : calls.call(
                                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                                DescribeLayoutRequest.newBuilder()
                                        .setStreamName(name)
                                        .build()),
                0);
    }

    /**
     * Returns the offsets at which the migration has promoted the partitions, as far as the stream still knows them.
     * A partition that Kafka has got since then has 0.
     */
    Map<TopicPartition, Long> promotedEnds() {
        Map<TopicPartition, Long> ends = new HashMap<>();
        Map<Integer, Long> promotedAt = layout.getLineage().getPromotedAtMap();
        if (followed.isEmpty() || promotedAt.isEmpty() || layout.getLineage().getPromotions() != 1) {
            return ends;
        }
        for (int added = promotedAt.size(); added < followed.get().partitions(); added++) {
            ends.put(new TopicPartition(name, added), 0L);
        }
        for (LayoutShard shard : layout.getShardsList()) {
            Long end = promotedAt.get(shard.getNumber());
            if (end != null) {
                ends.put(new TopicPartition(name, shard.getPartition()), shard.getBaseOffset() + end);
            }
        }
        return ends;
    }

    String conflict() {
        return "Stream " + name
                + " exists and is not a copy of this topic. Leave the topic out with --exclude, or migrate it to another cluster.";
    }

    String orphaned() {
        return "Stream " + name
                + " is not a copy of any topic that Kafka shows now: the topic was deleted, created again or hidden from"
                + " this user, or the stream was restored. It is read-only, and may hold the only copy of its records. To promote it as it"
                + " is, add --keep-deleted " + name + ". To leave it alone, add --exclude " + name + ".";
    }

    private StreamLayout send(SourceTopic topic, MirroredSettings settings, StreamOrigins denies) {
        FollowSourceRequest.Builder request = FollowSourceRequest.newBuilder();
        if (!has(denies)) {
            request.setOrigins(denies);
        }
        return calls.call(
                MirrorStreamServiceGrpc.getFollowSourceMethod(),
                request.setStreamName(name)
                        .setOwner(OWNER)
                        .setPartitionCount(topic.partitions())
                        .setLineage(Lineage.newBuilder().setOrigin(topic.origin()))
                        .setSettings(settings)
                        .build());
    }

    private void await(Supplier<StreamLayout> call, int openShards) {
        for (int pauses = 0; pauses < MAX_PAUSES; pauses++) {
            layout = call.get();
            if (layout.getReady()
                    && layout.getShardsList().stream()
                                    .filter(shard -> !shard.getClosed())
                                    .count()
                            >= openShards) {
                return;
            }
            calls.pause(PAUSE);
        }
        throw new MillraceException(
                ErrorCode.UNAVAILABLE, "Stream " + name + " is not ready. See 'millrace cluster status'.");
    }

    /** Returns a sentence for each of the topic's configs that the copy lacks. */
    List<String> droppedConfigs() {
        return followed.map(SourceTopic::dropped).orElse(List.of());
    }
}
