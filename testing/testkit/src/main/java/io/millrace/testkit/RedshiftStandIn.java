package io.millrace.testkit;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Stands in for Amazon Redshift: a proxy on loopback in front of PostgreSQL. It reports version 8.0.2 and no
 * {@code standard_conforming_strings}, accepts only simple queries in {@link RedshiftDialect}, and injects faults. Thread-safe.
 */
public final class RedshiftStandIn implements AutoCloseable {
    /** The only role that may read objects. */
    public static final String ROLE = "arn:aws:iam::123456789012:role/loader";

    private static final int DIGEST_REQUEST = 13;

    /** Reads the object {@code BUCKET/KEY}. */
    public interface Bucket {
        byte[] read(String path) throws IOException;
    }

    /** What happens to a query with a COPY. */
    public enum Fault {
        NONE,
        LOST_REQUEST,
        LOST_RESPONSE,
        SERIALIZATION_FAILURE
    }

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<String> rejected = new CopyOnWriteArrayList<>();
    private final RedshiftDialect dialect;
    private final int databasePort;
    private volatile Supplier<Fault> faults = () -> Fault.NONE;

    private volatile boolean asksForDigest;

    public RedshiftStandIn(LocalPostgres postgres, Bucket objects) throws IOException {
        dialect = new RedshiftDialect(objects);
        databasePort = postgres.port();
        threads.execute(this::accept);
    }

    public String url() {
        return "redshift://127.0.0.1:" + listener.getLocalPort() + "/shop?sslmode=disable";
    }

    /** Sets what is asked before each load. It may block. */
    public void beforeLoad(Supplier<Fault> next) {
        faults = next;
    }

    /** Sets whether the user has a SHA-256 password, for which Redshift sends an authentication request of its own. */
    public void useSha256Password(boolean uses) {
        asksForDigest = uses;
    }

    private void accept() {
        try {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                threads.execute(() -> serve(client));
            }
        } catch (IOException closed) {
            threads.shutdown();
        }
    }

    private void serve(Socket client) {
        try (client;
                Socket database = new Socket(InetAddress.getLoopbackAddress(), databasePort)) {
            client.setTcpNoDelay(true);
            AtomicBoolean losesResponse = new AtomicBoolean();
            DataInputStream in = new DataInputStream(client.getInputStream());
            byte[] startup = body(in);
            if (asksForDigest) {
                client.getOutputStream()
                        .write(framed(
                                "R",
                                ByteBuffer.allocate(Integer.BYTES)
                                        .putInt(DIGEST_REQUEST)
                                        .array()));
                return;
            }
            database.getOutputStream().write(framed("", startup));
            threads.execute(() -> respond(database, client, losesResponse));
            for (int type = in.read(); type >= 0; type = in.read()) {
                byte[] body = body(in);
                if (type == 'Q') {
                    String query = new String(body, 0, body.length - 1, StandardCharsets.UTF_8);
                    Fault fault = query.contains("COPY ") ? faults.get() : Fault.NONE;
                    if (fault == Fault.LOST_REQUEST) {
                        return;
                    }
                    losesResponse.set(fault == Fault.LOST_RESPONSE);
                    body = (translated(query, fault) + "\0").getBytes(StandardCharsets.UTF_8);
                } else if (type != 'p' && type != 'X') {
                    rejected.add("a message of type " + (char) type);
                    return;
                }
                database.getOutputStream().write(framed(Character.toString(type), body));
            }
        } catch (IOException disconnected) {
            // Tests end connections on purpose.
        }
    }

    private String translated(String query, Fault fault) {
        try {
            String sql = dialect.translate(query);
            return fault == Fault.SERIALIZATION_FAILURE
                    ? sql.replaceFirst("COMMIT$", RedshiftDialect.error("1023"))
                    : sql;
        } catch (IllegalArgumentException e) {
            rejected.add(String.valueOf(e.getMessage()));
            return RedshiftDialect.error(String.valueOf(e.getMessage()));
        }
    }

    private static void respond(Socket database, Socket client, AtomicBoolean losesResponse) {
        try (client) {
            DataInputStream in = new DataInputStream(database.getInputStream());
            for (int type = in.read(); type >= 0 && !(type == 'Z' && losesResponse.get()); type = in.read()) {
                byte[] body = body(in);
                String parameter = type == 'S' ? new String(body, StandardCharsets.UTF_8) : "";
                if (parameter.startsWith("server_version")) {
                    body = String.join("\0", "server_version", "8.0.2", "").getBytes(StandardCharsets.UTF_8);
                }
                if (!losesResponse.get() && !parameter.startsWith("standard_conforming_strings")) {
                    client.getOutputStream().write(framed(Character.toString(type), body));
                }
            }
        } catch (IOException disconnected) {
            // The other direction has closed the sockets.
        }
    }

    private static byte[] body(DataInputStream in) throws IOException {
        return in.readNBytes(in.readInt() - Integer.BYTES);
    }

    private static byte[] framed(String type, byte[] body) {
        return ByteBuffer.allocate(type.length() + Integer.BYTES + body.length)
                .put(type.getBytes(StandardCharsets.UTF_8))
                .putInt(Integer.BYTES + body.length)
                .put(body)
                .array();
    }

    /** Fails if a client has sent anything that is not on the list. */
    @Override
    public void close() throws IOException {
        listener.close();
        if (!rejected.isEmpty()) {
            throw new AssertionError("Redshift would have rejected " + rejected);
        }
    }
}
