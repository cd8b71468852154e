package io.millrace.gateway.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.millrace.gateway.auth.Authenticator;
import io.millrace.gateway.auth.ReceivedRequest;
import io.millrace.gateway.model.OperationModel;
import io.millrace.gateway.model.ServiceModel;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.wire.BodyFormat;
import io.millrace.gateway.wire.InputReader;
import io.millrace.gateway.wire.InputValidator;
import io.millrace.gateway.wire.SerializationException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Maps the REST paths of the Lambda API to operations, and their results to its responses. */
final class LambdaRoutes {

    private static final String MAPPINGS = "/2015-03-31/event-source-mappings";
    private static final String TAGS = "/2017-03-31/tags/";

    /** Every path of the Lambda API starts with the date of its version. */
    private static final Pattern ANY_PATH = Pattern.compile("/20\\d\\d-\\d\\d-\\d\\d/.*");

    /**
     * An operation's place in the API.
     *
     * @param member the input member that the path's group fills, or an empty string
     * @param status the status of a success
     */
    private record Route(HttpMethod method, Pattern path, String operation, String member, int status) {}

    private static final Pattern ALL_MAPPINGS = Pattern.compile(MAPPINGS + "/?");
    private static final Pattern ONE_MAPPING = Pattern.compile(MAPPINGS + "/([^/]+)");
    private static final Pattern RESOURCE = Pattern.compile(TAGS + "(.+)");
    private static final List<Route> ROUTES = List.of(
            new Route(HttpMethod.POST, ALL_MAPPINGS, "CreateEventSourceMapping", "", 202),
            new Route(HttpMethod.GET, ALL_MAPPINGS, "ListEventSourceMappings", "", 200),
            new Route(HttpMethod.GET, ONE_MAPPING, "GetEventSourceMapping", "UUID", 200),
            new Route(HttpMethod.PUT, ONE_MAPPING, "UpdateEventSourceMapping", "UUID", 202),
            new Route(HttpMethod.DELETE, ONE_MAPPING, "DeleteEventSourceMapping", "UUID", 202),
            new Route(HttpMethod.GET, RESOURCE, "ListTags", "Resource", 200),
            new Route(HttpMethod.POST, RESOURCE, "TagResource", "Resource", 204),
            new Route(HttpMethod.DELETE, RESOURCE, "UntagResource", "Resource", 204));

    private LambdaRoutes() {}

    /** Returns whether a request is meant for the Lambda API. */
    static boolean claims(RequestHeaders headers) {
        return headers.path().startsWith("/20")
                && ANY_PATH.matcher(headers.path()).matches();
    }

    /** Returns the target of a request's operation, or an empty string if it is not supported. */
    static String target(RequestHeaders headers) {
        return route(headers)
                .map(route -> ServiceModel.lambda().service().target() + "." + route.operation())
                .orElse("");
    }

    private static Optional<Route> route(RequestHeaders headers) {
        String path = headers.path().replaceFirst("\\?.*", "");
        return ROUTES.stream()
                .filter(route -> route.method() == headers.method()
                        && route.path().matcher(path).matches())
                .findFirst();
    }

    /** Authenticates a request, and builds the input of its operation from its body, path and query. */
    static Call read(
            RequestHeaders headers,
            byte[] body,
            String address,
            Optional<OperationModel> operation,
            Authenticator authenticator)
            throws RefusedException {
        try {
            OperationModel model = operation.orElseThrow(
                    () -> new AwsException(
                            "UnknownOperationException",
                            404,
                            "Millrace does not host functions. Of the Lambda API, it supports event source mappings and their tags."));
            ReceivedRequest request = Received.of(model.service().signingName(), asSigned(headers), body, address);
            String accessKeyId = authenticator.authenticate(request);
            ObjectNode input = body.length == 0
                    ? JsonNodeFactory.instance.objectNode()
                    : InputReader.read(BodyFormat.JSON, body, model.input());
            addParameters(input, route(headers).orElseThrow(), request);
            InputValidator.check(input, model.input());
            return new Call(model, BodyFormat.JSON, input, accessKeyId, request.sessionToken());
        } catch (SerializationException malformed) {
            throw new RefusedException(Answer.malformed(BodyFormat.JSON, malformed));
        } catch (AwsException invalid) {
            throw new RefusedException(Answer.failure(BodyFormat.JSON, invalid), invalid.pause());
        }
    }

    /** Clients escape the colons of an ARN in the path and sign that, but the HTTP server has unescaped them. */
    private static RequestHeaders asSigned(RequestHeaders headers) {
        String[] parts = headers.path().split("\\?", 2);
        return headers.toBuilder()
                .path(parts[0].replace(":", "%3A") + (parts.length > 1 ? "?" + parts[1] : ""))
                .build();
    }

    private static void addParameters(ObjectNode input, Route route, ReceivedRequest request) {
        Matcher path = route.path().matcher(request.path());
        try {
            if (!route.member().isEmpty() && path.matches()) {
                input.put(route.member(), URLDecoder.decode(path.group(1), StandardCharsets.UTF_8));
            }
            request.query().forEach((name, values) -> {
                switch (route.operation() + "." + name) {
                    case "ListEventSourceMappings.EventSourceArn",
                            "ListEventSourceMappings.FunctionName",
                            "ListEventSourceMappings.Marker" -> input.put(name, values.get(0));
                    case "ListEventSourceMappings.MaxItems" -> input.put(name, Integer.parseInt(values.get(0)));
                    case "UntagResource.tagKeys" -> values.forEach(input.putArray("TagKeys")::add);
                    default -> {
                        // The other parameters belong to a presigned URL.
                    }
                }
            });
        } catch (IllegalArgumentException malformed) {
            throw new AwsException(
                    "InvalidParameterValueException", 400, "The URL is malformed: " + malformed.getMessage());
        }
    }

    /** Gives the response to a request for the Lambda API its status and content type. Others stay as they are. */
    static Answer adapt(RequestHeaders headers, Answer answer) {
        if (!claims(headers) || !answer.contentType().contains("json")) {
            return answer;
        }
        if (answer.status() != 200) {
            return new Answer(answer.status(), "application/json", withFault(answer), answer.error());
        }
        int status = route(headers).map(Route::status).orElse(200);
        return status == 204
                ? Answer.bare(status, answer.error())
                : new Answer(status, "application/json", answer.body(), answer.error());
    }

    /** The errors of Lambda say whose fault they are. The body is a JSON object with at least the error's code. */
    private static HttpData withFault(Answer error) {
        String fault = error.status() < 500 ? "User" : "Service";
        return HttpData.ofUtf8(
                "{\"Type\":\"" + fault + "\"," + error.body().toStringUtf8().substring(1));
    }
}
