package io.millrace.node.cluster;

import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import io.millrace.proto.internal.v1.ReportTransactionsRequest;
import java.util.concurrent.CompletableFuture;

/** The transaction coordinator, as the leader of a replica group calls it. Thread-safe; nothing blocks. */
public interface TransactionCoordinator {

    /** Finds a producer's open transaction. The future fails with a MillraceException. */
    CompletableFuture<JoinTransactionResponse> join(JoinTransactionRequest request);

    /** Names transactions that have been open for a while. A report may be lost. */
    void report(ReportTransactionsRequest request);
}
