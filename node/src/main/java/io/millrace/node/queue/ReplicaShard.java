package io.millrace.node.queue;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.queue.leader.OwnShard;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.StoredBlock;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The shard of a standalone queue on a replica of this node. */
record ReplicaShard(GroupReplica replica, long uid) implements OwnShard {

    private static final long MIN_FREED_BYTES = 4 << 20;

    @Override
    public Optional<Bounds> bounds() {
        return replica.shard(uid)
                .map(shard ->
                        new Bounds(shard.offsets().local(), shard.offsets().stable(), shard.generation()));
    }

    @Override
    public StoredBlock block(long offset) {
        return replica.maintenance()
                .storedBlock(uid, offset)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE, "Offset " + offset + " of shard " + uid + " has been trimmed."));
    }

    @Override
    public CompletableFuture<Boolean> replace(Replacement replacement) {
        return replica.propose(replacement.command())
                .thenApply(committed -> !(committed.result() instanceof GroupResult.Refused));
    }

    @Override
    public long minFreedBytes() {
        return MIN_FREED_BYTES;
    }
}
