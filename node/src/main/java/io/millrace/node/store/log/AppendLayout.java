package io.millrace.node.store.log;

import com.google.protobuf.WireFormat;
import io.millrace.proto.storage.v1.Append;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * Where the blocks lie in a command that appends them, found without reading them. Protobuf's own reader copies a buffer that has no
 * array, as that of a mapped file.
 */
public final class AppendLayout {

    private AppendLayout() {}

    /**
     * A block in a command.
     *
     * @param offset where it begins in the command
     * @param length its bytes
     */
    public record Span(long shardUid, int offset, int length) {}

    /** The blocks of a command, in order; none when it is another command. The buffer's position stays. */
    public static List<Span> of(ByteBuffer command) {
        ByteBuffer in = command.slice().order(ByteOrder.LITTLE_ENDIAN);
        List<Span> spans = new ArrayList<>();
        try {
            while (in.hasRemaining()) {
                int tag = varint(in);
                if (WireFormat.getTagFieldNumber(tag) == GroupCommand.APPEND_FIELD_NUMBER) {
                    int outer = enter(in);
                    append(in, spans);
                    in.limit(outer);
                } else {
                    skip(in, tag);
                }
            }
            return spans;
        } catch (BufferUnderflowException | IllegalArgumentException unreadable) {
            return List.of(); // Nothing of it was stored.
        }
    }

    private static void append(ByteBuffer in, List<Span> spans) {
        while (in.hasRemaining()) {
            int tag = varint(in);
            if (WireFormat.getTagFieldNumber(tag) == Append.BLOCKS_FIELD_NUMBER) {
                int outer = enter(in);
                spans.add(block(in));
                in.limit(outer);
            } else {
                skip(in, tag);
            }
        }
    }

    private static Span block(ByteBuffer in) {
        long shardUid = 0;
        int offset = 0;
        int length = 0;
        while (in.hasRemaining()) {
            int tag = varint(in);
            int field = WireFormat.getTagFieldNumber(tag);
            if (field == BlockAppend.SHARD_UID_FIELD_NUMBER) {
                shardUid = in.getLong();
            } else if (field == BlockAppend.BLOCK_FIELD_NUMBER) {
                length = varint(in);
                offset = in.position();
                pass(in, length);
            } else {
                skip(in, tag);
            }
        }
        return new Span(shardUid, offset, length);
    }

    /** Makes the message that begins here all that can be read; gives the limit to set behind it. */
    private static int enter(ByteBuffer in) {
        int length = varint(in);
        int outer = in.limit();
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        in.limit(in.position() + length);
        return outer;
    }

    private static void skip(ByteBuffer in, int tag) {
        switch (WireFormat.getTagWireType(tag)) {
            case WireFormat.WIRETYPE_VARINT -> varint(in);
            case WireFormat.WIRETYPE_FIXED64 -> pass(in, Long.BYTES);
            case WireFormat.WIRETYPE_FIXED32 -> pass(in, Integer.BYTES);
            case WireFormat.WIRETYPE_LENGTH_DELIMITED -> pass(in, varint(in));
            default -> throw new IllegalArgumentException("unknown tag " + tag);
        }
    }

    private static void pass(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        in.position(in.position() + length);
    }

    /** The low 32 bits: tags and lengths have no more, and other numbers are not looked at. */
    private static int varint(ByteBuffer in) {
        int value = 0;
        for (int shift = 0; shift < 70; shift += 7) {
            byte next = in.get();
            if (shift < Integer.SIZE) {
                value |= (next & 0x7f) << shift;
            }
            if (next >= 0) {
                return value;
            }
        }
        throw new IllegalArgumentException("a varint is longer than 10 bytes");
    }
}
