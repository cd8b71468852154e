package io.millrace.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.registry.RegistryError;
import io.millrace.proto.api.v1.RegistryServiceGrpc.RegistryServiceBlockingStub;
import io.millrace.web.WebServer.Request;
import java.io.IOException;
import java.net.URLDecoder;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** One HTTP request of an identified caller. */
record Exchange(Request request, List<String> variables, Calls calls) {

    /** Stands before a subject that is in the only context. */
    private static final String DEFAULT_CONTEXT = ":.:";

    private static final String ALL_CONTEXTS = ":*:";

    <Q, A> A call(BiFunction<RegistryServiceBlockingStub, Q, A> method, Q message) {
        return calls.call(method, message);
    }

    String variable(int index) {
        return URLDecoder.decode(variables.get(index).replace("+", "%2B"), UTF_8);
    }

    /** Returns the subject in the path, or the empty string for the whole registry. */
    String subject() {
        return variables.isEmpty() ? "" : without(DEFAULT_CONTEXT, variable(0));
    }

    String subjectPrefix() {
        return withoutContext(parameter("subjectPrefix"));
    }

    /** Rejects a name that is in a context other than the default one. */
    static String withoutContext(String name) {
        String plain = without(ALL_CONTEXTS, without(DEFAULT_CONTEXT, name));
        if (plain.startsWith(":.")) {
            throw unsupported("Contexts are");
        }
        return plain;
    }

    private static String without(String prefix, String name) {
        return name.startsWith(prefix) ? name.substring(prefix.length()) : name;
    }

    boolean hasVersion() {
        return variables.size() > 1;
    }

    /** Returns the version in the path, or 0 for the latest one. */
    int version() {
        String text = variable(1).strip();
        if (text.equalsIgnoreCase("latest") || text.equals("-1")) {
            return 0;
        }
        int version = number(text);
        if (version < 1) {
            throw RegistryError.INVALID_VERSION.exception("The version '" + text
                    + "' is invalid. Use a number from 1 to " + Integer.MAX_VALUE + ", or 'latest'.");
        }
        return version;
    }

    /** Returns -1 for anything but an {@code int} that is not negative. */
    static int number(String text) {
        return (text.matches("[0-9]{1,10}") && Long.parseLong(text) <= Integer.MAX_VALUE) ? Integer.parseInt(text) : -1;
    }

    String parameter(String name) {
        return request.parameters().getOrDefault(name, "");
    }

    boolean flag(String name) {
        return Boolean.parseBoolean(parameter(name));
    }

    /** Returns whether the client may be an older Java client of Confluent, which fails on members that it does not know. */
    boolean rejectsUnknownMembers() {
        return request.headers().apply("user-agent").orElse("").startsWith("Java/")
                && request.headers()
                        .apply("confluent-accept-unknown-properties")
                        .isEmpty();
    }

    /** Returns whether Protobuf schemas are wanted as descriptors. */
    boolean serialized() {
        String format = parameter("format");
        if (!format.isEmpty() && !format.equals("serialized") && !format.equals("default")) {
            throw unsupported("The format '" + format + "' is");
        }
        return format.equals("serialized");
    }

    /** Applies the parameters {@code offset} and {@code limit}. A negative limit means none. */
    <T> List<T> page(Stream<T> all) {
        return all.skip(offset()).limit(limit()).toList();
    }

    int offset() {
        return Math.max(0, number(parameter("offset")));
    }

    int limit() {
        int limit = number(parameter("limit"));
        return limit < 0 ? Integer.MAX_VALUE : limit;
    }

    JsonNode body() {
        try {
            JsonNode body = Responses.MAPPER.readTree(request.body());
            if (!body.isObject()) {
                throw new MillraceException(ErrorCode.VALIDATION, "The body of the request must be a JSON object.");
            }
            return body;
        } catch (IOException e) {
            String problem = e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.getMessage();
            throw new MillraceException(
                    ErrorCode.VALIDATION, "The body of the request is not valid JSON: " + problem, e);
        }
    }

    /** Returns whether a field asks for nothing. Clients send such values for the features that they know. */
    static boolean isBlank(JsonNode value) {
        if (value.isContainerNode()) {
            for (JsonNode child : value) {
                if (!isBlank(child)) {
                    return false;
                }
            }
            return true;
        }
        return value.isNull() || value.asText().isEmpty() || (value.isBoolean() && !value.booleanValue());
    }

    static MillraceException unsupported(String subjectAndVerb) {
        return RegistryError.OPERATION_NOT_PERMITTED.exception(subjectAndVerb + " not supported by Millrace.");
    }
}
