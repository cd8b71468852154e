package io.millrace.node.reader;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.internal.v1.ReadFrozenRequest;
import io.millrace.proto.internal.v1.ReadFrozenResponse;
import java.util.concurrent.CompletableFuture;

/** Reaches the frozen copies that moved shards have left in their former groups. Thread-safe, and does not block. */
@FunctionalInterface
public interface FrozenShards {
    /** For a reader that cannot call other servers. */
    FrozenShards UNREACHABLE = request -> CompletableFuture.failedFuture(
            new MillraceException(ErrorCode.UNAVAILABLE, "Group " + request.getGroup() + " cannot be reached."));

    /** The future fails with UNAVAILABLE unless a replica responds. */
    CompletableFuture<ReadFrozenResponse> read(ReadFrozenRequest request);

    /** Begins a request to the source of an arriving shard. */
    static ReadFrozenRequest.Builder about(ShardView shard) {
        return ReadFrozenRequest.newBuilder()
                .setGroup(shard.move().sourceGroup())
                .setShardUid(shard.uid())
                .setMoveId(shard.move().id())
                .setMinStableOffset(shard.move().sourceStable());
    }
}
