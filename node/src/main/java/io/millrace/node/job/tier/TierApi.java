package io.millrace.node.job.tier;

import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.peer.Replies;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.internal.v1.DescribeTierRequest;
import io.millrace.proto.internal.v1.DescribeTierResponse;
import io.millrace.proto.internal.v1.ListObjectsRequest;
import io.millrace.proto.internal.v1.ListObjectsResponse;
import io.millrace.proto.internal.v1.TierServiceGrpc;
import io.millrace.proto.internal.v1.VerifyObjectRequest;
import io.millrace.proto.internal.v1.VerifyObjectResponse;
import io.millrace.proto.storage.v1.TieredShardRow;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** TierService, for servers of the cluster and operators. Handlers do not block. */
final class TierApi extends TierServiceGrpc.TierServiceImplBase {
    private static final int PAGE = 2000;

    private final ClusterView view;
    private final ObjectVerifier verifier;
    private final Executor checks;
    private final Executor disk;

    /**
     * @param checks waits for the store; may throw OVERLOADED
     * @param disk reads rows; may throw OVERLOADED
     */
    TierApi(ClusterView view, ObjectVerifier verifier, Executor checks, Executor disk) {
        this.view = view;
        this.verifier = verifier;
        this.checks = checks;
        this.disk = disk;
    }

    @Override
    public void verifyObject(VerifyObjectRequest request, StreamObserver<VerifyObjectResponse> observer) {
        Replies.send(
                observer,
                () -> CompletableFuture.runAsync(() -> verifier.verifyHere(request), checks)
                        .thenApply(verified -> VerifyObjectResponse.getDefaultInstance()));
    }

    @Override
    public void listObjects(ListObjectsRequest request, StreamObserver<ListObjectsResponse> observer) {
        Replies.send(observer, () -> CompletableFuture.supplyAsync(() -> list(request), disk));
    }

    @Override
    public void describeTier(DescribeTierRequest request, StreamObserver<DescribeTierResponse> observer) {
        Replies.send(observer, () -> CompletableFuture.supplyAsync(() -> describe(replica(request.getGroup())), disk));
    }

    private ListObjectsResponse list(ListObjectsRequest request) {
        TierRows.Listing listing = replica(request.getGroup()).tier().page(request.getContinuation(), PAGE);
        return ListObjectsResponse.newBuilder()
                .addAllObjects(listing.objects())
                .setContinuation(listing.continuation())
                .build();
    }

    static DescribeTierResponse describe(GroupReplica replica) {
        DescribeTierResponse.Builder response =
                DescribeTierResponse.newBuilder().setTotals(replica.tier().totals());
        for (ShardView shard : replica.shards()) {
            TieredShardRow row = replica.tier().shard(shard.uid());
            response.addShardsBuilder()
                    .setShardUid(shard.uid())
                    .setStreamUid(shard.streamUid())
                    .setFirstOffset(shard.offsets().first())
                    .setLocalOffset(shard.offsets().local())
                    .setTieredOffset(Math.max(shard.offsets().local(), row.getTieredBelow()))
                    .setNextOffset(shard.offsets().end())
                    .setObjects(row.getObjects())
                    .setBytes(row.getBytes())
                    .setLocalBytes(replica.maintenance().storedBytes(shard.uid()));
        }
        return response.build();
    }

    private GroupReplica replica(int group) {
        Optional<GroupReplica> replica = group < 1 ? Optional.empty() : view.replica(new GroupId(group));
        return replica.orElseThrow(() -> new MillraceException(
                ErrorCode.RESOURCE_NOT_FOUND, "Node " + view.self() + " has no replica of data group " + group + "."));
    }
}
