package io.millrace.node.peer;

import io.grpc.stub.AbstractAsyncStub;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.MetadataUtils;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.AppendBlocksResponse;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.DescribeImportsResponse;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.GetShardIteratorResponse;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportBlocksResponse;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutRecordsResponse;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.StreamServiceGrpc.StreamServiceStub;
import io.millrace.proto.api.v1.SubscribeEvent;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.internal.v1.AuditServiceGrpc;
import io.millrace.proto.internal.v1.AuditServiceGrpc.AuditServiceStub;
import io.millrace.proto.internal.v1.DropRecordsRequest;
import io.millrace.proto.internal.v1.DropRecordsResponse;
import io.millrace.proto.internal.v1.FetchBlocksRequest;
import io.millrace.proto.internal.v1.FetchBlocksResponse;
import io.millrace.proto.internal.v1.ListKeysRequest;
import io.millrace.proto.internal.v1.ListKeysResponse;
import io.millrace.proto.internal.v1.ListShareRowsRequest;
import io.millrace.proto.internal.v1.ListShareRowsResponse;
import io.millrace.proto.internal.v1.ListStoresRequest;
import io.millrace.proto.internal.v1.ListStoresResponse;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import io.millrace.proto.internal.v1.MoveServiceGrpc;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.NodeServiceGrpc.NodeServiceStub;
import io.millrace.proto.internal.v1.PurgeReplicaRequest;
import io.millrace.proto.internal.v1.PurgeReplicaResponse;
import io.millrace.proto.internal.v1.PurgeServiceGrpc;
import io.millrace.proto.internal.v1.ReadFrozenRequest;
import io.millrace.proto.internal.v1.ReadFrozenResponse;
import io.millrace.proto.internal.v1.ReadRangeRequest;
import io.millrace.proto.internal.v1.ReadRangeResponse;
import io.millrace.proto.internal.v1.RepairBlocksRequest;
import io.millrace.proto.internal.v1.RepairBlocksResponse;
import io.millrace.proto.internal.v1.SweepServiceGrpc;
import io.millrace.proto.internal.v1.TierServiceGrpc;
import io.millrace.proto.internal.v1.VerifyObjectRequest;
import io.millrace.proto.internal.v1.VerifyObjectResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Calls to other nodes, by {@code host:port}. Futures fail with {@link MillraceException} and complete on the channel's
 * executor. Thread-safe.
 */
public final class Peers {

    /** A repair makes calls of its own. */
    private static final int REPAIR_TIMEOUT = 6;

    /** A replica responds at once, and the cleaner of the caller waits meanwhile. */
    private static final Duration PURGE_TIMEOUT = Duration.ofSeconds(2);

    private final Channels channels;
    private final Duration timeout;

    /**
     * Makes the caller's side.
     *
     * @param timeout how long a call may take, besides what the client asked to wait
     */
    public Peers(Channels channels, Duration timeout) {
        this.channels = channels;
        this.timeout = timeout;
    }

    /** Forwards records to their leader; a failure without a typed refusal leaves the outcome unknown. */
    public CompletableFuture<PutRecordsResponse> put(String endpoint, PutRecordsRequest request) {
        return write(Reply.to(call -> stub(endpoint, Duration.ZERO).putRecords(request, call)));
    }

    /** Forwards blocks to their leader; a failure without a typed refusal leaves the outcome unknown. */
    public CompletableFuture<AppendBlocksResponse> append(String endpoint, AppendBlocksRequest request) {
        return write(Reply.to(call -> stub(endpoint, Duration.ZERO).appendBlocks(request, call)));
    }

    /** Asks the leader for a position. */
    public CompletableFuture<GetShardIteratorResponse> iterator(String endpoint, GetShardIteratorRequest request) {
        return read(Reply.to(call -> stub(endpoint, Duration.ZERO).getShardIterator(request, call)));
    }

    /** Lets a node that has a replica answer a poll. */
    public CompletableFuture<GetRecordsResponse> records(String endpoint, GetRecordsRequest request) {
        Duration wait = Duration.ofMillis(request.getWaitMillis());
        return read(Reply.to(call -> stub(endpoint, wait).getRecords(request, call)));
    }

    /** Blocks as another replica has them. */
    public CompletableFuture<FetchBlocksResponse> blocks(String endpoint, FetchBlocksRequest request) {
        return blocks(endpoint, request, timeout);
    }

    /** Blocks as another replica has them, for somebody who waits no longer than that. */
    public CompletableFuture<FetchBlocksResponse> blocks(
            String endpoint, FetchBlocksRequest request, Duration maxWait) {
        return read(Reply.to(call -> nodes(endpoint, maxWait).fetchBlocks(request, call)));
    }

    /** Asks another replica where its shards end. */
    public CompletableFuture<MeasureShardsResponse> measure(
            String endpoint, MeasureShardsRequest request, Duration maxWait) {
        return read(Reply.to(call -> nodes(endpoint, maxWait).measureShards(request, call)));
    }

    private NodeServiceStub nodes(String endpoint, Duration maxWait) {
        return NodeServiceGrpc.newStub(channels.to(endpoint))
                .withDeadlineAfter(maxWait.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Has another replica read a range for an audit. */
    public CompletableFuture<ReadRangeResponse> auditRange(String endpoint, ReadRangeRequest request) {
        return read(Reply.to(call -> audits(endpoint, timeout).readRange(request, call)));
    }

    /** Has another replica replace blocks, which it fetches first and syncs then. */
    public CompletableFuture<RepairBlocksResponse> repairBlocks(String endpoint, RepairBlocksRequest request) {
        return read(Reply.to(
                call -> audits(endpoint, timeout.multipliedBy(REPAIR_TIMEOUT)).repairBlocks(request, call)));
    }

    /** Has another replica list the rows of its share groups for an audit. */
    public CompletableFuture<ListShareRowsResponse> shareRows(String endpoint, ListShareRowsRequest request) {
        return read(Reply.to(call -> audits(endpoint, timeout).listShareRows(request, call)));
    }

    private AuditServiceStub audits(String endpoint, Duration maxWait) {
        // A server that has just started is there, although the connection to it is not yet.
        return AuditServiceGrpc.newStub(channels.to(endpoint))
                .withWaitForReady()
                .withDeadlineAfter(maxWait.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Forwards a step of an erasure to the leader that has to do it. */
    public CompletableFuture<EraseKeysResponse> erase(String endpoint, EraseKeysRequest request) {
        return read(Reply.to(call -> forwarded(ErasureServiceGrpc.newStub(channels.to(endpoint)))
                .withDeadlineAfter(timeout.multipliedBy(REPAIR_TIMEOUT).toMillis(), TimeUnit.MILLISECONDS)
                .eraseKeys(request, call)));
    }

    /** Forwards an import to the shard's leader. */
    public CompletableFuture<ImportBlocksResponse> importBlocks(String endpoint, ImportBlocksRequest request) {
        return write(Reply.to(call -> imports(endpoint).importBlocks(request, call)));
    }

    /** Asks a leader for the states of its shards. */
    public CompletableFuture<DescribeImportsResponse> describeImports(String endpoint, DescribeImportsRequest request) {
        return read(Reply.to(call -> imports(endpoint).describeImports(request, call)));
    }

    private ImportServiceGrpc.ImportServiceStub imports(String endpoint) {
        return forwarded(ImportServiceGrpc.newStub(channels.to(endpoint)))
                .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Reads what a moved shard has left on a replica of its former group. */
    public CompletableFuture<ReadFrozenResponse> readFrozen(String endpoint, ReadFrozenRequest request) {
        return read(Reply.to(call -> MoveServiceGrpc.newStub(channels.to(endpoint))
                .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .readFrozen(request, call)));
    }

    /** Advances the purge of another replica. */
    public CompletableFuture<PurgeReplicaResponse> purge(String endpoint, PurgeReplicaRequest request) {
        return read(Reply.to(call -> PurgeServiceGrpc.newStub(channels.to(endpoint))
                .withDeadlineAfter(PURGE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .purgeReplica(request, call)));
    }

    /** Asks another node of which groups it has files. */
    public CompletableFuture<ListStoresResponse> listStores(String endpoint) {
        return read(Reply.to(call -> PurgeServiceGrpc.newStub(channels.to(endpoint))
                .withDeadlineAfter(PURGE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .listStores(ListStoresRequest.getDefaultInstance(), call)));
    }

    /** Asks the leader of a closed shard for the next of its keys. */
    public CompletableFuture<ListKeysResponse> listKeys(String endpoint, ListKeysRequest request) {
        return read(Reply.to(call -> sweeps(endpoint).listKeys(request, call)));
    }

    /** Has the leader of a closed shard remove superseded records. */
    public CompletableFuture<DropRecordsResponse> dropRecords(String endpoint, DropRecordsRequest request) {
        return read(Reply.to(call -> sweeps(endpoint).dropRecords(request, call)));
    }

    private SweepServiceGrpc.SweepServiceStub sweeps(String endpoint) {
        return SweepServiceGrpc.newStub(channels.to(endpoint))
                .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Has another replica read an object back, which may take a second for each MiB. */
    public CompletableFuture<VerifyObjectResponse> verifyObject(String endpoint, VerifyObjectRequest request) {
        Duration maxWait =
                timeout.multipliedBy(3).plusSeconds(request.getObject().getBytes() >> 20);
        return read(Reply.to(call -> TierServiceGrpc.newStub(channels.to(endpoint))
                .withDeadlineAfter(maxWait.toMillis(), TimeUnit.MILLISECONDS)
                .verifyObject(request, call)));
    }

    /** Forwards a subscription; the observer paces it. */
    public void subscribe(
            String endpoint,
            SubscribeRequest request,
            ClientResponseObserver<SubscribeRequest, SubscribeEvent> observer) {
        forwarded(StreamServiceGrpc.newStub(channels.to(endpoint))).subscribe(request, observer);
    }

    private StreamServiceStub stub(String endpoint, Duration more) {
        return forwarded(StreamServiceGrpc.newStub(channels.to(endpoint)))
                .withDeadlineAfter(timeout.plus(more).toMillis(), TimeUnit.MILLISECONDS);
    }

    private static <S extends AbstractAsyncStub<S>> S forwarded(S stub) {
        return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(Callers.forwardingHeaders()));
    }

    private static <T> CompletableFuture<T> read(CompletableFuture<T> call) {
        return call.exceptionallyCompose(failure -> CompletableFuture.failedFuture(GrpcErrors.fromStatus(failure)));
    }

    private static <T> CompletableFuture<T> write(CompletableFuture<T> call) {
        return call.exceptionallyCompose(failure -> CompletableFuture.failedFuture(definite(failure)));
    }

    /** Only the peer's own typed refusal, or a failure to connect, says for certain that nothing was stored (INV-6). */
    private static MillraceException definite(Throwable failure) {
        MillraceException known = GrpcErrors.fromStatus(failure);
        if (!GrpcErrors.isTyped(failure) && GrpcErrors.isConnectFailure(failure)) {
            return new MillraceException(
                    ErrorCode.NO_LEADER, "the shard's leader cannot be reached: " + known.getMessage(), known);
        }
        return GrpcErrors.isTyped(failure) && known.code() != ErrorCode.INTERNAL
                ? known
                : new MillraceException(
                        ErrorCode.OUTCOME_UNKNOWN, "the shard's leader did not respond: " + known.getMessage(), known);
    }
}
