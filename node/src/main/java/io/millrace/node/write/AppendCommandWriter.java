package io.millrace.node.write;

import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.record.BlockCipher;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.BlockWriter;
import io.millrace.node.replica.GroupEntries;
import io.millrace.node.shard.TransactionId;
import io.millrace.proto.storage.v1.QueueStep;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes millrace.storage.v1.GroupCommand{Append} straight into one array, so that a record is copied once between its
 * request and the log. The generated classes would first build each block and then copy it into the command. A test holds
 * the two to the same bytes.
 */
final class AppendCommandWriter {

    /** Upper bound of what the command adds to a block's bytes. */
    static final int BLOCK_OVERHEAD = 1 + 5 + 3 * 9 + 3 * 11 + 1 + 5 + 12 + 2 + 3 * 11;

    private static final int GROUP_COMMAND_APPEND = tag(1, 2);
    private static final int GROUP_COMMAND_FEATURE_LEVEL = tag(15, 0);
    private static final int APPEND_ARRIVAL = tag(1, 0);
    private static final int APPEND_BLOCKS = tag(2, 2);
    private static final int APPEND_QUEUE_STEPS = tag(3, 2);
    private static final int APPEND_NEXT_UID = tag(4, 0);
    private static final int APPEND_PROBATION = tag(5, 0);
    private static final int APPEND_JUMP = tag(6, 0);
    private static final int APPEND_JUMPED_TO = tag(7, 0);
    private static final int BLOCK_SHARD = tag(1, 1);
    private static final int BLOCK_PRODUCER_HIGH = tag(2, 1);
    private static final int BLOCK_PRODUCER_LOW = tag(3, 1);
    private static final int BLOCK_SEQUENCE = tag(4, 0);
    private static final int BLOCK_BYTES = tag(5, 2);
    private static final int BLOCK_RETRY_AGE = tag(6, 0);
    private static final int BLOCK_MAX_TIMESTAMP = tag(7, 0);
    private static final int BLOCK_TRANSACTION = tag(8, 2);
    private static final int TRANSACTION_NUMBER = tag(1, 0);
    private static final int TRANSACTION_PRODUCER = tag(2, 0);
    private static final int TRANSACTION_EPOCH = tag(3, 0);
    private static final int BLOCK_RESUME_BEFORE = tag(320, 0);

    private AppendCommandWriter() {}

    /**
     * The command that appends the blocks in order, each stamped with the arrival time, and then applies the steps of queues.
     *
     * @param arrivalMillis the cluster's time
     * @param cluster from the metadata with which the blocks were admitted
     */
    static ByteBuffer write(
            List<EntryBlock> blocks, List<QueueStep> steps, long arrivalMillis, ClusterInfo cluster, TimeJumps jumps) {
        int featureLevel = GroupEntries.level(cluster);
        long append = field(APPEND_ARRIVAL, arrivalMillis)
                + field(APPEND_NEXT_UID, cluster.nextUid())
                + field(APPEND_PROBATION, jumps.probationMillis())
                + field(APPEND_JUMP, jumps.jumpMillis())
                + field(APPEND_JUMPED_TO, jumps.jumpedToMillis());
        for (QueueStep step : steps) {
            append += 1 + varintSize(step.getSerializedSize()) + step.getSerializedSize();
        }
        for (EntryBlock block : blocks) {
            int size = blockSize(block);
            append += 1 + varintSize(size) + size;
        }
        long total = 1 + varintSize(append) + append + field(GROUP_COMMAND_FEATURE_LEVEL, featureLevel);
        ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(total));
        out.put((byte) GROUP_COMMAND_APPEND);
        varint(out, append);
        varintField(out, APPEND_ARRIVAL, arrivalMillis);
        for (EntryBlock block : blocks) {
            out.put((byte) APPEND_BLOCKS);
            varint(out, blockSize(block));
            writeBlock(out, block, arrivalMillis);
            varintField(out, BLOCK_RETRY_AGE, block.retryAgeMillis());
            block.maxTimestampMillis().ifPresent(millis -> varint(out.put((byte) BLOCK_MAX_TIMESTAMP), millis));
            writeTransaction(out, block.transaction());
            varintField(out, BLOCK_RESUME_BEFORE, block.resumeBeforeMillis());
        }
        for (QueueStep step : steps) {
            varint(out.put((byte) APPEND_QUEUE_STEPS), step.getSerializedSize());
            out.put(step.toByteArray());
        }
        varintField(out, APPEND_NEXT_UID, cluster.nextUid());
        varintField(out, APPEND_PROBATION, jumps.probationMillis());
        varintField(out, APPEND_JUMP, jumps.jumpMillis());
        varintField(out, APPEND_JUMPED_TO, jumps.jumpedToMillis());
        varintField(out, GROUP_COMMAND_FEATURE_LEVEL, featureLevel);
        return out.flip();
    }

    private static int blockSize(EntryBlock block) {
        int bytes = block.storedBytes();
        TransactionId transaction = block.transaction();
        return fixed(block.shardUid())
                + (transaction == null ? 0 : 2 + transactionSize(transaction))
                + fixed(block.producer().high())
                + fixed(block.producer().low())
                + field(BLOCK_SEQUENCE, block.sequence())
                + field(BLOCK_RETRY_AGE, block.retryAgeMillis())
                + field(BLOCK_RESUME_BEFORE, block.resumeBeforeMillis())
                + (block.maxTimestampMillis().isPresent()
                        ? 1 + varintSize(block.maxTimestampMillis().getAsLong())
                        : 0)
                + 1
                + varintSize(bytes)
                + bytes;
    }

    private static int transactionSize(TransactionId id) {
        return field(TRANSACTION_NUMBER, id.number())
                + field(TRANSACTION_PRODUCER, id.producerId())
                + field(TRANSACTION_EPOCH, id.epoch());
    }

    private static void writeTransaction(ByteBuffer out, @Nullable TransactionId id) {
        if (id != null) {
            out.put((byte) BLOCK_TRANSACTION).put((byte) transactionSize(id));
            varintField(out, TRANSACTION_NUMBER, id.number());
            varintField(out, TRANSACTION_PRODUCER, id.producerId());
            varintField(out, TRANSACTION_EPOCH, id.epoch());
        }
    }

    private static void writeBlock(ByteBuffer out, EntryBlock block, long arrivalMillis) {
        fixedField(out, BLOCK_SHARD, block.shardUid());
        fixedField(out, BLOCK_PRODUCER_HIGH, block.producer().high());
        fixedField(out, BLOCK_PRODUCER_LOW, block.producer().low());
        varintField(out, BLOCK_SEQUENCE, block.sequence());
        out.put((byte) BLOCK_BYTES);
        varint(out, block.storedBytes());
        BlockCipher cipher = block.cipher();
        if (cipher == null) {
            writePlain(out, block, arrivalMillis);
        } else {
            ByteBuffer plain = ByteBuffer.allocate(block.bytes());
            writePlain(plain, block, arrivalMillis);
            cipher.encrypt(plain.flip(), out);
        }
    }

    private static void writePlain(ByteBuffer out, EntryBlock block, long arrivalMillis) {
        ByteBuffer encoded = block.encoded();
        if (encoded != null) {
            int at = out.position();
            out.put(encoded.duplicate());
            BlockHeader.stampArrival(out.duplicate().position(at), arrivalMillis);
        } else {
            BlockWriter writer = new BlockWriter(out);
            for (PendingAppend owner : block.owners()) {
                PlainRecord record = ((PendingAppend.OfRecord) owner).record();
                writer.add(record.keyUtf8(), record.explicitHashKey(), record.data());
            }
            writer.finish(arrivalMillis);
        }
    }

    /** Proto3 leaves out zeros. */
    private static int fixed(long value) {
        return value == 0 ? 0 : 9;
    }

    private static int field(int tag, long value) {
        return value == 0 ? 0 : varintSize(tag) + varintSize(value);
    }

    private static void fixedField(ByteBuffer out, int tag, long value) {
        if (value != 0) {
            // Protocol Buffers are little-endian, the buffer and the block are not.
            out.put((byte) tag).putLong(Long.reverseBytes(value));
        }
    }

    private static void varintField(ByteBuffer out, int tag, long value) {
        if (value != 0) {
            varint(out, tag);
            varint(out, value);
        }
    }

    private static void varint(ByteBuffer out, long value) {
        long rest = value;
        while ((rest & ~0x7fL) != 0) {
            out.put((byte) ((rest & 0x7f) | 0x80));
            rest >>>= 7;
        }
        out.put((byte) rest);
    }

    private static int varintSize(long value) {
        return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    private static int tag(int field, int wireType) {
        return (field << 3) | wireType;
    }
}
