package io.millrace.delivery.format;

import io.millrace.common.hash.MessageDigests;
import io.millrace.objectstore.Content;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;

/** Contents of an object while it grows. They lie in pieces, so growing copies nothing. One thread at a time. */
public final class ObjectBytes extends OutputStream implements Content {

    private static final int SMALLEST_PIECE = 4 << 10;
    private static final int LARGEST_PIECE = 1 << 20;
    private static final byte[] NONE = {};

    /** All but the last are full. */
    private final List<byte[]> pieces = new ArrayList<>();

    private int usedOfLast;
    private long length;
    private long allocated;

    public static ObjectBytes of(byte[] contents) {
        ObjectBytes bytes = new ObjectBytes();
        bytes.write(contents);
        return bytes;
    }

    /** Bytes written. */
    @Override
    public long length() {
        return length;
    }

    /** Line feeds written. */
    public long lines() {
        long lines = 0;
        for (int i = 0; i < pieces.size(); i++) {
            byte[] piece = pieces.get(i);
            int end = i == pieces.size() - 1 ? usedOfLast : piece.length;
            for (int at = 0; at < end; at++) {
                lines += piece[at] == '\n' ? 1 : 0;
            }
        }
        return lines;
    }

    /** Returns the SHA-256 hash of the bytes, in hexadecimal. */
    public String hash() {
        MessageDigest hash = MessageDigests.sha256();
        try (InputStream in = new DigestInputStream(open(), hash)) {
            in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
        return HexFormat.of().formatHex(hash.digest());
    }

    /** Bytes of memory. */
    public long allocated() {
        return allocated;
    }

    /** Bytes of memory that writing so many more would take. */
    public long growth(int more) {
        int room = room();
        return more <= room ? 0 : nextPiece(more - room);
    }

    private int room() {
        return pieces.isEmpty() ? 0 : pieces.get(pieces.size() - 1).length - usedOfLast;
    }

    private int nextPiece(int least) {
        int usual = (int) Math.min(LARGEST_PIECE, Math.max(SMALLEST_PIECE, length));
        return Math.max(usual, least);
    }

    @Override
    public void write(int b) {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes) {
        write(bytes, 0, bytes.length);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) {
        int first = Math.min(room(), count);
        byte[] piece = first < count ? new byte[nextPiece(count - first)] : NONE;
        if (first > 0) {
            copy(bytes, offset, first);
        }
        if (first < count) {
            pieces.add(piece);
            allocated += piece.length;
            usedOfLast = 0;
            copy(bytes, offset + first, count - first);
        }
    }

    /** Writes several pieces with the memory that {@link #growth} says for all of them together. */
    public void write(List<byte[]> parts) {
        int more = lengthOf(parts) - room();
        byte[] next = more > 0 ? new byte[nextPiece(more)] : NONE;
        for (byte[] part : parts) {
            int first = Math.min(room(), part.length);
            if (first > 0) {
                copy(part, 0, first);
            }
            if (first < part.length) {
                pieces.add(next);
                allocated += next.length;
                usedOfLast = 0;
                copy(part, first, part.length - first);
            }
        }
    }

    /** Returns the bytes of several pieces. It runs several times for each record, where a stream costs too much. */
    static int lengthOf(List<byte[]> parts) {
        int length = 0;
        for (byte[] part : parts) {
            length += part.length;
        }
        return length;
    }

    private void copy(byte[] bytes, int offset, int count) {
        System.arraycopy(bytes, offset, pieces.get(pieces.size() - 1), usedOfLast, count);
        usedOfLast += count;
        length += count;
    }

    /** Writes what the other one has, which is empty afterwards. */
    public void take(ObjectBytes other) {
        try {
            other.moveTo(this);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
    }

    /** Gives everything to a stream and keeps nothing: each piece is forgotten as soon as it is written. */
    public void moveTo(OutputStream out) throws IOException {
        for (int i = 0; i < pieces.size(); i++) {
            byte[] piece = pieces.set(i, NONE);
            out.write(piece, 0, i == pieces.size() - 1 ? usedOfLast : piece.length);
        }
        pieces.clear();
        usedOfLast = 0;
        length = 0;
        allocated = 0;
    }

    /**
     * Forgets the beginning, as far as that gives memory back. What follows has its place from the new beginning on.
     *
     * @param most bytes that are not needed any more
     * @return bytes forgotten
     */
    long forget(long most) {
        long forgotten = 0;
        while (pieces.size() > 1 && forgotten + pieces.get(0).length <= most) {
            forgotten += pieces.remove(0).length;
        }
        length -= forgotten;
        allocated -= forgotten;
        return forgotten;
    }

    /** Reads a part; nothing may be written meanwhile. */
    @Override
    public InputStream open(long from, long count) {
        List<InputStream> parts = new ArrayList<>();
        long start = 0;
        for (byte[] piece : pieces) {
            long first = Math.max(from, start);
            long end = Math.min(Math.min(from + count, length), start + piece.length);
            if (first < end) {
                parts.add(new ByteArrayInputStream(piece, (int) (first - start), (int) (end - first)));
            }
            start += piece.length;
        }
        return new SequenceInputStream(Collections.enumeration(parts));
    }

    /** Returns a copy of a part. */
    public byte[] read(long from, int count) {
        byte[] part = new byte[count];
        long start = 0;
        for (int i = 0; start < from + count; i++) {
            byte[] piece = pieces.get(i);
            long first = Math.max(from, start);
            long end = Math.min(from + count, start + piece.length);
            if (first < end) {
                System.arraycopy(piece, (int) (first - start), part, (int) (first - from), (int) (end - first));
            }
            start += piece.length;
        }
        return part;
    }

    /** Reads everything; nothing may be written meanwhile. */
    public InputStream open() {
        return open(0, length);
    }
}
