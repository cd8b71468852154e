package io.millrace.gateway.auth;

import java.util.List;
import java.util.Map;

/**
 * What a signature covers.
 *
 * @param service that it is for, as the scope of signatures names it
 * @param path as sent, without the query, for example {@code /}
 * @param query decoded parameters by name; a name may have several values
 * @param headers by lower-case name; {@code host} is there for HTTP/2 too
 * @param address that it came from
 */
public record ReceivedRequest(
        String service,
        String method,
        String path,
        Map<String, List<String>> query,
        Map<String, List<String>> headers,
        byte[] body,
        String address) {

    /** The operation that it names, as far as it names one. */
    public String operation() {
        return header("x-amz-target").replaceFirst("^.*\\.", "");
    }

    /** The program that sent it, as that calls itself. */
    public String userAgent() {
        return header("user-agent");
    }

    /** Returns the token of temporary credentials, or an empty text. */
    public String sessionToken() {
        String token = header("x-amz-security-token");
        return token.isEmpty() ? parameter("X-Amz-Security-Token") : token;
    }

    /** The first value of a header, or an empty text. */
    public String header(String name) {
        return headers.getOrDefault(name, List.of("")).get(0);
    }

    /** The first value of a query parameter, or an empty text. */
    String parameter(String name) {
        return query.getOrDefault(name, List.of("")).get(0);
    }
}
