package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ServerSocketFactory;

/** An HTTP server on loopback that reads the head of each request, sends a fixed text, and then neither reads, writes nor closes. */
public final class VanishingServer implements AutoCloseable {
    private final ServerSocket listener;
    private final List<Socket> connections = new CopyOnWriteArrayList<>();

    public VanishingServer(ServerSocketFactory sockets, String lastWords) throws IOException {
        listener = sockets.createServerSocket(0, 0, InetAddress.getLoopbackAddress());
        Thread thread = new Thread(() -> serve(lastWords), "vanishing-server");
        thread.setDaemon(true);
        thread.start();
    }

    public int port() {
        return listener.getLocalPort();
    }

    /** Returns the connections that it has accepted. */
    public List<Socket> connections() {
        return connections;
    }

    private void serve(String lastWords) {
        while (!listener.isClosed()) {
            try {
                Socket connection = listener.accept();
                connections.add(connection);
                InputStream in = connection.getInputStream();
                StringBuilder head = new StringBuilder();
                for (int next = 0; next >= 0 && head.indexOf("\r\n\r\n") < 0; head.append((char) next)) {
                    next = in.read();
                }
                connection.getOutputStream().write(lastWords.getBytes(ISO_8859_1));
            } catch (IOException closed) {
                // The condition of the loop decides.
            }
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket connection : connections) {
            connection.close();
        }
    }
}
