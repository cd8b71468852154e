package io.millrace.gateway.http;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.millrace.common.error.QuotedText;
import io.millrace.gateway.auth.Authenticator;
import io.millrace.gateway.auth.ReceivedRequest;
import io.millrace.gateway.model.OperationModel;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.model.Shape.Member;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.SqsError;
import io.millrace.gateway.operation.sqs.SqsOperations;
import io.millrace.gateway.wire.BodyFormat;
import io.millrace.gateway.wire.InputReader;
import io.millrace.gateway.wire.QueryForm;
import io.millrace.gateway.wire.SerializationException;
import io.millrace.gateway.wire.SqsBodies;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes and reads the requests of SQS, in the JSON protocol and in the query protocol. */
final class SqsCalls {

    private static final String TARGET_PREFIX = ServiceModel.sqs().service().target() + ".";
    private static final String SCOPE = "/sqs/aws4_request";
    private static final AsciiString TARGET = HttpHeaderNames.of("x-amz-target");
    private static final AsciiString FORWARDED_PROTO = HttpHeaderNames.of("x-forwarded-proto");
    private static final AsciiString TRACE_ID = HttpHeaderNames.of("x-amzn-trace-id");
    private static final AsciiString QUERY_ERROR = HttpHeaderNames.of("x-amzn-query-error");
    static final Pattern ACTION = Pattern.compile("(?:^|&)Action=(\\w{1,64})");
    private static final String QUEUE_URL = "QueueUrl";

    private final Operations operations;
    private final Authenticator authenticator;

    SqsCalls(Operations operations, Authenticator authenticator) {
        this.operations = operations;
        this.authenticator = authenticator;
    }

    /**
     * Returns the target of a request of SQS, such as {@code AmazonSQS.SendMessage}, or empty for a request of another service. The
     * operation need not exist. GET is not served, because any web page can make a browser send it without an origin.
     */
    Optional<String> target(RequestHeaders headers, byte[] body) {
        if (headers.method() != HttpMethod.POST) {
            return Optional.empty();
        }
        String named = headers.get(TARGET);
        if (named != null) {
            return named.startsWith(TARGET_PREFIX) ? Optional.of(named) : Optional.empty();
        }
        String query = query(headers);
        if (query.isEmpty() && !isForm(headers)) {
            return Optional.empty();
        }
        Matcher action =
                ACTION.matcher(isForm(headers) ? query + "&" + new String(body, StandardCharsets.ISO_8859_1) : query);
        String target = TARGET_PREFIX + (action.find() ? action.group(1) : "");
        boolean isSqs = operations.model(target).isPresent()
                || headers.get(HttpHeaderNames.AUTHORIZATION, "").contains(SCOPE);
        return isSqs ? Optional.of(target) : Optional.empty();
    }

    static BodyFormat format(RequestHeaders headers) {
        return headers.contains(TARGET) ? BodyFormat.JSON_1_0 : BodyFormat.FORM;
    }

    /** Authenticates and reads a request, or throws the {@link AwsException} with which to respond. */
    Call read(String target, ServiceRequestContext context, RequestHeaders headers, byte[] body) {
        OperationModel model = operations
                .model(target)
                .orElseThrow(() -> SqsError.INVALID_ACTION.exception(
                        "The action " + QuotedText.shortened(target.substring(TARGET_PREFIX.length()), 100)
                                + " is not valid for this endpoint."));
        ReceivedRequest request = Received.of(
                model.service().signingName(),
                headers,
                body,
                context.clientAddress().getHostAddress());
        String accessKeyId = authenticator.authenticate(request);
        BodyFormat format = format(headers);
        ObjectNode input = format == BodyFormat.FORM ? form(model, headers, body) : json(model, body);
        for (Member member : model.input().members().values()) {
            if (member.required() && !input.has(member.name())) {
                throw SqsError.missing(member.name());
            }
        }
        boolean isSecure = context.sessionProtocol().isTls()
                || headers.get(FORWARDED_PROTO, "").equals("https");
        input.put(SqsOperations.ENDPOINT, (isSecure ? "https://" : "http://") + headers.authority());
        input.put(SqsOperations.TRACE_ID, headers.get(TRACE_ID, ""));
        return new Call(model, format, input, accessKeyId, request.sessionToken());
    }

    /** Older clients post to the queue's URL instead of naming it. */
    private static ObjectNode form(OperationModel model, RequestHeaders headers, byte[] body) {
        ObjectNode input = QueryForm.parse(
                        query(headers).getBytes(StandardCharsets.UTF_8), isForm(headers) ? body : new byte[0])
                .read(model.input());
        String path = headers.path().split("\\?", 2)[0];
        if (!input.has(QUEUE_URL) && path.length() > 1) {
            input.put(QUEUE_URL, path);
        }
        return input;
    }

    private static ObjectNode json(OperationModel model, byte[] body) {
        try {
            ObjectNode input = body.length == 0
                    ? JsonNodeFactory.instance.objectNode()
                    : InputReader.read(BodyFormat.JSON_1_0, body, model.input());
            input.properties().forEach(member -> rejectNulls(member.getKey(), member.getValue()));
            return input;
        } catch (SerializationException malformed) {
            throw SqsError.MALFORMED.exception(malformed.reason().orElse("The request is not a JSON object in UTF-8."));
        }
    }

    private static void rejectNulls(String member, JsonNode value) {
        if (value.isNull()) {
            throw SqsError.invalid(member, "null", "Lists and maps must not contain null.");
        }
        value.forEach(element -> rejectNulls(member, element));
    }

    static boolean isForm(RequestHeaders headers) {
        return BodyFormat.of(headers.get(HttpHeaderNames.CONTENT_TYPE, ""))
                .filter(BodyFormat.FORM::equals)
                .isPresent();
    }

    private static String query(RequestHeaders headers) {
        int question = headers.path().indexOf('?');
        return question < 0 ? "" : headers.path().substring(question + 1);
    }

    static Answer success(Call call, ObjectNode output, String requestId) {
        return Answer.success(call.format(), SqsBodies.success(call.format(), call.model(), output, requestId));
    }

    static Answer failure(BodyFormat format, AwsException failure, String requestId) {
        SqsError error = SqsError.of(failure);
        return new Answer(
                error.httpStatus(),
                format.answerType(),
                SqsBodies.error(format, error, String.valueOf(failure.getMessage()), requestId),
                error.type());
    }

    static HttpHeaders failureHeaders(AwsException failure) {
        return HttpHeaders.of(QUERY_ERROR, SqsBodies.queryError(SqsError.of(failure)));
    }
}
