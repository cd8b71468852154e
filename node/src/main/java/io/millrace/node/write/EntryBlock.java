package io.millrace.node.write;

import io.millrace.common.id.ProducerId;
import io.millrace.common.record.BlockCipher;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.shard.TransactionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** One block of a log entry and those who wait for it: one producer, or all whose records share it. One thread. */
final class EntryBlock {

    private final long shardUid;
    private final @Nullable EncodedBlock given;
    private final List<PendingAppend> owners;
    private final OptionalLong maxTimestampMillis;
    private final @Nullable BlockCipher cipher;
    private int bytes;

    private EntryBlock(
            long shardUid,
            @Nullable EncodedBlock given,
            List<PendingAppend> owners,
            int bytes,
            @Nullable BlockCipher cipher) {
        this.cipher = cipher;
        this.shardUid = shardUid;
        this.given = given;
        this.owners = owners;
        this.bytes = bytes;
        maxTimestampMillis = given == null ? OptionalLong.empty() : given.maxTimestampMillis();
    }

    /** A producer's block. */
    static EntryBlock of(PendingAppend.OfBlock append, @Nullable BlockCipher cipher) {
        return new EntryBlock(
                append.shardUid(),
                append.block(),
                List.of(append),
                append.block().bytes().remaining(),
                cipher);
    }

    /** A block to be made of records; it has none yet. */
    static EntryBlock ofRecords(long shardUid, @Nullable BlockCipher cipher) {
        return new EntryBlock(shardUid, null, new ArrayList<>(), BlockHeader.SIZE, cipher);
    }

    void add(PendingAppend.OfRecord append) {
        owners.add(append);
        bytes += append.record().encodedSize();
    }

    long shardUid() {
        return shardUid;
    }

    ProducerId producer() {
        return given == null ? ProducerId.NONE : given.producer();
    }

    long sequence() {
        return given == null ? 0 : given.sequence();
    }

    long retryAgeMillis() {
        return given == null ? 0 : given.retryAgeMillis();
    }

    /** Returns the transaction to which the block belongs, or null. */
    @Nullable TransactionId transaction() {
        return given == null ? null : given.transaction();
    }

    long resumeBeforeMillis() {
        return given == null ? 0 : given.resumeBeforeMillis();
    }

    /** The highest timestamp of the records; empty if they have their arrival time. */
    OptionalLong maxTimestampMillis() {
        return maxTimestampMillis;
    }

    /** The producer's bytes, or null when the block is made of the owners' records. */
    @Nullable ByteBuffer encoded() {
        return given == null ? null : given.bytes();
    }

    /** Size of the block before it is encrypted. */
    int bytes() {
        return bytes;
    }

    /** Size of the block in the log. */
    int storedBytes() {
        return cipher == null ? bytes : bytes + BlockCipher.OVERHEAD;
    }

    /** Returns the cipher that must encrypt the block, or null. */
    @Nullable BlockCipher cipher() {
        return cipher;
    }

    /** Number of records in the block. */
    int records() {
        return given == null ? owners.size() : given.count();
    }

    /** Those who wait, in the order of the block's records. */
    List<PendingAppend> owners() {
        return owners;
    }
}
