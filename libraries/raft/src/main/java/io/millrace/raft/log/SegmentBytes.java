package io.millrace.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The contents of one log file, in which entries are recognized by their checksums. The format is that of Ratis 3: the
 * header "RaftLog1", then for each entry its length as a varint, the entry, and the CRC-32C of both. Zeros may follow.
 */
final class SegmentBytes {
    static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

    private static final int CRC_BYTES = 4;
    private static final int MAX_VARINT_BYTES = 5;
    private static final int TERM_TAG = LogEntryProto.TERM_FIELD_NUMBER << 3;
    private static final int INDEX_TAG = LogEntryProto.INDEX_FIELD_NUMBER << 3;

    private final byte[] bytes;

    /** An entry whose checksum is correct; {@code end} is the position after the checksum. */
    record Entry(int position, int end, long term, long index) {}

    SegmentBytes(byte[] bytes) {
        this.bytes = bytes;
    }

    static SegmentBytes read(Path file) throws IOException {
        return new SegmentBytes(Files.readAllBytes(file));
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

    /** Returns where the entry at a position claims to end, which may be beyond the file; -1 if it has no length. */
    long claimedEnd(int position) {
        long length = 0;
        for (int i = 0; i < MAX_VARINT_BYTES; i++) {
            if (position + i >= size()) {
                return Long.MAX_VALUE;
            }
            length |= (long) (bytes[position + i] & 0x7F) << (7 * i);
            if (bytes[position + i] >= 0) {
                return position + i + 1 + length + CRC_BYTES;
            }
        }
        return -1;
    }

    /** Returns whether the rest of the file is one complete entry of which only the length is wrong. */
    boolean endsWithWrongLength(int position) {
        for (int lengthBytes = 1; lengthBytes <= MAX_VARINT_BYTES; lengthBytes++) {
            int length = size() - position - lengthBytes - CRC_BYTES;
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
        long end = claimedEnd(position);
        if (end < 0 || end > size()) {
            return null;
        }
        int body = position;
        while (bytes[body] < 0) {
            body++;
        }
        body++;
        int checksum = (int) end - CRC_BYTES;
        if (body == checksum || bytes[body] != TERM_TAG) {
            return null;
        }
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes, body + 1, checksum - body - 1);
            long term = in.readUInt64();
            // Index 0 is the default value, which is not written.
            long index = !in.isAtEnd() && in.readRawByte() == INDEX_TAG ? in.readUInt64() : 0;
            return index >= minIndex && index <= maxIndex && hasChecksum(position, checksum)
                    ? new Entry(position, (int) end, term, index)
                    : null;
        } catch (IOException malformed) {
            return null;
        }
    }

    private boolean hasChecksum(int position, int checksum) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, position, checksum - position);
        return (int) crc.getValue() == ByteBuffer.wrap(bytes).getInt(checksum);
    }
}
