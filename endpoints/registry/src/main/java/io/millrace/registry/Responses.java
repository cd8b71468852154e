package io.millrace.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.RegistryError;
import io.millrace.web.WebServer.Answer;
import java.util.HashMap;
import java.util.Map;

/** Builds HTTP responses. */
final class Responses {

    static final ObjectMapper MAPPER = new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    /** A schema is a user's text, which a browser must never render. */
    private static final Map<String, String> HEADERS =
            Map.of("content-type", "application/vnd.schemaregistry.v1+json", "x-content-type-options", "nosniff");

    private Responses() {}

    static Answer json(Object value) {
        return text(MAPPER.valueToTree(value).toString());
    }

    static Answer text(String text) {
        return new Answer(200, HEADERS, text.getBytes(UTF_8));
    }

    static Answer error(MillraceException failure) {
        int number = RegistryError.of(failure).map(RegistryError::number).orElseGet(() -> switch (failure.code()) {
            case VALIDATION, INVALID_ARGUMENT -> 400;
            case UNAUTHENTICATED -> 401;
            case ACCESS_DENIED -> 40301;
            case RESOURCE_IN_USE, LIMIT_EXCEEDED, UNSUPPORTED -> RegistryError.OPERATION_NOT_PERMITTED.number();
            case OVERLOADED -> 429;
            case NOT_LEADER, NO_LEADER, UNAVAILABLE, OUTCOME_UNKNOWN -> 503;
            case TIMEOUT -> 50002;
            default -> 50001;
        });
        return error(number, String.valueOf(failure.getMessage()));
    }

    static int status(int errorNumber) {
        return errorNumber < 1000 ? errorNumber : errorNumber / 100;
    }

    /** @param number begins with the three digits of the HTTP status */
    static Answer error(int number, String message) {
        int status = status(number);
        Map<String, String> headers = new HashMap<>(HEADERS);
        if (status == 401) {
            headers.put("www-authenticate", "Basic realm=\"Millrace\"");
        }
        String body = MAPPER.createObjectNode()
                .put("error_code", number)
                .put("message", message)
                .toString();
        return new Answer(status, headers, body.getBytes(UTF_8));
    }
}
