package io.millrace.controller.cluster.command;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamCapacity;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.mirror.command.MirrorSwitches;
import io.millrace.controller.topic.command.PlacementHandlers;
import io.millrace.proto.storage.v1.CreateClusterCommand;
import io.millrace.proto.storage.v1.FinishRestoreCommand;
import io.millrace.proto.storage.v1.KeptTime;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Decides the commands about the cluster's identity, feature level and time. */
public final class ClusterHandlers {

    public static final Outcome NOT_FINISHED =
            new Outcome.Refused(ErrorCode.UNAVAILABLE, "The restored cluster is starting. Try again.");

    /** Leaves room for reshards, however often a stream was restored. */
    private static final int MAX_SKIPPED_TO = 1 << 30;

    private ClusterHandlers() {}

    /** Names the cluster. The first one in the log wins; later ones (of a leader that lost) change nothing. */
    public static Outcome create(MetadataImage image, CreateClusterCommand command) {
        if (!image.cluster().clusterId().isEmpty()) {
            return Outcome.UNCHANGED;
        }
        return Outcome.done(MetadataRecords.cluster(new ClusterInfo(
                command.getClusterId(),
                command.getTokenKeyHex(),
                image.cluster().nextUid(),
                Math.max(image.cluster().featureLevel(), command.getFeatureLevel()),
                ClusterTime.UNKNOWN,
                madeAtLevel(command.getFeatureLevel()))));
    }

    /** Versions that know no more write no level down, and their logs must give what they gave. */
    private static int madeAtLevel(int level) {
        return level >= FeatureLevels.CALLERS ? level : 0;
    }

    /**
     * Gives a restored cluster its ID, and skips the numbers that the lost cluster may have used (ADR 0077). Only the first such
     * command has an effect, and no other command is accepted before it.
     */
    public static Outcome finishRestore(MetadataImage image, FinishRestoreCommand command) {
        ClusterInfo cluster = image.cluster();
        if (!cluster.restore().isPending()) {
            return Outcome.UNCHANGED;
        }
        RestoreInfo restore = cluster.restore().startedAt(command.getWallMillis());
        List<MetadataRecord> records = new ArrayList<>();
        records.add(MetadataRecords.cluster(cluster.restoredAs(command.getClusterId(), restore)
                .withNextUid(cluster.nextUid() + restore.skippedUids())));
        if (command.hasPlace()) {
            records.add(ErasureLedger.recordOf(command.getPlace()));
        }
        for (StreamInfo stream : image.streams().values()) {
            long next = (long) stream.nextShardNumber() + restore.skippedShardNumbers();
            if (next <= MAX_SKIPPED_TO) {
                records.add(MetadataRecords.stream(MetadataRecords.state(stream).setNextShardNumber((int) next)));
            }
            Partitions.all(stream).stream()
                    .filter(PartitionInfo::isIdle)
                    .forEach(idle -> records.add(TopicRecords.partition(stream.uid(), withGap(idle, restore))));
            PlacementHandlers.afterCopy(stream).ifPresent(records::add);
            MirrorSwitches.afterRestore(stream).ifPresent(records::add);
        }
        return Outcome.done(records);
    }

    /** The lost cluster may have continued the partition. The nodes add the same gap to its last shard. */
    private static PartitionInfo withGap(PartitionInfo idle, RestoreInfo restore) {
        long end = idle.endOffset().orElseThrow() + restore.skippedOffsets();
        return new PartitionInfo(idle.number(), idle.group(), idle.links(), OptionalLong.of(end));
    }

    /** Raises the cluster's feature level; one that it has already passed changes nothing. */
    public static Outcome raiseLevel(MetadataImage image, int level) {
        return level <= image.cluster().featureLevel()
                ? Outcome.UNCHANGED
                : Outcome.done(MetadataRecords.cluster(image.cluster().withFeatureLevel(level)));
    }

    /**
     * Writes the cluster's time down. What streams and shards have from a clock that was ahead becomes this time: a shard that was closed "in a
     * year" would stay listed, and a call that was made then would count against its daily limit for as long.
     */
    public static Outcome keepTime(MetadataImage image, KeptTime command) {
        ClusterTime time = MetadataRecords.time(command);
        List<MetadataRecord> records = new ArrayList<>();
        records.add(MetadataRecords.cluster(image.cluster().withTime(time)));
        records.addAll(StartTimes.correctDefinitions(image, time));
        if (time.isCertain()) {
            long now = time.millis();
            image.streams().values().forEach(stream -> correct(stream, now, records));
        }
        return Outcome.done(records);
    }

    private static void correct(StreamInfo stream, long now, List<MetadataRecord> records) {
        MetadataRecord before = MetadataRecords.stream(stream);
        StreamCapacity capacity = stream.capacity();
        MetadataRecord after = MetadataRecords.stream(MetadataRecords.state(stream)
                .setName(DeletedStreams.withCorrectedTime(stream, millis -> corrected(millis, now)))
                .setCreatedMillis(corrected(stream.createdMillis(), now))
                .clearShardCountUpdateMillis()
                .addAllShardCountUpdateMillis(corrected(capacity.shardCountUpdates(), now))
                .clearModeChangeMillis()
                .addAllModeChangeMillis(corrected(capacity.modeChanges(), now)));
        if (!after.equals(before)) {
            records.add(after);
        }
        for (ShardInfo shard : stream.allShards()) {
            ShardInfo right = shard.created(corrected(shard.createdMillis(), now));
            right = shard.isOpen() ? right : right.closed(corrected(shard.closedMillis(), now));
            if (!right.equals(shard)) {
                records.add(MetadataRecords.shard(stream.uid(), right));
            }
        }
    }

    private static List<Long> corrected(List<Long> times, long now) {
        return times.stream().map(time -> corrected(time, now)).toList();
    }

    private static long corrected(long millis, long now) {
        return millis > now && !ClockRule.isSmall(millis - now) ? now : millis;
    }
}
