package io.millrace.workers.http;

import java.time.Duration;

/** Sends requests to HTTP endpoints. Implementations are thread-safe, and calls block until the response arrives. */
public interface EndpointCalls {

    /**
     * Sends a request once.
     *
     * @return the response, whatever its status
     * @throws EndpointException if there was no response
     * @throws HostException if the endpoint must not be called
     */
    EndpointAnswer call(Endpoint endpoint, EndpointRequest request);

    /** Waits between two polls of an endpoint. An implementation that calls no real system need not wait. */
    default void pause(Duration duration) throws InterruptedException {}
}
