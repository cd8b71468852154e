package io.millrace.formats.record;

import com.google.common.base.Utf8;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A position in the bytes of a record. Every claimed length is checked before anything is allocated. Not thread-safe. */
final class Input {

    private final byte[] data;
    private int at;
    private final int end;

    Input(byte[] data) {
        this(data, 0, data.length);
    }

    private Input(byte[] data, int at, int end) {
        this.data = data;
        this.at = at;
        this.end = end;
    }

    /** Returns an input at the same position, which advances independently. */
    Input copy() {
        return new Input(data, at, end);
    }

    int remaining() {
        return end - at;
    }

    int unsignedByte() throws BadRecordException {
        if (at == end) {
            throw new BadRecordException("the data ends too early");
        }
        return data[at++] & 0xff;
    }

    long varint() throws BadRecordException {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            int next = unsignedByte();
            value |= (long) (next & 0x7f) << shift;
            if (next < 0x80) {
                return value;
            }
        }
        throw new BadRecordException("a number is longer than 10 bytes");
    }

    long zigzag() throws BadRecordException {
        long value = varint();
        return (value >>> 1) ^ -(value & 1);
    }

    long littleEndian(int bytes) throws BadRecordException {
        long value = 0;
        for (int i = 0; i < bytes; i++) {
            value |= (long) unsignedByte() << (Byte.SIZE * i);
        }
        return value;
    }

    long bigEndian(int bytes) throws BadRecordException {
        return Long.reverseBytes(littleEndian(bytes)) >>> (Long.SIZE - Byte.SIZE * bytes);
    }

    byte[] bytes(long length) throws BadRecordException {
        int start = skip(length);
        return Arrays.copyOfRange(data, start, at);
    }

    String text(long length) throws BadRecordException {
        int start = skip(length);
        String text = new String(data, start, at - start, StandardCharsets.UTF_8);
        if (text.indexOf('\uFFFD') >= 0 && !Utf8.isWellFormed(data, start, at - start)) {
            throw new BadRecordException("a string is not valid UTF-8");
        }
        return text;
    }

    /** Returns the remaining bytes, without advancing. */
    InputStream stream() {
        return new ByteArrayInputStream(data, at, remaining());
    }

    Input slice(long length) throws BadRecordException {
        int start = skip(length);
        return new Input(data, start, at);
    }

    /** Returns where the skipped bytes begin. */
    int skip(long length) throws BadRecordException {
        if (length < 0 || length > remaining()) {
            throw new BadRecordException("a value claims " + length + " bytes, but " + remaining() + " are left");
        }
        at += (int) length;
        return at - (int) length;
    }
}
