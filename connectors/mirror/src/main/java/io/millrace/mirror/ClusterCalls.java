package io.millrace.mirror;

import com.google.common.collect.Lists;
import io.grpc.MethodDescriptor;
import io.millrace.client.MillraceClient;
import io.millrace.client.internal.net.UnaryCalls;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.NotFound;
import io.millrace.common.error.Retry;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.CopyFence;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.ListStreamsRequest;
import io.millrace.proto.api.v1.ListStreamsResponse;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.StreamSummary;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Calls the public gRPC API of a cluster through the connections and credentials of a client. Thread-safe; calls block. */
public final class ClusterCalls {
    private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(50, 2000);
    private static final int MAX_ATTEMPTS = 6;
    private static final int MAX_OFFSETS = 500;

    /** Carries calls to a cluster. A simulation has its own. */
    public interface Transport {
        /** Makes a call that may be repeated. */
        <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request);

        void pause(Duration time);
    }

    private final Transport calls;

    public ClusterCalls(Transport calls) {
        this.calls = calls;
    }

    public static ClusterCalls of(MillraceClient client) {
        UnaryCalls unary = client.unwrap(UnaryCalls.class);
        return new ClusterCalls(new Transport() {
            @Override
            public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                return unary.idempotent(method, request);
            }

            @Override
            public void pause(Duration time) {
                unary.pause(time);
            }
        });
    }

    /**
     * Makes a call that may be repeated. It tries other servers until the client's admin timeout, and repeats the call a few
     * times if a server does not know the outcome.
     *
     * @throws MillraceException if that does not help; see {@link #isTransient}
     */
    public <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
        for (int attempt = 1; ; attempt++) {
            try {
                return calls.idempotent(method, request);
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.OUTCOME_UNKNOWN || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
                calls.pause(BACKOFF.delay(attempt));
            }
        }
    }

    /** Like {@link #call}, but returns empty if the resource does not exist. */
    public <Q, A> Optional<A> find(MethodDescriptor<Q, A> method, Q request) {
        return NotFound.asEmpty(() -> call(method, request));
    }

    /** Returns the names of the selected streams. */
    public NavigableSet<String> streams(Predicate<String> selected) {
        return allStreams().stream()
                .map(StreamSummary::getStreamName)
                .filter(selected)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    public List<StreamSummary> allStreams() {
        List<StreamSummary> all = new ArrayList<>();
        ListStreamsResponse page;
        do {
            page = call(
                    AdminServiceGrpc.getListStreamsMethod(),
                    ListStreamsRequest.newBuilder()
                            .setLimit(1000)
                            .setExclusiveStartStreamName(
                                    all.isEmpty() ? "" : all.getLast().getStreamName())
                            .build());
            all.addAll(page.getStreamsList());
        } while (page.getHasMoreStreams());
        return all;
    }

    /** Waits on the client's clock. */
    public void pause(Duration time) {
        calls.pause(time);
    }

    /**
     * Stores any number of a Kafka group's offsets.
     *
     * @throws MillraceException RESOURCE_IN_USE if the group rejects one
     */
    public void commit(CommitOffsetsRequest all) {
        CommitOffsetsRequest none = all.toBuilder().clearOffsets().build();
        for (List<KafkaOffset> offsets : Lists.partition(all.getOffsetsList(), MAX_OFFSETS)) {
            requireAccepted(call(
                    KafkaGroupServiceGrpc.getCommitOffsetsMethod(),
                    none.toBuilder().addAllOffsets(offsets).build()));
        }
    }

    /** Deletes any number of a Kafka consumer group's offsets. It fails as {@link #commit} does. */
    public void deleteOffsets(DeleteOffsetsRequest all) {
        DeleteOffsetsRequest none = all.toBuilder().clearOffsets().build();
        for (List<KafkaOffset> offsets : Lists.partition(all.getOffsetsList(), MAX_OFFSETS)) {
            requireAccepted(call(
                    KafkaGroupServiceGrpc.getDeleteOffsetsMethod(),
                    none.toBuilder().addAllOffsets(offsets).build()));
        }
    }

    private static void requireAccepted(KafkaGroupResponse response) {
        Optional<String> rejection = response.hasError()
                ? Optional.of(response.getError().getMessage())
                : response.getResultsList().stream()
                        .filter(result -> !result.equals("NONE"))
                        .findFirst();
        if (rejection.isPresent()) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, rejection.get());
        }
    }

    /** Returns the condition that a copy has been neither promoted nor taken over since its layout was read. */
    public static CopyFence fence(StreamLayout copy) {
        return CopyFence.newBuilder()
                .setStreamUid(copy.getStreamUid())
                .setOwner(copy.getOwner())
                .setPromotions(copy.getLineage().getPromotions())
                .build();
    }

    /** Returns whether the same call may succeed later, without any change by the caller. */
    public static boolean isTransient(MillraceException failure) {
        return failure.code().retry() == Retry.BACKOFF || failure.code().deniesLeadership();
    }
}
