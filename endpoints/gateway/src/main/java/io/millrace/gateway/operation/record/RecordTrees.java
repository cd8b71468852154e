package io.millrace.gateway.operation.record;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.grpc.ByteViews;
import io.millrace.common.record.Block;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.StoredRecord;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.wire.LazyList;
import io.millrace.proto.api.v1.BlockSlice;
import io.millrace.proto.api.v1.ShardIdentity;
import java.util.List;
import java.util.function.Consumer;

/** Records in the words of the Kinesis API; their bytes are what was put, aggregated or not. */
final class RecordTrees {

    private RecordTrees() {}

    /** Returns the records of some slices. Writing the list fails with CORRUPT if a block fails its checksums. */
    static LazyList of(ShardIdentity shard, List<BlockSlice> slices) {
        return records -> slices.forEach(slice -> add(shard, slice, records));
    }

    private static void add(ShardIdentity shard, BlockSlice slice, Consumer<ObjectNode> records) {
        Block block = Block.read(ByteViews.of(slice.getBlock()));
        int end = slice.getSkip() + slice.getTake();
        for (StoredRecord record : block) {
            if (record.index() >= end) {
                return;
            }
            if (record.index() >= slice.getSkip()) {
                long offset = slice.getBaseOffset() + record.index();
                ObjectNode tree = NamedOperation.output();
                tree.put(
                        "SequenceNumber",
                        new SequenceNumber(shard.getEpochSeconds(), shard.getNumber(), offset).toString());
                tree.put("ApproximateArrivalTimestamp", block.header().arrivalMillis());
                tree.put("Data", record.dataBytes());
                addKey(record.partitionKey(), tree);
                Encryptions.add(slice.getEncryption(), tree);
                records.accept(tree);
            }
        }
    }

    /** A stream that spreads its records takes them without keys. */
    private static void addKey(String key, ObjectNode tree) {
        if (!key.isEmpty()) {
            tree.put("PartitionKey", key);
        }
    }
}
