package io.millrace.common.fetch;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A bounded number of direct chunks, which are allocated when they are first needed and then kept. Thread-safe. */
public final class BufferPool {

    static final int CHUNK_BYTES = 1 << 20;

    private final Deque<ByteBuffer> free = new ArrayDeque<>();
    private long maxChunks;
    private int lent;

    public BufferPool(long maxBytes) {
        maxChunks = maxBytes / CHUNK_BYTES;
    }

    /** Returns the size of the chunks that fetches hold now. */
    public synchronized long lentBytes() {
        return (long) lent * CHUNK_BYTES;
    }

    /** Returns null if all chunks are in use. The one that came back last is the most likely to be in the processor's cache. */
    synchronized @Nullable ByteBuffer take() {
        if (free.isEmpty() && lent < maxChunks) {
            try {
                free.push(ByteBuffer.allocateDirect(CHUNK_BYTES));
            } catch (OutOfMemoryError noDirectMemory) {
                // Each further attempt would cost a full garbage collection.
                maxChunks = lent;
            }
        }
        lent += free.isEmpty() ? 0 : 1;
        return free.poll();
    }

    synchronized void giveBack(List<ByteBuffer> chunks) {
        chunks.forEach(free::push);
        lent -= chunks.size();
    }
}
