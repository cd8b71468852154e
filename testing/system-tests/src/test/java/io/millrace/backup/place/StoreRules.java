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
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * Stands before a store of this machine and refuses what Amazon's refuses: what is sent to a bucket with object lock without a hash (User
 * Guide, "Object Lock considerations"), and what is asked of archived objects (API reference, GetObject and CopyObject).
 */
final class StoreRules implements AutoCloseable {

    private static final String CONTINUE = "HTTP/1.1 100 Continue\r\n\r\n";

    private final URI store;
    private final ServerSocket endpoint;
    private volatile String archived = "";

    StoreRules(String store) {
        this.store = URI.create(store);
        try {
            endpoint = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(this::accept);
    }

    String url() {
        return "http://127.0.0.1:" + endpoint.getLocalPort();
    }

    /** Objects with this in their names lie in an archive now; empty for none. */
    void archive(String part) {
        archived = part;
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
            if (refusal.isEmpty()) {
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
        boolean hashed = headers.keySet().stream()
                .map(name -> name.toLowerCase(Locale.ROOT))
                .anyMatch(name -> name.equals("content-md5") || name.startsWith("x-amz-checksum-"));
        if (brings && !hashed) {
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

    private static String answer(String status, String code, String message) {
        String body = "<Error><Code>" + code + "</Code><Message>" + message + "</Message></Error>";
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
            server.getInputStream().transferTo(answer);
        }
    }

    @Override
    public void close() throws IOException {
        endpoint.close();
    }
}
