package io.millrace.node.cluster;

import io.grpc.Context;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.internal.v1.GetShareGroupRequest;
import io.millrace.proto.internal.v1.GetShareGroupResponse;
import io.millrace.proto.internal.v1.ShareGroupServiceGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** What share groups need of the leading controller. Futures fail with a {@link MillraceException}. Thread-safe. */
public interface ShareCoordinator {
    /** For a node that has no controllers. */
    ShareCoordinator NONE = group ->
            CompletableFuture.failedFuture(new MillraceException(ErrorCode.NO_LEADER, "This node has no controllers."));

    /** Consumers wait this long for a controller before they continue with what the node knows. */
    Duration TIMEOUT = Duration.ofSeconds(2);

    /** Returns a group's configs and starts, including every change that was acknowledged before the call. */
    CompletableFuture<GetShareGroupResponse> describe(String group);

    static ShareCoordinator of(ControllerCalls controllers) {
        // Other consumers use the response too, so it must not be canceled with the call on whose thread it happens to
        // start.
        return group -> controllers.call(
                (channel, observer) -> Context.ROOT.run(() -> ShareGroupServiceGrpc.newStub(channel)
                        .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .getShareGroup(
                                GetShareGroupRequest.newBuilder()
                                        .setGroupName(group)
                                        .build(),
                                observer)),
                TIMEOUT);
    }
}
