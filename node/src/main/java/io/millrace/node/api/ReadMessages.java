package io.millrace.node.api;

import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.read.ChildShard;
import io.millrace.node.read.ReadBatch;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.subscribe.SubscriptionEvent;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.ShardIdentity;
import io.millrace.proto.api.v1.SubscribeEvent;
import java.util.ArrayList;
import java.util.List;

/** What readers get, as messages. Block bytes are wrapped, not copied. */
final class ReadMessages {

    private ReadMessages() {}

    static GetRecordsResponse of(ReadBatch batch, int maxBlockVersion) {
        GetRecordsResponse.Builder response = GetRecordsResponse.newBuilder()
                .setShard(identity(batch.shard()))
                .setNextShardIterator(batch.nextIterator().orElse(""))
                .setMillisBehindLatest(batch.millisBehindLatest())
                .setCompleteBeforeMillis(batch.completeBeforeMillis())
                .setNextOffset(batch.nextOffset());
        response.addAllBlocks(of(batch.slices(), maxBlockVersion));
        batch.gaps().forEach(gap -> response.addGaps(of(gap)));
        batch.children().forEach(child -> response.addChildShards(of(child)));
        return response.build();
    }

    static SubscribeEvent of(SubscriptionEvent event, int maxBlockVersion) {
        SubscribeEvent.Builder message = SubscribeEvent.newBuilder()
                .setContinuationSequenceNumber(event.continuation())
                .setMillisBehindLatest(event.millisBehindLatest());
        if (event.first() == SubscriptionEvent.First.FIRST) {
            message.setShard(identity(event.shard()));
        }
        message.addAllBlocks(of(event.slices(), maxBlockVersion));
        event.gaps().forEach(gap -> message.addGaps(of(gap)));
        event.children().forEach(child -> message.addChildShards(of(child)));
        return message.build();
    }

    private static List<io.millrace.proto.api.v1.BlockSlice> of(List<BlockSlice> slices, int maxBlockVersion) {
        int known = Math.max(BlockHeader.RECORDS, maxBlockVersion);
        List<io.millrace.proto.api.v1.BlockSlice> messages = new ArrayList<>(slices.size());
        for (BlockSlice slice : slices) {
            int version = slice.block().header().version();
            if (version > known) {
                throw new MillraceException(
                        ErrorCode.UNSUPPORTED,
                        "The block at offset " + slice.block().baseOffset() + " has version " + version
                                + ", but this reader decodes only version " + known
                                + ". Upgrade its Millrace SDK to 0.2.0 or later, or raise max_block_version.");
            }
            messages.add(of(slice));
        }
        return messages;
    }

    private static io.millrace.proto.api.v1.OffsetRange of(OffsetRange range) {
        return io.millrace.proto.api.v1.OffsetRange.newBuilder()
                .setFromOffset(range.from())
                .setToOffset(range.to())
                .build();
    }

    static ShardIdentity identity(ShardInfo shard) {
        return ShardIdentity.newBuilder()
                .setShardUid(shard.uid())
                .setNumber(shard.id().number())
                .setEpochSeconds(shard.epochSeconds())
                .build();
    }

    static io.millrace.proto.api.v1.BlockSlice of(BlockSlice slice) {
        return io.millrace.proto.api.v1.BlockSlice.newBuilder()
                .setBaseOffset(slice.block().baseOffset())
                .setSkip(slice.skip())
                .setTake(slice.take())
                .setBlock(UnsafeByteOperations.unsafeWrap(slice.block().bytes()))
                .setEncryption(Encryptions.of(slice.block()))
                .build();
    }

    static io.millrace.proto.api.v1.ChildShard of(ChildShard child) {
        io.millrace.proto.api.v1.ChildShard.Builder message = io.millrace.proto.api.v1.ChildShard.newBuilder()
                .setShardId(child.id().toString())
                .setStartingHashKey(child.range().start().toString())
                .setEndingHashKey(child.range().end().toString());
        child.parents().forEach(parent -> message.addParentShards(parent.toString()));
        return message.build();
    }
}
