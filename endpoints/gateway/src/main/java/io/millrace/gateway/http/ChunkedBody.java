package io.millrace.gateway.http;

import com.linecorp.armeria.common.HttpData;
import io.netty.buffer.Unpooled;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Collects a response in chunks, because each array of several megabytes would make the garbage collector mark the whole heap. */
final class ChunkedBody extends OutputStream {
    private static final int FIRST_CHUNK_BYTES = 512;
    private static final int MAX_CHUNK_BYTES = 256 * 1024;

    private final List<ByteBuffer> chunks = new ArrayList<>();
    private ByteBuffer last = ByteBuffer.allocate(FIRST_CHUNK_BYTES);

    @Override
    public void write(int value) {
        withRoom().put((byte) value);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        for (int done = 0; done < length; ) {
            int count = Math.min(length - done, withRoom().remaining());
            last.put(bytes, offset + done, count);
            done += count;
        }
    }

    private ByteBuffer withRoom() {
        if (!last.hasRemaining()) {
            chunks.add(last.flip());
            last = ByteBuffer.allocate(Math.min(MAX_CHUNK_BYTES, 4 * last.capacity()));
        }
        return last;
    }

    /** Returns the body, whose memory is on the heap and need not be released. Nothing may be written afterward. */
    HttpData finish() {
        chunks.add(last.flip());
        // For HTTP/1.1 over TLS, Armeria releases a body after its first 16 KiB and then reads the rest.
        return HttpData.wrap(Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(chunks.toArray(ByteBuffer[]::new))));
    }
}
