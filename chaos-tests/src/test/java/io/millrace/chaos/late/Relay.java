package io.millrace.chaos.late;

import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.TestPorts;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Passes the connections of clients to one loopback port, and has {@link Mishap mishaps} befall their requests. Thread-safe. */
final class Relay implements AutoCloseable {

    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    /** How long a server's connection outlives the client's, so that the server does not cancel the late requests. */
    private static final int LINGER_MILLIS = 6000;

    private final String protocol;
    private final int targetPort;
    private final Supplier<Wire> wires;
    private final Journal journal;
    private final SplittableRandom random;
    private final ServerSocket listener;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final AtomicInteger threads = new AtomicInteger();
    private final CountDownLatch closed = new CountDownLatch(1);

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    Relay(String protocol, int targetPort, Supplier<Wire> wires, Journal journal, SplittableRandom random) {
        this.protocol = protocol;
        this.targetPort = targetPort;
        this.wires = wires;
        this.journal = journal;
        this.random = random;
        try {
            listener = new ServerSocket(TestPorts.next(), 50, LOOPBACK);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(() -> {
            while (!listener.isClosed()) {
                Socket client = own(listener.accept());
                start(() -> serve(client));
            }
        });
    }

    /** Returns the event that counts a mishap. It is counted before the client can notice it. */
    static String event(String protocol, Mishap mishap) {
        return protocol + " request " + mishap;
    }

    String address() {
        return LOOPBACK.getHostAddress() + ":" + listener.getLocalPort();
    }

    private void serve(Socket client) throws IOException, InterruptedException {
        Upstream server = new Upstream(Optional.of(client));
        try {
            passRequests(client, server);
        } finally {
            drop(client);
            server.linger();
        }
    }

    private void passRequests(Socket client, Upstream server) throws IOException, InterruptedException {
        DataInputStream in = input(client);
        while (!client.isClosed()) {
            byte[] request = server.wire.read(in);
            Optional<Mishap> mishap = choose(server.wire.mishaps(request));
            if (mishap.isEmpty()) {
                server.deliver(request);
                continue;
            }
            int delay = delay(mishap.get());
            switch (mishap.get()) {
                case DELAYED -> {
                    count(Mishap.DELAYED);
                    pause(delay);
                    server.deliver(request);
                }
                case UNANSWERED -> {
                    count(Mishap.UNANSWERED);
                    drop(client);
                    server.deliver(request);
                }
                case OVERTAKEN -> {
                    count(Mishap.OVERTAKEN);
                    // The client may add the rest of the request, or further ones, before it notices.
                    pause(delay(Mishap.DELAYED));
                    List<byte[]> held = new ArrayList<>(List.of(request));
                    while (in.available() > 0) {
                        held.add(server.wire.read(in));
                    }
                    drop(client);
                    pause(delay);
                    for (byte[] late : held) {
                        server.deliver(late);
                    }
                }
                case REPEATED -> server.deliver(request, () -> start(() -> repeat(request, delay)));
            }
        }
    }

    private void repeat(byte[] request, int delay) throws IOException, InterruptedException {
        pause(delay);
        Upstream server = new Upstream(Optional.empty());
        server.deliver(request);
        count(Mishap.REPEATED);
        server.linger();
    }

    private void count(Mishap mishap) {
        journal.count(event(protocol, mishap));
    }

    private synchronized Optional<Mishap> choose(Set<Mishap> possible) {
        int roll = random.nextInt(1000);
        for (Mishap mishap : Mishap.values()) {
            roll -= mishap.perMille;
            if (roll < 0) {
                return Optional.of(mishap).filter(possible::contains);
            }
        }
        return Optional.empty();
    }

    /** Short delays are likelier, because they make a request meet the very next ones. */
    private synchronized int delay(Mishap mishap) {
        return (int) (mishap.maxDelayMillis * Math.pow(random.nextDouble(), 2));
    }

    private void pause(int millis) throws InterruptedException {
        var unused = closed.await(millis, TimeUnit.MILLISECONDS);
    }

    private void start(Work work) {
        threads.incrementAndGet();
        Thread thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (IOException ended) {
                        // The client, the server or a mishap has closed the connection.
                    } catch (InterruptedException | RuntimeException e) {
                        BackgroundFailures.report("the relay for " + protocol + " has failed", e);
                    } finally {
                        threads.decrementAndGet();
                    }
                },
                protocol + "-relay");
        thread.setDaemon(true);
        thread.start();
    }

    private Socket own(Socket socket) throws IOException {
        sockets.add(socket);
        socket.setTcpNoDelay(true);
        return socket;
    }

    private static DataInputStream input(Socket socket) throws IOException {
        return new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    }

    private void drop(Socket socket) {
        sockets.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            // The connection has ended either way.
        }
    }

    /** Ends all connections, and waits until no request is left. */
    @Override
    public void close() {
        closed.countDown();
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Await.until("the connections of the relay for " + protocol + " have ended", () -> {
            sockets.forEach(this::drop);
            return threads.get() == 0;
        });
    }

    /** A connection to the server. Its responses go to a client for as long as there is one. */
    private final class Upstream {
        final Wire wire = wires.get();
        private final Socket socket = own(new Socket(LOOPBACK, targetPort));

        Upstream(Optional<Socket> client) throws IOException {
            start(() -> {
                try {
                    DataInputStream in = input(socket);
                    while (!socket.isClosed()) {
                        byte[] response = wire.answered(wire.read(in));
                        client.ifPresent(to -> pass(response, to));
                    }
                } finally {
                    client.ifPresent(Relay.this::drop);
                }
            });
        }

        void deliver(byte[] request) throws IOException {
            wire.delivering(request);
            socket.getOutputStream().write(request);
        }

        void deliver(byte[] request, Runnable ifAccepted) throws IOException {
            wire.delivering(request, ifAccepted);
            socket.getOutputStream().write(request);
        }

        private void pass(byte[] response, Socket client) {
            try {
                client.getOutputStream().write(response);
            } catch (IOException gone) {
                // The wire still has to see the other responses.
            }
        }

        void linger() throws InterruptedException {
            pause(LINGER_MILLIS);
            drop(socket);
        }
    }
}
