package io.millrace.delivery.http;

import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.sink.SinkException;

/** Makes requests to HTTP endpoints. Any thread; calls wait for the answer. */
public interface EndpointCalls {

    /**
     * Makes a request, once.
     *
     * @return what was answered, whatever its status
     * @throws EndpointException when there was no answer
     * @throws SinkException when the endpoint must not be called
     */
    EndpointAnswer call(Endpoint endpoint, EndpointRequest request);

    /**
     * Posts records to an endpoint that takes them as Amazon Data Firehose delivers them, once.
     *
     * @param requestId always the same for the same records
     * @param body as the endpoint gets it
     * @throws EndpointException when the endpoint has not said that it has them
     * @throws SinkException when it must not be called
     */
    default void post(Endpoint endpoint, String requestId, ObjectBytes body) {
        call(endpoint, EndpointRequest.ofRecords(requestId, body))
                .problem(requestId)
                .ifPresent(problem -> {
                    throw problem;
                });
    }
}
