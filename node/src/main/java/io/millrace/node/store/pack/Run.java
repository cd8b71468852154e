package io.millrace.node.store.pack;

import com.google.common.collect.Range;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.millrace.common.record.BlockHeader;
import java.nio.ByteBuffer;

/**
 * The index row of consecutive blocks of one shard in a pack. The pack has their headers, followed by their bodies. A run is never
 * changed there: deleting some of its blocks only narrows or splits its row.
 *
 * @param from the blocks that begin at this offset or later, and before {@code to}, are live
 * @param pack the ID of the pack
 * @param position where the run begins in the pack
 */
public record Run(long shardUid, long from, long to, long pack, long position, Contents contents) {

    private static final int ROW_BYTES = 8 * Long.BYTES + 2 * Integer.BYTES;

    /**
     * The blocks that were written, whether or not they are still live.
     *
     * @param length their bytes in the pack
     * @param digest the sum of {@link #digestOf} over the blocks
     * @param header empty, unless the run is one block in a former log file, which does not have the header as it is stored
     */
    public record Contents(
            long start,
            long end,
            int blocks,
            int length,
            long digest,
            long minArrivalMillis,
            long maxArrivalMillis,
            ByteString header) {}

    /** Hashes a block by its header, which has the checksum of its body. Sums of these do not depend on where runs begin. */
    public static long digestOf(long shardUid, long baseOffset, byte[] block) {
        return Hashing.farmHashFingerprint64()
                .hashBytes(ByteBuffer.allocate(2 * Long.BYTES + BlockHeader.SIZE)
                        .putLong(shardUid)
                        .putLong(baseOffset)
                        .put(block, 0, Math.min(block.length, BlockHeader.SIZE))
                        .array())
                .asLong();
    }

    /** Tells the ID of a pack from a log index. */
    public static boolean isPackId(long number) {
        return number < 0;
    }

    /** Returns the hash of the headers that were written. Every read checks it. */
    public long digest() {
        return contents.digest;
    }

    /** Returns the name that the pack has in a checkpoint. */
    public String fileName() {
        return PackFiles.name(pack);
    }

    /** Returns whether all blocks that were written are live. */
    public boolean isWhole() {
        return from == contents.start && to == contents.end;
    }

    /** Returns the size of the live blocks, which is an estimate unless the run is whole. */
    public int bytes() {
        int all = contents.length + contents.header.size();
        return isWhole()
                ? all
                : Math.max(1, (int) ((double) all * (double) (to - from) / (double) (contents.end - contents.start)));
    }

    public Range<Long> range() {
        return Range.closedOpen(from, to);
    }

    /** Keeps only the blocks that begin in a range, which must overlap this run. */
    public Run within(Range<Long> range) {
        return new Run(
                shardUid,
                Math.max(from, range.lowerEndpoint()),
                Math.min(to, range.upperEndpoint()),
                pack,
                position,
                contents);
    }

    public Run movedTo(long otherPack, long otherPosition) {
        return new Run(shardUid, from, to, otherPack, otherPosition, contents);
    }

    /** Returns the key of the row, which sorts like that of a block. */
    public byte[] key() {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(shardUid)
                .putLong(from)
                .array();
    }

    public byte[] encode() {
        return ByteBuffer.allocate(ROW_BYTES + contents.header.size())
                .putLong(to)
                .putLong(pack)
                .putLong(position)
                .putLong(contents.start)
                .putLong(contents.end)
                .putInt(contents.blocks)
                .putInt(contents.length)
                .putLong(contents.digest)
                .putLong(contents.minArrivalMillis)
                .putLong(contents.maxArrivalMillis)
                .put(contents.header.toByteArray())
                .array();
    }

    public static Run decode(byte[] key, byte[] value) {
        ByteBuffer row = ByteBuffer.wrap(value);
        return new Run(
                ByteBuffer.wrap(key).getLong(),
                ByteBuffer.wrap(key).getLong(Long.BYTES),
                row.getLong(),
                row.getLong(),
                row.getLong(),
                new Contents(
                        row.getLong(),
                        row.getLong(),
                        row.getInt(),
                        row.getInt(),
                        row.getLong(),
                        row.getLong(),
                        row.getLong(),
                        ByteString.copyFrom(row)));
    }
}
