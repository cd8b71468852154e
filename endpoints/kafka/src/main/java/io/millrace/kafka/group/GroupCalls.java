package io.millrace.kafka.group;

import io.grpc.MethodDescriptor;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.KafkaErrors;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicRef;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.KafkaGroupError;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaMemberId;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the controllers for group requests, and translates failures to the errors that group clients act on. */
public final class GroupCalls {

    private static final Logger LOG = LoggerFactory.getLogger(GroupCalls.class);

    private GroupCalls() {}

    /**
     * Calls a method of a controller. The future does not fail.
     *
     * @param failed builds the response for a call that has failed
     */
    static <Q, A> CompletableFuture<A> call(
            RequestContext context, MethodDescriptor<Q, A> method, Q request, Function<KafkaGroupError, A> failed) {
        return ControllerCalls.retrying(context, method, request)
                .exceptionally(failure -> failed.apply(errorOf(failure)));
    }

    /** Calls a method whose response has only results. */
    static <Q> CompletableFuture<KafkaGroupResponse> call(
            RequestContext context, MethodDescriptor<Q, KafkaGroupResponse> method, Q request) {
        return ControllerCalls.retryingOnConnection(context, method, request)
                .exceptionally(failure -> KafkaGroupResponse.newBuilder()
                        .setError(errorOf(failure))
                        .build());
    }

    static KafkaGroupError errorOf(Throwable failure) {
        Throwable cause = GrpcErrors.unwrap(failure);
        if (!KafkaErrors.isExpected(cause)) {
            LOG.error("A group request has failed", cause);
        }
        Errors error = cause instanceof MillraceException known
                ? switch (known.code()) {
                    case ACCESS_DENIED, UNAUTHENTICATED -> Errors.GROUP_AUTHORIZATION_FAILED;
                    case VALIDATION, INVALID_ARGUMENT, LIMIT_EXCEEDED, UNSUPPORTED -> Errors.INVALID_REQUEST;
                    default -> Errors.COORDINATOR_NOT_AVAILABLE;
                }
                : KafkaErrors.of(cause);
        return error(error, KafkaErrors.message(cause));
    }

    static KafkaGroupError error(Errors error, String message) {
        return KafkaGroupError.newBuilder()
                .setCode(error.name())
                .setMessage(message)
                .build();
    }

    /** Returns Kafka's code; that of an absent error is NONE. */
    static short code(KafkaGroupError error) {
        return error.getCode().isEmpty()
                ? Errors.NONE.code()
                : Errors.valueOf(error.getCode()).code();
    }

    /** Returns Kafka's code for one entry of a request. */
    static short code(KafkaGroupResponse response, int entry) {
        return response.hasError()
                ? code(response.getError())
                : Errors.valueOf(response.getResults(entry)).code();
    }

    static boolean is(KafkaGroupError error, Errors expected) {
        return error.getCode().equals(expected.name());
    }

    public static KafkaMemberId member(String memberId, @Nullable String instanceId) {
        return KafkaMemberId.newBuilder()
                .setMemberId(memberId)
                .setInstanceId(orEmpty(instanceId))
                .build();
    }

    /** Returns an offset of a topic. With the topic's ID, the controller does not take another topic of its name for it. */
    static KafkaOffset.Builder offsetOf(TopicRef topic) {
        KafkaOffset.Builder offset = KafkaOffset.newBuilder().setTopicName(topic.name());
        topic.streamUid().ifPresent(offset::setStreamUid);
        return offset;
    }

    static String orEmpty(@Nullable String text) {
        return text == null ? "" : text;
    }

    static @Nullable String orNull(String text) {
        return text.isEmpty() ? null : text;
    }

    /** Returns whether the caller may know of a topic, which is what Metadata requires. */
    static boolean maySee(RequestContext context, String topic) {
        return context.allows(
                TopicServiceGrpc.getDescribeTopicsMethod(),
                DescribeTopicsRequest.newBuilder().addNames(topic).build());
    }

    /** Returns why the offsets of a topic are not available to the caller, or else NONE. */
    static Errors admit(RequestContext context, TopicRef topic) {
        if (topic.isUnknownId()) {
            return Errors.UNKNOWN_TOPIC_ID;
        }
        return maySee(context, topic.name()) ? Errors.NONE : Errors.TOPIC_AUTHORIZATION_FAILED;
    }
}
