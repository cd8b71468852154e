package io.millrace.chaos.container;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Carries one server's connections to one port of another server. While the link is cut, connections stay open and
 * nothing passes, as in a network partition. What was sent in the meantime arrives late. Thread-safe.
 */
final class LinkProxy implements AutoCloseable {
    private final ServerSocket listener;
    private final int port;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final Set<Socket> forgotten = ConcurrentHashMap.newKeySet();
    private final AtomicLong withheld = new AtomicLong();
    private volatile CompletableFuture<Void> passable = CompletableFuture.completedFuture(null);

    /** Forwards a port of the given loopback address to the same port of 127.0.0.1. */
    LinkProxy(String address, int port) {
        this.port = port;
        try {
            listener = new ServerSocket();
            listener.setReuseAddress(true);
            listener.bind(new InetSocketAddress(address, port));
        } catch (IOException e) {
            throw new UncheckedIOException("cannot listen on " + address + ":" + port, e);
        }
        start(this::accept);
    }

    void cut() {
        passable = new CompletableFuture<>();
    }

    void heal() {
        passable.complete(null);
    }

    /** Drops everything on the present connections from now on, including their ends, as a firewall does that has forgotten them. */
    void forget() {
        forgotten.addAll(sockets);
    }

    /** Returns how many times data has been held up or dropped. */
    long withheld() {
        return withheld.get();
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                Socket caller = listener.accept();
                sockets.add(caller);
                start(() -> connect(caller));
            } catch (IOException closed) {
                // The condition of the loop ends it.
            }
        }
    }

    private void connect(Socket caller) {
        passable.join();
        try {
            Socket target = new Socket("127.0.0.1", port);
            sockets.add(target);
            caller.setTcpNoDelay(true);
            target.setTcpNoDelay(true);
            start(() -> copy(target, caller));
            copy(caller, target);
        } catch (IOException down) {
            close(caller);
        }
    }

    private void copy(Socket from, Socket to) {
        byte[] buffer = new byte[16 * 1024];
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                if (!passable.isDone() || forgotten.contains(from)) {
                    withheld.incrementAndGet();
                }
                passable.join();
                if (!forgotten.contains(from)) {
                    out.write(buffer, 0, read);
                }
            }
        } catch (IOException broken) {
            // One of the servers has closed the connection or was killed.
        }
        passable.join();
        close(from);
        if (!forgotten.contains(from)) {
            close(to);
        }
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "link-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    private void close(Socket socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            // The connection has ended either way.
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        heal();
        sockets.forEach(this::close);
    }
}
