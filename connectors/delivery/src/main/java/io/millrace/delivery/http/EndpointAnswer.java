package io.millrace.delivery.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.common.error.QuotedText;
import io.millrace.delivery.http.EndpointException.Kind;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;

/**
 * What an endpoint has answered.
 *
 * @param status HTTP status
 * @param contentType header of that name; empty: there is none
 * @param contentEncoding header of that name; empty: there is none
 * @param body what is in it
 */
public record EndpointAnswer(int status, String contentType, String contentEncoding, String body) {

    private static final int DELIVERED = 200;
    private static final int TOO_LARGE = 413;
    private static final int MAX_SHOWN = 1000;
    private static final JsonMapper JSON = new JsonMapper();

    /**
     * Why the records of a request are not delivered; empty: they are. Only an answer with the request's own id counts: anything else may come from
     * a proxy, or from a page that answers everybody.
     */
    Optional<EndpointException> problem(String requestId) {
        if (status != DELIVERED) {
            return Optional.of(refusal());
        }
        if (!contentEncoding.isEmpty() && !contentEncoding.equalsIgnoreCase("identity")) {
            return wrong("has Content-Encoding " + contentEncoding + "; it must have none");
        }
        String type = contentType.split(";", 2)[0].strip().toLowerCase(Locale.ROOT);
        if (!type.equals("application/json")) {
            return wrong("has Content-Type '" + contentType + "'; it must be application/json");
        }
        String answered = answeredId();
        return answered.equals(requestId)
                ? Optional.empty()
                : wrong("has "
                        + (answered.isEmpty() ? "no requestId" : "the requestId '" + shown(answered) + "'")
                        + "; it must be that of the request, " + requestId);
    }

    /** What another status than 200 means. */
    EndpointException refusal() {
        return new EndpointException(
                status == TOO_LARGE ? Kind.TOO_LARGE : Kind.REFUSED,
                "the endpoint answered with status " + status
                        + (status / 100 == 3 ? ", and redirects are not followed; give its final URL" : shownBody()));
    }

    private static Optional<EndpointException> wrong(String problem) {
        return Optional.of(
                new EndpointException(Kind.WRONG_ANSWER, "the endpoint's answer with status 200 " + problem));
    }

    private String answeredId() {
        try {
            return Optional.<JsonNode>ofNullable(JSON.readTree(body))
                    .map(answer -> answer.path("requestId").asText(""))
                    .orElse("");
        } catch (IOException notJson) {
            return "";
        }
    }

    private String shownBody() {
        return body.isBlank() ? "" : ": " + shown(body.strip());
    }

    /** What a message shows of an endpoint's words. */
    static String shown(String text) {
        return QuotedText.shortened(text, MAX_SHOWN);
    }
}
