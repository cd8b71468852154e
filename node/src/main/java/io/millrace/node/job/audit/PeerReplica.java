package io.millrace.node.job.audit;

import io.millrace.common.id.GroupId;
import io.millrace.node.comparison.AuditRange;
import io.millrace.node.comparison.AuditState;
import io.millrace.node.comparison.Detail;
import io.millrace.node.comparison.RepairOrder;
import io.millrace.node.comparison.ReplicaAnswer;
import io.millrace.node.peer.Peers;
import io.millrace.proto.internal.v1.RepairBlocksResponse;
import java.util.concurrent.CompletableFuture;

/** Another node's replica, over gRPC. */
final class PeerReplica implements AuditedReplica {

    private final GroupId group;
    private final String endpoint;
    private final Peers peers;

    PeerReplica(GroupId group, String endpoint, Peers peers) {
        this.group = group;
        this.endpoint = endpoint;
        this.peers = peers;
    }

    @Override
    public CompletableFuture<ReplicaAnswer> read(AuditRange range, Detail detail, AuditState state) {
        return peers.auditRange(endpoint, AuditMessages.request(group, range, detail, state))
                .thenApply(AuditMessages::answer)
                .exceptionally(failure -> new ReplicaAnswer.Absent("does not respond: " + failure.getMessage()));
    }

    @Override
    public CompletableFuture<Integer> repair(RepairOrder order) {
        return peers.repairBlocks(endpoint, AuditMessages.message(group, order))
                .thenApply(RepairBlocksResponse::getReplaced);
    }
}
