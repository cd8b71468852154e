package io.millrace.controller.balance;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.autoscale.ShardLoad;
import io.millrace.controller.liveness.HeardUsage;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.placement.Loads;
import io.millrace.controller.placement.Usage;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** What the leading controller has heard of the load, for commands that place shards. Thread-safe. */
public final class LoadStamps {

    /** Less is not worth its place in the log, bytes per second. */
    private static final double NOTABLE = 1024;

    private final Supplier<MetadataImage> image;
    private final NodeLiveness liveness;
    private final TimeSource time;

    public LoadStamps(Supplier<MetadataImage> image, NodeLiveness liveness, TimeSource time) {
        this.image = image;
        this.liveness = liveness;
        this.time = time;
    }

    /** Returns the load at this moment, or empty for a command that places no shards by it. */
    public Optional<Loads> of(MetadataEntry command) {
        MetadataImage now = image.get();
        Optional<StreamInfo> resharded = resharded(now, command);
        boolean creates = command.hasCreateStream()
                || command.hasFollowSource()
                || command.getTopic().hasCreate()
                || command.getQueue().hasCreate();
        return creates || resharded.isPresent() ? Optional.of(byGroups(now, resharded)) : Optional.empty();
    }

    /** Takes the loads of groups as the nodes have summed them, so that the cost does not grow with the cluster's shards. */
    private Loads byGroups(MetadataImage now, Optional<StreamInfo> resharded) {
        Liveness heard = liveness.view();
        long nanos = time.monotonicNanos();
        Usage usage = HeardUsage.of(now, heard, nanos);
        Map<GroupId, Double> groups = new HashMap<>(usage.writeRates());
        groups.values().removeIf(bytes -> bytes < NOTABLE);
        Map<Long, Double> shards = new HashMap<>();
        resharded.ifPresent(
                stream -> notable(stream, heard, nanos).forEach((shard, bytes) -> shards.put(shard.uid(), bytes)));
        Set<GroupId> avoided = now.groups().values().stream()
                .filter(group -> usage.isShortOfSpace(group)
                        || !hasMajority(group, heard, nanos)
                        || now.balance().isRetiring(group.id()))
                .map(GroupInfo::id)
                .collect(Collectors.toSet());
        return new Loads(groups, shards, true, avoided);
    }

    private static boolean hasMajority(GroupInfo group, Liveness heard, long nanos) {
        return 2
                        * group.replicas().stream()
                                .filter(node -> heard.isAlive(node, nanos))
                                .count()
                > group.replicas().size();
    }

    private static Optional<StreamInfo> resharded(MetadataImage image, MetadataEntry command) {
        return switch (command.getCommandCase()) {
            case SPLIT_SHARD -> image.stream(command.getSplitShard().getStreamName());
            case MERGE_SHARDS -> image.stream(command.getMergeShards().getStreamName());
            case UPDATE_SHARD_COUNT ->
                image.stream(command.getUpdateShardCount().getStreamName());
            case SCALE_STREAM -> image.stream(command.getScaleStream().getStreamUid());
            case TOPIC -> image.stream(command.getTopic().getGrow().getName());
            case CHILDREN_OPENED ->
                image.process(command.getChildrenOpened().getProcessId())
                        .map(ProcessInfo::streamUid)
                        .flatMap(image::stream);
            default -> Optional.empty();
        };
    }

    private static Map<ShardInfo, Double> notable(StreamInfo stream, Liveness heard, long nanos) {
        Map<ShardInfo, Double> loads = new LinkedHashMap<>();
        for (ShardId id : stream.openShards().values()) {
            ShardInfo shard = stream.shard(id).orElseThrow();
            double bytes =
                    heard.load(shard, nanos).map(ShardLoad::bytesPerSecond).orElse(0.0);
            if (bytes >= NOTABLE) {
                loads.put(shard, bytes);
            }
        }
        return loads;
    }
}
