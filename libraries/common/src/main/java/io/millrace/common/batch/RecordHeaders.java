package io.millrace.common.batch;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The headers of a record, in the producer's order; names may repeat. They stay encoded until they are iterated, because a header
 * that takes two bytes in a batch takes a hundred as an object. Immutable.
 */
public final class RecordHeaders implements Iterable<RecordHeader> {
    public static final RecordHeaders NONE = new RecordHeaders(0, ByteBuffer.allocate(0));

    private final int count;
    private final ByteBuffer encoded;

    /** The encoded headers must be valid. */
    RecordHeaders(int count, ByteBuffer encoded) {
        this.count = count;
        this.encoded = encoded;
    }

    /** Encodes a copy of the headers. */
    public static RecordHeaders of(List<RecordHeader> headers) {
        long size = 0;
        for (RecordHeader header : headers) {
            size += Varints.size(header.name()) + Varints.size(header.value());
        }
        ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(size));
        for (RecordHeader header : headers) {
            Varints.put(out, header.name());
            Varints.put(out, header.value());
        }
        return headers.isEmpty() ? NONE : new RecordHeaders(headers.size(), out.flip());
    }

    public int count() {
        return count;
    }

    /** Returns the bytes that the headers take in a batch. */
    public int size() {
        return encoded.remaining();
    }

    /** Returns the same headers without a reference to their batch. */
    public RecordHeaders copy() {
        return count == 0
                ? NONE
                : new RecordHeaders(
                        count, ByteBuffer.allocate(size()).put(encoded()).flip());
    }

    /** Returns these headers followed by others. */
    public RecordHeaders plus(RecordHeaders more) {
        return new RecordHeaders(
                count + more.count,
                ByteBuffer.allocate(size() + more.size())
                        .put(encoded())
                        .put(more.encoded())
                        .flip());
    }

    /** Returns the headers as a batch stores them. The bytes must not be modified. */
    public ByteBuffer encoded() {
        return encoded.duplicate();
    }

    @Override
    public Iterator<RecordHeader> iterator() {
        ByteBuffer rest = encoded.asReadOnlyBuffer();
        return Stream.generate(() -> new RecordHeader(Objects.requireNonNull(Varints.field(rest)), Varints.field(rest)))
                .limit(count)
                .iterator();
    }
}
