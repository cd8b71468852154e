package io.millrace.registry;

import static io.millrace.registry.WriteRequest.ANY_PARTITION;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.hash.KeyHash;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.KeyHomes;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.KplAggregates;
import io.millrace.proto.api.v1.ShardBlock;
import io.millrace.registry.WriteRequest.Entry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Assigns records to the shards of one version of a stream. A shard gets one block, which it stores whole or not at all, so the
 * records of a key cannot overtake each other. A block states its placement, and is rejected if that is outdated. Pure; one thread.
 */
final class WritePlan {

    private final StreamInfo stream;
    private final long spread;
    private final Map<Long, Block> blocks = new LinkedHashMap<>();
    private final Map<Integer, WriteOutcome.Stored> starts = new HashMap<>();
    private final boolean compacted;
    private final boolean cleaned;
    private final boolean placesKeys;

    /** @param spread a random number, which chooses the one shard for all records without a key */
    WritePlan(ClusterInfo cluster, StreamInfo stream, long spread) {
        this.stream = stream;
        this.spread = spread;
        compacted = stream.topic().isCompacted();
        cleaned = stream.topic().isCleaned();
        placesKeys = cluster.allows(FeatureLevels.KEY_PLACEMENT) || Partitions.count(stream) == 1;
    }

    /** Returns why the stream cannot take a record. The shard's leader checks the same, but would reject the whole block. */
    @Nullable WriteFailure fault(Entry record) {
        long size = (long) size(record.key()) + size(record.value());
        if (size > stream.maxRecordKib() * 1024L) {
            return new WriteFailure(
                    413,
                    "The key and value have " + size + " bytes, but " + stream.name() + " accepts at most "
                            + stream.maxRecordKib() * 1024 + ". Raise its record size limit, or send smaller records.");
        }
        if (record.key() == null && compacted) {
            return new WriteFailure(422, "The record has no key, which the compacted " + stream.name() + " requires.");
        }
        if (cleaned
                && record.value() != null
                && KplAggregates.message(record.value()).isPresent()) {
            return new WriteFailure(
                    422,
                    "The value is an aggregate of the KPL, which the compacted " + stream.name()
                            + " rejects. Send its records singly.");
        }
        if (stream.topic().isFixed()) {
            if (!placesKeys && record.key() != null && record.partition() == ANY_PARTITION) {
                return new WriteFailure(
                        422,
                        "Topic " + stream.name() + " stores no placement of keys until the cluster's upgrade is"
                                + " finalized. Finalize it, or give the key's partition.");
            }
            return record.partition() < Partitions.count(stream)
                    ? null
                    : new WriteFailure(
                            40402,
                            "Topic " + stream.name() + " has no partition " + record.partition() + ". Use 0 to "
                                    + (Partitions.count(stream) - 1) + ".");
        }
        if (record.partition() != ANY_PARTITION) {
            return new WriteFailure(
                    422, "The shards of " + stream.name() + " can split and merge, so give a key and no partition.");
        }
        return record.key() == null || record.key().hasRemaining()
                ? null
                : new WriteFailure(422, "The key is empty, which " + stream.name() + " does not allow. Leave it out.");
    }

    private static int size(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }

    /** Adds a record that has no {@link #fault}. Returns false if its shard is not open yet. */
    boolean add(int index, Entry record) {
        ByteBuffer key = record.key();
        if (key == null && !stream.topic().isFixed()) {
            // Only its key can place a record among shards that split and merge. Kinesis consumers also expect one.
            key = ByteBuffer.wrap(HexFormat.of().toHexDigits(spread).getBytes(US_ASCII));
        }
        int partition = record.partition();
        boolean routed = key != null && partition == ANY_PARTITION;
        Optional<ShardInfo> shard;
        if (key != null && routed) {
            shard = KeyHomes.shard(stream, key, null);
        } else {
            int count = Math.max(1, Partitions.count(stream));
            shard = KeyHomes.openShard(stream, partition == ANY_PARTITION ? Math.floorMod(spread, count) : partition);
        }
        if (shard.isEmpty()) {
            return false;
        }
        Block block = blocks.computeIfAbsent(shard.get().uid(), uid -> new Block(shard.get()));
        block.indexes.add(index);
        block.records.add(new BatchRecord(key, record.value(), RecordHeaders.NONE, -1));
        block.routed |= routed;
        return true;
    }

    List<Block> blocks() {
        return List.copyOf(blocks.values());
    }

    /** Returns the Kafka position of an open shard's offset 0. */
    private WriteOutcome.Stored start(int shard) {
        // Until a stream is resharded, a partition has the number of its shard.
        Partitions.get(stream, shard).ifPresent(this::remember);
        if (!starts.containsKey(shard)) {
            Partitions.all(stream).forEach(this::remember);
        }
        return starts.getOrDefault(shard, new WriteOutcome.Stored(-1, 0));
    }

    private void remember(PartitionInfo partition) {
        partition
                .openLink()
                .ifPresent(link -> starts.put(
                        link.shard().number(), new WriteOutcome.Stored(partition.number(), link.baseOffset())));
    }

    /** The records for one shard, in the order of the request. */
    final class Block {
        private final ShardInfo shard;
        private final List<Integer> indexes = new ArrayList<>();
        private final List<BatchRecord> records = new ArrayList<>();
        private boolean routed;

        private Block(ShardInfo shard) {
            this.shard = shard;
        }

        /** Returns the positions of its records in the request. */
        List<Integer> indexes() {
            return indexes;
        }

        WriteOutcome.Stored start() {
            return WritePlan.this.start(shard.id().number());
        }

        ShardBlock message() {
            BatchBuilder batch = new BatchBuilder(
                    (int) records.stream().mapToLong(BatchBuilder::maxSize).sum(), true);
            records.forEach(batch::add);
            KeyHash hash = stream.topic().placement().hash();
            return ShardBlock.newBuilder()
                    .setShardUid(shard.uid())
                    .setPlacement(hash.message())
                    .setPartitionCount(hash == KeyHash.MD5 ? 0 : Partitions.count(stream))
                    .setChosen(!routed)
                    .setBlock(UnsafeByteOperations.unsafeWrap(BatchBlocks.of(batch, BatchCompression.NONE, 0)))
                    .build();
        }
    }
}
