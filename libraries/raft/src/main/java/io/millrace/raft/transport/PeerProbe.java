package io.millrace.raft.transport;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.DescribeDelayRequest;
import io.millrace.proto.internal.v1.DescribeDelayResponse;
import io.millrace.proto.internal.v1.DescribeReplicaRequest;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Asks other members how their replicas are doing. */
public final class PeerProbe {

    private static final long DEADLINE_SECONDS = 3;

    private final Channels channels;

    public PeerProbe(Channels channels) {
        this.channels = channels;
    }

    /** What a member says about its replica. */
    public CompletableFuture<DescribeReplicaResponse> describe(Optional<String> endpoint, GroupId group) {
        return call(endpoint, DescribeReplicaRequest.newBuilder().setGroup(group.value()));
    }

    /** The same, and if that member leads it adds an empty entry. */
    public CompletableFuture<DescribeReplicaResponse> askForEntry(Optional<String> endpoint, GroupId group) {
        return call(
                endpoint,
                DescribeReplicaRequest.newBuilder().setGroup(group.value()).setWantsEntry(true));
    }

    /**
     * Describes a member's replica together with its terms and the origin of one entry. This question is not repeated, and its member has often just
     * returned, so it waits for a connection.
     */
    CompletableFuture<DescribeReplicaResponse> askForOrigin(Optional<String> endpoint, GroupId group, long index) {
        DescribeReplicaRequest request = DescribeReplicaRequest.newBuilder()
                .setGroup(group.value())
                .setOriginOfIndex(index)
                .setWantsTerms(true)
                .build();
        return call(endpoint, (stub, reply) -> stub.withWaitForReady().describeReplica(request, reply));
    }

    /** Returns the worst recent delay of another server. */
    public CompletableFuture<Duration> delay(Optional<String> endpoint) {
        return this.<DescribeDelayResponse>call(
                        endpoint, (stub, reply) -> stub.describeDelay(DescribeDelayRequest.getDefaultInstance(), reply))
                .thenApply(response -> Duration.ofNanos(response.getWorstNanos()));
    }

    /** Asks several members at once. The result leaves out those that do not respond. */
    public CompletableFuture<Map<NodeId, DescribeReplicaResponse>> describeAll(
            Collection<NodeId> members, Function<NodeId, Optional<String>> endpoints, GroupId group) {
        Map<NodeId, DescribeReplicaResponse> answers = new ConcurrentSkipListMap<>();
        return CompletableFuture.allOf(members.stream()
                        .map(id -> describe(endpoints.apply(id), group).thenAccept(answer -> answers.put(id, answer)))
                        .toArray(CompletableFuture<?>[]::new))
                .handle((all, unreachable) -> answers);
    }

    private CompletableFuture<DescribeReplicaResponse> call(
            Optional<String> endpoint, DescribeReplicaRequest.Builder request) {
        return call(endpoint, (stub, reply) -> stub.describeReplica(request.build(), reply));
    }

    private <T> CompletableFuture<T> call(
            Optional<String> endpoint,
            BiConsumer<CheckpointServiceGrpc.CheckpointServiceStub, StreamObserver<T>> method) {
        if (endpoint.isEmpty()) {
            return CompletableFuture.failedFuture(new MillraceException(ErrorCode.UNAVAILABLE, "no endpoint known"));
        }
        return Reply.to(reply -> {
            Channel channel = channels.to(endpoint.get());
            // gRPC would wait up to two minutes before it connects to a server that has returned.
            if (channel instanceof ManagedChannel managed
                    && managed.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
                managed.resetConnectBackoff();
            }
            method.accept(
                    CheckpointServiceGrpc.newStub(channel).withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS),
                    reply);
        });
    }
}
