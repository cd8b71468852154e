package io.millrace.node.write;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.TransactionCoordinator;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.TransactionId;
import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Finds the transaction to which a producer's blocks belong. Only the group's replicated state and the coordinator are asked:
 * a cache could give a block the number of the producer's previous transaction. Thread-safe.
 */
final class TransactionJoins {

    private final ClusterView view;
    private final TransactionCoordinator coordinator;

    TransactionJoins(ClusterView view, TransactionCoordinator coordinator) {
        this.view = view;
        this.coordinator = coordinator;
    }

    /**
     * Gives blocks for one group the transactions that they claim, and rejects those for which that fails. The future never fails,
     * and is already complete unless the coordinator has to be asked.
     *
     * @return the other appends, in the same order
     */
    CompletableFuture<List<PendingAppend>> resolve(GroupId group, List<PendingAppend> appends) {
        Map<TransactionClaim, CompletableFuture<TransactionId>> joins = new HashMap<>(0);
        for (PendingAppend append : appends) {
            if (append instanceof PendingAppend.OfBlock pending
                    && pending.block().claim() != null) {
                var unused = joins.computeIfAbsent(pending.block().claim(), claim -> join(group, claim));
            }
        }
        return joins.isEmpty()
                ? CompletableFuture.completedFuture(appends)
                : CompletableFuture.allOf(joins.values().toArray(CompletableFuture<?>[]::new))
                        .handle((all, failure) -> joined(appends, joins));
    }

    private static List<PendingAppend> joined(
            List<PendingAppend> appends, Map<TransactionClaim, CompletableFuture<TransactionId>> joins) {
        List<PendingAppend> accepted = new ArrayList<>(appends.size());
        for (PendingAppend append : appends) {
            if (append instanceof PendingAppend.OfBlock pending
                    && pending.block().claim() != null) {
                try {
                    TransactionId id = Objects.requireNonNull(
                                    joins.get(pending.block().claim()))
                            .join();
                    accepted.add(new PendingAppend.OfBlock(pending.block().in(id), pending.callback()));
                } catch (CompletionException e) {
                    pending.callback().done(AppendOutcome.Refused.of(GrpcErrors.fromStatus(e)));
                }
            } else {
                accepted.add(append);
            }
        }
        return accepted;
    }

    /** Returns the transaction, at once if it is open in the group. The future fails as that of {@link #ask} does. */
    private CompletableFuture<TransactionId> join(GroupId group, TransactionClaim claim) {
        return open(group, claim)
                .map(CompletableFuture::completedFuture)
                .orElseGet(
                        () -> ask(request(group, claim).build()).thenApply(found -> claim.numbered(found.getNumber())));
    }

    /** Returns the transaction of the claim's epoch that is open in a group. */
    Optional<TransactionId> open(GroupId group, TransactionClaim claim) {
        return view.replica(group)
                .flatMap(replica -> replica.transactions().of(claim.producerId()))
                .filter(id -> id.epoch() == claim.epoch());
    }

    static JoinTransactionRequest.Builder request(GroupId group, TransactionClaim claim) {
        return JoinTransactionRequest.newBuilder()
                .setTransactionalId(claim.transactionalId())
                .setProducerId(claim.producerId())
                .setEpoch(claim.epoch())
                .setGroup(group.value())
                .setMayAdd(claim.mayAdd());
    }

    /** Asks the coordinator. The future fails with its rejection, or with CONCURRENT_TRANSACTIONS if a retry may succeed. */
    CompletableFuture<JoinTransactionResponse> ask(JoinTransactionRequest request) {
        return coordinator.join(request).exceptionally(failure -> {
            throw rejection(GrpcErrors.fromStatus(failure));
        });
    }

    /** The coordinator's own errors, such as NOT_LEADER, would tell the producer something wrong about the shard. */
    private static MillraceException rejection(MillraceException failure) {
        return failure.code().retry() == Retry.NEVER
                ? failure
                : new MillraceException(
                        ErrorCode.CONCURRENT_TRANSACTIONS,
                        "The coordinator has not confirmed the transaction (" + failure.getMessage() + "). Try again.");
    }
}
