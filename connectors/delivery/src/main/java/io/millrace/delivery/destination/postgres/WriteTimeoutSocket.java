package io.millrace.delivery.destination.postgres;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A socket whose read timeout also applies to writes. A write to a machine that has vanished would otherwise block until TCP gives up,
 * which takes about 15 minutes. A write that times out closes the socket.
 */
final class WriteTimeoutSocket extends Socket {
    /** The timeout applies to each part, so that it limits a standstill and not the size of a write. */
    private static final int PART_BYTES = 64 << 10;

    WriteTimeoutSocket() {
        super(Proxy.NO_PROXY);
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
        return new FilterOutputStream(super.getOutputStream()) {
            @Override
            public void write(int b) throws IOException {
                write(new byte[] {(byte) b}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                for (int done = 0; done < length; done += PART_BYTES) {
                    writePart(out, bytes, offset + done, Math.min(PART_BYTES, length - done));
                }
            }
        };
    }

    private void writePart(OutputStream out, byte[] bytes, int offset, int length) throws IOException {
        int millis = getSoTimeout();
        CompletableFuture<Boolean> inTime = new CompletableFuture<>();
        if (millis > 0) {
            var unused = inTime.completeOnTimeout(false, millis, TimeUnit.MILLISECONDS)
                    .thenAccept(this::closeUnless);
        }
        try {
            out.write(bytes, offset, length);
        } catch (IOException e) {
            throw inTime.getNow(true) ? e : new SocketTimeoutException("Write timed out");
        } finally {
            inTime.complete(true);
        }
    }

    private void closeUnless(boolean inTime) {
        try {
            if (!inTime) {
                close();
            }
        } catch (IOException e) {
            // The socket is unusable either way.
        }
    }
}
