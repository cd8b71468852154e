package io.millrace.common.metadata;

import io.millrace.common.collection.NumberedMap;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ShardId;
import io.millrace.proto.storage.v1.FormerLimits;
import io.millrace.proto.storage.v1.MirrorStreamState;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * A stream and its shards. Maps share structure between versions, so a change costs what it changes.
 *
 * @param uid unique number; a re-created stream has another
 * @param name name
 * @param status state
 * @param retention how long records are kept
 * @param createdMillis creation time
 * @param maxRecordKib largest record (key + data) in KiB
 * @param shards all shards that hold or take records, by number
 * @param openShards numbers of the open shards by the first hash key of their range
 * @param nextShardNumber number of the next shard
 * @param consumers registered consumers by name
 * @param tags tags by key
 * @param capacity how its shard count is governed
 * @param options settings that change nothing about the shards
 * @param topic settings that concern Kafka clients
 * @param storedPartitions the Kafka partitions by number, once the stream has been resharded; read them through {@link
 *     Partitions}
 * @param mirror the default instance unless the stream is or was a mirror stream
 * @param formerLimits read them through {@link RetentionGrace}
 */
public record StreamInfo(
        long uid,
        String name,
        StreamStatus status,
        Duration retention,
        long createdMillis,
        int maxRecordKib,
        NumberedMap<ShardInfo> shards,
        TreePMap<HashKey, ShardId> openShards,
        int nextShardNumber,
        TreePMap<String, ConsumerInfo> consumers,
        PMap<String, String> tags,
        StreamCapacity capacity,
        StreamOptions options,
        TopicInfo topic,
        NumberedMap<PartitionInfo> storedPartitions,
        MirrorStreamState mirror,
        List<FormerLimits> formerLimits) {
    /** A stream that Kafka clients have not changed, without stored partitions. */
    public StreamInfo(
            long uid,
            String name,
            StreamStatus status,
            Duration retention,
            long createdMillis,
            int maxRecordKib,
            NumberedMap<ShardInfo> shards,
            TreePMap<HashKey, ShardId> openShards,
            int nextShardNumber,
            TreePMap<String, ConsumerInfo> consumers,
            PMap<String, String> tags,
            StreamCapacity capacity,
            StreamOptions options) {
        this(
                uid,
                name,
                status,
                retention,
                createdMillis,
                maxRecordKib,
                shards,
                openShards,
                nextShardNumber,
                consumers,
                tags,
                capacity,
                options,
                TopicInfo.NONE,
                NumberedMap.empty(),
                MirrorStreamState.getDefaultInstance(),
                List.of());
    }

    /** A provisioned stream whose shard count was not updated lately, without options. */
    public StreamInfo(
            long uid,
            String name,
            StreamStatus status,
            Duration retention,
            long createdMillis,
            int maxRecordKib,
            NumberedMap<ShardInfo> shards,
            TreePMap<HashKey, ShardId> openShards,
            int nextShardNumber,
            TreePMap<String, ConsumerInfo> consumers,
            PMap<String, String> tags) {
        this(
                uid,
                name,
                status,
                retention,
                createdMillis,
                maxRecordKib,
                shards,
                openShards,
                nextShardNumber,
                consumers,
                tags,
                StreamCapacity.in(StreamMode.PROVISIONED),
                StreamOptions.NONE);
    }

    /** Returns whether this is one of the {@link DeletedStreams}, which no client may see. */
    public boolean isDeleted() {
        return name.startsWith(DeletedStreams.MARK);
    }

    /** Returns whether the stream accepts only imports. */
    public boolean isMirror() {
        return !mirror.getOwner().isEmpty();
    }

    public Optional<ShardInfo> shard(ShardId id) {
        return Optional.ofNullable(shards.get(id.number()));
    }

    /** The open shard that owns a hash key; empty only while the stream is being created. */
    public Optional<ShardInfo> openShardFor(HashKey key) {
        var floor = openShards.floorEntry(key);
        return floor == null ? Optional.empty() : shard(floor.getValue());
    }

    public Collection<ShardInfo> allShards() {
        return shards.values();
    }

    /**
     * Returns the shards that an earlier version of this stream lacks, by number. New shards have the highest numbers, except in a
     * mirror stream: it may begin with young shards whose parents have expired, and open older ones later.
     */
    public Stream<ShardInfo> shardsAddedSince(StreamInfo earlier) {
        boolean wasMirrorSince = isMirror() || mirror.getFenceEpoch() != earlier.mirror.getFenceEpoch();
        return wasMirrorSince
                ? allShards().stream().filter(shard -> earlier.shard(shard.id()).isEmpty())
                : shards.above(earlier.shards.highest());
    }
}
