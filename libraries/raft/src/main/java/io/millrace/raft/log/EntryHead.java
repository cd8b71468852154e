package io.millrace.raft.log;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;
import org.jspecify.annotations.Nullable;

/**
 * The parser of log files. The format is that of Ratis 3: the header "RaftLog1", then for each entry its length as a varint, the
 * entry, and the CRC-32C of both. Zeros may follow. Only the start of an entry is read, and nothing is verified.
 *
 * @param size the bytes from this entry to the next
 * @param commandOffset where the command begins, counted from the start of the entry
 * @param commandLength 0 if the entry has no command
 */
record EntryHead(long size, long term, long index, int commandOffset, int commandLength) {

    /** This is enough for the length, the term, the index, and what precedes the command. */
    static final int MAX_BYTES = 64;

    static final int CRC_BYTES = 4;
    static final int MAX_VARINT_BYTES = 5;

    private static final int TERM_TAG = LogEntryProto.TERM_FIELD_NUMBER << 3;
    private static final int INDEX_TAG = LogEntryProto.INDEX_FIELD_NUMBER << 3;
    private static final int BODY_TAG =
            (LogEntryProto.STATEMACHINELOGENTRY_FIELD_NUMBER << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    private static final int COMMAND_TAG =
            (StateMachineLogEntryProto.LOGDATA_FIELD_NUMBER << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED;

    /** Returns where the entry at a position claims to end, which may be beyond the limit, or -1 if it has no length. */
    static long claimedEnd(byte[] bytes, int position, int limit) {
        long length = 0;
        for (int i = 0; i < MAX_VARINT_BYTES; i++) {
            if (position + i >= limit) {
                return Long.MAX_VALUE;
            }
            length |= (long) (bytes[position + i] & 0x7F) << (7 * i);
            if (bytes[position + i] >= 0) {
                return position + i + 1 + length + CRC_BYTES;
            }
        }
        return -1;
    }

    /**
     * Returns the head at a position, or null if no entry can begin there. A search calls this for every byte of a file.
     *
     * @param limit the end of the valid bytes in the array
     * @param remaining the bytes from the position to the end of the file
     */
    static @Nullable EntryHead parse(byte[] bytes, int position, int limit, long remaining) {
        long end = claimedEnd(bytes, position, limit);
        if (end < 0 || end - position > remaining) {
            return null;
        }
        int body = position + 1;
        while (bytes[body - 1] < 0) {
            body++;
        }
        int readable = (int) Math.min(end - CRC_BYTES, limit) - body;
        if (readable == 0 || bytes[body] != TERM_TAG) {
            return null;
        }
        try {
            CodedInputStream in = CodedInputStream.newInstance(bytes, body, readable);
            in.readTag();
            long term = in.readUInt64();
            // Index 0 is the default value, which is not written.
            long index = 0;
            int tag = in.readTag();
            if (tag == INDEX_TAG) {
                index = in.readUInt64();
                tag = in.readTag();
            }
            if (tag != BODY_TAG || in.readRawVarint32() == 0 || in.readTag() != COMMAND_TAG) {
                return new EntryHead(end - position, term, index, 0, 0);
            }
            int length = in.readRawVarint32();
            return new EntryHead(end - position, term, index, body - position + in.getTotalBytesRead(), length);
        } catch (IOException malformed) {
            return null;
        }
    }
}
