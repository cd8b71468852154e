package io.millrace.node.reader;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.ReplicaRecords;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.proto.internal.v1.FetchBlocksRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Gets the stored blocks that a replica stands for, from its disk or from below its local offset. Thread-safe. */
final class ReplicaBlocks {

    private final RemoteBlocks remote;
    private final FrozenShards frozen;

    ReplicaBlocks(RemoteBlocks remote, FrozenShards frozen) {
        this.frozen = frozen;
        this.remote = remote;
    }

    /** Reads like {@link ReplicaRecords#read}, also below the local offset. */
    CompletableFuture<StoredRun> read(GroupReplica replica, long shardUid, long offset, ReadLimit limit) {
        return route(
                replica,
                shardUid,
                offset,
                limit,
                () -> replica.records().read(shardUid, offset, limit.records(), limit.bytes(), limit.buffer()));
    }

    /** Reads like {@link ReplicaRecords#peek}, also below the local offset. */
    CompletableFuture<StoredRun> peek(GroupReplica replica, long shardUid, long offset) {
        return route(
                replica,
                shardUid,
                offset,
                new ReadLimit(1, 1),
                () -> replica.records().peek(shardUid, offset));
    }

    /** Returns the first retained offset that arrived at this time or later, or the stable offset if there is none. */
    CompletableFuture<Long> offsetAt(GroupReplica replica, long shardUid, long timestampMillis) {
        try {
            // The local offset of an arriving shard may fall during the search.
            ShardView before = view(replica, shardUid);
            long local = replica.records().offsetAt(shardUid, timestampMillis);
            ShardOffsets known = before.offsets();
            if (before.move().needsSource() && local <= known.local() && known.first() < known.local()) {
                return frozen.read(FrozenShards.about(before)
                                .setSeekMillis(timestampMillis)
                                .build())
                        .thenApply(found -> Math.min(known.startOfRead(found.getOffset()), known.stable()));
            }
            ShardView shard = view(replica, shardUid);
            ShardOffsets offsets = shard.offsets();
            return local <= offsets.local() && offsets.first() < offsets.local()
                    ? remote.offsetAt(shard, timestampMillis).thenApply(offsets::startOfRead)
                    : CompletableFuture.completedFuture(Math.min(local, offsets.stable()));
        } catch (MillraceException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<StoredRun> route(
            GroupReplica replica, long shardUid, long offset, ReadLimit limit, Supplier<StoredRun> local) {
        try {
            ShardView shard = view(replica, shardUid);
            long from = shard.offsets().startOfRead(offset);
            if (from < shard.offsets().local() && shard.move().needsSource()) {
                return fromSource(shard, from, limit);
            }
            return from < shard.offsets().local()
                    ? remote.read(shard, from, limit).thenApply(blocks -> run(replica, shard, from, blocks))
                    : CompletableFuture.completedFuture(local.get());
        } catch (MillraceException | StorageFailedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<StoredRun> fromSource(ShardView shard, long from, ReadLimit limit) {
        FetchBlocksRequest.Builder wanted = FetchBlocksRequest.newBuilder()
                .setFromOffset(from)
                .setMaxRecords(limit.records())
                .setMaxBytes(limit.bytes());
        return frozen.read(FrozenShards.about(shard).setBlocks(wanted).build()).thenApply(response -> {
            StoredRun run = RunMessages.run(response.getBlocks());
            if (run.first().filter(block -> block.baseOffset() <= from).isEmpty()) {
                throw incomplete(shard, from);
            }
            return new StoredRun(
                    run.blocks(),
                    shard.generation(),
                    run.hidden(),
                    shard.offsets().first(),
                    shard.offsets().stable());
        });
    }

    /** Readers take offsets without blocks for expired ones, so a response that leaves any out must fail. */
    private static StoredRun run(GroupReplica replica, ShardView shard, long from, List<StoredBlock> blocks) {
        long end = from;
        for (StoredBlock block : blocks) {
            if (block.baseOffset() > end || block.endOffset() <= end) {
                throw incomplete(shard, end);
            }
            end = block.endOffset();
        }
        if (end == from) {
            throw incomplete(shard, from);
        }
        List<OffsetRange> hidden = replica.records().allHidden(shard.uid(), new OffsetRange(from, end));
        return new StoredRun(
                blocks,
                shard.generation(),
                hidden,
                shard.offsets().first(),
                shard.offsets().stable());
    }

    private static MillraceException incomplete(ShardView shard, long offset) {
        return new MillraceException(
                ErrorCode.UNAVAILABLE,
                "The remote storage did not return offset " + offset + " of shard " + shard.uid() + ".");
    }

    static ShardView view(GroupReplica replica, long shardUid) {
        return replica.shard(shardUid)
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND, "Shard " + shardUid + " is not on this replica."));
    }
}
