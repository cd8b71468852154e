package io.millrace.gateway.http;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.millrace.common.error.QuotedText;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.wire.BodyFormat;
import io.millrace.gateway.wire.ErrorBody;
import io.millrace.gateway.wire.SerializationException;
import java.nio.charset.StandardCharsets;

/**
 * An answer before it is sent.
 *
 * @param contentType empty for none
 * @param error the code for metrics, {@link GatewayMetrics#NO_ERROR} for none
 */
record Answer(int status, String contentType, HttpData body, String error) {

    private static final byte[] NOTHING = new byte[0];
    private static final int BAD_REQUEST = 400;

    Answer(int status, String contentType, byte[] body, String error) {
        this(status, contentType, HttpData.wrap(body), error);
    }

    static Answer success(BodyFormat format, HttpData body) {
        return new Answer(200, format.answerType(), body, GatewayMetrics.NO_ERROR);
    }

    static Answer success(BodyFormat format, byte[] body) {
        return new Answer(200, format.answerType(), body, GatewayMetrics.NO_ERROR);
    }

    static Answer empty(BodyFormat format, String operation) {
        return success(format, format.nothing(operation));
    }

    /** No body and no type. */
    static Answer bare(int status, String error) {
        return new Answer(status, "", NOTHING, error);
    }

    static Answer failure(BodyFormat format, AwsException failure) {
        return new Answer(failure.httpStatus(), format.answerType(), ErrorBody.of(format, failure), failure.code());
    }

    /** HTTP 400 with a code and nothing to say about it. */
    static Answer refused(BodyFormat format, String code) {
        return new Answer(BAD_REQUEST, format.answerType(), ErrorBody.of(format, code), code);
    }

    static Answer malformed(BodyFormat format, SerializationException failure) {
        return new Answer(BAD_REQUEST, format.answerType(), ErrorBody.of(format, failure), "SerializationException");
    }

    /** To a request whose body has more bytes than are taken. */
    static Answer tooLarge(RequestHeaders request, int mostBytes) {
        return failure(
                format(request),
                new AwsException(
                        "InvalidArgumentException",
                        BAD_REQUEST,
                        "The request has more than " + mostBytes
                                + " bytes; put fewer or smaller records into one call."));
    }

    /** To a request of a web page whose origin is not allowed. */
    static Answer forbiddenOrigin(RequestHeaders request, String origin) {
        return failure(
                format(request),
                new AwsException(
                        "AccessDeniedException",
                        403,
                        "Web pages of " + QuotedText.shortened(origin, 200)
                                + " may not call this server; add the origin to gateway.allowed-origins (millrace dev: --allow-origin)."));
    }

    /** To a request that there is no memory for. */
    static Answer overloaded(RequestHeaders request) {
        return failure(
                format(request),
                new AwsException("ServiceUnavailable", 503, "This server has no memory for more requests; try again."));
    }

    /** @param status 408 when the client took too long, 503 when the server did */
    static Answer timedOut(RequestHeaders request, int status) {
        return failure(
                format(request),
                new AwsException(
                        status == 408 ? "RequestTimeout" : "ServiceUnavailable",
                        status,
                        status == 408 ? "The request did not arrive in time." : "The request timed out; try again."));
    }

    /** Of an answer to a request that was not read. */
    private static BodyFormat format(RequestHeaders request) {
        return BodyFormat.of(request.get(HttpHeaderNames.CONTENT_TYPE, "")).orElse(BodyFormat.JSON);
    }

    /** Text that no encoding of bodies applies to. */
    static Answer text(int status, String contentType, String text, String error) {
        return new Answer(status, contentType, text.getBytes(StandardCharsets.UTF_8), error);
    }

    HttpResponse toResponse(HttpHeaders common) {
        return HttpResponse.of(head(common), body);
    }

    ResponseHeaders head(HttpHeaders common) {
        ResponseHeadersBuilder headers = ResponseHeaders.builder(status).add(common);
        if (!contentType.isEmpty()) {
            headers.set(HttpHeaderNames.CONTENT_TYPE, contentType);
        }
        if (contentType.equals(BodyFormat.RPC_CBOR.contentType())) {
            // Clients take nothing else for an answer.
            headers.set("smithy-protocol", "rpc-v2-cbor");
        }
        headers.contentLength(body.length());
        return headers.build();
    }
}
