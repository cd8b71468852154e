package io.millrace.node.reader;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.job.RepeatedWarnings;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.peer.Peers;
import io.millrace.node.peer.Routes;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.proto.internal.v1.FetchBlocksRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gets stored blocks from other servers, and repairs corrupt local blocks with them (INV-10). Thread-safe. */
final class PeerBlocks {

    private static final Logger LOG = LoggerFactory.getLogger(PeerBlocks.class);

    /** Long enough for a busy leader. After this timeout, a poll returns what this replica has. */
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(1);

    private final ClusterView view;
    private final Peers peers;
    private final Executor repairs;
    private final RepeatedWarnings<Long> unreadableShards;
    private final RepeatedWarnings<String> failedPeers;

    PeerBlocks(ClusterView view, Peers peers, Executor repairs, TimeSource time) {
        this.view = view;
        this.peers = peers;
        this.repairs = repairs;
        unreadableShards = new RepeatedWarnings<>(time);
        failedPeers = new RepeatedWarnings<>(time);
    }

    CompletableFuture<StoredRun> fromLeader(GroupId group, long shardUid, long offset, ReadLimit limit) {
        return Routes.toOtherLeader(view, group)
                .map(leader -> peers.blocks(leader, request(group, shardUid, offset, limit), LEADER_TIMEOUT)
                        .thenApply(RunMessages::run))
                .orElseGet(() -> CompletableFuture.failedFuture(Refusals.notLeader(view, group)));
    }

    /** @param executor verifies the blocks */
    CompletableFuture<StoredRun> fromAnyReplica(ShardInfo shard, long offset, ReadLimit limit, Executor executor) {
        return Routes.toReplica(view, shard)
                .map(endpoint -> peers.blocks(endpoint, request(shard.group(), shard.uid(), offset, limit))
                        .thenApplyAsync(RunMessages::run, executor))
                .orElseGet(() -> CompletableFuture.failedFuture(Refusals.notLeader(view, shard.group())));
    }

    /** Repeats a read on the other replicas if it failed because of this server's disk. Any other failure is passed on. */
    CompletableFuture<StoredRun> after(
            Throwable failure, GroupReplica replica, long shardUid, long offset, ReadLimit limit) {
        Throwable cause = GrpcErrors.unwrap(failure);
        MillraceException reason;
        if (cause instanceof StorageFailedException) {
            reason = new MillraceException(ErrorCode.UNAVAILABLE, "This server's disk cannot be read.", cause);
        } else if (cause instanceof MillraceException known
                && (known.code() == ErrorCode.CORRUPT || known.getCause() instanceof UnreadableStoreException)) {
            reason = known;
        } else {
            return CompletableFuture.failedFuture(cause);
        }
        if (unreadableShards.admit(shardUid)) {
            LOG.warn(
                    "{}: shard {} cannot be read locally near offset {}, so it is read from another replica: {}",
                    replica.group(),
                    shardUid,
                    offset,
                    reason.getMessage());
        }
        return fetch(endpoints(replica), request(replica.group(), shardUid, offset, limit), reason)
                .thenApply(run -> {
                    try {
                        repairs.execute(() -> repair(replica, shardUid, run));
                    } catch (MillraceException overloaded) {
                        LOG.warn(
                                "{}: the repair of shard {} is postponed until a later read or audit: {}",
                                replica.group(),
                                shardUid,
                                overloaded.getMessage());
                    }
                    return run;
                });
    }

    private static FetchBlocksRequest request(GroupId group, long shardUid, long offset, ReadLimit limit) {
        return FetchBlocksRequest.newBuilder()
                .setGroup(group.value())
                .setShardUid(shardUid)
                .setFromOffset(offset)
                .setMaxRecords(limit.records())
                .setMaxBytes(limit.bytes())
                .build();
    }

    /** Returns the endpoints of the other nodes that have a replica. */
    private List<String> endpoints(GroupReplica replica) {
        List<NodeId> nodes =
                view.image().group(replica.group()).map(GroupInfo::replicas).orElse(List.of());
        return nodes.stream()
                .filter(node -> !node.equals(view.self()))
                .map(view::endpoint)
                .flatMap(Optional::stream)
                .toList();
    }

    /** Tries the peers one after another. */
    private CompletableFuture<StoredRun> fetch(
            List<String> endpoints, FetchBlocksRequest request, MillraceException reason) {
        if (endpoints.isEmpty()) {
            return CompletableFuture.failedFuture(reason);
        }
        return peers.blocks(endpoints.get(0), request)
                .thenApply(RunMessages::run)
                .exceptionallyCompose(failure -> {
                    if (failedPeers.admit(endpoints.get(0))) {
                        LOG.warn(
                                "The node at {} cannot provide a copy of the corrupt block: {}",
                                endpoints.get(0),
                                failure.toString());
                    }
                    return fetch(endpoints.subList(1, endpoints.size()), request, reason);
                });
    }

    private static void repair(GroupReplica replica, long shardUid, StoredRun run) {
        for (StoredBlock block : run.blocks()) {
            if (isCorrupt(replica, shardUid, block)) {
                boolean repaired =
                        replica.maintenance().repair(shardUid, run.generation(), block.baseOffset(), block.bytes());
                LOG.warn(
                        "Block {} of shard {} was corrupt on disk: {}",
                        block.baseOffset(),
                        shardUid,
                        repaired ? "it was repaired with a peer's copy" : "the peer's copy does not match");
            }
        }
    }

    private static boolean isCorrupt(GroupReplica replica, long shardUid, StoredBlock block) {
        try {
            replica.records().peek(shardUid, block.baseOffset());
            return false;
        } catch (MillraceException e) {
            return e.code() == ErrorCode.CORRUPT;
        }
    }
}
