package io.millrace.node.store.index;

import io.millrace.common.id.ProducerId;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Keys as they are on disk; big-endian, so that they sort as the numbers do. Records and runs: shard uid (8 bytes), offset of the
 * block's first record (8). State: kind (1), then shard uid (8), then producer id (16). The kinds {@code Q} and
 * {@code q} belong to queues; see {@code QueueKeys}.
 */
public final class Keys {

    static final byte PACK_PARTS = 'C';
    static final byte PACK = 'P';
    static final byte PACK_TOTALS = 'T';
    static final byte UNSETTLED_PACK = 'U';
    static final byte APPLIED = 'a';
    static final byte ENDED = 'e';
    static final byte SHARE = 'g';
    static final byte HIDDEN = 'h';
    static final byte BACKUP_HOLD = 'k';
    static final byte LOG_FILE = 'l';
    static final byte MOVED = 'm';
    static final byte PLACED = 'n';
    static final byte SHARD = 's';
    static final byte PRODUCER = 'p';
    static final byte TIME_SPAN = 't';
    static final byte TRANSACTIONAL = 'x';

    /** First bytes of a block's key, the same for all blocks of a shard. */
    static final int SHARD_OF_BLOCK = 8;

    /** First bytes of a row's key, the same for all rows of one kind of a shard. */
    static final int SHARD_OF_ROW = 9;

    private Keys() {}

    public static byte[] block(long shardUid, long baseOffset) {
        return ByteBuffer.allocate(16).putLong(shardUid).putLong(baseOffset).array();
    }

    /** Behind all keys of a shard's blocks. */
    static byte[] blocksEnd(long shardUid) {
        return ByteBuffer.allocate(17)
                .putLong(shardUid)
                .putLong(-1)
                .put((byte) 0)
                .array();
    }

    static byte[] applied() {
        return new byte[] {APPLIED};
    }

    /** Of the highest log index that a place names. */
    static byte[] placed() {
        return new byte[] {PLACED};
    }

    /** Of what a file of the log holds; by the index of its first entry. */
    static byte[] logFile(long first) {
        return ByteBuffer.allocate(9).put(LOG_FILE).putLong(first).array();
    }

    static byte[] shard(long shardUid) {
        return ByteBuffer.allocate(9).put(SHARD).putLong(shardUid).array();
    }

    public static byte[] producer(long shardUid, ProducerId producer) {
        return ByteBuffer.allocate(25)
                .put(PRODUCER)
                .putLong(shardUid)
                .putLong(producer.high())
                .putLong(producer.low())
                .array();
    }

    /** Behind the keys of all of a shard's producers. */
    public static byte[] producersEnd(long shardUid) {
        return Arrays.copyOf(producer(shardUid, new ProducerId(-1, -1)), 26);
    }

    public static ProducerId producerOf(byte[] producerKey) {
        ByteBuffer id = ByteBuffer.wrap(producerKey).position(SHARD_OF_ROW);
        return new ProducerId(id.getLong(), id.getLong());
    }

    /** Of a closed span of a shard's time index; by the offset after its last record. */
    static byte[] timeSpan(long shardUid, long toOffset) {
        return ByteBuffer.allocate(17)
                .put(TIME_SPAN)
                .putLong(shardUid)
                .putLong(toOffset)
                .array();
    }

    /** Returns the key of a hidden range, which is sorted by the offset after its last one. */
    static byte[] hiddenRange(long shardUid, long toOffset) {
        return ByteBuffer.allocate(17)
                .put(HIDDEN)
                .putLong(shardUid)
                .putLong(toOffset)
                .array();
    }

    /** Returns the key of a transaction's block, which is sorted by the offset after its last one. */
    static byte[] transactionalBlock(long shardUid, long toOffset) {
        return ByteBuffer.allocate(17)
                .put(TRANSACTIONAL)
                .putLong(shardUid)
                .putLong(toOffset)
                .array();
    }

    /** Returns the key of the transactions that a log entry has ended. */
    static byte[] endedTransactions(long logIndex) {
        return ByteBuffer.allocate(9).put(ENDED).putLong(logIndex).array();
    }

    static long baseOffset(byte[] blockKey) {
        return ByteBuffer.wrap(blockKey).getLong(8);
    }

    static byte[] pack(byte kind, long id) {
        return ByteBuffer.allocate(9).put(kind).putLong(id).array();
    }

    static byte[] packTotals() {
        return new byte[] {PACK_TOTALS};
    }
}
