package io.millrace.node.fake;

import io.millrace.node.cluster.TransactionCoordinator;
import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import io.millrace.proto.internal.v1.ReportTransactionsRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/** A transaction coordinator that keeps its calls, and leaves the responses to the test. */
public final class FakeCoordinator implements TransactionCoordinator {

    /** A call that waits for its response. */
    public record Join(JoinTransactionRequest request, CompletableFuture<JoinTransactionResponse> response) {}

    public final List<Join> joins = new CopyOnWriteArrayList<>();
    public final List<ReportTransactionsRequest> reports = new CopyOnWriteArrayList<>();

    @Override
    public CompletableFuture<JoinTransactionResponse> join(JoinTransactionRequest request) {
        Join join = new Join(request, new CompletableFuture<>());
        joins.add(join);
        return join.response();
    }

    @Override
    public void report(ReportTransactionsRequest request) {
        reports.add(request);
    }
}
