package io.millrace.kafka.metadata;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.CreateTopicRequest;
import io.millrace.proto.api.v1.Topic;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;

/**
 * Creates the missing topics of one Metadata request, and waits briefly until they are open. Some producers, such as
 * kafka-go's, fail instead of retrying if the response to their first request has an error.
 */
final class AutoCreation {
    /** Further missing topics are created when the client asks again. */
    private static final int MAX_TOPICS = 20;

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration MAX_WAIT = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private AutoCreation() {}

    /**
     * Returns, for each topic that was missing or not ready, the error to report if it is still missing.
     *
     * @param found the topics that exist, by name
     */
    static CompletableFuture<Map<String, Errors>> ensure(
            RequestContext context, List<String> names, Map<String, Topic> found) {
        Map<String, CompletableFuture<Errors>> outcomes = new HashMap<>();
        for (String name : names) {
            Topic topic = found.get(name);
            if (outcomes.size() < MAX_TOPICS && (topic == null || !topic.getReady())) {
                outcomes.put(name, topic == null ? create(context, name) : awaitOpen(context, name));
            }
        }
        return CompletableFuture.allOf(outcomes.values().toArray(CompletableFuture[]::new))
                .thenApply(done -> {
                    Map<String, Errors> errors = new HashMap<>();
                    outcomes.forEach((name, outcome) -> errors.put(name, outcome.join()));
                    return errors;
                });
    }

    private static CompletableFuture<Errors> create(RequestContext context, String name) {
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName(name)
                .setPartitionCount(context.backend().autoCreatePartitions())
                .setAutomatic(true)
                .build();
        return context.call(TopicServiceGrpc.getCreateTopicMethod(), request, CALL_TIMEOUT)
                .thenCompose(topic -> awaitOpen(context, name))
                .exceptionallyCompose(failure -> {
                    ErrorCode code = GrpcErrors.fromStatus(failure).code();
                    return code == ErrorCode.RESOURCE_IN_USE
                            ? awaitOpen(context, name)
                            : CompletableFuture.completedFuture(error(code));
                });
    }

    private static Errors error(ErrorCode code) {
        return switch (code) {
            case ACCESS_DENIED -> Errors.TOPIC_AUTHORIZATION_FAILED;
            case VALIDATION, INVALID_ARGUMENT -> Errors.INVALID_TOPIC_EXCEPTION;
            case RESOURCE_NOT_FOUND -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case LIMIT_EXCEEDED -> Errors.POLICY_VIOLATION;
            default -> Errors.LEADER_NOT_AVAILABLE;
        };
    }

    /** Waits briefly for a topic that is being created, and returns the error to report if it is not open then. */
    static CompletableFuture<Errors> awaitOpen(RequestContext context, String name) {
        CompletableFuture<Errors> outcome = new CompletableFuture<>();
        poll(context, name, MAX_WAIT.dividedBy(POLL_INTERVAL), outcome);
        return outcome;
    }

    private static void poll(RequestContext context, String name, long polls, CompletableFuture<Errors> outcome) {
        if (polls > 0 && !context.isCanceled() && isOpening(context, name)) {
            context.backend()
                    .environment()
                    .timers()
                    .after(POLL_INTERVAL, () -> poll(context, name, polls - 1, outcome));
        } else {
            outcome.complete(Errors.LEADER_NOT_AVAILABLE);
        }
    }

    /** A topic that has been opening for longer is stalled, and must not delay the connection's requests again and again. */
    private static boolean isOpening(RequestContext context, String name) {
        long since = context.backend().environment().time().wallMillis() - MAX_WAIT.toMillis();
        return context.backend().image().get().stream(name)
                .map(stream -> stream.status() == StreamStatus.CREATING && stream.createdMillis() > since)
                .orElse(true);
    }
}
