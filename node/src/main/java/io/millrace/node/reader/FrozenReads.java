package io.millrace.node.reader;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.MoveState;
import io.millrace.proto.internal.v1.FetchBlocksRequest;
import io.millrace.proto.internal.v1.ReadFrozenRequest;
import io.millrace.proto.internal.v1.ReadFrozenResponse;
import java.util.concurrent.CompletableFuture;

/** Serves a frozen shard to the group that it has moved to. Thread-safe; reads from disk on the calling thread. */
public final class FrozenReads {
    private static final int MAX_SPANS = 16_384;
    private static final int MAX_BYTES = 10 << 20;

    private final ReplicaBlocks blocks;

    public FrozenReads(RemoteBlocks remote) {
        blocks = new ReplicaBlocks(remote, FrozenShards.UNREACHABLE);
    }

    /** Fails with RESOURCE_NOT_FOUND if the replica is behind, or has deleted the shard. */
    public CompletableFuture<ReadFrozenResponse> read(GroupReplica replica, ReadFrozenRequest request) {
        return CompletableFuture.completedFuture(request)
                .thenCompose(it -> {
                    checkFrozen(replica, it);
                    return respond(replica, it);
                })
                .thenApply(response -> {
                    // A release during the read may have deleted the rows that hide aborted records.
                    checkFrozen(replica, request);
                    return response.build();
                });
    }

    private static void checkFrozen(GroupReplica replica, ReadFrozenRequest request) {
        ShardView shard = ReplicaBlocks.view(replica, request.getShardUid());
        if (!shard.move().is(request.getMoveId(), MoveState.Role.LEAVING)
                || shard.offsets().stable() < request.getMinStableOffset()
                || replica.moves().orElseThrow().hasEnded(shard.uid(), request.getMoveId())) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "This replica does not have shard " + shard.uid() + " as move " + request.getMoveId()
                            + " left it.");
        }
    }

    private CompletableFuture<ReadFrozenResponse.Builder> respond(GroupReplica replica, ReadFrozenRequest request) {
        long uid = request.getShardUid();
        ReadFrozenResponse.Builder response = ReadFrozenResponse.newBuilder();
        return switch (request.getQueryCase()) {
            case BLOCKS -> {
                FetchBlocksRequest wanted = request.getBlocks();
                ReadLimit limit = new ReadLimit(
                        Math.max(1, wanted.getMaxRecords()), Math.max(1, Math.min(wanted.getMaxBytes(), MAX_BYTES)));
                yield blocks.read(replica, uid, wanted.getFromOffset(), limit)
                        .thenApply(run -> response.setBlocks(RunMessages.message(run)));
            }
            case SEEK_MILLIS ->
                blocks.offsetAt(replica, uid, request.getSeekMillis()).thenApply(response::setOffset);
            case SPANS_AFTER -> {
                TieredTimeSpans.visit(replica, uid, request.getSpansAfter(), span -> {
                    response.addSpansBuilder()
                            .setFromOffset(span.from())
                            .setToOffset(span.to())
                            .setMaxTimestampMillis(span.maxTimestampMillis());
                    return response.getSpansCount() < MAX_SPANS;
                });
                yield CompletableFuture.completedFuture(response);
            }
            case BACKFILL ->
                CompletableFuture.completedFuture(
                        response.setBackfill(replica.moves().orElseThrow().nextPart(uid, request.getBackfill())));
            case QUERY_NOT_SET -> throw new MillraceException(ErrorCode.VALIDATION, "The request has no query.");
        };
    }
}
