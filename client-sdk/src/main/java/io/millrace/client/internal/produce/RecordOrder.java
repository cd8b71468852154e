package io.millrace.client.internal.produce;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.ShardBlock;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The order of a batch's records across its shards, which matters when the records of two closed shards go to one child.
 * A prepared batch has it in a field that is never sent and that earlier versions ignore: two bytes for each record, with
 * the index of its shard in the order of the blocks. Confined to one thread.
 */
final class RecordOrder {
    private static final int FIELD = 10_000;

    private final Map<Long, Deque<Integer>> positions = new HashMap<>();
    private int count;

    RecordOrder(AppendBlocksRequest batch) {
        List<Long> shards = batch.getBlocksList().stream()
                .map(ShardBlock::getShardUid)
                .distinct()
                .toList();
        for (ByteString field : batch.getUnknownFields().getField(FIELD).getLengthDelimitedList()) {
            for (ByteBuffer indexes = field.asReadOnlyByteBuffer(); indexes.hasRemaining(); ) {
                positions
                        .computeIfAbsent(shards.get(indexes.getShort()), shard -> new ArrayDeque<>())
                        .add(count++);
            }
        }
    }

    /** @param indexes for each record, the index of its shard */
    static UnknownFieldSet field(List<Integer> indexes) {
        ByteBuffer bytes = ByteBuffer.allocate(Short.BYTES * indexes.size());
        indexes.forEach(index -> bytes.putShort(index.shortValue()));
        return UnknownFieldSet.newBuilder()
                .addField(
                        FIELD,
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(ByteString.copyFrom(bytes.array()))
                                .build())
                .build();
    }

    /** Returns the position of a shard's next record. In a batch without the field, records are numbered as they are asked for. */
    int next(long shard) {
        Deque<Integer> known = positions.get(shard);
        return known == null ? count++ : known.remove();
    }

    void skip(long shard, int records) {
        for (int i = 0; i < records; i++) {
            var unused = next(shard);
        }
    }
}
