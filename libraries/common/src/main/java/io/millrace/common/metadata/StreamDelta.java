package io.millrace.common.metadata;

import io.millrace.common.collection.MapEdit;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ShardId;
import io.millrace.proto.storage.v1.MirrorStreamState;
import java.util.Optional;
import org.pcollections.TreePMap;

/** Changes of one stream while a {@link MetadataDelta} is replayed. One thread. */
final class StreamDelta {

    /** Its shards, consumers and options are of no account. */
    private StreamInfo head;

    private final NumberedMap.Edit<ShardInfo> shards;
    private final MapEdit<HashKey, ShardId> openShards;
    private TreePMap<String, ConsumerInfo> consumers;
    private StreamOptions options;
    private TopicInfo topic;
    private MirrorStreamState mirror;
    private final NumberedMap.Edit<PartitionInfo> partitions;

    StreamDelta(StreamInfo base) {
        head = base;
        shards = base.shards().edit();
        openShards = new MapEdit<>(base.openShards());
        consumers = base.consumers();
        options = base.options();
        topic = base.topic();
        mirror = base.mirror();
        partitions = base.storedPartitions().edit();
    }

    void head(StreamInfo newHead) {
        head = newHead;
    }

    Iterable<ShardInfo> shards() {
        return shards.apply().values();
    }

    Optional<ShardInfo> shard(ShardId id) {
        return Optional.ofNullable(shards.get(id.number()));
    }

    /** Returns the shard as it was before. */
    Optional<ShardInfo> putShard(ShardInfo shard) {
        ShardInfo before = shards.get(shard.id().number());
        shards.put(shard.id().number(), shard);
        if (before != null) {
            giveUpRange(before);
        }
        if (shard.isOpen()) {
            openShards.put(shard.range().start(), shard.id());
        }
        return Optional.ofNullable(before);
    }

    /** Returns the shard as it was before. */
    Optional<ShardInfo> removeShard(ShardId id) {
        ShardInfo before = shards.get(id.number());
        if (before == null) {
            return Optional.empty();
        }
        shards.remove(id.number());
        giveUpRange(before);
        return Optional.of(before);
    }

    private void giveUpRange(ShardInfo shard) {
        // A child that opened earlier in this delta may begin at the same key: leave it.
        if (shard.isOpen() && shard.id().equals(openShards.get(shard.range().start()))) {
            openShards.remove(shard.range().start());
        }
    }

    void putConsumer(ConsumerInfo consumer) {
        consumers = consumers.plus(consumer.name(), consumer);
    }

    void options(StreamOptions newOptions) {
        options = newOptions;
    }

    void topic(TopicInfo newTopic) {
        topic = newTopic;
    }

    void mirror(MirrorStreamState state) {
        mirror = state;
    }

    void putPartition(PartitionInfo partition) {
        partitions.put(partition.number(), partition);
    }

    void removeConsumer(String name) {
        consumers = consumers.minus(name);
    }

    StreamInfo apply() {
        return new StreamInfo(
                head.uid(),
                head.name(),
                head.status(),
                head.retention(),
                head.createdMillis(),
                head.maxRecordKib(),
                shards.apply(),
                openShards.apply(),
                head.nextShardNumber(),
                consumers,
                head.tags(),
                head.capacity(),
                options,
                topic,
                partitions.apply(),
                mirror,
                head.formerLimits());
    }
}
