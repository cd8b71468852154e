package io.millrace.gateway.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.HttpStatusException;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import org.jspecify.annotations.Nullable;

/**
 * Answers to requests that fail before or beside the service: what a client can mend as errors of the API, the rest with a status and
 * nothing else.
 */
final class TransportErrors implements ServerErrorHandler {

    private final int mostBytes;

    /** @param mostBytes of a body */
    TransportErrors(int mostBytes) {
        this.mostBytes = mostBytes;
    }

    @Override
    public HttpResponse onServiceException(ServiceRequestContext context, Throwable failure) {
        Throwable cause = Exceptions.peel(failure);
        if (cause instanceof HttpStatusException status) {
            return status.httpStatus().equals(HttpStatus.REQUEST_ENTITY_TOO_LARGE)
                    ? answer(Answer.tooLarge(context.request().headers(), mostBytes))
                    : bare(status.httpStatus().code());
        }
        if (cause instanceof RequestTimeoutException) {
            return timedOut(context);
        }
        return bare(500);
    }

    @Override
    public AggregatedHttpResponse onProtocolViolation(
            ServiceConfig config,
            @Nullable RequestHeaders headers,
            HttpStatus status,
            @Nullable String description,
            @Nullable Throwable cause) {
        return AggregatedHttpResponse.of(head(status.code()));
    }

    /** HTTP/1.1 has no other way to be rid of the rest of a body than to close the connection. */
    private static HttpResponse timedOut(ServiceRequestContext context) {
        RequestHeaders headers = context.request().headers();
        if (context.request().whenComplete().isDone()) {
            return answer(Answer.timedOut(headers, 503));
        }
        if (!context.sessionProtocol().isMultiplex()) {
            var unused = context.initiateConnectionShutdown();
        }
        return answer(Answer.timedOut(headers, 408));
    }

    private static HttpResponse answer(Answer answer) {
        return answer.toResponse(HttpHeaders.of());
    }

    private static HttpResponse bare(int status) {
        return HttpResponse.of(head(status));
    }

    private static ResponseHeaders head(int status) {
        return ResponseHeaders.builder(status).contentLength(0).build();
    }
}
