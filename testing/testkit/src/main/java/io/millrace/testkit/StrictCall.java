package io.millrace.testkit;

import com.sun.net.httpserver.HttpExchange;
import io.millrace.common.hash.MessageDigests;
import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;

/** A request to a {@link StrictStore}, and the response that is being made for it. */
final class StrictCall {
    final String method;
    final String bucket;
    final String key;
    final byte[] body;

    /** The method, the decoded path and the query, followed by a space. */
    final String line;

    private final HttpExchange exchange;
    private final Map<String, String> query = new HashMap<>();
    private int status = 200;
    private byte[] response = new byte[0];

    /** Ends a call with an error. */
    static final class Rejection extends RuntimeException {
        private static final long serialVersionUID = 1;

        final int status;
        final String code;

        Rejection(int status, String code, String message) {
            super(message, null, false, false);
            this.status = status;
            this.code = code;
        }
    }

    /** @param root what stands before the bucket in a path */
    StrictCall(HttpExchange exchange, String root) throws IOException {
        this.exchange = exchange;
        method = exchange.getRequestMethod();
        URI uri = exchange.getRequestURI();
        String[] path = uri.getPath().substring(root.length()).split("/", 2);
        bucket = path[0];
        key = path.length > 1 ? path[1] : "";
        body = exchange.getRequestBody().readAllBytes();
        line = method + " " + uri.getPath() + (uri.getQuery() == null ? "" : "?" + uri.getQuery()) + " ";
        if (uri.getRawQuery() != null) {
            for (String pair : uri.getRawQuery().split("&", -1)) {
                String[] parts = pair.split("=", 2);
                query.put(parts[0], parts.length > 1 ? decoded(parts[1]) : "");
            }
        }
    }

    static String decoded(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    static String tag(String name, Object value) {
        return "<" + name + ">" + value.toString().replace("&", "&amp;").replace("<", "&lt;") + "</" + name + ">";
    }

    boolean has(String parameter) {
        return query.containsKey(parameter);
    }

    String parameter(String name) {
        return query.getOrDefault(name, "");
    }

    String header(String name) {
        return Objects.requireNonNullElse(exchange.getRequestHeaders().getFirst(name), "");
    }

    boolean hasHeaderLike(String prefix) {
        return exchange.getRequestHeaders().keySet().stream()
                .anyMatch(name -> name.toLowerCase(Locale.ROOT).startsWith(prefix));
    }

    /** Returns the body, after comparing it with its Content-MD5 if it has one. */
    byte[] checkedBody() {
        String md5 = header("Content-MD5");
        if (!md5.isEmpty()
                && !md5.equals(
                        Base64.getEncoder().encodeToString(MessageDigests.md5().digest(body)))) {
            throw new Rejection(400, "BadDigest", "The MD5 does not match.");
        }
        return body;
    }

    void set(String header, Object value) {
        exchange.getResponseHeaders().set(header, value.toString());
    }

    void respond(int code) {
        status = code;
    }

    void respond(int code, String xml) {
        set("Content-Type", "application/xml");
        status = code;
        response = xml.getBytes(StandardCharsets.UTF_8);
    }

    /** Responds with an object, or with the part of it that a header of the form {@code bytes=FIRST-LAST} names. */
    void respond(byte[] object, String range) {
        response = object;
        if (!range.isEmpty()) {
            String[] ends = range.substring("bytes=".length()).split("-", -1);
            long first = Long.parseLong(ends[0]);
            if (first >= object.length) {
                throw new Rejection(416, "InvalidRange", "The range begins after the end.");
            }
            long last = Math.min(object.length - 1L, ends[1].isEmpty() ? Long.MAX_VALUE : Long.parseLong(ends[1]));
            status = 206;
            response = Arrays.copyOfRange(object, (int) first, (int) last + 1);
            set("Content-Range", "bytes " + first + "-" + last + "/" + object.length);
        }
    }

    /** Sends the headers and half of the body, and makes the server close the connection. */
    void sendHalf() throws IOException {
        exchange.sendResponseHeaders(status, response.length);
        exchange.getResponseBody().write(response, 0, response.length / 2);
        exchange.getResponseBody().flush();
        throw new IOException("The rest of the response is lost.");
    }

    /** Returns the number of bytes in the body of the response. */
    int send() throws IOException {
        boolean isHead = method.equals("HEAD");
        if (isHead) {
            set("Content-Length", response.length);
        }
        boolean isEmpty = isHead || response.length == 0;
        exchange.sendResponseHeaders(status, isEmpty ? -1 : response.length);
        if (!isEmpty) {
            exchange.getResponseBody().write(response);
        }
        return isEmpty ? 0 : response.length;
    }
}
