package io.millrace.client.internal.net;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The way to a server of this machine. While it is silent nothing arrives and nobody is told; what was sent arrives later, as TCP sends it
 * again.
 */
final class SilentTunnel implements AutoCloseable {

    private final ServerSocket endpoint;
    private final int target;
    private final List<Way> ways = new CopyOnWriteArrayList<>();
    private final AtomicInteger closedByClient = new AtomicInteger();
    private volatile boolean silent;

    SilentTunnel(int target) {
        this.target = target;
        try {
            endpoint = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start("door", this::accept);
    }

    int port() {
        return endpoint.getLocalPort();
    }

    /** Connections that the client has closed. */
    int closedByClient() {
        return closedByClient.get();
    }

    void fallSilent() {
        silent = true;
    }

    void speakAgain() {
        silent = false;
        ways.forEach(Way::catchUp);
    }

    private void accept() {
        while (!endpoint.isClosed()) {
            try {
                Socket client = endpoint.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), target);
                Way there = new Way(client, server);
                Way back = new Way(server, client);
                ways.addAll(List.of(there, back));
                start("to server", () -> {
                    there.run();
                    closedByClient.incrementAndGet();
                });
                start("to client", back);
            } catch (IOException closed) {
                return;
            }
        }
    }

    private static void start(String name, Runnable task) {
        Thread thread = new Thread(task, "tunnel " + name);
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        endpoint.close();
        for (Way way : ways) {
            way.from.close();
        }
    }

    /** One direction of a connection. */
    private final class Way implements Runnable {

        private final Socket from;
        private final Socket to;
        private final ByteArrayOutputStream held = new ByteArrayOutputStream();

        Way(Socket from, Socket to) {
            this.from = from;
            this.to = to;
        }

        @Override
        public void run() {
            byte[] buffer = new byte[1 << 16];
            try (from;
                    to) {
                InputStream in = from.getInputStream();
                for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                    pass(buffer, read);
                }
            } catch (IOException closed) {
                return;
            }
        }

        private synchronized void pass(byte[] bytes, int length) throws IOException {
            held.write(bytes, 0, length);
            if (!silent) {
                held.writeTo(to.getOutputStream());
                held.reset();
            }
        }

        void catchUp() {
            try {
                pass(new byte[0], 0);
            } catch (IOException closed) {
                return;
            }
        }
    }
}
