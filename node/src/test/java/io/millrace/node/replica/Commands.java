package io.millrace.node.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.UserRecord;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.DropShards;
import io.millrace.proto.storage.v1.EvictShards;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.OpenShards;
import io.millrace.proto.storage.v1.Reshard;
import io.millrace.proto.storage.v1.ShardEviction;
import io.millrace.proto.storage.v1.ShardOpening;
import io.millrace.proto.storage.v1.ShardTrim;
import io.millrace.proto.storage.v1.TrimShards;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Makes log entries for tests. */
public final class Commands {

    private Commands() {}

    public static GroupCommand open(long... uids) {
        return GroupCommand.newBuilder()
                .setOpenShards(OpenShards.newBuilder()
                        .addAllShards(
                                Arrays.stream(uids).mapToObj(Commands::opening).toList()))
                .build();
    }

    public static GroupCommand reshard(List<Long> seal, List<Long> open) {
        return GroupCommand.newBuilder()
                .setReshard(Reshard.newBuilder()
                        .addAllSealShardUids(seal)
                        .addAllOpenShards(open.stream().map(Commands::opening).toList()))
                .build();
    }

    public static GroupCommand trim(long uid, long firstOffset) {
        return GroupCommand.newBuilder()
                .setTrimShards(TrimShards.newBuilder()
                        .addTrims(ShardTrim.newBuilder().setShardUid(uid).setFirstOffset(firstOffset)))
                .build();
    }

    /** Replaces whole blocks with a gap. */
    public static GroupCommand gap(long uid, long generation, long from, long to, long arrivalMillis) {
        StoredBlock gap = StoredBlock.verified(from, BlockHeader.gap((int) (to - from), arrivalMillis));
        return new Replacement(uid, generation, List.of(gap)).command();
    }

    /** Makes a block part of a transaction, unless the number is 0. */
    public static BlockAppend inTransaction(BlockAppend block, long number) {
        BlockAppend.Builder changed = block.toBuilder();
        if (number > 0) {
            changed.getTransactionBuilder().setNumber(number).setProducerId(1);
        }
        return changed.build();
    }

    public static GroupCommand abort(long transaction) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getEndTransactionsBuilder().addAborted(transaction);
        return command.build();
    }

    public static GroupCommand evict(long uid, long localOffset) {
        return GroupCommand.newBuilder()
                .setEvictShards(EvictShards.newBuilder()
                        .addEvictions(
                                ShardEviction.newBuilder().setShardUid(uid).setLocalOffset(localOffset)))
                .build();
    }

    /** Returns a block that has a record, whose value is its offset, at each of these offsets. */
    public static StoredBlock sparse(long baseOffset, long arrivalMillis, long... offsets) {
        BatchBuilder batch = new BatchBuilder(64, false);
        for (long offset : offsets) {
            ByteBuffer value = ByteBuffer.wrap(Long.toString(offset).getBytes(java.nio.charset.StandardCharsets.UTF_8));
            batch.add((int) (offset - baseOffset), new BatchRecord(null, value, RecordHeaders.NONE, arrivalMillis));
        }
        return StoredBlock.verified(baseOffset, BatchBlocks.of(batch, BatchCompression.ZSTD, arrivalMillis));
    }

    public static GroupCommand drop(long... uids) {
        return GroupCommand.newBuilder()
                .setDropShards(DropShards.newBuilder()
                        .addAllShardUids(Arrays.stream(uids).boxed().toList()))
                .build();
    }

    public static GroupCommand append(long arrivalMillis, BlockAppend... blocks) {
        return GroupCommand.newBuilder()
                .setAppend(Append.newBuilder().setArrivalMillis(arrivalMillis).addAllBlocks(Arrays.asList(blocks)))
                .build();
    }

    public static BlockAppend block(long uid, byte[] block) {
        return BlockAppend.newBuilder()
                .setShardUid(uid)
                .setBlock(UnsafeByteOperations.unsafeWrap(block))
                .build();
    }

    public static BlockAppend block(long uid, ProducerId producer, long sequence, byte[] block) {
        return block(uid, block).toBuilder()
                .setProducerHigh(producer.high())
                .setProducerLow(producer.low())
                .setProducerSequence(sequence)
                .build();
    }

    /** A block of records with these payloads. */
    public static byte[] records(String... payloads) {
        BlockEncoder encoder = new BlockEncoder(256);
        for (String payload : payloads) {
            encoder.add(new UserRecord(
                    "key-" + payload.length(), null, payload.getBytes(java.nio.charset.StandardCharsets.UTF_8)));
        }
        return encoder.encode(0);
    }

    /** A block of incompressible records. */
    public static byte[] random(long seed, int count, int bytesEach) {
        Random random = new Random(seed);
        BlockEncoder encoder = new BlockEncoder(count * (bytesEach + 64));
        for (int i = 0; i < count; i++) {
            byte[] data = new byte[bytesEach];
            random.nextBytes(data);
            encoder.add(new UserRecord("key-" + random.nextInt(1000), null, data));
        }
        return encoder.encode(0);
    }

    /** What an append to a shard that was opened here comes to. */
    static AppendOutcome stored(long uid, long offset, long arrivalMillis, boolean duplicate) {
        ShardOpening shard = opening(uid);
        return new AppendOutcome.Stored(
                new SequenceNumber(shard.getEpochSeconds(), shard.getNumber(), offset), arrivalMillis, duplicate);
    }

    private static ShardOpening opening(long uid) {
        return ShardOpening.newBuilder()
                .setShardUid(uid)
                .setStreamUid(1)
                .setNumber((int) Long.remainderUnsigned(uid, 1000))
                .setEpochSeconds(1_700_000_000)
                .setStartingHashKey(ByteString.copyFrom(HashKey.MIN.toBytes()))
                .setEndingHashKey(ByteString.copyFrom(HashKey.MAX.toBytes()))
                .build();
    }
}
