package io.millrace.controller.delivery;

import io.grpc.Context;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.internal.v1.ControlRetriesRequest;
import io.millrace.proto.internal.v1.ControlRetriesRequest.Action;
import io.millrace.proto.internal.v1.ControlRetriesResponse;
import io.millrace.proto.internal.v1.RetryRunnerServiceGrpc;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lets one retry of a delivery's errors run at a time. Only the server that runs a retry knows it, so the leading controller asks all
 * servers on each call, and a new leader needs no state. A server that is given up for lost may still run one; the lease of each error file
 * keeps that overlap consistent. Thread-safe; calls do not block.
 */
final class DeliveryRetries {

    private static final int CALL_SECONDS = 5;

    private record Answer(NodeInfo server, ControlRetriesResponse response) {

        List<DeliveryRetry> retries() {
            return response.getRetriesList().stream()
                    .map(it -> it.toBuilder().setServer(server.id().value()).build())
                    .toList();
        }
    }

    private final Supplier<List<NodeInfo>> servers;
    private final Channels channels;

    /** The starts in progress, by the delivery's ID. Simultaneous callers share one. */
    private final Map<String, CompletableFuture<DeliveryRetry>> starts = new ConcurrentHashMap<>();

    /** @param servers returns those that may be running deliveries */
    DeliveryRetries(Supplier<List<NodeInfo>> servers, Channels channels) {
        this.servers = servers;
        this.channels = channels;
    }

    /** Returns the running retry, or starts one with the given ID. */
    CompletableFuture<DeliveryRetry> start(DefinitionState delivery, String id, Caller starter) {
        CompletableFuture<DeliveryRetry> own = new CompletableFuture<>();
        CompletableFuture<DeliveryRetry> other = starts.putIfAbsent(delivery.getId(), own);
        if (other != null) {
            return other;
        }
        ControlRetriesRequest start = request(delivery, Action.ACTION_START, id).toBuilder()
                .setStarter(starter)
                .build();
        var unused = CompletableFuture.completedFuture(request(delivery, Action.ACTION_LIST, ""))
                .thenCompose(this::askAll)
                .thenCompose(answers -> Optional.of(choose(answers, ""))
                        .filter(Deliveries::isRunning)
                        .map(CompletableFuture::completedFuture)
                        .orElseGet(() -> ask(runner(delivery, answers), start)
                                .thenApply(answer -> answer.retries().getLast())))
                .whenComplete((retry, failure) -> {
                    starts.remove(delivery.getId());
                    if (failure == null) {
                        own.complete(retry);
                    } else {
                        own.completeExceptionally(failure);
                    }
                });
        return own;
    }

    CompletableFuture<DeliveryRetry> describe(DefinitionState delivery, String id) {
        return askAll(request(delivery, Action.ACTION_LIST, "")).thenApply(answers -> choose(answers, id));
    }

    CompletableFuture<DeliveryRetry> stop(DefinitionState delivery, String id) {
        return askAll(request(delivery, Action.ACTION_STOP, id)).thenApply(answers -> choose(answers, id));
    }

    /** A server with an older definition would repeat the failure that the user has just fixed. */
    private static NodeInfo runner(DefinitionState delivery, List<Answer> answers) {
        List<Answer> able = answers.stream()
                .filter(it -> it.response().getVersion() >= delivery.getVersion())
                .toList();
        if (able.isEmpty()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "No server with the role delivery is ready to retry the errors of " + delivery.getName()
                            + ". Start one if none is running, and try again.");
        }
        return able.get(Math.floorMod(delivery.getId().hashCode(), able.size())).server();
    }

    private static DeliveryRetry choose(List<Answer> answers, String id) {
        return answers.stream()
                .flatMap(it -> it.retries().stream())
                .filter(it -> id.isEmpty() || it.getId().equals(id))
                .max(Comparator.<DeliveryRetry, Boolean>comparing(Deliveries::isRunning)
                        .thenComparingLong(DeliveryRetry::getStartedMillis))
                .orElseGet(() -> id.isEmpty()
                        ? DeliveryRetry.getDefaultInstance()
                        : DeliveryRetry.newBuilder()
                                .setId(id)
                                .setState(DeliveryRetry.State.STATE_INTERRUPTED)
                                .setFailure("its server has stopped, has restarted or cannot be reached")
                                .build());
    }

    private static ControlRetriesRequest request(DefinitionState delivery, Action action, String id) {
        return ControlRetriesRequest.newBuilder()
                .setDeliveryId(delivery.getId())
                .setAction(action)
                .setRetryId(id)
                .build();
    }

    private CompletableFuture<List<Answer>> askAll(ControlRetriesRequest request) {
        List<CompletableFuture<Answer>> calls =
                servers.get().stream().map(server -> ask(server, request)).toList();
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> calls.stream().map(CompletableFuture::join).toList());
    }

    /** The call is the controller's own, so it goes on when the caller, who may share it with others, leaves. */
    private CompletableFuture<Answer> ask(NodeInfo server, ControlRetriesRequest request) {
        return Reply.<ControlRetriesResponse>to(
                        reply -> Context.ROOT.run(() -> RetryRunnerServiceGrpc.newStub(channels.to(server.endpoint()))
                                .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                                .controlRetries(request, reply)))
                .handle((response, failure) -> {
                    if (failure == null) {
                        return new Answer(server, response);
                    }
                    MillraceException cause = GrpcErrors.fromStatus(failure);
                    throw cause.code() == ErrorCode.LIMIT_EXCEEDED
                            ? cause
                            : new MillraceException(
                                    ErrorCode.UNAVAILABLE,
                                    "Server " + server.id().value()
                                            + " does not say whether it is retrying the errors. Try again in a few seconds.",
                                    cause);
                });
    }
}
