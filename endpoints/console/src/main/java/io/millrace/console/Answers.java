package io.millrace.console;

import io.millrace.common.error.Blame;
import io.millrace.common.error.ErrorCode;
import io.millrace.web.WebServer.Answer;
import io.millrace.web.WebServer.Request;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.GZIPOutputStream;

/** Answers as browsers get them: with the content policy, and compressed. */
final class Answers {

    static final String JSON = "application/json";

    private static final Map<String, String> HEADERS = Map.of(
            "content-security-policy",
            "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
            "x-content-type-options",
            "nosniff",
            "referrer-policy",
            "no-referrer",
            "cross-origin-opener-policy",
            "same-origin",
            "cross-origin-resource-policy",
            "same-origin");

    private static final int WORTH_COMPRESSING = 1024;

    private Answers() {}

    static Answer json(Request request, int status, byte[] json) {
        return of(request, status, JSON, json, Map.of("cache-control", "no-store"));
    }

    static Answer of(Request request, int status, String type, byte[] body, Map<String, String> headers) {
        Map<String, String> all = new HashMap<>(HEADERS);
        all.putAll(headers);
        all.put("content-type", type);
        boolean isCompressed = body.length > WORTH_COMPRESSING
                && request.headers()
                        .apply("accept-encoding")
                        .filter(encodings -> encodings.contains("gzip"))
                        .isPresent();
        if (isCompressed) {
            all.put("content-encoding", "gzip");
            all.put("vary", "accept-encoding");
        }
        return new Answer(status, all, isCompressed ? compressed(body) : body);
    }

    private static byte[] compressed(byte[] body) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(body.length / 2);
        try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
            gzip.write(body);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    static int status(ErrorCode code) {
        return switch (code) {
            case UNAUTHENTICATED -> 401;
            case ACCESS_DENIED -> 403;
            case RESOURCE_NOT_FOUND -> 404;
            case THROUGHPUT_EXCEEDED, OVERLOADED -> 429;
            default -> code.blame() == Blame.CALLER ? 400 : 503;
        };
    }
}
