package io.millrace.common.fetch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The memory of one fetch (ADR 0106). The node reads batches from its files into it, verifies them and sets their offsets there, and the
 * Kafka port hands the same bytes to the socket.
 *
 * <p>It has two users, either of which may finish first, because a call can be canceled during a read. The port uses it from its creation
 * until {@link #close}, and the node from {@link #beginReading} until {@link #endReading}. The chunks return to the pool when both have
 * finished. Thread-safe.
 */
public final class FetchBuffer implements AutoCloseable {

    private final BufferPool pool;
    private final List<ByteBuffer> chunks = new ArrayList<>();
    private final Map<Integer, List<ByteBuffer>> batches = new HashMap<>();
    private int usedOfLastChunk = BufferPool.CHUNK_BYTES;
    private boolean isReading;
    private boolean wasRead;
    private boolean isClosed;

    public FetchBuffer(BufferPool pool) {
        this.pool = pool;
    }

    /** Returns false if the port has given up, or if the node has used the buffer already. */
    public synchronized boolean beginReading() {
        if (isClosed || wasRead) {
            return false;
        }
        wasRead = true;
        isReading = true;
        return true;
    }

    /** Returns a region whose length is within two limits, or null if there is no room. It has the bytes of an earlier fetch. */
    public synchronized @Nullable Region allocate(int minBytes, int maxBytes) {
        if (!isReading || minBytes > BufferPool.CHUNK_BYTES) {
            return null;
        }
        if (minBytes > BufferPool.CHUNK_BYTES - usedOfLastChunk) {
            ByteBuffer chunk = pool.take();
            if (chunk == null) {
                return null;
            }
            chunks.add(chunk);
            usedOfLastChunk = 0;
        }
        int length = Math.min(Math.max(minBytes, maxBytes), BufferPool.CHUNK_BYTES - usedOfLastChunk);
        Region region = new Region(chunks.get(chunks.size() - 1), usedOfLastChunk, length);
        usedOfLastChunk += length;
        return region;
    }

    /** Stores the batches of the result with this number. They may also lie in other memory. */
    public synchronized void setBatches(int result, List<ByteBuffer> parts) {
        batches.put(result, parts);
    }

    public synchronized void endReading() {
        isReading = false;
        recycleIfUnused();
    }

    /** Returns the batches of a result that has {@code buffered_bytes}. They are valid until {@link #close}. */
    public synchronized List<ByteBuffer> batches(int result) {
        return Objects.requireNonNull(batches.get(result));
    }

    /** May be called repeatedly. */
    @Override
    public synchronized void close() {
        isClosed = true;
        recycleIfUnused();
    }

    private void recycleIfUnused() {
        if (isClosed && !isReading) {
            pool.giveBack(chunks);
            chunks.clear();
            batches.clear();
        }
    }
}
