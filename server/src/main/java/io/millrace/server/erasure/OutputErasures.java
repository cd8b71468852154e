package io.millrace.server.erasure;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.env.TimeSource;
import io.millrace.common.erasure.OutputErasure;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.ListNodesRequest;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.internal.v1.EraseOutputsRequest;
import io.millrace.proto.internal.v1.EraseOutputsResponse;
import io.millrace.proto.internal.v1.OutputErasureServiceGrpc;
import io.millrace.proto.internal.v1.OutputsPosition;
import io.millrace.proto.internal.v1.RestartReadersResponse;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Leads an erasure through the outputs of a stream's deliveries and functions (ADR 0084). First all servers restart their readers of the
 * stream, so that none has an erased record in memory. Then one server with the delivery role does the {@link OutputSearch}. Thread-safe.
 */
public final class OutputErasures implements OutputErasure {

    private static final long CALL_SECONDS = 5;
    private static final long SEARCH_SECONDS = 20;

    /** A request to an endpoint ends within this time. */
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    /** What a server has responded; empty if it has not. */
    private record Reply(String server, Optional<RestartReadersResponse> response) {}

    private final Supplier<MetadataImage> image;
    private final Map<String, String> controllers;
    private final String self;
    private final Channels channels;
    private final TimeSource time;

    /**
     * Creates the part of one node.
     *
     * @param controllers their endpoints by their IDs, because a controller can have the role without being a node
     * @param self the endpoint of this server
     */
    public OutputErasures(
            Supplier<MetadataImage> image,
            Map<String, String> controllers,
            String self,
            Channels channels,
            TimeSource time) {
        this.image = image;
        this.controllers = controllers;
        this.self = self;
        this.channels = channels;
        this.time = time;
    }

    static OutputsPosition position(EraseOutputsRequest request) {
        try {
            return OutputsPosition.parseFrom(request.getContinuation());
        } catch (InvalidProtocolBufferException e) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The continuation is not that of an erasure; start again without it.",
                    e);
        }
    }

    static boolean isWithin(Duration patience, OutputsPosition at, TimeSource time) {
        return Math.abs(time.wallMillis() - at.getSinceMillis()) < patience.toMillis();
    }

    @Override
    public CompletableFuture<EraseOutputsResponse> step(EraseOutputsRequest request) {
        return CompletableFuture.completedFuture(request).thenCompose(this::next);
    }

    private CompletableFuture<EraseOutputsResponse> next(EraseOutputsRequest request) {
        MetadataImage now = image.get();
        OutputsPosition at = position(request);
        Recipients recipients = Recipients.of(now, request.getStreamUid());
        if (recipients.isEmpty()) {
            return CompletableFuture.completedFuture(EraseOutputsResponse.newBuilder()
                    .addAllDestinations(recipients.destinations())
                    .build());
        }
        if (request.getContinuation().isEmpty()) {
            return CompletableFuture.completedFuture(response(restarting(at), "Restarting deliveries and functions.")
                    .addAllDestinations(recipients.destinations())
                    .build());
        }
        Map<String, String> servers = new TreeMap<>(controllers);
        now.nodes().forEach((id, node) -> servers.put(id.value(), node.endpoint()));
        String searcher = servers.get(at.getServer());
        if (searcher == null) {
            return restart(request, at, recipients, servers);
        }
        return future(stub(searcher, SEARCH_SECONDS).eraseOutputs(request))
                .exceptionally(failure -> lost(at, recipients, failure));
    }

    /** Another server takes over at the same position. One that only fails at this step is not asked forever. */
    private EraseOutputsResponse lost(OutputsPosition at, Recipients recipients, Throwable failure) {
        String reason = "Server " + at.getServer() + " cannot search the outputs of "
                + recipients.title(at.getDefinitionId()) + ": "
                + GrpcErrors.fromStatus(failure).getMessage();
        return isWithin(PATIENCE, at, time)
                ? response(
                                at.toBuilder()
                                        .setFailedServer(at.getServer())
                                        .clearServer()
                                        .build(),
                                reason)
                        .build()
                : EraseOutputsResponse.newBuilder().addRemains(reason).build();
    }

    private OutputsPosition restarting(OutputsPosition at) {
        return at.toBuilder().setSinceMillis(Math.max(1, time.wallMillis())).build();
    }

    private CompletableFuture<EraseOutputsResponse> restart(
            EraseOutputsRequest request, OutputsPosition at, Recipients recipients, Map<String, String> servers) {
        List<CompletableFuture<Reply>> calls = servers.entrySet().stream()
                .map(server -> future(stub(server.getValue(), CALL_SECONDS).restartReaders(request))
                        .handle((response, failure) -> new Reply(server.getKey(), Optional.ofNullable(response))))
                .toList();
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenCompose(all -> {
                    List<Reply> replies =
                            calls.stream().map(CompletableFuture::join).toList();
                    return isAlive(replies).thenApply(alive -> afterRestart(at, recipients, replies, alive));
                });
    }

    /** A server that the controllers have lost has lost its shards too, and with them the right to write. */
    private CompletableFuture<Predicate<String>> isAlive(List<Reply> replies) {
        if (replies.stream().allMatch(reply -> reply.response().isPresent())) {
            return CompletableFuture.completedFuture(server -> true);
        }
        return future(OperationsServiceGrpc.newFutureStub(channels.to(self))
                        .withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS)
                        .listNodes(ListNodesRequest.getDefaultInstance()))
                .handle((nodes, failure) -> server -> failure != null
                        || nodes.getNodesList().stream()
                                .anyMatch(node -> node.getNodeId().equals(server) && node.getAlive()));
    }

    private EraseOutputsResponse afterRestart(
            OutputsPosition at, Recipients recipients, List<Reply> replies, Predicate<String> isAlive) {
        Optional<String> awaited = replies.stream()
                .flatMap(reply -> reply
                        .response()
                        .map(RestartReadersResponse::getWaitingFor)
                        .or(() -> Optional.of("a response").filter(it -> isAlive.test(reply.server())))
                        .filter(it -> !it.isEmpty())
                        .map(it -> it + " on server " + reply.server())
                        .stream())
                .findFirst();
        if (awaited.isPresent() && isWithin(PATIENCE, at, time)) {
            return response(at, "Waiting for " + awaited.get() + ".").build();
        }
        EraseOutputsResponse.Builder response = EraseOutputsResponse.newBuilder();
        awaited.ifPresent(it -> response.addRemains("The erasure has waited in vain for " + it
                + ", which may still write the records. Restart that server if this does not pass."));
        String first = recipients.withOutputs().ceiling(at.getDefinitionId());
        if (first == null) {
            return response.build();
        }
        Optional<String> searcher = replies.stream()
                .filter(reply -> reply.response()
                        .filter(RestartReadersResponse::getHasRole)
                        .isPresent())
                .map(Reply::server)
                .min(Comparator.comparing(at.getFailedServer()::equals));
        if (searcher.isEmpty()) {
            return response.addRemains("No running server has the delivery role, so the outputs of "
                            + recipients.title(first) + " cannot be searched. Start one.")
                    .build();
        }
        OutputsPosition.Builder next = at.getDefinitionId().equals(first)
                ? at.toBuilder()
                : restarting(OutputsPosition.getDefaultInstance()).toBuilder().setDefinitionId(first);
        return response.setContinuation(next.setServer(searcher.get()).build().toByteString())
                .build();
    }

    private static EraseOutputsResponse.Builder response(OutputsPosition next, String activity) {
        return EraseOutputsResponse.newBuilder()
                .setContinuation(next.toByteString())
                .setActivity(activity);
    }

    private OutputErasureServiceGrpc.OutputErasureServiceFutureStub stub(String endpoint, long seconds) {
        return OutputErasureServiceGrpc.newFutureStub(channels.to(endpoint))
                .withDeadlineAfter(seconds, TimeUnit.SECONDS);
    }

    private static <T> CompletableFuture<T> future(ListenableFuture<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        call.addListener(
                () -> {
                    if (call.state() == Future.State.SUCCESS) {
                        result.complete(call.resultNow());
                    } else {
                        result.completeExceptionally(
                                call.isCancelled() ? new CancellationException() : call.exceptionNow());
                    }
                },
                Runnable::run);
        return result;
    }
}
