package io.millrace.kafka.group;

import io.millrace.kafka.api.Client;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.Errors;

/**
 * Sends one connection's commits from outside a group, which no generation fences. The coordinator rejects one whose connection is older
 * than an offset that it would replace, because its client may have given it up long ago. An administrator's connection can be that old
 * too, and not every library repeats a failed commit. So while the client evidently waits, the connection counts as new, and the commit is
 * sent again. A connection serves one commit at a time.
 */
final class OutsideCommits {

    /** The coordinator's error for such a commit. */
    static final String OLDER_THAN_OFFSET = "OLDER_THAN_OFFSET";

    /** Lets the end of a connection be read, which follows the last request of a client that has given up. */
    private static final Duration PAUSE = Duration.ofMillis(50);

    /** After a longer wait, this server may have been cut off, and would not know that the client has left. */
    private static final Duration MAX_AGE = Duration.ofSeconds(5);

    private long connectionMicros;

    private OutsideCommits(long connectionMicros) {
        this.connectionMicros = connectionMicros;
    }

    static OutsideCommits of(RequestContext context) {
        Client client = context.client();
        return client.attachment(OutsideCommits.class, () -> new OutsideCommits(client.acceptedMicros()));
    }

    /** Commits offsets. The future does not fail. */
    CompletableFuture<KafkaGroupResponse> commit(RequestContext context, CommitOffsetsRequest request) {
        return send(context, request, nanos(context) + MAX_AGE.toNanos());
    }

    private CompletableFuture<KafkaGroupResponse> send(
            RequestContext context, CommitOffsetsRequest request, long deadline) {
        return GroupCalls.call(
                        context,
                        KafkaGroupServiceGrpc.getCommitOffsetsMethod(),
                        request.toBuilder()
                                .setConnectionMicros(connectionMicros)
                                .build())
                .thenComposeAsync(
                        response -> {
                            if (GroupCalls.is(response.getError(), Errors.COORDINATOR_NOT_AVAILABLE)) {
                                // The commit may still arrive, and must then count as older than the next one.
                                connectionMicros += TimeUnit.MILLISECONDS.toMicros(1);
                            }
                            return response.getError().getCode().equals(OLDER_THAN_OFFSET)
                                    ? repeat(context, request, deadline, response)
                                    : CompletableFuture.completedFuture(response);
                        },
                        context.client().executor());
    }

    private CompletableFuture<KafkaGroupResponse> repeat(
            RequestContext context, CommitOffsetsRequest request, long deadline, KafkaGroupResponse rejection) {
        return context.client()
                .isKnownToWaitAfter(context.delay(PAUSE))
                .thenComposeAsync(
                        waits -> {
                            if (!waits || nanos(context) - deadline >= 0) {
                                return CompletableFuture.completedFuture(rejection);
                            }
                            connectionMicros = TimeUnit.MILLISECONDS.toMicros(
                                    context.backend().environment().time().wallMillis());
                            return send(context, request, deadline);
                        },
                        context.client().executor());
    }

    private static long nanos(RequestContext context) {
        return context.backend().environment().time().monotonicNanos();
    }
}
