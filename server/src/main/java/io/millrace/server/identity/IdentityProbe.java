package io.millrace.server.identity;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.millrace.common.error.Retry;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.IdentifyRequest;
import io.millrace.proto.internal.v1.IdentifyResponse;
import io.millrace.proto.internal.v1.IdentityServiceGrpc;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Asks other servers who they are. Thread-safe. */
final class IdentityProbe {

    /** Stands for a server that rejects this one's secret, or whose version has no way to tell. */
    static final IdentifyResponse WILL_NOT_SAY = IdentifyResponse.getDefaultInstance();

    private static final long DEADLINE_SECONDS = 3;

    private final IdentifyRequest request;
    private final Channels channels;

    IdentityProbe(NodeId self, Channels channels) {
        this.channels = channels;
        request = IdentifyRequest.newBuilder().setNodeId(self.value()).build();
    }

    /** Returns the responses by endpoint, without the servers that do not respond. */
    CompletableFuture<Map<String, IdentifyResponse>> askAll(Stream<String> endpoints) {
        Map<String, IdentifyResponse> answers = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(endpoints
                        .distinct()
                        .map(endpoint -> ask(endpoint)
                                .thenAccept(answer -> answer.ifPresent(given -> answers.put(endpoint, given))))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> answers);
    }

    /** The result is empty if the server does not respond. */
    CompletableFuture<Optional<IdentifyResponse>> ask(String endpoint) {
        return Reply.<IdentifyResponse>to(reply -> IdentityServiceGrpc.newStub(channel(endpoint))
                        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                        .identify(request, reply))
                .thenApply(Optional::of)
                .exceptionally(failure -> GrpcErrors.fromStatus(failure).code().retry() == Retry.NEVER
                        ? Optional.of(WILL_NOT_SAY)
                        : Optional.empty());
    }

    private Channel channel(String endpoint) {
        Channel channel = channels.to(endpoint);
        // gRPC would wait up to two minutes before it connects to a server that has returned.
        if (channel instanceof ManagedChannel managed
                && managed.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            managed.resetConnectBackoff();
        }
        return channel;
    }
}
