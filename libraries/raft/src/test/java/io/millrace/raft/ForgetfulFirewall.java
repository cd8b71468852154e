package io.millrace.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.common.env.DaemonThreads;
import io.millrace.testkit.TestPorts;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/** Takes the Raft addresses of members, and passes their connections on. A connection that it has forgotten stays open, and carries nothing. */
final class ForgetfulFirewall implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final ExecutorService threads = Executors.newCachedThreadPool(DaemonThreads.named("firewall"));
    private final List<Closeable> sockets = new CopyOnWriteArrayList<>();
    private final List<Connection> connections = new CopyOnWriteArrayList<>();
    private final Queue<String> fatalTexts = new ConcurrentLinkedQueue<>();
    private final Map<RaftMember, Integer> ports = new ConcurrentHashMap<>();
    private volatile Predicate<RaftMember> unreachable = member -> false;

    /** A connection to a member. */
    static final class Connection {
        final RaftMember to;
        private final StringBuilder received = new StringBuilder();
        private final Socket client;
        private final AtomicLong returned = new AtomicLong();
        private volatile boolean forgotten;

        Connection(RaftMember to, Socket client) {
            this.to = to;
            this.client = client;
        }

        /** Returns whether it carries entries without gRPC. */
        synchronized boolean isSocket() {
            return !received.isEmpty() && received.charAt(0) == '\u00b7';
        }

        synchronized void carries(String text) {
            received.append(text);
        }

        synchronized boolean hasCarried(String text) {
            return received.indexOf(text) >= 0;
        }
    }

    /** Takes a member's address, and returns the port on which the member must listen instead. */
    int protect(RaftMember member) {
        int port = TestPorts.next();
        try {
            ServerSocket listener = new ServerSocket(RaftCluster.port(member.raftAddress()), 50, LOOPBACK);
            sockets.add(listener);
            ports.put(member, port);
            threads.execute(() -> accept(listener, member));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return port;
    }

    /** Returns how many connections it has forgotten. */
    int forget(Predicate<Connection> chosen) {
        List<Connection> found = connections.stream().filter(chosen).toList();
        found.forEach(connection -> connection.forgotten = true);
        return found.size();
    }

    /** Forgets all connections to these members, including future ones, as if their addresses led nowhere. */
    void cutOff(Predicate<RaftMember> members) {
        unreachable = members;
        forget(connection -> members.test(connection.to));
    }

    /** Closes connections, so that their clients notice. */
    void reset(Predicate<Connection> chosen) {
        connections.stream().filter(chosen).forEach(connection -> close(connection.client));
    }

    /** Leads new connections to one member's address to another member. */
    void redirect(RaftMember from, RaftMember to) {
        ports.put(from, ports.get(to));
    }

    /** Returns how often bytes have come back from a member's address. */
    long returnedMessages(RaftMember from) {
        return connections.stream()
                .filter(connection -> connection.to.equals(from))
                .mapToLong(connection -> connection.returned.get())
                .sum();
    }

    /** Forgets the next few connections on which a text appears. */
    void forgetAt(String text, int count) {
        fatalTexts.addAll(Collections.nCopies(count, text));
    }

    long count(Predicate<Connection> chosen) {
        return connections.stream().filter(chosen).count();
    }

    private void accept(ServerSocket listener, RaftMember member) {
        while (!listener.isClosed()) {
            try {
                Socket client = listener.accept();
                sockets.add(client);
                Connection connection = new Connection(member, client);
                connections.add(connection);
                if (unreachable.test(member)) {
                    connection.forgotten = true;
                }
                threads.execute(() -> connect(connection, client, ports.get(member)));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private void connect(Connection connection, Socket client, int port) {
        Socket server = new Socket();
        sockets.add(server);
        try {
            server.connect(new InetSocketAddress(LOOPBACK, port));
            threads.execute(() -> copy(connection, server, client));
            copy(connection, client, server);
        } catch (IOException refused) {
            end(connection, client);
        }
    }

    private void copy(Connection connection, Socket from, Socket to) {
        byte[] buffer = new byte[1 << 16];
        try {
            to.setTcpNoDelay(true);
            for (int size; (size = from.getInputStream().read(buffer)) >= 0; ) {
                if (!connection.forgotten) {
                    connection.carries(new String(buffer, 0, size, ISO_8859_1));
                    String fatal = fatalTexts.peek();
                    if (fatal != null && connection.hasCarried(fatal) && fatalTexts.remove(fatal)) {
                        connection.forgotten = true;
                    } else {
                        to.getOutputStream().write(buffer, 0, size);
                        connection.returned.addAndGet(to.equals(connection.client) ? 1 : 0);
                    }
                }
            }
        } catch (IOException ended) {
            // One side has closed its socket.
        }
        end(connection, to);
    }

    private static void end(Connection connection, Socket socket) {
        if (!connection.forgotten) {
            close(socket);
        }
    }

    private static void close(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        sockets.forEach(ForgetfulFirewall::close);
        threads.shutdown();
    }
}
