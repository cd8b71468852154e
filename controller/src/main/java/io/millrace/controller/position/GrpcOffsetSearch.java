package io.millrace.controller.position;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.controller.calls.GroupEndpoints;
import io.millrace.proto.api.v1.ListPartitionOffsetsRequest;
import io.millrace.proto.api.v1.ListPartitionOffsetsResponse;
import io.millrace.proto.api.v1.PartitionError;
import io.millrace.proto.api.v1.PartitionOffset;
import io.millrace.proto.api.v1.PartitionOffsetQuery;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Asks the leaders of partitions for offsets as the Kafka port does, so that a reset finds what Kafka's tools find. Thread-safe. */
public final class GrpcOffsetSearch {

    /** In place of a timestamp, it asks for the first retained offset. */
    public static final long EARLIEST = -2;

    private static final long DEADLINE_SECONDS = 30;

    private final Channels channels;
    private final GroupEndpoints members;

    public GrpcOffsetSearch(Channels channels, GroupEndpoints members) {
        this.channels = channels;
        this.members = members;
    }

    /** Returns an offset for each query about one replica group, or -1 where there is no such record. */
    public CompletableFuture<List<Long>> find(GroupId group, List<PartitionOffsetQuery> queries) {
        ListPartitionOffsetsRequest request = ListPartitionOffsetsRequest.newBuilder()
                .addAllPartitions(queries)
                .setReadUncommitted(true)
                .build();
        return ask(members.of(group), request, "no server is known");
    }

    private CompletableFuture<List<Long>> ask(
            Deque<String> endpoints, ListPartitionOffsetsRequest request, String reason) {
        String endpoint = endpoints.poll();
        if (endpoint == null) {
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "The offsets of " + request.getPartitions(0).getStreamName() + " could not be searched (" + reason
                            + "). Try again."));
        }
        Reply<ListPartitionOffsetsResponse> reply = Reply.to(call -> PartitionServiceGrpc.newStub(channels.to(endpoint))
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                .listPartitionOffsets(request, call));
        return reply.thenApply(response -> response.getResultsList().stream()
                        .map(GrpcOffsetSearch::offset)
                        .toList())
                .exceptionallyCompose(failure -> ask(
                        endpoints,
                        request,
                        String.valueOf(GrpcErrors.unwrap(failure).getMessage())));
    }

    private static long offset(PartitionOffset result) {
        if (result.getError() != PartitionError.PARTITION_ERROR_NONE) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, result.getErrorMessage());
        }
        return result.getOffset();
    }
}
