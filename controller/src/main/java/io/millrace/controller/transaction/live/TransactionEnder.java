package io.millrace.controller.transaction.live;

import io.millrace.common.id.GroupId;
import io.millrace.proto.storage.v1.EndTransactions;
import java.util.concurrent.CompletableFuture;

/** Ends transactions in replica groups. */
@FunctionalInterface
public interface TransactionEnder {
    /**
     * Puts the step into a group's log. The future completes on the coordinator's thread when the step is applied, and
     * fails if it was not or may not have been.
     */
    CompletableFuture<Void> end(GroupId group, EndTransactions step);
}
