package io.millrace.node.reader;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.log.Leadership;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.serving.ServingContext;
import io.millrace.proto.internal.v1.FetchBlocksRequest;
import io.millrace.proto.internal.v1.FetchBlocksResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Reads shards for every protocol (ADR 0082). It returns only records that are retained, stable and not hidden, verified
 * and decrypted, wherever they are stored. If a local block is corrupt, it returns another replica's copy and repairs the
 * local one in the background (INV-10).
 *
 * <p>Thread-safe. It reads from disk on the calling thread, so a future is already complete unless the blocks come from
 * elsewhere. A future fails with CORRUPT if no replica has an intact copy, with RESOURCE_NOT_FOUND if the replica does not
 * have the shard, and with a retryable error while a disk, the remote storage or a data key is unavailable. Records that
 * cannot be read now never look expired.
 */
public final class ShardReader {

    /** Limits the reads with which one call passes gaps in search of a record. */
    private static final int MAX_READS = 16;

    private static final int MAX_PEER_BYTES = 10 << 20;

    private final ClusterView view;
    private final DataKeys keys;
    private final RemoteBlocks remote;
    private final ReplicaBlocks blocks;
    private final PeerBlocks peers;
    private final ShardPositions positions;
    private final ReadQuotas quotas;

    /**
     * Creates a reader.
     *
     * @param repairs runs repairs, which read from and write to disk; may throw OVERLOADED
     */
    public ShardReader(ServingContext context, DataKeys keys, RemoteBlocks remote, Executor repairs) {
        this.keys = keys;
        this.remote = remote;
        view = context.view();
        FrozenShards frozen = new FrozenPeers(view, context.peers());
        blocks = new ReplicaBlocks(remote, frozen);
        peers = new PeerBlocks(view, context.peers(), repairs, context.env().time());
        positions = new ShardPositions(remote, frozen);
        quotas = new ReadQuotas(context.throttles(), context.metrics());
    }

    /** Returns this server's replica of a shard, if it has one. */
    public Optional<GroupReplica> replicaOf(ShardInfo shard) {
        return view.replica(shard.group())
                .filter(replica -> replica.shard(shard.uid()).isPresent());
    }

    /**
     * Reads from a position as far as a local replica has applied the shard. The page has no records only if it reaches the
     * stable offset, or if a very long series of gaps lies ahead.
     */
    public CompletableFuture<Page> read(GroupReplica replica, long shardUid, long position, ReadLimit limit) {
        return mayMissDeletions(replica, shardUid)
                ? readAhead(replica, shardUid, position, limit)
                : read(replica, shardUid, position, limit, MAX_READS);
    }

    /** A replica that was away may have records whose tombstones have since expired, so its readers would never learn of them. */
    private boolean mayMissDeletions(GroupReplica replica, long shardUid) {
        Leadership leadership = replica.log().leadership();
        return !leadership.ready()
                && replica.shard(shardUid)
                        .flatMap(shard -> view.image().stream(shard.streamUid()))
                        .filter(stream -> stream.topic().isCleaned())
                        .isPresent()
                && (leadership.leader() == null || replica.log().problem().isPresent());
    }

    private CompletableFuture<Page> read(
            GroupReplica replica, long shardUid, long position, ReadLimit limit, int reads) {
        return blocks.read(replica, shardUid, position, limit)
                .exceptionallyCompose(failure -> peers.after(failure, replica, shardUid, position, limit))
                .thenCompose(run -> {
                    Page page = page(shardUid, run, position, limit);
                    if (!page.slices().isEmpty()
                            || !page.advances()
                            || page.next() >= run.stableOffset()
                            || reads == 1) {
                        return CompletableFuture.completedFuture(page);
                    }
                    // The next call begins at a block that cannot be read, and reports it.
                    return read(replica, shardUid, page.next(), limit, reads - 1)
                            .handle((more, failure) -> failure == null ? page.plus(more) : page);
                });
    }

    /**
     * Reads records that a local replica has not applied yet from its leader. The future also fails if no leader is known or
     * if it does not respond within a second.
     */
    public CompletableFuture<Page> readAhead(GroupReplica replica, long shardUid, long position, ReadLimit limit) {
        return peers.fromLeader(replica.group(), shardUid, position, limit)
                .thenApply(run -> page(shardUid, run, position, limit));
    }

    /**
     * Reads from the local replica if the position is stable there, and otherwise from another one, which may be behind too.
     *
     * @param executor verifies and decrypts blocks that come from another server
     */
    public CompletableFuture<Page> readAnywhere(ShardInfo shard, long position, ReadLimit limit, Executor executor) {
        return view.replica(shard.group())
                .filter(replica -> replica.shard(shard.uid())
                        .filter(local -> position < local.offsets().stable())
                        .isPresent())
                .map(replica -> read(replica, shard.uid(), position, limit))
                .orElseGet(() -> peers.fromAnyReplica(shard, position, limit, executor)
                        .thenApply(run -> page(shard.uid(), run, position, limit)));
    }

    /** Returns blocks as they are stored, for the reader or the repair of another server. It never asks a third one. */
    public CompletableFuture<FetchBlocksResponse> readForPeer(GroupReplica replica, FetchBlocksRequest request) {
        ReadLimit limit = new ReadLimit(
                Math.max(request.getMaxRecords(), 1), Math.min(Math.max(request.getMaxBytes(), 1), MAX_PEER_BYTES));
        return blocks.read(replica, request.getShardUid(), request.getFromOffset(), limit)
                .thenApply(RunMessages::message);
    }

    /** See {@link ShardPositions#seek}. */
    public CompletableFuture<Long> seek(GroupReplica replica, long shardUid, long timestampMillis) {
        return positions.seek(replica, shardUid, timestampMillis);
    }

    /**
     * Runs a task after each change of a shard, until the result is closed. The task runs on the apply thread, so it must
     * only hand work to another one. The caller must read again after this call, because a change may have preceded it.
     */
    public AutoCloseable await(GroupReplica replica, long shardUid, Runnable changed) {
        return replica.records().listen(shardUid, shard -> changed.run());
    }

    /** Returns the storage below the local offsets, for readers that plan their downloads. */
    public RemoteBlocks remote() {
        return remote;
    }

    public ShardPositions positions() {
        return positions;
    }

    public ReadQuotas quotas() {
        return quotas;
    }

    private Page page(long shardUid, StoredRun run, long position, ReadLimit limit) {
        requireErased(shardUid);
        return Visibility.of(
                limit.uncommitted() ? run.uncommitted() : run, position, limit, block -> keys.decrypt(shardUid, block));
    }

    /** A restore may have brought erased records back. */
    private void requireErased(long shardUid) {
        MetadataImage image = view.image();
        for (long uid : image.erasures().restored().keySet()) {
            image.stream(uid)
                    .filter(stream -> stream.allShards().stream().anyMatch(shard -> shard.uid() == shardUid))
                    .ifPresent(stream -> {
                        throw new MillraceException(ErrorCode.UNAVAILABLE, ErasureLedger.unreadable(stream));
                    });
        }
    }
}
