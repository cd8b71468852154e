package io.millrace.delivery.http;

import io.millrace.delivery.format.ObjectBytes;
import java.util.Map;

/**
 * One request to an endpoint.
 *
 * @param headers what it says beside the headers of the endpoint
 * @param contentType what the body is
 * @param body as the endpoint gets it
 * @param mostAnswered bytes that an answer can have
 */
public record EndpointRequest(Map<String, String> headers, String contentType, ObjectBytes body, int mostAnswered) {

    private static final String JSON = "application/json";
    private static final int MAX_ANSWERED = 1 << 20;

    /** One that has records as Amazon Data Firehose delivers them. */
    static EndpointRequest ofRecords(String requestId, ObjectBytes body) {
        return new EndpointRequest(Map.of(Endpoint.REQUEST_ID, requestId), JSON, body, MAX_ANSWERED);
    }
}
