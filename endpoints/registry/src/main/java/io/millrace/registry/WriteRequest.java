package io.millrace.registry;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.millrace.common.error.QuotedText;
import io.millrace.web.WebServer.Request;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/**
 * The records that an HTTP request asks to store. What could be a client's mistake is rejected, because a wrong record stays.
 *
 * @param bodyBytes the size of the decompressed body, of which keys and values may be views
 */
record WriteRequest(String stream, List<Entry> records, int bodyBytes) {

    static final int MAX_BODY_BYTES = 3 << 20;
    static final int ANY_PARTITION = -1;

    private static final String JSON = "application/vnd.kafka.json.v2+json";
    private static final String BINARY = "application/vnd.kafka.binary.v2+json";
    private static final String OPAQUE = "application/octet-stream";

    private static final Pattern OTHER_CHARSET = Pattern.compile(";\\s*charset\\s*=(?!\\s*\"?(utf-?8|us-ascii)\\b)");
    private static final Pattern ENVELOPE = Pattern.compile(
            "\\s*\\{\\s*\"(records\"\\s*:\\s*\\[\\s*\\{\\s*\"(key|value|partition)|(key|value)_schema(_id)?)\"");
    private static final int ENVELOPE_BYTES = 128;

    /** One record. The buffers must not be modified. */
    record Entry(@Nullable ByteBuffer key, @Nullable ByteBuffer value, int partition) {}

    /** @throws WriteFailure if the request is malformed */
    static WriteRequest read(Request request) {
        List<String> path = Routes.segments(request.encodedPath());
        boolean hasPartition = path.size() == 4 && path.get(2).equals("partitions");
        if (path.size() != 2 && !hasPartition) {
            throw new WriteFailure(404, "Write with POST /topics/NAME, or POST /topics/NAME/partitions/NUMBER.");
        }
        if (!request.method().equals("POST")) {
            throw new WriteFailure(405, "This path accepts only POST requests, which write records.");
        }
        int partition = hasPartition ? Exchange.number(path.get(3)) : ANY_PARTITION;
        if (hasPartition && partition < 0) {
            throw new WriteFailure(40402, "The partition " + quoted(path.get(3)) + " is not a number from 0.");
        }
        ByteBuffer key = key(request.query());
        byte[] body = decompressed(request);
        String header = header(request, "content-type");
        String type = header.split(";", 2)[0].strip();
        if (!type.equals(JSON) && !type.equals(BINARY)) {
            checkSingle(header, type, body);
            return new WriteRequest(
                    path.get(1), List.of(new Entry(key, ByteBuffer.wrap(body), partition)), body.length);
        }
        if (OTHER_CHARSET.matcher(header).find()) {
            throw new WriteFailure(415, "The charset of " + quoted(header) + " is not supported. Send UTF-8.");
        }
        if (key != null) {
            throw new WriteFailure(
                    400, "With the content type " + type + ", put the key into each record, not the URL.");
        }
        return new WriteRequest(path.get(1), RecordsBody.read(body, type.equals(BINARY), partition), body.length);
    }

    private static void checkSingle(String header, String type, byte[] body) {
        if (header.contains("vnd.kafka") || type.startsWith("multipart/")) {
            throw new WriteFailure(
                    415,
                    "The content type " + quoted(header) + " is not supported. Use " + JSON + " or " + BINARY
                            + " for a list of records, or " + OPAQUE + " to store the body as one record.");
        }
        if (body.length == 0) {
            throw new WriteFailure(400, "The body is empty. To write an empty or null value, use " + BINARY + ".");
        }
        if (!type.equals(OPAQUE)
                && ENVELOPE.matcher(new String(body, 0, Math.min(body.length, ENVELOPE_BYTES), ISO_8859_1))
                        .lookingAt()) {
            throw new WriteFailure(
                    415,
                    "The body is a list of records, but its content type is " + quoted(type) + ". Use " + JSON + " or "
                            + BINARY + ", or " + OPAQUE + " to store the body as one record.");
        }
    }

    /** Latin-1 maps each escape to one byte, so a key need not be text. The HTTP server rejects escaped control characters. */
    private static @Nullable ByteBuffer key(String query) {
        if (query.isEmpty()) {
            return null;
        }
        boolean hex = query.startsWith("key_hex=");
        if (!(hex || query.startsWith("key=")) || query.indexOf('&') >= 0) {
            throw new WriteFailure(
                    400,
                    "The query " + quoted(query)
                            + " is not supported. It may have only key or key_hex, with & as %26.");
        }
        byte[] key;
        try {
            String text = query.substring(query.indexOf('=') + 1);
            key = hex
                    ? HexFormat.of().parseHex(text)
                    : URLDecoder.decode(text, ISO_8859_1).getBytes(ISO_8859_1);
        } catch (IllegalArgumentException e) {
            throw new WriteFailure(
                    400,
                    "The query " + quoted(query)
                            + (hex
                                    ? " needs two hexadecimal digits for each byte."
                                    : " has an invalid escape. Write % as %25."));
        }
        if (key.length == 0) {
            throw new WriteFailure(400, "The parameter key is empty. Give a key, or leave the parameter out.");
        }
        return ByteBuffer.wrap(key);
    }

    private static byte[] decompressed(Request request) {
        String encoding = header(request, "content-encoding");
        if (encoding.isEmpty() || encoding.equals("identity")) {
            return request.body();
        }
        if (!encoding.equals("gzip") && !encoding.equals("x-gzip")) {
            throw new WriteFailure(
                    415, "The Content-Encoding " + quoted(encoding) + " is not supported. Use gzip or none.");
        }
        try (var in = new GZIPInputStream(new ByteArrayInputStream(request.body()), 8192)) {
            byte[] plain = in.readNBytes(MAX_BODY_BYTES + 1);
            if (plain.length > MAX_BODY_BYTES) {
                throw new WriteFailure(
                        413, "The decompressed body exceeds " + MAX_BODY_BYTES + " bytes. Send smaller requests.");
            }
            return plain;
        } catch (IOException e) {
            throw new WriteFailure(400, "The body is not complete gzip, although its Content-Encoding says so.");
        }
    }

    private static String header(Request request, String name) {
        return request.headers().apply(name).orElse("").strip().toLowerCase(Locale.ROOT);
    }

    static String quoted(String text) {
        return "'" + QuotedText.shortened(text, 100) + "'";
    }
}
