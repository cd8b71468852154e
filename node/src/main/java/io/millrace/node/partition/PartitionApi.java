package io.millrace.node.partition;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.fetch.FetchBuffer;
import io.millrace.common.fetch.FetchBuffers;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.peer.Replies;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.node.throttle.StreamLanes;
import io.millrace.node.write.BatchWriter;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBatchesResponse;
import io.millrace.proto.api.v1.FetchBatchesRequest;
import io.millrace.proto.api.v1.FetchBatchesResponse;
import io.millrace.proto.api.v1.ListPartitionOffsetsRequest;
import io.millrace.proto.api.v1.ListPartitionOffsetsResponse;
import io.millrace.proto.api.v1.ListPartitionProducersRequest;
import io.millrace.proto.api.v1.ListPartitionProducersResponse;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.ShareRecordsRequest;
import io.millrace.proto.api.v1.ShareRecordsResponse;
import io.millrace.proto.api.v1.TrimPartitionsRequest;
import io.millrace.proto.api.v1.TrimPartitionsResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Implements PartitionService, the data path of the Kafka port. Calls arrive on the gRPC server's executor, and small appends on the Kafka port's threads. */
public final class PartitionApi extends PartitionServiceGrpc.PartitionServiceImplBase {
    private final ServingContext context;
    private final BatchWriter writer;
    private final Executor retries;
    private final Lookups appendLookups;
    private final Lookups lookups;
    private final FairQueue searches;
    private final Fetcher fetcher;
    private final Function<ShareRecordsRequest, CompletableFuture<ShareRecordsResponse>> shares;
    private final PartitionOffsets offsets;

    /**
     * The executors of the service, each of which may throw OVERLOADED.
     *
     * @param retries continues appends that had to wait
     * @param wakeUps continues fetches that had to wait
     * @param searches runs searches by timestamp, and listings of producers
     * @param trims proposes deletions of records
     */
    public record Threads(Executor retries, Executor wakeUps, FairQueue searches, FairQueue trims) {}

    /**
     * Creates the service.
     *
     * @param shares serves a call of a share group, whose wait ends when its future is completed
     * @param waiting limits the waiting fetches
     */
    public PartitionApi(
            ServingContext context,
            MetadataFreshness freshness,
            BatchWriter writer,
            ShardReader reader,
            Function<ShareRecordsRequest, CompletableFuture<ShareRecordsResponse>> shares,
            Threads threads,
            WaitingCalls waiting) {
        this.shares = shares;
        this.context = context;
        this.writer = writer;
        retries = threads.retries();
        appendLookups = new Lookups(context, freshness, retries);
        searches = threads.searches();

        lookups = new Lookups(context, freshness, threads.wakeUps());
        fetcher = new Fetcher(context, lookups, reader, threads.wakeUps(), waiting);
        offsets = new PartitionOffsets(lookups, reader, threads.searches(), threads.trims());
    }

    @Override
    public StreamObserver<AppendBatchesRequest> appendBatches(StreamObserver<AppendBatchesResponse> observer) {
        return new AppendCall(context, appendLookups, writer, retries, (ServerCallStreamObserver<AppendBatchesResponse>)
                        observer)
                .start();
    }

    @Override
    public void fetchBatches(FetchBatchesRequest request, StreamObserver<FetchBatchesResponse> observer) {
        ServerCallStreamObserver<FetchBatchesResponse> call = (ServerCallStreamObserver<FetchBatchesResponse>) observer;
        Optional<FetchBuffer> lent = FetchBuffers.current();
        Replies.send(call, () -> {
            Lookups.checkCount(request.getPartitionsCount());
            CompletableFuture<FetchBatchesResponse> fetch = fetcher.fetch(request, lent);
            call.setOnCancelHandler(() -> fetch.complete(FetchBatchesResponse.getDefaultInstance()));
            return fetch;
        });
    }

    @Override
    public void shareRecords(ShareRecordsRequest request, StreamObserver<ShareRecordsResponse> observer) {
        ServerCallStreamObserver<ShareRecordsResponse> call = (ServerCallStreamObserver<ShareRecordsResponse>) observer;
        Replies.send(call, () -> {
            Lookups.checkCount(request.getPartitionsCount());
            CompletableFuture<ShareRecordsResponse> response = shares.apply(request);
            call.setOnCancelHandler(() -> response.complete(ShareRecordsResponse.getDefaultInstance()));
            return response;
        });
    }

    @Override
    public void listPartitionOffsets(
            ListPartitionOffsetsRequest request, StreamObserver<ListPartitionOffsetsResponse> observer) {
        Replies.send(observer, () -> {
            Lookups.checkCount(request.getPartitionsCount());
            return offsets.list(request.getPartitionsList(), request.getReadUncommitted())
                    .thenApply(results -> ListPartitionOffsetsResponse.newBuilder()
                            .addAllResults(results)
                            .build());
        });
    }

    @Override
    public void trimPartitions(TrimPartitionsRequest request, StreamObserver<TrimPartitionsResponse> observer) {
        Replies.send(observer, () -> {
            Lookups.checkCount(request.getPartitionsCount());
            return offsets.trim(request.getPartitionsList())
                    .thenApply(results -> TrimPartitionsResponse.newBuilder()
                            .addAllResults(results)
                            .build());
        });
    }

    @Override
    public void listPartitionProducers(
            ListPartitionProducersRequest request, StreamObserver<ListPartitionProducersResponse> observer) {
        Replies.send(observer, () -> {
            Lookups.checkCount(request.getPartitionsCount());
            return lookups.all(
                            request.getPartitionsList(),
                            query -> lookups.find(query.getStreamName(), query.getPartition(), -1))
                    .thenCompose(found -> searches.supply(
                            StreamLanes.of(found.stream()
                                    .flatMap(lookup -> lookup.found().stream())
                                    .mapToLong(partition -> partition.stream().uid())
                                    .findFirst()
                                    .orElse(0)),
                            Math.max(1, found.size()),
                            () -> ListPartitionProducersResponse.newBuilder()
                                    .addAllResults(found.stream()
                                            .map(ProducerListing::of)
                                            .toList())
                                    .build()));
        });
    }
}
