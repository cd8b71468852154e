package io.millrace.backup.place;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Stands before a store of this machine and refuses what Amazon's refuses: what is sent to a bucket with object lock without a hash (User
 * Guide, "Object Lock considerations"), and what is asked of archived objects (API reference, GetObject and CopyObject). Like Google's, it
 * rejects the newer checksum headers. It can also keep retention periods, deny requests and hold uploads back.
 */
public final class StoreRules implements AutoCloseable {

    private static final String CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n";

    private final URI store;
    private final ServerSocket endpoint;
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final Map<String, Instant> locks = new ConcurrentHashMap<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private volatile String archived = "";
    private volatile String denied = "";
    private volatile String held = "";
    private volatile boolean isHolding;
    private volatile Optional<Instant> defaultLock = Optional.empty();

    public StoreRules(String store) {
        this.store = URI.create(store);
        try {
            endpoint = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(this::accept);
    }

    public String url() {
        return "http://127.0.0.1:" + endpoint.getLocalPort();
    }

    /** Objects with this in their names lie in an archive now; empty for none. */
    void archive(String part) {
        archived = part;
    }

    /** Denies the writes whose request lines contain this; empty for none. */
    public void deny(String part) {
        denied = part;
    }

    /** The writes whose request lines contain this wait until {@link #release}. */
    public void hold(String part) {
        held = part;
    }

    public boolean isHolding() {
        return isHolding;
    }

    public void release() {
        released.complete(true);
    }

    /** The bucket has versioning from now on, and locks new objects until then. */
    public void lockUntil(Instant until) {
        defaultLock = Optional.of(until);
    }

    /** Returns the end of the retention period of the object with this path. */
    public Instant lockOf(String path) {
        return locks.getOrDefault(path, Instant.EPOCH);
    }

    /** Returns the request lines that have a method and contain a text. */
    public List<String> requests(String method, String part) {
        return requests.stream()
                .filter(request -> request.startsWith(method + " ") && request.contains(part))
                .toList();
    }

    public void forgetRequests() {
        requests.clear();
    }

    private void accept() {
        while (!endpoint.isClosed()) {
            try {
                Socket client = endpoint.accept();
                start(() -> serve(client));
            } catch (IOException closed) {
                return;
            }
        }
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "store-rules");
        thread.setDaemon(true);
        thread.start();
    }

    /** One call per connection. */
    private void serve(Socket client) {
        try (client) {
            InputStream in = client.getInputStream();
            String[] head = head(in).split("\r\n");
            Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            for (int i = 1; i < head.length; i++) {
                headers.put(
                        head[i].substring(0, head[i].indexOf(':')),
                        head[i].substring(head[i].indexOf(':') + 1).strip());
            }
            OutputStream out = client.getOutputStream();
            if (headers.remove("Expect") != null) {
                out.write(CONTINUE.getBytes(ISO_8859_1));
            }
            byte[] body = in.readNBytes(Integer.parseInt(headers.getOrDefault("Content-Length", "0")));
            String refusal = refusal(head[0], headers);
            requests.add(head[0]);
            String path = head[0].split("[ ?]", 3)[1];
            boolean writes = head[0].startsWith("PUT ");
            if (writes && !held.isEmpty() && head[0].contains(held)) {
                isHolding = true;
                var unused = released.join();
            }
            if (refusal.isEmpty() && head[0].contains("?retention")) {
                out.write(retention(path, new String(body, ISO_8859_1)).getBytes(ISO_8859_1));
            } else if (refusal.isEmpty()) {
                // Amazon gives a copy a new lock, but SeaweedFS gives it that of its source.
                String source = headers.get("x-amz-copy-source");
                defaultLock
                        .filter(until -> writes)
                        .ifPresent(until -> locks.put(path, source == null ? until : lockOf("/" + source)));
                headers.put("Connection", "close");
                pass(head[0], headers, body, out);
            } else {
                out.write(refusal.getBytes(ISO_8859_1));
            }
        } catch (IOException gone) {
            return;
        }
    }

    private static String head(InputStream in) throws IOException {
        ByteArrayOutputStream head = new ByteArrayOutputStream();
        while (!head.toString(ISO_8859_1).endsWith("\r\n\r\n")) {
            int next = in.read();
            if (next < 0) {
                throw new IOException("ended early");
            }
            head.write(next);
        }
        return head.toString(ISO_8859_1);
    }

    private String refusal(String request, Map<String, String> headers) {
        String copied = headers.getOrDefault("x-amz-copy-source", "");
        boolean brings = request.startsWith("PUT ") && copied.isEmpty();
        if (request.startsWith("PUT ") && !denied.isEmpty() && request.contains(denied)) {
            return answer("403 Forbidden", "AccessDenied", "Access Denied");
        }
        if (!request.contains("?retention")
                && headers.keySet().stream()
                        .anyMatch(name -> name.toLowerCase(Locale.ROOT).startsWith("x-amz-checksum-"))) {
            return answer("400 Bad Request", "InvalidArgument", "Unsupported header");
        }
        if (brings && !headers.containsKey("Content-MD5")) {
            return answer(
                    "400 Bad Request",
                    "InvalidRequest",
                    "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object requests with Object Lock parameters");
        }
        if (!archived.isEmpty() && copied.contains(archived)) {
            return answer("403 Forbidden", "ObjectNotInActiveTierError", "The source object is not in the active tier");
        }
        boolean reads = request.startsWith("GET ") && !request.contains("list-type");
        return reads && !archived.isEmpty() && request.contains(archived)
                ? answer("403 Forbidden", "InvalidObjectState", "Not valid for the object's storage class")
                : "";
    }

    /** Responds to GetObjectRetention, and to PutObjectRetention, which has a body. */
    private String retention(String path, String body) {
        if (!body.isEmpty()) {
            locks.put(path, Instant.parse(body.replaceFirst("(?s).*<RetainUntilDate>(.*)</RetainUntilDate>.*", "$1")));
            return response("200 OK", "");
        }
        return response(
                "200 OK",
                "<Retention><Mode>COMPLIANCE</Mode><RetainUntilDate>" + lockOf(path)
                        + "</RetainUntilDate></Retention>");
    }

    private static String answer(String status, String code, String message) {
        return response(status, "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>");
    }

    private static String response(String status, String body) {
        return "HTTP/1.1 " + status + "\r\nContent-Type: application/xml\r\nContent-Length: " + body.length()
                + "\r\nConnection: close\r\n\r\n" + body;
    }

    private void pass(String request, Map<String, String> headers, byte[] body, OutputStream answer)
            throws IOException {
        try (Socket server = new Socket(store.getHost(), store.getPort())) {
            StringBuilder head = new StringBuilder(request).append("\r\n");
            headers.forEach((name, value) ->
                    head.append(name).append(": ").append(value).append("\r\n"));
            OutputStream out = server.getOutputStream();
            out.write(head.append("\r\n").toString().getBytes(ISO_8859_1));
            out.write(body);
            out.flush();
            if (defaultLock.isPresent() && request.startsWith("HEAD ")) {
                answer.write(head(server.getInputStream())
                        .replaceFirst("\r\n", "\r\nx-amz-version-id: 1\r\n")
                        .getBytes(ISO_8859_1));
            }
            server.getInputStream().transferTo(answer);
        }
    }

    @Override
    public void close() throws IOException {
        release();
        endpoint.close();
    }
}
