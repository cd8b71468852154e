package io.millrace.node.job.tier;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.tier.Bucket;
import io.millrace.proto.internal.v1.VerifyObjectRequest;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Has a new object read back before it counts as stored. Another replica does that if the group has one, through its own
 * {@code tier.place}, and compares the blocks with its own disk. So neither a wrong block on the leader nor a place that
 * only the leader can reach becomes the last copy. The only replica of a group does the same itself. Thread-safe; blocks.
 */
final class ObjectVerifier {
    private final ClusterView view;
    private final Bucket bucket;
    private final OtherNodes others;
    /** It is asked first, so that a node that is down delays only one upload. */
    private volatile @Nullable NodeId lastResponsive;

    /** Calls {@link #verifyHere} on another node. */
    interface OtherNodes {
        CompletableFuture<?> verify(NodeId node, VerifyObjectRequest request);
    }

    ObjectVerifier(ClusterView view, Bucket bucket, OtherNodes others) {
        this.view = view;
        this.bucket = bucket;
        this.others = others;
    }

    /** Returns if a replica has verified the object, and otherwise throws UNAVAILABLE with each one's reason. */
    void verify(GroupId group, VerifyObjectRequest request) {
        List<NodeId> nodes = view
                .image()
                .group(group)
                .map(GroupInfo::replicas)
                .orElseThrow(() -> Refusals.notLeader(view, group))
                .stream()
                .filter(node -> !node.equals(view.self()))
                .sorted(Comparator.comparing(node -> !node.equals(lastResponsive)))
                .toList();
        if (nodes.isEmpty()) {
            verifyHere(request);
            return;
        }
        List<String> reasons = new ArrayList<>();
        for (NodeId node : nodes) {
            try {
                others.verify(node, request).join();
                lastResponsive = node;
                return;
            } catch (CompletionException e) {
                reasons.add("Node " + node + ": " + GrpcErrors.unwrap(e).getMessage());
            }
        }
        throw new MillraceException(
                ErrorCode.UNAVAILABLE, "No other replica has confirmed the upload. " + String.join(" ", reasons));
    }

    void verifyHere(VerifyObjectRequest request) {
        ObjectRow object = request.getObject();
        GroupReplica replica = view.replica(new GroupId(request.getGroup()))
                .orElseThrow(() -> new MillraceException(ErrorCode.UNAVAILABLE, "It has no replica of the group."));
        if (request.hasGeneration()
                && replica.shard(object.getShardUid())
                        .filter(shard -> shard.offsets().stable() >= object.getToOffset())
                        .isEmpty()) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "Its replica does not have the records yet.");
        }
        bucket.read(object, bucket.index(object), (chunk, blocks) -> {
            if (request.hasGeneration()) {
                compare(replica, request, blocks);
            }
        });
    }

    private static void compare(GroupReplica replica, VerifyObjectRequest request, List<StoredBlock> uploaded) {
        Iterator<StoredBlock> own = Collections.emptyIterator();
        long first = 0;
        int bytes = uploaded.stream().mapToInt(block -> block.bytes().length).sum();
        for (StoredBlock block : uploaded) {
            if (!own.hasNext() && block.endOffset() > first) {
                StoredRun run = replica.maintenance()
                        .space()
                        .scan(request.getObject().getShardUid(), block.baseOffset(), bytes);
                if (run.generation() != request.getGeneration()) {
                    throw new MillraceException(ErrorCode.UNAVAILABLE, "Its blocks are of another generation.");
                }
                own = run.blocks().iterator();
                first = run.firstOffset();
            }
            // Blocks that have expired in the meantime cannot be compared, and nobody will read them.
            if (block.endOffset() > first && !(own.hasNext() && isSame(own.next(), block))) {
                throw new MillraceException(
                        ErrorCode.CORRUPT,
                        "Its block at offset " + block.baseOffset()
                                + " differs from the leader's; run `millrace cluster audit`.");
            }
        }
    }

    private static boolean isSame(StoredBlock one, StoredBlock other) {
        return one.baseOffset() == other.baseOffset() && Arrays.equals(one.bytes(), other.bytes());
    }
}
