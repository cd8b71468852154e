package io.millrace.node.cluster;

import io.grpc.Channel;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import io.millrace.proto.internal.v1.ReportTransactionsRequest;
import io.millrace.proto.internal.v1.ReportTransactionsResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Calls the transaction coordinator on the leading controller. */
public final class ControllerTransactions implements TransactionCoordinator {

    private static final Logger LOG = LoggerFactory.getLogger(ControllerTransactions.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final ControllerCalls controllers;

    public ControllerTransactions(ControllerCalls controllers) {
        this.controllers = controllers;
    }

    @Override
    public CompletableFuture<JoinTransactionResponse> join(JoinTransactionRequest request) {
        return controllers.call((channel, observer) -> stub(channel).joinTransaction(request, observer), TIMEOUT);
    }

    @Override
    public void report(ReportTransactionsRequest request) {
        var unused = controllers
                .<ReportTransactionsResponse>call(
                        (channel, observer) -> stub(channel).reportTransactions(request, observer), TIMEOUT)
                .whenComplete((response, failure) -> {
                    if (failure != null) {
                        LOG.debug("Open transactions were not reported: {}", failure.getMessage());
                    }
                });
    }

    private static ControllerServiceGrpc.ControllerServiceStub stub(Channel channel) {
        return ControllerServiceGrpc.newStub(channel).withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }
}
