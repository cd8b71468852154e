package io.millrace.gateway.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.millrace.gateway.auth.Authenticator;
import io.millrace.gateway.auth.ReceivedRequest;
import io.millrace.gateway.model.OperationModel;
import io.millrace.gateway.model.Service;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.sts.Roles;
import io.millrace.gateway.wire.BodyFormat;
import io.millrace.gateway.wire.GzipBody;
import io.millrace.gateway.wire.InputReader;
import io.millrace.gateway.wire.InputValidator;
import io.millrace.gateway.wire.SerializationException;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Makes a call of a request, checking in the order of the real service: method, body, content type, syntax, target,
 * authorization, types, constraints. A large body is read into a tree only for senders who have proved themselves.
 */
final class CallReader {

    private static final String RPC_START = "/service/";
    private static final Pattern RPC = Pattern.compile(RPC_START + "(\\w+)/operation/(\\w+)");
    private static final String METRICS = "GraniteServiceVersion20100801.PutMetricData";
    private static final String STS = "AWSSecurityTokenServiceV20110615.";
    private static final String IDENTITY = STS + "GetCallerIdentity";
    private static final int MAX_STS_BYTES = 64 << 10;
    private static final String STS_SCOPE = "/sts/aws4_request";
    private static final AsciiString TARGET = HttpHeaderNames.of("x-amz-target");
    private static final String UNKNOWN_OPERATION = "UnknownOperationException";
    private static final String SERIALIZATION = "SerializationException";
    private static final String ACCESS_DENIED = "AccessDeniedException";
    private static final String XML = "text/xml";
    /** A dialect that clients no longer speak and AWS no longer serves, though it still answers in it. */
    private static final String OLD_JSON = "application/json";

    private final Operations operations;
    private final Authenticator authenticator;
    private final int mostBytes;

    /** @param mostBytes of a body, compressed or not */
    CallReader(Operations operations, Authenticator authenticator, int mostBytes) {
        this.mostBytes = mostBytes;
        this.operations = operations;
        this.authenticator = authenticator;
    }

    /** The operation that the target names, as far as it is one of ours. */
    Optional<OperationModel> operation(RequestHeaders headers) {
        return operations.model(target(headers));
    }

    /** Also recognizes the operations of STS, which a form names in its body. */
    Optional<OperationModel> operation(RequestHeaders headers, byte[] body) {
        if (!headers.contains(TARGET) && isSmallForm(headers, body)) {
            Matcher action = SqsCalls.ACTION.matcher(new String(body, StandardCharsets.ISO_8859_1));
            if (action.find()) {
                return operations.model(STS + action.group(1)).or(() -> operation(headers));
            }
        }
        return operation(headers);
    }

    /** Returns whether a request names one of our operations, unlike a form that is only taken for one. */
    boolean namesOperation(RequestHeaders headers, byte[] body) {
        return operation(headers, body)
                .filter(model -> otherAction(headers, body, model).isEmpty())
                .isPresent();
    }

    /** Returns the action of a form, if it is not the operation that the form was taken for. */
    private static Optional<String> otherAction(RequestHeaders headers, byte[] body, OperationModel model) {
        if (headers.contains(TARGET)
                || !SqsCalls.isForm(headers)
                || headers.contains(HttpHeaderNames.CONTENT_ENCODING)) {
            return Optional.empty();
        }
        Matcher action = SqsCalls.ACTION.matcher(new String(body, StandardCharsets.ISO_8859_1));
        return action.find() && !action.group(1).equals(model.name()) ? Optional.of(action.group(1)) : Optional.empty();
    }

    private static boolean isSmallForm(RequestHeaders headers, byte[] body) {
        return body.length <= MAX_STS_BYTES
                && SqsCalls.isForm(headers)
                && !headers.contains(HttpHeaderNames.CONTENT_ENCODING);
    }

    /** Throws {@link RefusedException} with the answer when the request is none of the API's. */
    Call read(RequestHeaders headers, byte[] body, String address) throws RefusedException {
        if (LambdaRoutes.claims(headers)) {
            return LambdaRoutes.read(headers, body, address, operation(headers), authenticator);
        }
        if (headers.method() != HttpMethod.POST) {
            throw new RefusedException(accessDenied());
        }
        String contentType = headers.get(HttpHeaderNames.CONTENT_TYPE, "");
        Optional<OperationModel> operation = operation(headers, body);
        Service service =
                operation.isPresent() ? operation.get().service() : operations.service(targetParts(headers)[0]);
        Optional<BodyFormat> format = BodyFormat.of(contentType)
                .filter(known -> service.contentTypes().contains(known.contentType()));
        if (body.length == 0) {
            throw new RefusedException(Answer.refused(
                    format.orElse(BodyFormat.CBOR), operation.isPresent() ? SERIALIZATION : UNKNOWN_OPERATION));
        }
        if (format.isEmpty()) {
            throw new RefusedException(otherType(headers, contentType, body));
        }
        return read(headers, body, address, format.get(), operation);
    }

    private Call read(
            RequestHeaders headers, byte[] body, String address, BodyFormat format, Optional<OperationModel> operation)
            throws RefusedException {
        try {
            if (operation.isEmpty()) {
                InputReader.requireWellFormed(format, body);
                throw new RefusedException(Answer.refused(format, UNKNOWN_OPERATION));
            }
            OperationModel model = operation.get();
            if (model.target().equals(METRICS)) {
                otherAction(headers, body, model).ifPresent(action -> {
                    throw Failures.validation("Action " + action + " is not supported. Of the services that take forms,"
                            + " Millrace has SQS, STS and CloudWatch's PutMetricData.");
                });
            }
            ReceivedRequest request = Received.of(model.service().signingName(), headers, body, address);
            // That operation verifies the token in its input instead.
            String accessKeyId = model.name().equals(Roles.WITH_TOKEN) && isSmallForm(headers, body)
                    ? Authenticator.ANONYMOUS
                    : authenticate(request, format);
            ObjectNode input = InputReader.read(format, plain(headers, body), model.input());
            InputValidator.check(input, model.input());
            return new Call(model, format, input, accessKeyId, request.sessionToken());
        } catch (SerializationException malformed) {
            throw new RefusedException(Answer.malformed(format, malformed));
        } catch (AwsException invalid) {
            throw new RefusedException(Answer.failure(format, invalid), invalid.pause());
        }
    }

    private String authenticate(ReceivedRequest request, BodyFormat format) throws SerializationException {
        try {
            return authenticator.authenticate(request);
        } catch (AwsException refused) {
            if (request.header("content-encoding").isEmpty()) {
                InputReader.requireWellFormed(format, request.body());
            }
            throw refused;
        }
    }

    private Answer otherType(RequestHeaders headers, String contentType, byte[] body) {
        if (contentType.trim().equalsIgnoreCase(OLD_JSON)) {
            return oldJson(body);
        }
        String[] target = targetParts(headers);
        return target.length < 2 || target[0].isEmpty() || target[1].isEmpty()
                ? accessDenied()
                : Answer.text(404, XML, "<UnknownOperationException/>\n", UNKNOWN_OPERATION);
    }

    private static Answer oldJson(byte[] body) {
        try {
            InputReader.requireWellFormed(BodyFormat.JSON, body);
            return oldJson(404, UNKNOWN_OPERATION);
        } catch (SerializationException malformed) {
            return oldJson(400, SERIALIZATION);
        }
    }

    private static Answer oldJson(int status, String code) {
        String body = "{\"Output\":{\"__type\":\"com.amazon.coral.service#" + code + "\"},\"Version\":\"1.0\"}";
        return Answer.text(status, OLD_JSON, body, code);
    }

    private static Answer accessDenied() {
        return Answer.text(
                403,
                XML,
                "<AccessDeniedException>\n  <Message>Unable to determine service/operation name to be authorized"
                        + "</Message>\n</AccessDeniedException>\n",
                ACCESS_DENIED);
    }

    /** Without the compression that clients of CloudWatch put on large bodies. */
    private byte[] plain(RequestHeaders headers, byte[] body) throws SerializationException {
        return headers.get(HttpHeaderNames.CONTENT_ENCODING, "").equalsIgnoreCase("gzip")
                ? GzipBody.decompress(body, mostBytes)
                : body;
    }

    private String[] targetParts(RequestHeaders headers) {
        return target(headers).split("\\.", -1);
    }

    /**
     * Service, a dot and operation, as the header names them, or the path of Smithy's RPC; forms are for CloudWatch, or signed for STS. What follows a second
     * dot does not count.
     */
    private String target(RequestHeaders headers) {
        if (LambdaRoutes.claims(headers)) {
            return LambdaRoutes.target(headers);
        }
        if (headers.path().startsWith(RPC_START)) {
            Matcher rpc = RPC.matcher(headers.path());
            if (rpc.matches()) {
                return rpc.group(1) + "." + rpc.group(2);
            }
        }
        String named = headers.get(TARGET);
        if (named != null) {
            int secondDot = named.indexOf('.', named.indexOf('.') + 1);
            return secondDot < 0 ? named : named.substring(0, secondDot);
        }
        String form = headers.get(HttpHeaderNames.AUTHORIZATION, "").contains(STS_SCOPE) ? IDENTITY : METRICS;
        boolean isServedForm = BodyFormat.of(headers.get(HttpHeaderNames.CONTENT_TYPE, ""))
                        .filter(BodyFormat.FORM::equals)
                        .isPresent()
                && operations.model(form).isPresent();
        return isServedForm ? form : "";
    }
}
