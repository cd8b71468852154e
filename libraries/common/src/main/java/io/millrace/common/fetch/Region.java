package io.millrace.common.fetch;

import java.nio.ByteBuffer;
import java.util.Objects;

/** Some bytes of a {@link FetchBuffer}, which are valid while that is in use. */
public final class Region {

    private final ByteBuffer chunk;
    private final int from;
    private final int length;

    Region(ByteBuffer chunk, int from, int length) {
        this.chunk = chunk;
        this.from = from;
        this.length = length;
    }

    public int length() {
        return length;
    }

    /** Returns a new writable view. */
    public ByteBuffer bytes() {
        return chunk.slice(from, length);
    }

    /** Returns a part of this region. */
    public Region part(int offset, int bytes) {
        return new Region(chunk, from + Objects.checkFromIndexSize(offset, bytes, length), bytes);
    }

    /** Returns whether another region begins where this one ends. */
    @SuppressWarnings("ReferenceEquality") // Buffers are equal if their contents are.
    public boolean isFollowedBy(Region other) {
        return other.chunk == chunk && other.from == from + length;
    }

    /** Returns this region together with one that {@linkplain #isFollowedBy follows} it. */
    public Region plus(Region next) {
        return new Region(chunk, from, length + next.length);
    }
}
