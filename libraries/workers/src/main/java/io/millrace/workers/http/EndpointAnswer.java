package io.millrace.workers.http;

import io.millrace.common.error.QuotedText;
import io.millrace.workers.http.EndpointException.Kind;
import java.util.List;

/**
 * What an endpoint has answered.
 *
 * @param status HTTP status
 * @param contentType header of that name; empty: there is none
 * @param contentEncoding header of that name; empty: there is none
 * @param body what is in it
 * @param cookies the values of the {@code Set-Cookie} headers
 * @param functionError the header {@code X-Amz-Function-Error} of Lambda's Invoke call, or an empty string
 * @param truncated whether the body is only the beginning of a response that was too long
 */
public record EndpointAnswer(
        int status,
        String contentType,
        String contentEncoding,
        String body,
        List<String> cookies,
        String functionError,
        boolean truncated) {

    private static final int TOO_LARGE = 413;
    private static final int MAX_SHOWN = 1000;

    /** A response that reports no function error. */
    public EndpointAnswer(int status, String contentType, String contentEncoding, String body, List<String> cookies) {
        this(status, contentType, contentEncoding, body, cookies, "", false);
    }

    /** A response that sets no cookies. */
    public EndpointAnswer(int status, String contentType, String contentEncoding, String body) {
        this(status, contentType, contentEncoding, body, List.of());
    }

    /** What another status than 200 means. */
    public EndpointException refusal() {
        return new EndpointException(
                status == TOO_LARGE ? Kind.TOO_LARGE : Kind.REFUSED,
                "the endpoint responded with status " + status
                        + (status / 100 == 3 ? ", and redirects are not followed; give its final URL" : shownBody()),
                true,
                status);
    }

    private String shownBody() {
        return body.isBlank() ? "" : ": " + shown(body.strip());
    }

    /** What a message shows of an endpoint's words. */
    public static String shown(String text) {
        return QuotedText.shortened(text, MAX_SHOWN);
    }
}
