package io.millrace.node.job.retention;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.cluster.ControllerCalls;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.ExchangeHoldsRequest;
import io.millrace.proto.internal.v1.ExchangeHoldsResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Knows where deliveries and functions stand. Must not block or throw. */
@FunctionalInterface
public interface HoldSource {
    /** The source of a node without controllers. */
    HoldSource NONE = request ->
            CompletableFuture.failedFuture(new MillraceException(ErrorCode.UNAVAILABLE, "There is no controller."));

    /** See ControllerService.ExchangeHolds. The result completes within a bounded time. */
    CompletableFuture<ExchangeHoldsResponse> exchange(ExchangeHoldsRequest request);

    /** Returns the source that asks the leading controller. */
    static HoldSource of(ControllerCalls controllers) {
        Duration timeout = Duration.ofSeconds(3);
        return request -> controllers.call(
                (channel, observer) -> ControllerServiceGrpc.newStub(channel)
                        .withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS)
                        .exchangeHolds(request, observer),
                timeout);
    }
}
