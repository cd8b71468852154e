package io.millrace.cli.backup;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicLong;

/** Passes loopback connections on to an HTTP server. It counts the bytes of the responses, and can hold requests back for good. */
final class CountingRelay implements AutoCloseable {

    final AtomicLong responseBytes = new AtomicLong();
    /** Requests with this text never arrive. */
    volatile String withheld = "";

    volatile boolean hasWithheld;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());

    CountingRelay(String url) throws IOException {
        int port = URI.create(url).getPort();
        start(() -> {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
                start(() -> pass(client, server, true));
                start(() -> pass(server, client, false));
            }
        });
    }

    String url() {
        return "http://127.0.0.1:" + listener.getLocalPort();
    }

    private void pass(Socket from, Socket to, boolean requests) throws IOException {
        try (from;
                to) {
            InputStream in = from.getInputStream();
            byte[] buffer = new byte[1 << 16];
            for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
                String text = withheld;
                if (requests
                        && !text.isEmpty()
                        && new String(buffer, 0, length, StandardCharsets.ISO_8859_1).contains(text)) {
                    hasWithheld = true;
                    continue;
                }
                responseBytes.addAndGet(requests ? 0 : length);
                to.getOutputStream().write(buffer, 0, length);
            }
        }
    }

    private interface Work {
        void run() throws IOException;
    }

    private static void start(Work work) {
        Thread thread = new Thread(() -> {
            try {
                work.run();
            } catch (IOException closed) {
                // Either side has hung up.
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
