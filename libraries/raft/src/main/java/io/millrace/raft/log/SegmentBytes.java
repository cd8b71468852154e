package io.millrace.raft.log;

import io.millrace.common.file.SectorReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.jspecify.annotations.Nullable;

/** The contents of one log file, in which entries are recognized by their checksums. {@link EntryHead} has the format. */
final class SegmentBytes {
    static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

    /** The smallest unit that a disk writes. */
    private static final int SECTOR_BYTES = 512;

    private final byte[] bytes;
    private final boolean complete;

    /** An entry whose checksum is correct; {@code end} is the position after the checksum. */
    record Entry(int position, int end, long term, long index, ByteBuffer command) {}

    SegmentBytes(byte[] bytes) {
        this(new SectorReader.Contents(bytes, true));
    }

    private SegmentBytes(SectorReader.Contents contents) {
        bytes = contents.bytes();
        complete = contents.complete();
    }

    static SegmentBytes read(Path file) throws IOException {
        return read(file, SectorReader.SYSTEM);
    }

    static SegmentBytes read(Path file, SectorReader reader) throws IOException {
        return new SegmentBytes(reader.readAll(file));
    }

    /** Returns false if zeros stand in for sectors that the disk could not read. */
    boolean isComplete() {
        return complete;
    }

    int size() {
        return bytes.length;
    }

    /** Returns how many bytes of the header are correct. */
    int headerBytes() {
        int mismatch = Arrays.mismatch(bytes, 0, Math.min(size(), HEADER.length), HEADER, 0, HEADER.length);
        return mismatch < 0 ? HEADER.length : mismatch;
    }

    /** Returns the position from which the file holds only zeros. */
    int zerosFrom() {
        int at = size();
        while (at > 0 && bytes[at - 1] == 0) {
            at--;
        }
        return at;
    }

    /** Returns the intact entry that starts at a position, or null. */
    @Nullable Entry entryAt(int position) {
        return entryWithin(position, 0, Long.MAX_VALUE);
    }

    /** Searches from a position for the first intact entry whose index could follow {@code lastIndex}. */
    @Nullable Entry search(int from, long lastIndex, long maxIndex) {
        for (int position = from; position < size(); position++) {
            Entry entry = entryWithin(position, lastIndex + 1, maxIndex);
            if (entry != null) {
                return entry;
            }
        }
        return null;
    }

    /** Returns where the entries after an index begin, or -1 if neither that entry nor the next is intact. Earlier ones may be corrupt. */
    int positionAfter(long index) {
        Entry entry = search(0, -1, index + 1);
        while (entry != null && entry.index() < index) {
            entry = search(entry.end(), entry.index(), index + 1);
        }
        return entry == null ? -1 : entry.index() == index ? entry.end() : entry.position();
    }

    /** Returns the contents of a log file that has the entries from a position on. */
    byte[] asFileFrom(int position) {
        return ByteBuffer.allocate(HEADER.length + size() - position)
                .put(HEADER)
                .put(bytes, position, size() - position)
                .array();
    }

    /** Returns where the entry at a position claims to end, which may be beyond the file; -1 if it has no length. */
    long claimedEnd(int position) {
        return EntryHead.claimedEnd(bytes, position, size());
    }

    /**
     * Returns whether a sector of the entry at a position was never written. The first sector may have been synced with earlier entries,
     * and then has zeros only from the position on.
     */
    boolean hasUnwrittenSector(int position) {
        long end = Math.min(claimedEnd(position), size());
        byte[] zeros = new byte[SECTOR_BYTES];
        for (int from = position, to; from < end; from = to) {
            to = (from / SECTOR_BYTES + 1) * SECTOR_BYTES;
            if (to <= size() && Arrays.equals(bytes, from, to, zeros, 0, to - from)) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the rest of the file is one complete entry of which only the length is wrong. */
    boolean endsWithWrongLength(int position) {
        for (int lengthBytes = 1; lengthBytes <= EntryHead.MAX_VARINT_BYTES; lengthBytes++) {
            int length = size() - position - lengthBytes - EntryHead.CRC_BYTES;
            if (length > 0 && CodedOutputStream.computeUInt32SizeNoTag(length) == lengthBytes) {
                byte[] corrected = Arrays.copyOfRange(bytes, position, size());
                for (int i = 0; i < lengthBytes; i++) {
                    corrected[i] = (byte) (((length >>> (7 * i)) & 0x7F) | (i + 1 < lengthBytes ? 0x80 : 0));
                }
                return new SegmentBytes(corrected).entryAt(0) != null;
            }
        }
        return false;
    }

    /** Checks the checksum last, because a search calls this at every position. */
    private @Nullable Entry entryWithin(int position, long minIndex, long maxIndex) {
        EntryHead head = EntryHead.parse(bytes, position, size(), size() - position);
        if (head == null || head.index() < minIndex || head.index() > maxIndex) {
            return null;
        }
        int end = position + (int) head.size();
        return hasChecksum(position, end - EntryHead.CRC_BYTES)
                ? new Entry(
                        position,
                        end,
                        head.term(),
                        head.index(),
                        ByteBuffer.wrap(bytes).slice(position + head.commandOffset(), head.commandLength()))
                : null;
    }

    private boolean hasChecksum(int position, int checksum) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, position, checksum - position);
        return (int) crc.getValue() == ByteBuffer.wrap(bytes).getInt(checksum);
    }
}
