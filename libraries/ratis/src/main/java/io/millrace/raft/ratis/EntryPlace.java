package io.millrace.raft.ratis;

import static org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream.computeUInt64Size;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * Where an entry lies in its log file, so that it can be read alone. The file has the length of the entry, the entry, and a checksum of both.
 *
 * @param entryBytes the size of the encoded entry, without its length and checksum
 * @param commandOffset where the command begins, counted from {@code position}
 */
public record EntryPlace(long position, int entryBytes, int commandOffset, int commandBytes) {

    private static final int MAX_READ_BYTES = 256 << 10;

    /** Fields are encoded in the order of their numbers, so only the term, the index, two tags and three lengths precede the command. */
    public static EntryPlace of(long position, LogEntryProto entry) {
        StateMachineLogEntryProto body = entry.getStateMachineLogEntry();
        int commandBytes = body.getLogData().size();
        int commandOffset = computeUInt32SizeNoTag(entry.getSerializedSize())
                + numberBytes(LogEntryProto.TERM_FIELD_NUMBER, entry.getTerm())
                + numberBytes(LogEntryProto.INDEX_FIELD_NUMBER, entry.getIndex())
                + (1 + computeUInt32SizeNoTag(body.getSerializedSize()))
                + (1 + computeUInt32SizeNoTag(commandBytes));
        return new EntryPlace(position, entry.getSerializedSize(), commandOffset, commandBytes);
    }

    private static int numberBytes(int field, long value) {
        return value == 0 ? 0 : computeUInt64Size(field, value);
    }

    /** Reads the entry, and verifies it. */
    public LogEntryProto readEntry(FileChannel file, TermIndex expected) throws IOException {
        int lengthBytes = computeUInt32SizeNoTag(entryBytes);
        byte[] bytes = new byte[lengthBytes + entryBytes + Integer.BYTES];
        int expectedChecksum = fill(file, position, ByteBuffer.wrap(bytes)).getInt(lengthBytes + entryBytes);
        CRC32C checksum = new CRC32C();
        checksum.update(bytes, 0, lengthBytes + entryBytes);
        if ((int) checksum.getValue() != expectedChecksum) {
            throw new CorruptEntryException("its checksum is wrong");
        }
        CodedInputStream in =
                UnsafeByteOperations.unsafeWrap(bytes, lengthBytes, entryBytes).newCodedInput();
        in.enableAliasing(true);
        LogEntryProto entry = LogEntryProto.parseFrom(in);
        if (entry.getTerm() != expected.getTerm() || entry.getIndex() != expected.getIndex()) {
            throw new CorruptEntryException("its place holds the entry " + TermIndex.valueOf(entry));
        }
        return entry;
    }

    /** Fills a buffer with a part of the command, and returns it. */
    public ByteBuffer readCommand(FileChannel file, int from, ByteBuffer into) throws IOException {
        return fill(file, position + commandOffset + from, into);
    }

    private static ByteBuffer fill(FileChannel file, long position, ByteBuffer into) throws IOException {
        long origin = position - into.position();
        try {
            while (into.hasRemaining()) {
                // The channel reads into the heap through a direct buffer, which its thread then keeps.
                ByteBuffer part = into.slice(into.position(), Math.min(into.remaining(), MAX_READ_BYTES));
                if (file.read(part, origin + into.position()) < 0) {
                    throw new EOFException("the file is too short");
                }
                into.position(into.position() + part.position());
            }
            return into;
        } catch (ClosedByInterruptException interrupted) {
            throw interrupted;
        } catch (IOException unreadable) {
            throw new CorruptEntryException("its bytes are unreadable (" + unreadable.getMessage() + ")");
        }
    }
}
